package rest

import (
	"cmp"
	"encoding/json"
	"reflect"
	"slices"
	"strings"
	"sync"

	"github.com/google/jsonschema-go/jsonschema"
)

// Field is a field of a request or an answer.
type Field struct {
	reflect.StructField
	Owner reflect.Type // the struct that declares it
}

// ID names the field, such as "muster/admin.Item.Quota".
func (f Field) ID() string { return f.Owner.PkgPath() + "." + f.Owner.Name() + "." + f.Name }

// Descriptions returns the description of a field, and its values if it has a fixed list.
type Descriptions func(Field) (text string, values []string)

// ValuesSuffix follows the id of a field in the key of its stored values, which are separated by blanks.
const ValuesSuffix = " values"

// StoredDescriptions reads a JSON object with the descriptions by [Field.ID]. A program has no access to its
// comments, so "make reference" copies them into such a file.
func StoredDescriptions(file []byte) Descriptions {
	stored := sync.OnceValue(func() (byID map[string]string) {
		if err := json.Unmarshal(file, &byID); err != nil {
			panic(`rest: the descriptions of fields are damaged; run "make reference": ` + err.Error())
		}
		return byID
	})
	return func(f Field) (string, []string) {
		return stored()[f.ID()], strings.Fields(stored()[f.ID()+ValuesSuffix])
	}
}

// publish prepares the schema of a type for the document.
func (s *Schemas) publish(t reflect.Type, schema *jsonschema.Schema) {
	if s.types[t] != nil {
		return
	}
	switch t.Kind() {
	case reflect.Pointer:
		s.publish(t.Elem(), schema)
	case reflect.Slice, reflect.Array:
		s.publish(t.Elem(), schema.Items)
	case reflect.Map:
		s.publish(t.Elem(), schema.AdditionalProperties)
	case reflect.Int64, reflect.Uint32, reflect.Uint64:
		schema.Format = "int64" // generators take 32 bits with a sign otherwise
	case reflect.Struct:
		// It is written as true. Without it, openapi-generator's Java client refuses the fields of later versions.
		schema.AdditionalProperties = &jsonschema.Schema{}
		for _, f := range reflect.VisibleFields(t) {
			s.publishField(Field{f, ownerOf(t, f)}, schema)
		}
	}
}

func ownerOf(t reflect.Type, f reflect.StructField) reflect.Type {
	if len(f.Index) == 1 {
		return t
	}
	return t.FieldByIndex(f.Index[:len(f.Index)-1]).Type
}

func (s *Schemas) publishField(f Field, object *jsonschema.Schema) {
	name, _, _ := strings.Cut(f.Tag.Get("json"), ",")
	property := object.Properties[cmp.Or(name, f.Name)]
	if property == nil || f.Anonymous || !f.IsExported() {
		return
	}
	text, values := s.describe(f)
	property.Description = text
	if !s.inRequests {
		s.inAnswers[f.Owner] = true
	}
	listValues(cmp.Or(property.Items, property), values, s.inAnswers[f.Owner])
	if f.Tag.Get("api") == "optional" {
		object.Required = slices.DeleteFunc(object.Required, func(required string) bool { return required == name })
	}
	s.publish(f.Type, property)
}

// listValues writes the values of a string into its schema. An enum is only for requests: the usual Java and Python
// clients throw at an answer with a value that a later version has added.
func listValues(schema *jsonschema.Schema, values []string, inAnswers bool) {
	if len(values) == 0 {
		return
	}
	if inAnswers {
		schema.Extra = Object{"x-extensible-enum": values}
		return
	}
	for _, value := range values {
		schema.Enum = append(schema.Enum, value)
	}
	if slices.Contains(schema.Types, "null") {
		schema.Enum = append(schema.Enum, nil)
	}
}
