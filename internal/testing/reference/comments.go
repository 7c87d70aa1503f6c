package reference

import (
	"cmp"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"

	"muster/internal/web/rest"
	"muster/internal/words"
	"muster/license"
)

// sources reads comments and constants from the Go files of the module.
type sources struct {
	t         *testing.T
	packages  map[string]*declarations // by import path
	described map[string]string        // by the id of the field
}

// declarations are those of one package.
type declarations struct {
	comments  map[string]string // by "Type.Field"
	constants []constant
}

// constant has a string as its value. kind is the name of its type, if it has one.
type constant struct{ name, kind, value, comment string }

func (s *sources) of(importPath string) *declarations {
	if s.packages[importPath] == nil {
		s.packages[importPath] = s.parse(filepath.Join(moduleRoot(s.t), strings.TrimPrefix(importPath, "muster/")))
	}
	return s.packages[importPath]
}

func (s *sources) parse(dir string) *declarations {
	d := &declarations{comments: map[string]string{}}
	files, err := os.ReadDir(dir)
	must(s.t, err)
	for _, f := range files {
		if strings.HasSuffix(f.Name(), ".go") && !strings.HasSuffix(f.Name(), "_test.go") {
			file, err := parser.ParseFile(token.NewFileSet(), filepath.Join(dir, f.Name()), nil, parser.ParseComments)
			must(s.t, err)
			ast.Inspect(file, d.add)
		}
	}
	return d
}

func (d *declarations) add(node ast.Node) (descend bool) {
	switch n := node.(type) {
	case *ast.File, *ast.GenDecl:
		return true
	case *ast.TypeSpec:
		d.addFields(n)
	case *ast.ValueSpec:
		d.addConstant(n)
	}
	return false
}

func (d *declarations) addFields(spec *ast.TypeSpec) {
	fields, ok := spec.Type.(*ast.StructType)
	if !ok {
		return
	}
	for _, f := range fields.Fields.List {
		for _, name := range f.Names {
			d.comments[spec.Name.Name+"."+name.Name] = forUsers(cmp.Or(f.Comment, f.Doc))
		}
	}
}

func (d *declarations) addConstant(spec *ast.ValueSpec) {
	if len(spec.Values) != 1 {
		return
	}
	if text, ok := spec.Values[0].(*ast.BasicLit); ok && text.Kind == token.STRING && text.Value != `""` {
		kind, value := fmt.Sprint(spec.Type), strings.Trim(text.Value, `"`)
		d.constants = append(d.constants, constant{spec.Names[0].Name, kind, value, forUsers(spec.Comment)})
	}
}

var ruleNames = regexp.MustCompile(`,? \[[A-Z]+-\d+\]`)

// forUsers is a comment in one line, without the names of rules.
func forUsers(c *ast.CommentGroup) string {
	return ruleNames.ReplaceAllString(strings.Join(strings.Fields(c.Text()), " "), "")
}

// describe is the comment of a field as a sentence, followed by its values. It also returns the bare values.
func (s *sources) describe(f rest.Field) (string, []string) {
	comment := s.of(f.Owner.PkgPath()).comments[f.Owner.Name()+"."+f.Name]
	text := regexp.MustCompile(`^`+f.Name+` (is|are|says? that|says?|names?) `).ReplaceAllString(comment, "")
	if fault := faultOfDescription(f.Name, text); fault != "" {
		s.t.Errorf(`%s %s; say in its comment what it means, and run "make reference"`, f.ID(), fault)
		return "", nil
	}
	text = sentence(text)
	values := s.values(f)
	if len(values) > 0 {
		text += " Values: " + words.Joined(values, "and") + "."
	} else if elementOf(f.Type).Kind() == reflect.String {
		values = valuesIn(text)
	}
	s.described[f.ID()] = text
	for i := range values {
		values[i], _, _ = strings.Cut(values[i], " ") // without its explanation
	}
	if len(values) > 0 {
		s.described[f.ID()+rest.ValuesSuffix] = strings.Join(values, " ")
	}
	return text, values
}

var (
	explanation = regexp.MustCompile(` \([^)]*\)`)
	valueList   = regexp.MustCompile(`^(?:[^:.;]*: |One of )([a-z-]+(?:, [a-z-]+)*),? (?:or|and) ([a-z-]+)[.;]`)
)

// valuesIn finds the values in a description such as "How it is sent: mail (the default) or webhook."
func valuesIn(description string) []string {
	found := valueList.FindStringSubmatch(explanation.ReplaceAllString(description, ""))
	if found == nil {
		return nil
	}
	return append(strings.Split(found[1], ", "), found[2])
}

func elementOf(t reflect.Type) reflect.Type {
	for t.Kind() == reflect.Slice || t.Kind() == reflect.Pointer {
		t = t.Elem()
	}
	return t
}

func sentence(text string) string {
	if !strings.HasSuffix(strings.TrimSuffix(text, `"`), ".") {
		text += "."
	}
	return strings.ToUpper(text[:1]) + text[1:]
}

// values are the constants of a field's type.
func (s *sources) values(f rest.Field) []string {
	t := elementOf(f.Type)
	switch {
	case f.Name == "ChargeWay":
		return chargeWays()
	case f.ID() == "muster/license/ledger.Finding.Kind": // its constants have no type
		return s.of(f.Owner.PkgPath()).values(func(c constant) bool { return strings.HasPrefix(c.name, "Kind") })
	case t.Kind() == reflect.String && t.PkgPath() != "":
		return s.of(t.PkgPath()).values(func(c constant) bool { return c.kind == t.Name() })
	}
	return nil
}

// explainedMax is the length of the longest list whose values are shown with their comments.
const explainedMax = 5

func (d *declarations) values(chosen func(constant) bool) (list []string) {
	constants := slices.DeleteFunc(slices.Clone(d.constants), func(c constant) bool { return !chosen(c) })
	for _, c := range constants {
		if c.comment != "" && len(constants) <= explainedMax {
			c.value += " (" + c.comment + ")"
		}
		list = append(list, c.value)
	}
	return list
}

func chargeWays() (names []string) {
	for way := license.ChargeWay(1); ; way++ {
		name, err := way.MarshalText()
		if err != nil {
			return names
		}
		names = append(names, string(name))
	}
}

var (
	wordPattern = regexp.MustCompile(`[\pL\pN]{2,}`)
	fillers     = strings.Fields("the an of its it is are this that for all list value field")
	fragment    = regexp.MustCompile(`(?i)^(of|that|the same|likewise)\b`)
)

// faultOfDescription is "" for a text that can be read alone, and that says more than the name.
func faultOfDescription(name, text string) string {
	adds := func(word string) bool {
		inName := strings.Contains(strings.ToLower(name), strings.TrimSuffix(word, "s"))
		return !inName && !slices.Contains(fillers, word)
	}
	switch {
	case text == "":
		return "has no description"
	case !slices.ContainsFunc(wordPattern.FindAllString(strings.ToLower(text), -1), adds):
		return fmt.Sprintf("has a description that only repeats its name: %q", text)
	case fragment.MatchString(text):
		return fmt.Sprintf("has a description that can't be read alone: %q", text)
	}
	return ""
}
