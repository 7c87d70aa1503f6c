package command

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"strings"

	"github.com/spf13/cobra"

	"muster/activation/api"
	"muster/internal/input"
	"muster/internal/itemwords"
	"muster/internal/terminal"
	"muster/internal/web/pages"
)

// print prints an answer as people read it.
func (v *verb) print(w *terminal.Table, answer []byte) error {
	if len(answer) == 0 {
		if v.method != http.MethodGet {
			fmt.Fprintln(w, "done")
		}
		return w.Flush()
	}
	for _, name := range v.optional {
		w.Optional = append(w.Optional, titleOf(name))
	}
	if v.table != nil {
		return errors.Join(v.table(w, answer), w.Flush())
	}
	if v.rows == "" {
		if err := printObject(w, "", answer); err != nil {
			return err
		}
		return w.Flush()
	}
	var lists map[string]json.RawMessage
	if err := json.Unmarshal(answer, &lists); err != nil {
		return err
	}
	if err := printRows(w, lists[v.rows], v.columns); err != nil {
		return err
	}
	if others := lists[v.others]; len(others) > len("[]") {
		fmt.Fprintf(w, "\n%s:\n", pages.Words(v.others))
		if err := printRows(w, others, v.otherColumns); err != nil {
			return err
		}
	}
	return w.Flush()
}

// printField prints one field of an answer, behind a prefix.
func printField(c *cobra.Command, prefix, name string, answer []byte) error {
	var fields map[string]any
	if err := json.Unmarshal(answer, &fields); err != nil {
		return err
	}
	_, err := fmt.Fprintf(c.OutOrStdout(), "%s%s\n", prefix, fields[name])
	return err
}

// printRows prints some fields of each object of a list.
func printRows(w *terminal.Table, list json.RawMessage, columns []string) error {
	var rows []map[string]json.RawMessage
	if err := json.Unmarshal(list, &rows); err != nil {
		return err
	}
	titles := make([]string, len(columns))
	for i, name := range columns {
		titles[i] = titleOf(name)
	}
	fmt.Fprintln(w, strings.Join(titles, "\t"))
	for _, row := range rows {
		cells := make([]string, len(columns))
		for i, name := range columns {
			cells[i] = plainField(name, row[name])
		}
		fmt.Fprintln(w, strings.Join(cells, "\t"))
	}
	return nil
}

func titleOf(field string) string { return strings.ToUpper(pages.Words(field)) }

// plainField is a value as people read it. A last day that stands for "never" gets words; other days stay as flags
// take them.
func plainField(name string, value json.RawMessage) string {
	text := pages.PlainField(name, value)
	if name == "lastDay" && itemwords.Dates(text) == itemwords.NoEnd {
		return itemwords.NoEnd
	}
	return text
}

// printObject prints the fields of an object in their order, one per line.
func printObject(w *terminal.Table, indent string, object []byte) error {
	return input.EachMember(object, func(name string, value json.RawMessage) error {
		title := indent + pages.Words(name)
		if value[0] == '{' {
			fmt.Fprintln(w, title)
			return printObject(w, indent+"  ", value)
		}
		for _, line := range linesOf(name, value) {
			fmt.Fprintf(w, "%s\t%s\n", title, line)
			title = ""
		}
		return nil
	})
}

// linesOf is a value as people read it: of a list of objects each in a line, and changes of
// terms in words.
func linesOf(name string, value json.RawMessage) (lines []string) {
	var objects []json.RawMessage
	if value[0] != '[' || json.Unmarshal(value, &objects) != nil || len(objects) == 0 || objects[0][0] != '{' {
		if text := plainField(name, value); text != "" {
			return []string{text}
		}
		return nil
	}
	for _, object := range objects {
		var change api.TermChange
		if json.Unmarshal(object, &change) == nil && change.Field != "" {
			lines = append(lines, change.String())
		} else {
			lines = append(lines, pages.Plain(short(object)))
		}
	}
	return lines
}

// short is an object without texts of several lines, such as key files, which have commands
// of their own.
func short(object json.RawMessage) json.RawMessage {
	var fields map[string]json.RawMessage
	if json.Unmarshal(object, &fields) != nil {
		return object
	}
	maps.DeleteFunc(fields, func(_ string, value json.RawMessage) bool { return bytes.Contains(value, []byte(`\n`)) })
	out, err := json.Marshal(fields)
	if err != nil {
		return object
	}
	return out
}
