package admin

import (
	"reflect"

	"github.com/google/jsonschema-go/jsonschema"

	"muster/admin/access"
	"muster/internal/accounts"
	"muster/internal/chain"
	"muster/internal/web/rest"
	"muster/license"
)

// description is the route of the OpenAPI document.
func (a *Admin) description() route {
	return rest.Description(rest.About[access.Scope]{
		Title: "muster admin API", Version: a.Version, Description: "See docs/API.md.",
		SessionCookie: access.SessionCookie, Schemas: newSchemas, Routes: a.routes,
		Access: func(scope access.Scope) string { return "Scope " + string(scope) + "." },
	})
}

// Bodies that are no JSON of a type.
var (
	plainText   = rest.Text("text/plain")
	jsonLines   = rest.Text("application/jsonl")
	eventStream = rest.Text("text/event-stream")
	zstdFile    = rest.File("application/zstd")
)

// licenseFileBody is a license file, as it is or in a form.
func licenseFileBody(*rest.Schemas) rest.Object {
	text := rest.Object{"type": "string"}
	form := rest.Object{"type": "object", "properties": rest.Object{"file": text}, "required": []string{"file"}}
	return rest.Object{"text/plain": rest.Object{"schema": text}, "multipart/form-data": rest.Object{"schema": form}}
}

// eitherSetup is what the setup code is exchanged for.
func eitherSetup(s *rest.Schemas) rest.Object {
	return rest.Object{"application/json": rest.Object{"schema": rest.Object{"oneOf": []rest.Object{s.Of(accounts.Session{}), s.Of(accounts.Token{})}}}}
}

func newSchemas() *rest.Schemas {
	return rest.NewSchemas(map[reflect.Type]*jsonschema.Schema{reflect.TypeFor[license.UUID](): {Type: "string"}},
		map[reflect.Type]string{reflect.TypeFor[chain.Page](): "AuditPage"})
}
