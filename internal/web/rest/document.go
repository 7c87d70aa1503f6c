package rest

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/google/jsonschema-go/jsonschema"

	"muster/internal/web"
)

// Object is a JSON object of the document, written in alphabetical order.
type Object = map[string]any

// About is what an API says of itself.
type About[Role ~string] struct {
	Title, Version, Description string
	SessionCookie               string
	Access                      func(Role) string // says in a sentence who may call a route that needs the role
	Schemas                     func() *Schemas
	Routes                      func() []Route[Role]
	Fields                      Descriptions
	// PathParameters describes the parameters of paths. A key includes the preceding part, as in "projects/{id}".
	PathParameters map[string]string
	PathValues     map[string][]string // all values of those that have a fixed list
	Tags           []Tag
}

// Description is the route that describes an API in OpenAPI 3.1.
func Description[Role ~string](about About[Role]) Route[Role] {
	document := sync.OnceValues(func() ([]byte, error) { // anybody may ask for it
		object, err := about.Document()
		if err != nil {
			return nil, err
		}
		return web.EncodeJSON(object)
	})
	send := func(w http.ResponseWriter, _ *http.Request) error {
		body, err := document()
		if err == nil {
			web.WriteEncoded(w, http.StatusOK, body)
		}
		return err
	}
	return Route[Role]{Method: "GET", Path: "/api/v1/openapi.json", Handler: Plain(send, Body(anyObject)),
		Summary: "Show this description, in OpenAPI 3.1"}
}

// Document describes the API in OpenAPI 3.1.
func (about *About[Role]) Document() (Object, error) {
	s, paths := about.Schemas(), Object{}
	s.describe = about.Fields
	routes := about.Routes()
	problem := s.Of(web.Problem{})
	for _, rt := range routes { // first, since a type that answers share with requests has to stay open
		rt.responses(s)
	}
	s.inRequests = true
	for _, rt := range routes {
		path := strings.TrimSuffix(rt.Path, "{$}")
		operations, _ := paths[path].(Object)
		if operations == nil {
			operations = Object{}
			paths[path] = operations
		}
		operations[strings.ToLower(rt.Method)] = about.operation(s, &rt)
	}
	return Object{
		"openapi": "3.1.0",
		"info":    Object{"title": about.Title, "version": cmp.Or(about.Version, "unknown"), "description": about.Description},
		"servers": []Object{{"url": "../.."}}, // from the address of the document, so that it holds behind a proxy
		"tags":    about.tags(),
		"paths":   paths,
		"components": Object{
			"schemas": s.byName,
			"responses": Object{"Problem": Object{
				"description": "The request failed and has changed nothing (RFC 9457).",
				"content":     Object{"application/problem+json": Object{"schema": problem}},
			}},
			"securitySchemes": Object{
				"token":   Object{"type": "http", "scheme": "bearer"},
				"session": Object{"type": "apiKey", "in": "cookie", "name": about.SessionCookie},
			},
		},
	}, s.err
}

// operation describes a route.
func (about *About[Role]) operation(s *Schemas, rt *Route[Role]) Object {
	op := Object{"summary": rt.Summary, "operationId": rt.operationID(), "responses": rt.responses(s)}
	op["tags"] = about.tagsOf(rt.Path)
	if rt.Needs != "" {
		op["security"] = []Object{{"token": []string{}}, {"session": []string{}}}
		op["description"] = about.Access(rt.Needs)
	} else {
		op["security"] = []Object{}
	}
	if parameters := about.parameters(rt); len(parameters) > 0 {
		op["parameters"] = parameters
	}
	if rt.Handler.In != nil {
		op["requestBody"] = s.requestBody(rt.Handler.In)
	}
	return op
}

func (s *Schemas) requestBody(in any) Object {
	optional, isOptional := in.(Optional)
	if isOptional {
		in = optional.Body
	}
	return Object{"required": !isOptional, "content": withBinary(s.Content(in), "multipart/form-data")}
}

// operationID is a name for generated clients: method and path.
func (rt *Route[Role]) operationID() string {
	id := strings.ToLower(rt.Method)
	separates := func(r rune) bool { return strings.ContainsRune("/-{}$.", r) }
	for _, part := range strings.FieldsFunc(strings.TrimPrefix(rt.Path, "/api/v1"), separates) {
		id += strings.ToUpper(part[:1]) + part[1:]
	}
	return id
}

func (rt *Route[Role]) responses(s *Schemas) Object {
	answers := Object{"default": Object{"$ref": "#/components/responses/Problem"}}
	for _, status := range rt.Statuses() {
		answer := Object{"description": http.StatusText(status)}
		if rt.Handler.Out != nil {
			content := s.Content(rt.Handler.Out)
			if rt.Query.has("format") {
				content["text/csv"] = Object{"schema": Object{"type": "string"}}
			}
			answer["content"] = withBinary(content, "text/")
		}
		answers[strconv.Itoa(status)] = answer
	}
	return answers
}

// withBinary adds [web.Binary] to the media types of a body, unless the first is JSON or begins with known.
// openapi-python-client knows no other types: it would skip the operation, or read its answer as a problem.
func withBinary(content Object, known string) any {
	media := slices.Min(slices.Collect(maps.Keys(content)))
	if media == "application/json" || strings.HasPrefix(media, known) {
		return content
	}
	return orderedContent{content, File(web.Binary)(nil)}
}

// orderedContent is written as one object with the usual media type first, since openapi-generator takes the first.
type orderedContent struct{ usual, fallback Object }

// MarshalJSON implements [json.Marshaler].
func (c orderedContent) MarshalJSON() ([]byte, error) {
	usual, err := json.Marshal(c.usual)
	if err != nil {
		return nil, err
	}
	fallback, err := json.Marshal(c.fallback)
	if err != nil {
		return nil, err
	}
	return slices.Concat(usual[:len(usual)-1], []byte(","), fallback[1:]), nil
}

// Body is a body that is no JSON of a type: its content by media types.
type Body func(*Schemas) Object

// Optional is a body that a request may leave out.
type Optional struct{ Body any }

// Text is a body of text of a media type.
func Text(media string) Body {
	return func(*Schemas) Object { return Object{media: Object{"schema": Object{"type": "string"}}} }
}

// File is a body of bytes of a media type.
func File(media string) Body {
	return func(*Schemas) Object {
		return Object{media: Object{"schema": Object{"type": "string", "format": "binary"}}}
	}
}

// anyObject is a JSON object that has no type.
func anyObject(*Schemas) Object {
	return Object{"application/json": Object{"schema": Object{"type": "object"}}}
}

// Schemas are the schemas of the types that an API reads and writes, by name.
type Schemas struct {
	byName   Object
	types    map[reflect.Type]*jsonschema.Schema
	names    map[reflect.Type]string
	describe Descriptions // nil outside a document
	err      error        // of the first type that has no schema

	inRequests bool                  // all answers are described
	inAnswers  map[reflect.Type]bool // structs
}

// NewSchemas makes schemas. types have a schema of their own, such as {Type: "string"}
// for what is written as text; names are for types whose names say enough in their own
// package alone.
func NewSchemas(types map[reflect.Type]*jsonschema.Schema, names map[reflect.Type]string) *Schemas {
	s := &Schemas{byName: Object{}, names: names, types: map[reflect.Type]*jsonschema.Schema{
		reflect.TypeFor[time.Time]():       {Type: "string", Format: "date-time"},
		reflect.TypeFor[json.RawMessage](): {},
		reflect.TypeFor[[]byte]():          {Type: "string", ContentEncoding: "base64"},
	}}
	s.inAnswers = map[reflect.Type]bool{}
	maps.Copy(s.types, types)
	return s
}

// Type is the schema of a type.
func (s *Schemas) Type(t reflect.Type) (*jsonschema.Schema, error) {
	return jsonschema.ForType(t, &jsonschema.ForOptions{TypeSchemas: s.types})
}

// Of returns a reference to the schema of a value's type.
func (s *Schemas) Of(v any) Object {
	t := reflect.TypeOf(v)
	name := cmp.Or(s.names[t], t.Name())
	if _, known := s.byName[name]; !known {
		schema, err := s.Type(t)
		if err != nil && s.err == nil {
			s.err = fmt.Errorf("schema of %v: %w", t, err)
		}
		if err == nil && s.describe != nil {
			s.publish(t, schema)
		}
		s.byName[name] = schema
	}
	return Object{"$ref": "#/components/schemas/" + name}
}

// Content is a body by its media types.
func (s *Schemas) Content(v any) Object {
	switch body := v.(type) {
	case Body:
		return body(s)
	case func(*Schemas) Object:
		return body(s)
	}
	return Object{"application/json": Object{"schema": s.Of(v)}}
}
