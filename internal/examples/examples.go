// Package examples has the examples of commands and routes, which --help and the reference show.
//
// They are in examples.txt, in an order in which they can run one after the other. TestExamples in
// internal/testing/reference does that with real servers. The file has four kinds of lines:
//
//	== muster item list    begins an example of a command, or of a route: "== admin-api GET /api/v1/items"
//	muster item list       is shown, and run by a shell
//	> 5001/readers         is a pattern that the output has to match; a group (?P<NAME>…) sets a variable
//	                       an empty line is ignored
package examples

import (
	_ "embed"
	"strings"

	"github.com/spf13/cobra"
)

//go:embed examples.txt
var file string

// Example shows one use of a command or a route.
type Example struct {
	Subject  string
	Script   string
	Patterns []string
}

// All are the examples in the order of the file.
func All() (list []Example) {
	for _, text := range strings.Split("\n"+file, "\n== ")[1:] {
		list = append(list, parse(text))
	}
	return list
}

func parse(text string) Example {
	lines := strings.FieldsFunc(text, func(r rune) bool { return r == '\n' || r == '\r' })
	e := Example{Subject: lines[0]}
	for _, line := range lines[1:] {
		if pattern, ok := strings.CutPrefix(line, "> "); ok {
			e.Patterns = append(e.Patterns, pattern)
		} else {
			e.Script += line + "\n"
		}
	}
	return e
}

// Scripts are the texts of all examples, by subject.
func Scripts() map[string]string {
	scripts := map[string]string{}
	for _, e := range All() {
		scripts[e.Subject] += e.Script
	}
	return scripts
}

// AddTo gives the commands of a program their examples.
func AddTo(root *cobra.Command) { add(root, Scripts()) }

func add(c *cobra.Command, scripts map[string]string) {
	if script := scripts[c.CommandPath()]; script != "" {
		c.Example = "  " + strings.ReplaceAll(strings.TrimSpace(script), "\n", "\n  ")
	}
	for _, sub := range c.Commands() {
		add(sub, scripts)
	}
}
