package sdkspec_test

import (
	"flag"
	"fmt"
	"go/ast"
	"go/constant"
	"go/importer"
	"go/parser"
	"go/token"
	"go/types"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"
)

var update = flag.Bool("update", false, "write the files of the Java and TypeScript SDKs anew")

const (
	generated  = "// Written by \"go test ./internal/sdkspec -update\" from internal/sdkspec/%s. Do not edit.\n"
	javaFolder = "../../sdk/java/src/main/java/muster/client/internal"
	tsFolder   = "../../sdk/typescript/src"
)

var packages = map[string]string{"timing": "Timing", "sentences": "Sentences"} // with their Java classes

// entry is a constant: a time or a sentence.
type entry struct {
	name, doc string
	value     constant.Value
}

func entries(t *testing.T, pkg string) (all []entry) {
	t.Helper()
	files := token.NewFileSet()
	file, err := parser.ParseFile(files, filepath.Join(pkg, pkg+".go"), nil, parser.ParseComments)
	if err != nil {
		t.Fatal(err)
	}
	config := types.Config{Importer: importer.ForCompiler(files, "gc", exportData)}
	checked, err := config.Check(pkg, files, []*ast.File{file}, nil)
	if err != nil {
		t.Fatal(err)
	}
	for node := range ast.Preorder(file) {
		if spec, ok := node.(*ast.ValueSpec); ok {
			name := spec.Names[0].Name
			doc := strings.TrimSpace(strings.Replace(spec.Doc.Text(), name, "This", 1))
			all = append(all, entry{name, doc, checked.Scope().Lookup(name).(*types.Const).Val()})
		}
	}
	return all
}

// exportData asks the go command, since a test that was built with -trimpath does not know GOROOT.
func exportData(pkg string) (io.ReadCloser, error) {
	path, err := exec.Command("go", "list", "-export", "-f", "{{.Export}}", pkg).Output()
	if err != nil {
		return nil, err
	}
	return os.Open(strings.TrimSpace(string(path)))
}

var wordStart = regexp.MustCompile(`(.)([A-Z])`)

// constantName is the name in Java and TypeScript: LAST_SEND for LastSend.
func (e entry) constantName() string {
	return strings.ToUpper(wordStart.ReplaceAllString(e.name, "${1}_$2"))
}

func (e entry) isTime() bool { return e.value.Kind() == constant.Int }

func (e entry) milliseconds() int64 {
	nanoseconds, _ := constant.Int64Val(e.value)
	return time.Duration(nanoseconds).Milliseconds()
}

func (e entry) comment(indent string) string {
	if e.doc == "" {
		return ""
	}
	if strings.Contains(e.doc, "\n") {
		return indent + "/**" + strings.ReplaceAll("\n"+e.doc, "\n", "\n"+indent+" * ") + "\n" + indent + " */\n"
	}
	return indent + "/** " + e.doc + " */\n"
}

func (e entry) java() string {
	if e.isTime() {
		return fmt.Sprintf("  public static final long %s_MILLIS = %d;\n", e.constantName(), e.milliseconds())
	}
	return fmt.Sprintf("  public static final String %s =\n      %q;\n", e.constantName(), constant.StringVal(e.value))
}

// typeScript makes a function of a sentence with values.
func (e entry) typeScript() string {
	if e.isTime() {
		return fmt.Sprintf("export const %s_MS = %d;\n", e.constantName(), e.milliseconds())
	}
	text, values := constant.StringVal(e.value), []string{}
	for name := 'a'; strings.Contains(text, "%s"); name++ {
		text = strings.Replace(text, "%s", "${"+string(name)+"}", 1)
		values = append(values, string(name)+": string | number")
	}
	if len(values) == 0 {
		return fmt.Sprintf("export const %s = %q;\n", e.constantName(), text)
	}
	return fmt.Sprintf("export const %s = (%s): string =>\n  `%s`;\n", e.constantName(), strings.Join(values, ", "), text)
}

func TestFilesOfOtherCores(t *testing.T) {
	for pkg, class := range packages {
		java, typeScript := "", ""
		for _, e := range entries(t, pkg) {
			java += e.comment("  ") + e.java()
			typeScript += e.comment("") + e.typeScript()
		}
		head := fmt.Sprintf(generated, pkg)
		holdFile(t, filepath.Join(tsFolder, pkg+".ts"), head+"\n"+typeScript)
		holdFile(t, filepath.Join(javaFolder, class+".java"), fmt.Sprintf(`%spackage muster.client.internal;

/** Constants that all SDKs share. */
public final class %s {
%s
  private %[2]s() {}
}
`, head, class, java))
	}
}

func holdFile(t *testing.T, path, want string) {
	t.Helper()
	if *update {
		if err := os.WriteFile(path, []byte(want), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if got, err := os.ReadFile(path); err != nil || string(got) != want {
		t.Errorf("%s is not up to date (%v): run go test ./internal/sdkspec -update", path, err)
	}
}
