// Package sdk_test holds the pages of docs/develop against the examples, which the tests of each
// SDK compile and run, and follows the tutorial for developers.
package sdk_test

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// sources have the code of each language.
var sources = map[string][]string{
	"c":   {"c/examples/reader.c", "c/examples/travel.c", "c/examples/solver.c"},
	"cpp": {"c/examples/reader.cpp", "c/examples/camera.cpp", "c/examples/travel.cpp", "c/examples/solver.cpp"},
	"python": {"python/examples/reader.py", "python/examples/service.py", "python/examples/pool.py",
		"python/examples/web.py", "python/examples/tasks.py", "python/examples/library.py",
		"python/examples/api.py", "python/examples/camera.py", "python/examples/travel.py", "python/examples/solver.py"},
	"java": {"java/src/test/java/example/Reader.java", "java/src/test/java/example/Camera.java",
		"java/src/test/java/example/Workstation.java", "java/src/test/java/example/Solver.java"},
	"kotlin": {"android/src/example/MainActivity.kt"},
	"csharp": {"dotnet/examples/Reader.cs", "dotnet/examples/Camera.cs", "dotnet/examples/Service.cs",
		"dotnet/examples/Travel.cs", "dotnet/examples/Solver.cs"},
}

var block = regexp.MustCompile("(?s)```(c|cpp|python|java|kotlin|csharp)\n(.*?)```")

func TestDocumentedCode(t *testing.T) {
	pages, err := filepath.Glob("../docs/develop/*.md")
	if err != nil || len(pages) < 6 {
		t.Fatalf("%d pages, %v", len(pages), err)
	}
	seen := map[string]int{}
	for _, page := range pages {
		text, err := os.ReadFile(page)
		if err != nil {
			t.Fatal(err)
		}
		for _, code := range block.FindAllStringSubmatch(string(text), -1) {
			seen[code[1]]++
			if !standsIn(t, code[2], sources[code[1]]) {
				t.Errorf("%s shows code that is not in %v:\n%s", page, sources[code[1]], code[2])
			}
		}
	}
	for language := range sources {
		if seen[language] == 0 {
			t.Errorf("%d blocks of %s", seen[language], language)
		}
	}
}

func standsIn(t *testing.T, code string, files []string) bool {
	for _, file := range append(files, tutorialPage) {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		if strings.Contains(string(text), code) {
			return true
		}
	}
	return false
}
