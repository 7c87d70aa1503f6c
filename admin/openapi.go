package admin

import (
	_ "embed"

	"github.com/google/jsonschema-go/jsonschema"

	"reflect"

	"muster/admin/access"
	"muster/engine"
	"muster/internal/accounts"
	"muster/internal/backups"
	"muster/internal/chain"
	"muster/internal/web/rest"
	"muster/license"
)

//go:embed fields.json
var fieldDescriptions []byte

// about is what the OpenAPI document is made from.
func (a *Admin) about() rest.About[access.Scope] {
	return rest.About[access.Scope]{
		Title: "muster admin API", Version: a.Version, Description: "See docs/operate/api.md.",
		SessionCookie: access.SessionCookie, Schemas: newSchemas, Routes: a.routes,
		Access: func(scope access.Scope) string { return "Scope " + string(scope) + "." },
		Fields: rest.StoredDescriptions(fieldDescriptions), PathParameters: pathParameters, Tags: tags,
		PathValues: map[string][]string{"records/{kind}": {"reports", "authorizations", "denials"}},
	}
}

var tags = []rest.Tag{
	rest.NewTag("licenses", "License files, their items, and the keys of vendors.",
		"items license-file-preview license-files vendor-keys"),
	rest.NewTag("vendors", "Activation by code, and usage statements for vendors.",
		"activation-preview activations statement-preview statements"),
	rest.NewTag("projects", "Projects, their license keys and records, and their erasure.", "projects erasures"),
	rest.NewTag("devices", "Devices, their seats and use, and device licenses.",
		"clear-clones device-counts device-license-preview device-licenses device-use devices refused-devices"),
	rest.NewTag("usage", "Reports and statistics, and the stream of changes.", "events report statistics totals"),
	rest.NewTag("alerts", "Thresholds, receivers and sent alerts.", "alerts"),
	rest.NewTag("server", "The server's state and settings.", "server configuration"),
	rest.NewTag("cluster", "The nodes of a cluster, and its leader.", "cluster"),
}

const licenseIDText = "The LicenseId in the license file."

var pathParameters = map[string]string{
	"accounts/{name}":           "The name with which the person logs in.",
	"activations/{licenseId}":   licenseIDText,
	"audit/{number}":            "The position of the entry in the audit log.",
	"backups/{name}":            "The file's name, from the list of backups.",
	"device-licenses/{serial}":  "The number of the device license.",
	"devices/{uuid}":            "The client UUID of the device.",
	"items/{licenseId}":         licenseIDText,
	"{licenseId}/{itemId}":      "The ItemId, which is unique within the license.",
	"license-files/{licenseId}": licenseIDText,
	"nodes/{name}":              "The name of the node in its cluster.",
	"passkeys/{number}":         "The position in the account's list of passkeys, from 0.",
	"projects/{id}":             "The project's id, such as 200001-100001, or its name.",
	"records/{kind}":            "One of reports, authorizations and denials.",
	"sessions/{id}":             "The id from the list of sessions.",
	"tokens/{id}":               "The id from the list of tokens.",
	"vendor-keys/{id}":          "The fingerprint of the vendor's key.",
}

// Parameters of several routes.
var (
	projectParam  = rest.Param("project", "Only this project, by its id or name.")
	itemParam     = rest.Param("item", "Only this item, as LicenseId/ItemId or by its name.")
	itemsParam    = rest.Param("item", "Only this item, as LicenseId/ItemId or by its name. It may be repeated.")
	archivedParam = rest.Param("archived", "With true, the archive is listed instead.")
	vendorParam   = rest.Param("vendor", "The name of the receiving vendor; required if the server has several.")
	keyParam      = rest.Param("key", "The text of the vendor's key file, for a license file that lacks its key.")
	listLimit     = rest.Limit(0, listPageMax)

	deviceFilterQuery = rest.Query{
		rest.Param("search", "A part of the label, or the beginning of the client UUID."), projectParam, itemParam,
	}
)

var devicesQuery = deviceFilterQuery.With(
	rest.Param("state", "Only devices in this state: held, surplus, offline (with a borrowed seat or a device "+
		"license), blocked or clone.").
		OneOf("held", "surplus", "offline", "blocked", "clone"),
	rest.Param("sort", "The order: name, or oldest or newest by last contact. A sorted list has only one page.").
		OneOf("name", "oldest", "newest"),
	rest.After, rest.Limit(devicesPage, devicesPageMax),
)

var historyQuery = rest.Query{
	rest.Param("days", "How many days to look back, including today, 1 to 36; default: 35."),
	rest.Param("project", "Only this project, by its id or name; default: those that have served or refused the device."),
}

var itemsQuery = rest.Query{
	projectParam, rest.Param("addable", "Only the items that could be added to this project, by its id or name."),
	itemsParam, archivedParam, rest.After, listLimit,
}

var importQuery = rest.Query{
	rest.Param("project", "The id of the project that gets the new items, or the word new; "+
		"default: the project that the license renews, or else a new one."),
	rest.Param("name", "The name of the new project; required with project=new."),
	rest.Param("trust", "The fingerprint of the vendor's key; required if the server does not trust it yet."),
	keyParam,
	rest.Param("noPassword", "With true, a new project gets no session password; default: a random one."),
}

var reportQuery = rest.Query{
	rest.Param("period", "A month (2026-11), a quarter (2026-Q4), a year (2026), or term for the time since each "+
		"item's start; default: the last whole month."),
	itemsParam, rest.Param("byProject", "With true, each item also has the use of its projects."),
	rest.Param("rows", "The rows of a CSV file or spreadsheet: items (the default) or projects.").
		OneOf("items", "projects"),
	rest.After, listLimit, rest.Format,
}

var statisticsQuery = rest.Query{
	rest.Param("measure", "What is counted: uses (the default), devices, new-devices, concurrency, tokens, authorizations, "+
		"denials, rejected or not-reported. Devices, new devices and concurrency need a project or an item. "+
		"Tokens are the most that each module of a token pool held at a time, and need its item.").
		OneOf("uses", "devices", "new-devices", "concurrency", "tokens", "authorizations", "denials",
			"rejected", "not-reported"),
	rest.Param("grain", "The length of an interval: day (the default), hour, or slot (3 minutes).").
		OneOf("day", "hour", "slot"),
	projectParam, itemParam,
	rest.Param("from", "The first day, as YYYY-MM-DD; by default, the period has 30 days."),
	rest.Param("to", "The last day, as YYYY-MM-DD; default: today."),
	rest.Param("days", "Instead of from and to: the number of days up to today, or all."),
	rest.Param("zone", "The IANA time zone of the days, such as Europe/Berlin; default: UTC."),
	rest.Param("accumulated", "With true, each value includes all earlier ones."),
	rest.Param("metered", "With true, only the uses of items that are charged by use are counted."),
	rest.Format,
}

var recordsQuery = rest.Query{
	rest.Param("day", "The day in UTC, as YYYY-MM-DD; default: today."),
	itemParam, rest.Limit(recordsPage, recordsPageMax), rest.Format,
}

// licenseFileBody is a license file, as it is or in a form.
func licenseFileBody(*rest.Schemas) rest.Object {
	text := rest.Object{"type": "string"}
	file := rest.Object{"type": "string", "description": "The license file as the vendor signed it."}
	form := rest.Object{"type": "object", "properties": rest.Object{"file": file}, "required": []string{"file"}}
	return rest.Object{"text/plain": rest.Object{"schema": text}, "multipart/form-data": rest.Object{"schema": form}}
}

// eitherSetup is what the setup code is exchanged for.
func eitherSetup(s *rest.Schemas) rest.Object {
	either := []rest.Object{s.Of(accounts.Session{}), s.Of(accounts.Token{})}
	return rest.Object{"application/json": rest.Object{"schema": rest.Object{"oneOf": either}}}
}

func newSchemas() *rest.Schemas {
	texts := map[reflect.Type]*jsonschema.Schema{
		reflect.TypeFor[license.UUID]():      {Type: "string"},
		reflect.TypeFor[engine.LastChange](): {Type: "string"},
	}
	return rest.NewSchemas(texts, map[reflect.Type]string{
		reflect.TypeFor[chain.Page](): "AuditPage", reflect.TypeFor[backups.List](): "BackupList",
		reflect.TypeFor[Configuration](): "ServerConfiguration", // generated clients have a Configuration of their own
	})
}
