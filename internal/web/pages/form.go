package pages

import (
	"cmp"
	"net/url"
	"strings"

	"muster/internal/web"
)

// Form holds the values of a form, and why it was refused.
type Form struct {
	name    string
	values  url.Values
	problem *web.Problem
	shown   bool // the problem, at its field
}

// Name is unique on the page.
func (f *Form) Name() string { return f.name }

// Refused says whether the form was sent and refused.
func (f *Form) Refused() bool { return f.problem != nil }

// Value is the text that was sent in a field, or its initial text.
func (f *Form) Value(name, otherwise string) string {
	if f.values != nil {
		return f.values.Get(name)
	}
	return otherwise
}

// Has says whether one of the values of a field is chosen, or was at first.
func (f *Form) Has(name, value string, otherwise bool) bool {
	if f.values == nil {
		return otherwise
	}
	for _, v := range f.values[name] {
		if v == value {
			return true
		}
	}
	return false
}

// Asks says whether a field is needed that the form does not have at first: it was refused
// for lack of it, or sent with it.
func (f *Form) Asks(name string) bool {
	return f.values.Has(name) || f.problem != nil && f.problem.Field == name
}

// Problem is the refusal, unless a field has shown it: it comes after the fields.
func (f *Form) Problem() *web.Problem {
	if f.problem == nil || f.shown {
		return nil
	}
	return f.problem
}

// Field is an input with its label, its hint, and what was wrong with it.
type Field struct {
	ID, Name, Label, Value, Error string
	Kept                          bool // a password of a refused form: a browser with scripts keeps what was typed
	more                          map[string]string
}

// Field makes a field. more are pairs: type, hint, autocomplete, placeholder,
// required, rows, maxlength; "of" is what the API calls the field, "item" the item
// that it is for, when each has one, and a sole field is what any refusal is about.
func (f *Form) Field(name, label, value string, more ...string) Field {
	in := Field{ID: f.name + "-" + name, Name: name, Label: label, Value: f.Value(name, value), more: map[string]string{"type": "text"}}
	for i := 0; i+1 < len(more); i += 2 {
		in.more[more[i]] = more[i+1]
	}
	if in.more["type"] == "password" {
		in.Value = "" // a secret does not come back in a page
	}
	if f.problem != nil && in.isMeant(f.problem) {
		in.Error, f.shown = f.problem.Detail, true
	}
	in.Kept = in.more["type"] == "password" && f.problem != nil && in.Error == ""
	return in
}

// isMeant says whether the API's refusal is about the field.
func (f Field) isMeant(p *web.Problem) bool {
	return f.more["sole"] != "" || p.Field == cmp.Or(f.more["of"], f.Name) && p.Item == f.more["item"]
}

// Get is one of the pairs that the field was made with.
func (f Field) Get(name string) string { return f.more[name] }

// DescribedBy are the ids of what describes the field.
func (f Field) DescribedBy() string {
	var ids []string
	if f.Get("hint") != "" {
		ids = append(ids, f.ID+"-hint")
	}
	if f.Error != "" {
		ids = append(ids, f.ID+"-error")
	}
	return strings.Join(ids, " ")
}
