package rest

import (
	"cmp"
	"encoding/json"
	"fmt"
	"reflect"
	"time"

	"github.com/google/jsonschema-go/jsonschema"
)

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
	byName Object
	types  map[reflect.Type]*jsonschema.Schema
	names  map[reflect.Type]string
	err    error // of the first type that has no schema
}

// NewSchemas makes schemas. types have a schema of their own, such as {Type: "string"}
// for what is written as text; names are for types whose names say enough in their own
// package alone.
func NewSchemas(types map[reflect.Type]*jsonschema.Schema, names map[reflect.Type]string) *Schemas {
	s := &Schemas{byName: Object{}, names: names, types: map[reflect.Type]*jsonschema.Schema{
		reflect.TypeFor[time.Time]():       {Type: "string", Format: "date-time"},
		reflect.TypeFor[json.RawMessage](): {},
	}}
	for t, schema := range types {
		s.types[t] = schema
	}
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

// Valid says whether JSON has the type that the description states.
func (s *Schemas) Valid(t reflect.Type, data []byte) error {
	schema, err := s.Type(t)
	if err != nil {
		return err
	}
	resolved, err := schema.Resolve(nil)
	if err != nil {
		return err
	}
	var v any
	if err := json.Unmarshal(data, &v); err != nil {
		return err
	}
	return resolved.Validate(v)
}
