package reference

import (
	"bytes"
	"encoding/json"
	"maps"
	"net/http/httptest"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"testing"

	"muster/internal/web"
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
		t.Run(name+" has tags", func(t *testing.T) { checkTags(t, document) })
		t.Run(name+" lists values", func(t *testing.T) { checkValues(t, document) })
		t.Run(name+" has media types for Python", func(t *testing.T) { checkMediaTypes(t, document) })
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

// eachOperation visits the operations of a document, such as "get /healthz".
func eachOperation(document object, visit func(name string, operation object)) {
	for path, operations := range document["paths"].(object) {
		for method, operation := range operations.(object) {
			visit(method+" "+path, operation.(object))
		}
	}
}

// eachReached is like eachObject, and follows references.
func eachReached(document object, at string, value any, visit func(at string, o object)) {
	eachObject(at, value, func(at string, o object) {
		visit(at, o)
		if ref, ok := o["$ref"].(string); ok {
			parts := strings.Split(ref, "/")
			eachReached(document, at, document["components"].(object)[parts[2]].(object)[parts[3]], visit)
		}
	})
}

func checkOpenSchemas(t *testing.T, document object) {
	eachOperation(document, func(name string, operation object) {
		eachReached(document, name, operation["responses"], func(at string, o object) {
			if o["enum"] != nil || o["properties"] != nil && o["additionalProperties"] != true {
				t.Errorf("%s is closed: a generated client would refuse a new value or field", at)
			}
		})
	})
}

func checkTags(t *testing.T, document object) {
	described := map[any]bool{}
	for _, tag := range document["tags"].([]any) {
		described[tag.(object)["name"]] = tag.(object)["description"] != ""
	}
	eachOperation(document, func(name string, operation object) {
		if tags, _ := operation["tags"].([]any); len(tags) != 1 || !described[tags[0]] {
			t.Errorf("%s has the tags %v, want one with a description; see the tags in openapi.go", name, tags)
		}
	})
}

// checkValues compares the values of fields and parameters with their descriptions.
func checkValues(t *testing.T, document object) {
	eachObject("", document, func(at string, o object) {
		for name, field := range fieldsIn(o) {
			text, values := field.(object)["description"].(string), listedValues(field)
			if len(values) == 0 && o["schema"] == nil && (valuesIn(text) != nil || strings.Contains(text, "Values: ")) {
				t.Errorf("%s: %s has no list of values, although its description has: %s", at, name, text)
			}
			if i := slices.IndexFunc(values, func(v string) bool { return !strings.Contains(text, v) }); i >= 0 {
				t.Errorf("%s: %s has the value %s, which its description lacks: %s", at, name, values[i], text)
			}
			if named := valuesIn(text); values != nil && named != nil && !slices.Equal(values, named) {
				t.Errorf("%s: %s has the values %v, but its description has %v", at, name, values, named)
			}
		}
	})
}

// listedValues are the values of a parameter, a string or a list of strings.
func listedValues(field any) (values []string) {
	for _, holder := range []any{field, field.(object)["schema"], field.(object)["items"]} {
		schema, _ := holder.(object)
		closed, _ := schema["enum"].([]any)
		open, _ := schema["x-extensible-enum"].([]any)
		for _, value := range slices.Concat(closed, open) {
			if text, ok := value.(string); ok {
				values = append(values, text)
			}
		}
	}
	return values
}

// checkMediaTypes wants a media type that openapi-python-client knows in each body.
func checkMediaTypes(t *testing.T, document object) {
	known := map[string]*regexp.Regexp{
		"requestBody": regexp.MustCompile(`^(application/(json|octet-stream)|multipart/form-data)$`),
		"responses":   regexp.MustCompile(`^(application/(json|octet-stream)|text/.*)$`),
	}
	eachOperation(document, func(name string, operation object) {
		for part, media := range known {
			eachObject(name, operation[part], func(at string, o object) {
				content, ok := o["content"].(object)
				types := slices.Sorted(maps.Keys(content))
				if ok && !slices.ContainsFunc(types, media.MatchString) || slices.Contains(types, "application/jsonl") {
					t.Errorf("%s has the media types %v in its %s, which a generated client can't use", at, types, part)
				}
			})
		}
	})
}

func TestShapesForGenerators(t *testing.T) {
	var text bytes.Buffer
	must(t, json.Compact(&text, []byte(startServers(t).admin.get(t, "/api/v1/openapi.json"))))
	for what, want := range map[string]string{
		"an enum of a request":      `"enum":["metrics","read","write"]`,
		"an enum of a query":        `"enum":["day","hour","slot"]`,
		"an enum of a path":         `"enum":["reports","authorizations","denials"]`,
		"the values of an answer":   `"x-extensible-enum":["metrics","read","write"]`,
		"text before the file type": `"text/plain":{"schema":{"type":"string"}},"application/octet-stream"`,
	} {
		if !strings.Contains(text.String(), want) {
			t.Errorf("the document lacks %s: %s", what, want)
		}
	}
}

func TestTextMayBeSentAsBinary(t *testing.T) {
	r := httptest.NewRequest("POST", "/", nil)
	r.Header.Set("Content-Type", web.Binary)
	for media, want := range map[string]bool{"text/plain": true, "text/csv": true, "application/json": false} {
		if err := web.CheckContentType(r, media); (err == nil) != want {
			t.Errorf("in place of %s: got %v, want accepted = %v", media, err, want)
		}
	}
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
