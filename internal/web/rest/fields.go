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

// Descriptions returns the description of a field.
type Descriptions func(Field) string

// StoredDescriptions reads a JSON object with the descriptions by [Field.ID]. A program has no access to its
// comments, so "make reference" copies them into such a file.
func StoredDescriptions(file []byte) Descriptions {
	stored := sync.OnceValue(func() (byID map[string]string) {
		if err := json.Unmarshal(file, &byID); err != nil {
			panic(`rest: the descriptions of fields are damaged; run "make reference": ` + err.Error())
		}
		return byID
	})
	return func(f Field) string { return stored()[f.ID()] }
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
		schema.AdditionalProperties = nil // a client has to accept the fields that later versions add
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
	property.Description = s.describe(f)
	if f.Tag.Get("api") == "optional" {
		object.Required = slices.DeleteFunc(object.Required, func(required string) bool { return required == name })
	}
	s.publish(f.Type, property)
}
