// Package stored makes a test fail when a stored object gets a field that older nodes of a cluster could lose unnoticed.
// fields.txt lists the fields that are settled: the last release knows them, they wait until all nodes know them, or
// their line says why they need not.
package stored

import (
	"cmp"
	_ "embed"
	"reflect"
	"strings"
	"testing"
)

//go:embed fields.txt
var settled string

// CheckFields fails for each field of these types that fields.txt lacks.
func CheckFields(t *testing.T, types ...reflect.Type) {
	t.Helper()
	known := map[string]bool{}
	for line := range strings.Lines(settled) {
		path, _, _ := strings.Cut(line, "#")
		known[strings.TrimSpace(path)] = true
	}
	for _, of := range types {
		for _, path := range paths(of, of.Name()) {
			if !known[path] {
				t.Errorf("the stored field %s is new: set it only after Core.RequireLevel with a new level, "+
					"and add it to internal/testing/stored/fields.txt", path)
			}
		}
	}
}

// paths lists the fields of a type by their names in JSON, and the fields within them, except in types of libraries.
func paths(t reflect.Type, prefix string) (list []string) {
	switch t.Kind() {
	case reflect.Pointer, reflect.Slice, reflect.Array, reflect.Map:
		return paths(t.Elem(), prefix)
	}
	if t.Kind() != reflect.Struct || t.PkgPath() != "" && !strings.HasPrefix(t.PkgPath(), "muster/") {
		return nil
	}
	for f := range t.Fields() {
		name, _, _ := strings.Cut(f.Tag.Get("json"), ",")
		switch {
		case f.Anonymous && name == "":
			list = append(list, paths(f.Type, prefix)...)
		case f.IsExported() && name != "-":
			path := prefix + "." + cmp.Or(name, f.Name)
			list = append(append(list, path), paths(f.Type, path)...)
		}
	}
	return list
}
