package released

import (
	"errors"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// offers says what of some source files applications use: the text that pattern finds,
// within the parts that inside finds, if it is given.
type offers struct{ files, inside, pattern string }

// sdks are the declarations of the SDKs for other languages than Go. Where a language checks
// them, their types belong to them.
var sdks = []offers{
	{"cmd/libmuster/muster.h", "", `MUSTER_API [^;]+|MUSTER_\w+ = \w+|(?m)^  (?:const |struct )?\w[\w *]*\w(?:\[\w+\])?;`},
	{"sdk/c/include/muster.hpp", `(?s)(?:class|struct|enum class) \w+[^;{]*\{.*?(?: private:|\n\};)`, `(?m)^(?:class|struct|enum class) \w+|^  (?:explicit |static |const )*[\w:<>&,* ]*\w+\([^)]*\)|^  [\w:<>,]+(?: \w+)+|^  [A-Z]\w+`},
	{"sdk/python/src/muster/_[ace]*.py", `(?sm)^(?:class|def) [a-zA-Z].*?\n\n\n`, `(?m)^(?:class|def) \w+|^    (?:async )?def [a-z]\w+|^    [a-z]\w+: [^=#\n]+|^    [A-Z]\w+ = \d+`},
	{"sdk/java/src/main/java/muster/client/*.java", "", `public [^{;=]+`},
	{"sdk/dotnet/src/*.cs", "", `public [^{;=#]+`},
	{"sdk/typescript/src/*.ts", `(?s)export (?:class|interface) (?:Client|Options|MusterError|Grant|Use)\b.*?\n\}|export type (?:Code|ChargeWay)\b.*?;\n`, `(?m)^export \w+ \w+|^  (?:readonly |async |get |static )*[a-z]\w*[?]?[(:<]|"[\w-]+"`},
}

var comments = regexp.MustCompile(`(?s:/\*.*?\*/)|[ \t]*(?://|#: )[^\n]*`)

// sdkLines are the declarations in a source tree, each behind its folder.
func sdkLines(t *testing.T, tree string) (list []string) {
	t.Helper()
	for _, sdk := range sdks {
		files, err := filepath.Glob(filepath.Join(tree, sdk.files))
		if err != nil {
			t.Fatal(err)
		}
		for _, file := range files {
			text, err := os.ReadFile(file)
			if err != nil && !errors.Is(err, os.ErrNotExist) {
				t.Fatal(err)
			}
			for _, part := range sdk.parts(comments.ReplaceAllString(string(text), "")) {
				for _, declaration := range regexp.MustCompile(sdk.pattern).FindAllString(part, -1) {
					list = append(list, filepath.ToSlash(filepath.Dir(sdk.files))+": "+strings.Join(strings.Fields(declaration), " "))
				}
			}
		}
	}
	return list
}

func (o offers) parts(text string) []string {
	if o.inside == "" {
		return []string{text}
	}
	return regexp.MustCompile(o.inside).FindAllString(text, -1)
}
