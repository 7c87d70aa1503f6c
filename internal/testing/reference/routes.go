package reference

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"path"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/google/jsonschema-go/jsonschema"

	"muster/internal/examples"
	"muster/internal/manual"
	"muster/internal/web"
	"muster/internal/web/rest"
)

// API is an API with its page.
type API[Role ~string] struct {
	Page, Title, Introduction string
	About                     rest.About[Role]
}

// CheckAPIs checks the pages of a package's APIs, and its file fields.json.
func CheckAPIs[Role ~string](t *testing.T, apis ...API[Role]) {
	s := &sources{t, map[string]*declarations{}, map[string]string{}}
	for _, api := range apis {
		api.About.Fields = s.describe
		api.check(t)
	}
	text, err := json.MarshalIndent(s.described, "", "  ")
	must(t, err)
	checkFile(t, "fields.json", string(text)+"\n")
}

func (api API[Role]) check(t *testing.T) {
	document, err := api.About.Document()
	must(t, err)
	p := newAPIPage(t, newPage(api.Title, api.Introduction), document)
	var routes []string
	for _, rt := range api.About.Routes() {
		routes = append(routes, rt.Method+" "+rt.Path)
	}
	p.routes(api.Page, routes)
	p.objects()
	p.check(t, api.Page)
}

// apiPage shows an OpenAPI document.
type apiPage struct {
	*page
	Paths   map[string]map[string]operation
	schemas map[string]*jsonschema.Schema
}

type operation struct {
	Summary, Description string
	Parameters           []struct{ Name, In, Description string }
	RequestBody          body
	Responses            map[string]body
}

type body struct {
	Content map[string]struct{ Schema *jsonschema.Schema }
}

func newAPIPage(t *testing.T, into *page, document rest.Object) *apiPage {
	p := &apiPage{page: into, schemas: map[string]*jsonschema.Schema{}}
	text, err := json.Marshal(document)
	must(t, err)
	must(t, json.Unmarshal(text, p))
	for name, schema := range document["components"].(rest.Object)["schemas"].(rest.Object) {
		p.schemas[name] = schema.(*jsonschema.Schema) // not read from the text, which would lose the order of fields
	}
	return p
}

// resourceOf is "items" for "GET /api/v1/items/{licenseId}".
func resourceOf(route string) string {
	_, path, _ := strings.Cut(route, " ")
	return rest.Resource(path)
}

func link(text, heading string) string { return "[" + text + "](#" + manual.Anchor(heading) + ")" }

func (p *apiPage) routes(name string, routes []string) {
	slices.SortStableFunc(routes, func(a, b string) int { return cmp.Compare(resourceOf(a), resourceOf(b)) })
	var index []string
	for i, route := range routes {
		if i == 0 || resourceOf(route) != resourceOf(routes[i-1]) {
			index = append(index, link(resourceOf(route), route))
		}
	}
	p.block("## Routes\n\n%s", strings.Join(index, ",\n"))
	scripts := examples.Scripts()
	for _, route := range routes {
		p.route(route)
		p.example(scripts[name+" "+route])
	}
}

func (p *apiPage) route(route string) {
	method, path, _ := strings.Cut(route, " ")
	op := p.Paths[path][strings.ToLower(method)]
	p.block("### %s\n\n%s %s", route, escape(sentence(op.Summary)), cmp.Or(op.Description, "No token is needed."))
	p.block("%s", op.bodies())
	var rows [][]string
	for _, parameter := range op.Parameters {
		rows = append(rows, []string{code(parameter.Name), parameter.In, escape(parameter.Description)})
	}
	p.table(rows, "parameter", "in", "meaning")
}

func (op operation) bodies() (text string) {
	if op.RequestBody.Content != nil {
		text = fmt.Sprintf("Request: %s. ", op.RequestBody)
	}
	statuses := slices.DeleteFunc(slices.Sorted(maps.Keys(op.Responses)), func(s string) bool { return s == "default" })
	return text + fmt.Sprintf("Answer %s: %s.", strings.Join(statuses, " or "), op.Responses[statuses[0]])
}

func (b body) String() string {
	var forms []string
	for _, media := range slices.Sorted(maps.Keys(b.Content)) {
		if media != web.Binary { // it stands beside the real type, for generators
			forms = append(forms, formsOf(media, b.Content[media].Schema)...)
		}
	}
	return cmp.Or(strings.Join(forms, " or "), "no body")
}

func formsOf(media string, schema *jsonschema.Schema) (forms []string) {
	switch {
	case schema.Ref != "":
		return []string{objectLink(path.Base(schema.Ref))}
	case schema.Required != nil:
		return []string{code(media) + " with the field " + code(strings.Join(schema.Required, ", "))}
	case schema.OneOf == nil:
		return []string{code(media)}
	}
	for _, one := range schema.OneOf {
		forms = append(forms, formsOf(media, one)...)
	}
	return forms
}

func objectLink(name string) string { return link(name, name+" object") }

func (p *apiPage) objects() {
	p.block("## Objects\n\n" +
		"A *required* field has to be in a request, and is in every answer, if its parent is there. " +
		"A *time* is a string in RFC 3339.\n" +
		"`a.b` is the field `b` of the object `a`, or of each entry of the list `a`.")
	for _, name := range slices.Sorted(maps.Keys(p.schemas)) {
		p.block("### %s object", name)
		p.table(p.fields("", p.schemas[name]), "field", "type", "meaning")
	}
}

// fields are the rows of an object, with those of the inner objects that have no section of their own.
func (p *apiPage) fields(prefix string, object *jsonschema.Schema) (rows [][]string) {
	for _, name := range object.PropertyOrder {
		field := object.Properties[name]
		kind := p.typeOf(field)
		if slices.Contains(object.Required, name) {
			kind += ", required"
		}
		rows = append(rows, []string{code(prefix + name), kind, escape(field.Description)})
		if inner := cmp.Or(field.Items, field); p.nameOf(inner) == "" {
			rows = append(rows, p.fields(prefix+name+".", inner)...)
		}
	}
	return rows
}

// nameOf finds the named object that has the same fields.
func (p *apiPage) nameOf(object *jsonschema.Schema) string {
	if object.Properties == nil {
		return ""
	}
	for _, name := range slices.Sorted(maps.Keys(p.schemas)) {
		if reflect.DeepEqual(object.Properties, p.schemas[name].Properties) {
			return name
		}
	}
	return ""
}

func (p *apiPage) typeOf(s *jsonschema.Schema) string {
	switch name := p.nameOf(s); {
	case name != "":
		return objectLink(name)
	case s.Items != nil:
		return "list of " + p.typeOf(s.Items)
	case s.Format == "date-time":
		return "time"
	case len(s.Types) > 0:
		return s.Types[len(s.Types)-1] // the first one is null
	}
	return cmp.Or(s.ContentEncoding, s.Type, "any JSON")
}
