//go:build !quick

package main

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"maps"
	"slices"
	"strings"
	"testing"
)

func TestNewNamesAreFound(t *testing.T) {
	const source = `package client
		type Options struct { Exchange func(*request) []answer; private unreached; embedded }
		type request struct { Count int }
		type answer interface { Code() int }
		type embedded struct{}
		type unreached struct { Field int }
		func (embedded) Close() {}
		const Max = 1`
	files := token.NewFileSet()
	file, err := parser.ParseFile(files, "client.go", source, 0)
	if err != nil {
		t.Fatal(err)
	}
	p, err := new(types.Config).Check("muster/client", files, []*ast.File{file}, nil)
	if err != nil {
		t.Fatal(err)
	}
	found := names{}
	found.addPackage(p)
	got := slices.Sorted(maps.Keys(found))
	want := strings.Fields(`client.Max client.Options client.Options.Exchange client.answer client.answer.Code
		client.embedded client.embedded.Close client.request client.request.Count`)
	if err := compare(got, want); err != nil {
		t.Error(err)
	}
	err = compare(got, append(want[1:], "client.Min"))
	for _, text := range []string{"new:  client.Max", "gone: client.Min", "make public-names"} {
		if err == nil || !strings.Contains(err.Error(), text) {
			t.Errorf("got %v, want an error with %q", err, text)
		}
	}
}
