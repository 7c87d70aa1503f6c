package reference

import (
	"encoding/json"
	"reflect"
	"sync"

	"github.com/google/jsonschema-go/jsonschema"

	"muster/internal/web/rest"
)

// Validator checks the answers of an API against its schemas. Parallel tests can share one.
type Validator struct {
	schemas *rest.Schemas

	mu       sync.Mutex
	resolved map[reflect.Type]*jsonschema.Resolved // resolving costs several times as much as validating
}

// NewValidator returns a validator for the API that has these schemas.
func NewValidator(schemas *rest.Schemas) *Validator {
	return &Validator{schemas: schemas, resolved: map[reflect.Type]*jsonschema.Resolved{}}
}

// Validate returns an error unless the JSON fits the schema of the type.
func (v *Validator) Validate(t reflect.Type, data []byte) error {
	var answer any
	if err := json.Unmarshal(data, &answer); err != nil {
		return err
	}
	v.mu.Lock()
	defer v.mu.Unlock()
	resolved, known := v.resolved[t]
	if !known {
		schema, err := v.schemas.Type(t)
		if err != nil {
			return err
		}
		if resolved, err = schema.Resolve(nil); err != nil {
			return err
		}
		v.resolved[t] = resolved
	}
	return resolved.Validate(answer)
}
