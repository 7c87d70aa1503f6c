package portal

import (
	"go/format"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"muster/docs"
	"muster/internal/testing/proof"
)

// The portal shows the programs of the tutorial, which the tests of the SDKs run.
func TestSnippetsAreThoseOfTheTutorial(t *testing.T) {
	page, err := fs.ReadFile(docs.Files, "start/developer.md")
	if err != nil {
		t.Fatal(err)
	}
	all := snippets(tutorialSample, nil)
	if n := strings.Count(string(page), "\n### "); n != len(all) {
		t.Errorf("the tutorial has %d languages, the portal %d", n, len(all))
	}
	for _, s := range all {
		heading := regexp.MustCompile(`\n### ` + regexp.QuoteMeta(s.Language) + `( \(.*\))?\n`)
		sections := heading.Split(string(page), 2)
		section, _, _ := strings.Cut(sections[len(sections)-1], "\n##")
		if !strings.Contains(section, "\n"+s.Code+"\n```") {
			t.Errorf("the tutorial's section %s does not have\n%s", s.Language, s.Code)
		}
	}
}

// compilers read a program with other values than those of the tutorial. That of Java is missing: its SDK needs
// Maven to build.
var compilers = map[string]struct {
	file    string
	command []string
}{
	"C": {"a.c", []string{"gcc", "-fsyntax-only", "-Wall", "-Werror", "-I../../cmd/libmuster"}},
	"C++": {"a.cpp", []string{"g++", "-std=c++17", "-fsyntax-only", "-Wall", "-Werror",
		"-I../../cmd/libmuster", "-I../../sdk/c/include"}},
	"Python": {"a.py", []string{"python3", "-m", "py_compile"}},
	"C#":     {"a.cs", []string{"mcs", "-warnaserror", "-out:PROGRAM", "-recurse:../../sdk/dotnet/src/*.cs"}},
	"Node":   {"a.mjs", []string{"node", "--check"}},
}

func TestSnippetsWithOddValues(t *testing.T) {
	proof.Slow(t)
	odd := sample{LicenseKey: "muster1key", VendorKey: "a+b=", Product: `Q"uoted`, Version: 11, Module: `a\b`}
	for _, s := range snippets(odd, nil) {
		t.Run(s.Language, func(t *testing.T) {
			for _, value := range []string{`"muster1key"`, `"a+b="`, `"Q\"uoted"`, "11", `"a\\b"`} {
				if strings.Count(s.Code, value) != 1 {
					t.Errorf("%s should stand once in\n%s", value, s.Code)
				}
			}
			if formatted, err := format.Source([]byte(s.Code)); s.Language == "Go" && string(formatted) != s.Code+"\n" {
				t.Errorf("%v\n%s\nis, formatted:\n%s", err, s.Code, formatted)
			}
			if compiler, ok := compilers[s.Language]; ok {
				compile(t, compiler.command, filepath.Join(t.TempDir(), compiler.file), s.Code)
			}
		})
	}
}

func compile(t *testing.T, command []string, file, code string) {
	if _, err := exec.LookPath(command[0]); err != nil {
		t.Skipf("%v: it would check the syntax", err)
	}
	if err := os.WriteFile(file, []byte(code), 0o600); err != nil {
		t.Fatal(err)
	}
	var args []string
	for _, arg := range command[1:] { // mcs, run by root, replaces what is in the output's place: never /dev/null
		args = append(args, strings.Replace(arg, "PROGRAM", file+".exe", 1))
	}
	if out, err := exec.Command(command[0], append(args, file)...).CombinedOutput(); err != nil {
		t.Errorf("%v\n%s\n%s", err, out, code)
	}
}

func TestSnippetsThatNeedHTTP(t *testing.T) {
	for address, want := range map[string]string{"tcp://a:1": "Node, Web page", "https://a:2": ""} {
		var lacking []string
		for _, s := range snippets(tutorialSample, []string{address}) {
			if s.Missing != "" {
				lacking = append(lacking, s.Language)
			}
		}
		if got := strings.Join(lacking, ", "); got != want {
			t.Errorf("with %s, an address is missing for %q, want %q", address, got, want)
		}
	}
}
