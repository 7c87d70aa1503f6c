package reference

import (
	"encoding/json"
	"net/url"
	"testing"
)

type object = map[string]any

// eachObject visits all objects in a JSON value.
func eachObject(at string, value any, visit func(at string, o object)) {
	switch v := value.(type) {
	case []any:
		for _, entry := range v {
			eachObject(at, entry, visit)
		}
	case object:
		visit(at, v)
		for name, inner := range v {
			eachObject(at+" "+name, inner, visit)
		}
	}
}

// fieldsIn are the properties of a schema, or the parameter that an object is.
func fieldsIn(o object) object {
	if name, ok := o["name"].(string); ok && o["schema"] != nil {
		return object{name: o}
	}
	properties, _ := o["properties"].(object)
	return properties
}

func TestServedDocuments(t *testing.T) {
	s := startServers(t)
	for name, api := range map[string]port{"admin": s.admin, "activation": s.staff, "customers": s.customers} {
		var document object
		must(t, json.Unmarshal([]byte(api.get(t, "/api/v1/openapi.json")), &document))
		t.Run(name+" describes every field", func(t *testing.T) { checkDescriptions(t, document) })
		t.Run(name+" allows later additions", func(t *testing.T) { checkOpenSchemas(t, document) })
		t.Run(name+" leads to its server", func(t *testing.T) { checkServer(t, document, api.url) })
	}
}

func checkDescriptions(t *testing.T, document object) {
	fields := 0
	eachObject("", document, func(at string, o object) {
		for name, field := range fieldsIn(o) {
			fields++
			schema, _ := field.(object)
			text, _ := schema["description"].(string)
			if fault := faultOfDescription(name, text); fault != "" {
				t.Errorf(`%s: %s %s; see "A field or parameter of an API" in CONTRIBUTING.md`, at, name, fault)
			}
		}
	})
	if fields < 100 {
		t.Errorf("found %d fields, want at least 100", fields)
	}
}

func checkOpenSchemas(t *testing.T, document object) {
	eachObject("", document, func(at string, o object) {
		if o["enum"] != nil || o["additionalProperties"] == false {
			t.Errorf("%s is closed: a generated client would refuse a new value or field", at)
		}
	})
}

func checkServer(t *testing.T, document object, want string) {
	base, err := url.Parse(want + "/api/v1/openapi.json")
	must(t, err)
	got, err := base.Parse(document["servers"].([]any)[0].(object)["url"].(string))
	must(t, err)
	if got.String() != want+"/" {
		t.Errorf("the paths begin at %s, want %s/", got, want)
	}
}

func TestEmptyDescriptionsAreRefused(t *testing.T) {
	for _, text := range []string{"", "licenseId", "The license ID.", "its license's ids", "of the item"} {
		if faultOfDescription("licenseId", text) == "" {
			t.Errorf("%q is accepted as the description of licenseId", text)
		}
	}
}
