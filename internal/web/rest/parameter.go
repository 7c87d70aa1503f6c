package rest

import (
	"net/http"
	"slices"
	"strings"

	"muster/internal/words"
)

// Parameter is a parameter of a query.
type Parameter struct {
	name, description string
	values            []string
}

// Param describes a parameter in whole sentences, with its unit, its values and its default.
func Param(name, description string) Parameter {
	return Parameter{name: name, description: description}
}

// OneOf gives a parameter an enum. Generated clients can send no other value.
func (p Parameter) OneOf(values ...string) Parameter {
	p.values = values
	return p
}

// Query lists the parameters of a route. Generated clients take them in this order, so a new one goes to the end.
type Query []Parameter

// Names are those of all parameters.
func (q Query) Names() (names []string) {
	for _, p := range q {
		names = append(names, p.name)
	}
	return names
}

func (q Query) has(name string) bool { return slices.Contains(q.Names(), name) }

// Parameters that both servers have.
var (
	After  = Param("after", "The field next of the previous page.")
	Before = Param("before", "The field next of the previous page.")
	Format = Param("format", "The form of the answer: json (the default), csv for programs, spreadsheet for Excel "+
		"and LibreOffice, or spreadsheet-raw, which is a spreadsheet with the cells of csv.").
		OneOf("json", "csv", "spreadsheet", "spreadsheet-raw")
	NewFolder = Param("newFolder", "With true, the backup is written even if the folder was replaced by another one.")

	// AuditFilter is read by [web.AuditFilterOf].
	AuditFilter = Query{
		Param("who", "Only the entries of accounts and tokens whose name contains this text."),
		Param("from", "Only entries from this day (YYYY-MM-DD, UTC) or moment (RFC 3339) on."),
		Param("to", "Only entries up to the end of this day (YYYY-MM-DD, UTC), or before this moment (RFC 3339)."),
		Param("search", "Only entries that contain all of these words."),
	}
)

// With returns a longer query.
func (q Query) With(more ...Parameter) Query { return slices.Concat(q, more) }

// Limit describes the size of a page, as [web.PageOf] reads it. A usual size of 0 means all entries.
func Limit(usual, most uint64) Parameter {
	byDefault := "all"
	if usual > 0 {
		byDefault = words.Number(usual)
	}
	return Param("limit", "The most entries in the answer, 1 to "+words.Number(most)+"; default: "+byDefault+".")
}

var keyParameter = Param(KeyHeader, "A text of up to 200 bytes that identifies the request, such as the number of a "+
	"payment. If the request is repeated within 7 days, it changes nothing and gets the first answer.")

func (p Parameter) in(place string) Object {
	schema := Object{"type": "string"}
	if p.values != nil {
		schema["enum"] = p.values
	}
	return Object{"name": p.name, "in": place, "description": p.description, "schema": schema}
}

func (about *About[Role]) parameters(rt *Route[Role]) []Object {
	list := about.pathParameters(rt.Path)
	for _, p := range rt.Query {
		list = append(list, p.in("query"))
	}
	if rt.Handler.Repeatable && (rt.Method == http.MethodPost || rt.Method == http.MethodPatch) {
		list = append(list, keyParameter.in("header"))
	}
	return list
}

func (about *About[Role]) pathParameters(path string) (list []Object) {
	parts := strings.Split(path, "/")
	for i, part := range parts {
		if strings.HasPrefix(part, "{") && part != "{$}" {
			key := parts[i-1] + "/" + part
			p := Param(strings.Trim(part, "{}"), about.PathParameters[key]).OneOf(about.PathValues[key]...).in("path")
			p["required"] = true
			list = append(list, p)
		}
	}
	return list
}
