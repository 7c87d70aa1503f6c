package signer

import (
	"encoding/json"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"muster/internal/calendar"
	"muster/internal/input"
	"muster/license"
	"muster/license/issue"
)

// Terms are the terms of a license item, under the names and in the forms of the license text. Where people write
// JSON, a number, true, false or a list may stand for its text, and an object for that of Values or Tokens.
type Terms map[string]string

// Add adds a term that a person wrote. If it is there already, [issue.Repeated] decides.
func (t Terms) Add(name, value string) (err error) {
	if first, given := t[name]; given {
		if value, err = issue.Repeated(name, first, value); err != nil {
			return err
		}
	}
	t[name] = value
	return nil
}

// UnmarshalJSON reads an object.
func (t *Terms) UnmarshalJSON(data []byte) error {
	*t = Terms{}
	return input.EachMember(data, func(name string, value json.RawMessage) error {
		text, err := textOf(name, value)
		if err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
		return t.Add(name, text)
	})
}

// textOf is the text of a term.
func textOf(name string, value json.RawMessage) (text string, err error) {
	switch {
	case value[0] == '"':
		err = json.Unmarshal(value, &text)
		return text, err
	case value[0] == 't' || value[0] == 'f':
		return string(value), nil
	case value[0] == '[':
		return listOf(name, value)
	case value[0] == '{' && issue.IsMapping(name):
		return valuesOf(value)
	}
	n, err := strconv.ParseFloat(string(value), 64)
	if err != nil {
		return "", errors.New("expected a text, a number, true, false or a list of them")
	}
	return strconv.FormatFloat(n, 'f', -1, 64), nil
}

func listOf(name string, list json.RawMessage) (_ string, err error) {
	var entries []json.RawMessage
	if err := json.Unmarshal(list, &entries); err != nil {
		return "", err
	}
	texts := make([]string, len(entries))
	for i := range entries {
		if texts[i], err = textOf(name, entries[i]); err != nil {
			return "", err
		}
	}
	return strings.Join(texts, ", "), nil
}

// valuesOf reads {"MaxCores": 16}. Numbers stay as they are written, for 1.10 may be a version.
func valuesOf(object json.RawMessage) (string, error) {
	var entries []string
	err := input.EachMember(object, func(name string, value json.RawMessage) error {
		text := string(value)
		if strings.ContainsAny(text[:1], "[{n") || text[0] == '"' && json.Unmarshal(value, &text) != nil {
			return fmt.Errorf("%s needs one text, number, true or false", name)
		}
		entry, err := issue.ValueEntry(name, text)
		entries = append(entries, entry)
		return err
	})
	return strings.Join(entries, ", "), err
}

// Spelled are the terms in the form of the license text, see [issue.Spelled].
func (t Terms) Spelled() Terms { return termsIn(issue.Spelled(t.Fields())) }

func termsIn(fields []license.Field) Terms {
	t := Terms{}
	for _, f := range fields {
		t[f.Name] = f.Value
	}
	return t
}

// WithDefaults is [issue.Defaults.Apply] for terms.
func WithDefaults(items []Terms, defaults issue.Defaults, issued []license.Item) ([]Terms, error) {
	fields := make([][]license.Field, len(items))
	for i, item := range items {
		fields[i] = item.Fields()
	}
	fields, err := defaults.Apply(fields, issued)
	complete := make([]Terms, len(items))
	for i := range fields {
		complete[i] = termsIn(fields[i])
	}
	return complete, err
}

// Fields are the terms as package license takes them.
func (t Terms) Fields() (fields []license.Field) {
	for name, value := range t {
		fields = append(fields, license.Field{Name: name, Value: value})
	}
	return fields
}

// ItemsOf are the terms of the items of a description, with those of their models.
func ItemsOf(d issue.Description) (items []Terms, err error) {
	if d.Model.Name == issue.TrialModel {
		return nil, errors.New("only a template can be a trial; remove the line Model, and give the template that model")
	}
	for _, fields := range d.Items {
		if fields, err = d.Modeled(fields); err != nil {
			return nil, err
		}
		t := Terms{}
		for _, f := range fields {
			if err := t.Add(f.Name, f.Value); err != nil {
				return nil, fmt.Errorf("line %d: %w", f.Line, err)
			}
		}
		items = append(items, t)
	}
	return items, nil
}

// TermsOf are the terms of an item. Start and Expiry are days where they can be: the first
// day, and the last one.
func TermsOf(it license.Item) Terms {
	t := termsIn(it.Fields())
	const day = calendar.DaySeconds
	if it.Start%day == 0 {
		t["Start"] = time.Unix(it.Start, 0).UTC().Format(time.DateOnly)
	}
	if it.Expiry%day == 0 {
		t["Expiry"] = time.Unix(it.Expiry-1, 0).UTC().Format(time.DateOnly)
	}
	return t
}
