// Command publicnames compares the names that the public Go packages export with the list names.txt. A released name
// has to stay, so each new one is a decision that a commit shows. With -update, it writes the list.
//
// Run it at the top of the repository, as "make lint" does.
package main

import (
	"errors"
	"flag"
	"fmt"
	"go/types"
	"maps"
	"os"
	"slices"
	"strings"

	"golang.org/x/tools/go/packages"
)

const listPath = "internal/testing/released/publicnames/names.txt"

// public are the packages that docs/develop/go.md promises to keep.
var public = []string{".", "./client", "./client/spool", "./client/deviceqr", "./license"}

func main() {
	update := flag.Bool("update", false, "write the list")
	flag.Parse()
	if err := run(*update); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func run(update bool) error {
	loaded, err := packages.Load(&packages.Config{Mode: packages.NeedTypes}, public...)
	if err != nil {
		return err
	}
	if packages.PrintErrors(loaded) > 0 {
		return errors.New("the public packages do not compile")
	}
	found := names{}
	for _, p := range loaded {
		found.addPackage(p.Types)
	}
	exported := slices.Sorted(maps.Keys(found))
	if update {
		return os.WriteFile(listPath, []byte(strings.Join(exported, "\n")+"\n"), 0o644)
	}
	listed, err := os.ReadFile(listPath)
	if err != nil {
		return err
	}
	return compare(exported, strings.Fields(string(listed)))
}

const advice = `A public name has to stay once it is released. If applications don't need a new one, keep it
private or move it into internal/. If another package of muster needs it, end its comment with
"It is only for muster itself."
Then update the list with "make public-names", and commit it.`

// compare returns an error that names each difference.
func compare(exported, listed []string) error {
	var lines []string
	for _, name := range exported {
		if !slices.Contains(listed, name) {
			lines = append(lines, "  new:  "+name)
		}
	}
	for _, name := range listed {
		if !slices.Contains(exported, name) {
			lines = append(lines, "  gone: "+name)
		}
	}
	if len(lines) == 0 {
		return nil
	}
	return fmt.Errorf("the public Go names differ from %s:\n%s\n%s", listPath, strings.Join(lines, "\n"), advice)
}

// names is a set of names such as "client.Options" and "client.Options.Timeout".
type names map[string]bool

func (n names) addPackage(p *types.Package) {
	for _, name := range p.Scope().Names() {
		object := p.Scope().Lookup(name)
		if !object.Exported() {
			continue
		}
		n.addType(object.Type(), fullName(object))
		n[fullName(object)] = true
	}
}

func fullName(o types.Object) string {
	return strings.TrimPrefix(o.Pkg().Path(), "muster/") + "." + o.Name()
}

// addType adds all of muster's names that a program reaches through a type, also those of other packages, such as
// protocol. Fields and methods are listed below owner.
func (n names) addType(t types.Type, owner string) {
	switch t := types.Unalias(t).(type) {
	case *types.Named:
		n.addNamed(t)
	case *types.Struct:
		for field := range t.Fields() {
			n.addMember(field, owner)
			if field.Embedded() { // even a private type lends its public fields and methods
				n.addType(field.Type(), owner)
			}
		}
	case *types.Interface:
		for method := range t.Methods() {
			n.addMember(method, owner)
		}
	case *types.Signature:
		for _, v := range slices.Concat(slices.Collect(t.Params().Variables()), slices.Collect(t.Results().Variables())) {
			n.addType(v.Type(), owner)
		}
	case *types.Map:
		n.addType(t.Key(), owner)
		n.addType(t.Elem(), owner)
	case interface{ Elem() types.Type }: // a pointer, slice, array or channel
		n.addType(t.Elem(), owner)
	}
}

func (n names) addNamed(t *types.Named) {
	for argument := range t.TypeArgs().Types() {
		n.addType(argument, fullName(t.Obj()))
	}
	if p := t.Obj().Pkg(); p == nil || !strings.HasPrefix(p.Path(), "muster/") || n[fullName(t.Obj())] {
		return
	}
	name := fullName(t.Obj())
	n[name] = true
	n.addType(t.Underlying(), name)
	for method := range t.Methods() {
		n.addMember(method, name)
	}
}

func (n names) addMember(member types.Object, owner string) {
	if member.Exported() {
		n[owner+"."+member.Name()] = true
		n.addType(member.Type(), owner+"."+member.Name())
	}
}
