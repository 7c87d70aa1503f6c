package sdkspec_test

import (
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// A core that does not use a name has a value of its own.
func TestEachCoreUsesEachName(t *testing.T) {
	goCode, java := sources(t, "../../client", ".go"), sources(t, "../../sdk/java/src/main", ".java")
	goCode += sources(t, "../../sdk/native", ".go") + sources(t, "../patience", ".go") + sources(t, "../files", ".go")
	typeScript := sources(t, tsFolder, ".ts")
	for pkg, class := range packages {
		for _, e := range entries(t, pkg) {
			for core, uses := range map[string]bool{
				"Go":         has(goCode, pkg+`\.`+e.name),
				"Java":       has(java, class+`\.`+e.constantName()+`(_MILLIS)?`),
				"TypeScript": has(typeScript, e.constantName()+`(_MS)?`),
			} {
				if !uses {
					t.Errorf("the SDK for %s does not use %s.%s", core, pkg, e.name)
				}
			}
		}
	}
}

func has(code, pattern string) bool {
	return regexp.MustCompile(pattern + `\b`).MatchString(code)
}

// sources is the code below a folder, without tests and generated files.
func sources(t *testing.T, folder, suffix string) string {
	t.Helper()
	var all strings.Builder
	err := filepath.WalkDir(folder, func(path string, _ fs.DirEntry, err error) error {
		if err != nil || !strings.HasSuffix(path, suffix) || strings.HasSuffix(path, "_test.go") {
			return err
		}
		code, err := os.ReadFile(path)
		if !strings.HasPrefix(string(code), "// Written by") {
			all.Write(code)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return all.String()
}
