package manual

import (
	"regexp"
	"strings"

	"github.com/yuin/goldmark/ast"
)

// errorNumber finds the code in a message such as "the license's quota is used up (error 120, item 1/a): …".
var errorNumber = regexp.MustCompile(`(?i)\b(?:error|code)[ =:"]*(\d+)\b`)

// errorRow finds the row that explains an error: by its number, its name in an SDK, or a part of its message.
func (m *Manual) errorRow(text string) (place, bool) {
	if number := errorNumber.FindStringSubmatch(text); number != nil {
		if row, ok := m.rowWith("code", func(cell string) int { return among(rowAnchors(cell), number[1]) }); ok {
			return row, true
		}
	}
	if row, ok := m.rowWith("name", func(cell string) int { return among(namesOf(cell), nameOf(text)) }); ok {
		return row, true
	}
	return m.rowWith("message", func(cell string) int { return longestQuote(cell, text) })
}

// rowWith finds the row whose cell in a column has the highest score above 0. Cells are scored as Markdown.
func (m *Manual) rowWith(column string, score func(cell string) int) (best place, found bool) {
	highest := 0
	for _, s := range m.sections {
		for _, row := range s.rows() {
			if n := score(cellOf(row, column, s.Page.source)); n > highest {
				best, highest = s.placeOf(row), n
			}
		}
	}
	return best, highest > 0
}

// cellOf is the Markdown of a row's cell below a heading, "" if the table has no such column.
func cellOf(row ast.Node, column string, source []byte) string {
	heading := row.Parent().FirstChild().FirstChild()
	for cell := row.FirstChild(); cell != nil && heading != nil; cell = cell.NextSibling() {
		if plain(heading, source) == column {
			return string(cell.Lines().Value(source))
		}
		heading = heading.NextSibling()
	}
	return ""
}

func among(list []string, wanted string) int {
	for _, entry := range list {
		if entry != "" && entry == wanted {
			return 1
		}
	}
	return 0
}

// quotes are the parts of a cell between backticks.
func quotes(cell string) (list []string) {
	for i, part := range strings.Split(cell, "`") {
		if i%2 == 1 {
			list = append(list, part)
		}
	}
	return list
}

func namesOf(cell string) (names []string) {
	for _, name := range quotes(cell) {
		names = append(names, nameOf(name))
	}
	return names
}

// nameOf gives one spelling to LIMIT_EXCEEDED, MUSTER_LIMIT_EXCEEDED and MusterError.LimitExceeded. Lower-case words
// and phrases are topics, and have no such name.
func nameOf(text string) string {
	if text == strings.ToLower(text) || strings.Contains(text, " ") {
		return ""
	}
	name := strings.TrimPrefix(text[strings.LastIndex(text, ".")+1:], "MUSTER_")
	return strings.ToLower(strings.ReplaceAll(name, "_", ""))
}

// longestQuote is the length of the longest quote of a cell that a message contains. A single word says too little.
func longestQuote(cell, message string) (length int) {
	for _, quote := range quotes(strings.ToLower(cell)) {
		if strings.Contains(quote, " ") && strings.Contains(strings.ToLower(message), quote) {
			length = max(length, len(quote))
		}
	}
	return length
}
