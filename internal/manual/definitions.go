package manual

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/yuin/goldmark/ast"
)

// definitionsMax is how many rows a name may have in the reference. One with more, such as "id", means many things.
const definitionsMax = 8

// writeDefinitions writes the reference's rows for a field, flag, metric or option, and reports whether it has.
func (m *Manual) writeDefinitions(w io.Writer, name string) bool {
	var texts []string
	for _, s := range m.sections {
		for _, row := range s.rows() {
			if rankOf(s.Page.Path) == rankList && s.defines(row, name) {
				t := m.terminal(s.Page.source)
				t.block(row, "")
				where := strings.Join(slices.Compact([]string{s.Page.Title, s.Title}), ": ")
				texts = append(texts, fmt.Sprintf("%s\n  (%s)\n", strings.TrimSpace(t.out.String()), where))
			}
		}
	}
	if len(texts) == 0 || len(texts) > definitionsMax {
		return false
	}
	fmt.Fprint(w, strings.Join(texts, "\n"))
	return true
}

// defines reports whether a cell of a row is the name, or a list with it.
func (s *Section) defines(row ast.Node, name string) bool {
	for cell := row.FirstChild(); cell != nil; cell = cell.NextSibling() {
		if cell.FirstChild() == nil || cell.FirstChild().Kind() != ast.KindCodeSpan {
			continue
		}
		names := strings.Split(plain(cell, s.Page.source), ", ")
		if slices.Contains(names, name) || slices.Contains(names, "--"+name) {
			return true
		}
	}
	return false
}
