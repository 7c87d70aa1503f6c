package released

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
)

// function is a change that operators make through the API. Names in braces are filled in: see round.fill.
type function struct {
	route, body string
	session     bool   // it needs a login instead of a token
	gives       string // a field of the answer that later functions name as {given}
	path, shows string // from then on, the answer at this path contains this text, without its blanks
}

const (
	mailServer = `"host":"127.0.0.1","port":{port},"from":"a@example.com","to":"{name}@example.com"`
	aPassword  = `"a long enough password"`
	deviceCode = `{"code":"{code}","item":"{licenseId}/device-quarterly","project":"{id}","label":"{name}"}`
)

// functions are used in this order, with a license, a project and devices of their own in each round.
var functions = []function{
	{route: "PATCH /projects/{id}", body: `{"borrowing":false}`,
		path: "/projects/{id}", shows: `"borrowing":false`},
	{route: "PATCH /projects/{id}", body: `{"newDevicesMax":77,"deviceLabels":true}`,
		path: "/projects/{id}", shows: `"newDevicesMax":77`},
	{route: "PATCH /projects/{id}", body: `{"idleSeconds":1800,"showHolders":true}`,
		path: "/projects/{id}", shows: `"idleSeconds":1800`},
	{route: "POST /projects", body: `{"organizationId":"200001","name":"a mistake"}`, gives: "id"},
	{route: "POST /projects/{given}/erase", body: `{}`},
	{route: "DELETE /projects/{given}"},
	{route: "PATCH /license-files/{licenseId}", body: `{"archived":false}`},

	{route: "PUT /devices/{scanner}/label", body: `{"label":"{name}"}`, path: "/devices/{scanner}", shows: `"{name}"`},
	{route: "POST /devices/{uuid}/block"},
	{route: "POST /devices/{uuid}/unblock"},
	{route: "POST /devices/{uuid}/clear-clone"},
	{route: "POST /clear-clones"},
	{route: "POST /devices/{uuid}/free-seat", body: `{"item":"{licenseId}/device-yearly"}`},
	{route: "POST /items/{licenseId}/{seats}/free-seats", body: `{"unusedDays":30}`},
	{route: "POST /items/{licenseId}/{scans}/disputed", body: `{"accept":true}`},
	{route: "POST /devices/{scanner}/reject-use", body: `{"from":"2026-01-01T00:00:00Z"}`,
		path: "/items/{licenseId}/page", shows: `"withdrawn":7`},
	{route: "POST /devices/{uuid}/remove"},
	{route: "POST /device-license-preview", body: deviceCode},
	{route: "POST /device-licenses", body: deviceCode, path: "/device-licenses", shows: `"{name}"`},

	{route: "PUT /accounts/{name}", body: `{"role":"admin","password":` + aPassword + `}`,
		path: "/accounts", shows: `"{name}"`},
	{route: "POST /accounts/{name}/login-link"},
	{route: "POST /session", body: `{"name":"{name}","password":` + aPassword + `}`, session: true},
	{route: "PUT /session/zone", body: `{"zone":"Asia/Tokyo"}`, session: true,
		path: "/accounts", shows: "Asia/Tokyo"},
	{route: "POST /passkey-request", session: true},
	{route: "POST /session/app", session: true, gives: "secret"},
	{route: "PUT /session/app", body: `{"secret":"{given}","code":"{appCode}"}`, session: true,
		path: "/accounts", shows: `"app":true`},
	{route: "PUT /session/password", body: `{"old":` + aPassword + `,"new":"another long password"}`, session: true},
	{route: "DELETE /session", session: true},
	{route: "POST /tokens", body: `{"name":"{name}","scope":"read"}`, path: "/tokens", shows: `"{name}"`},
	{route: "POST /tokens", body: `{"name":"a mistake","scope":"read"}`, gives: "id"},
	{route: "DELETE /tokens/{given}"},
	{route: "PUT /sign-on", body: `{"issuer":"{url}","clientId":"{name}","admins":["ops"]}`,
		path: "/sign-on", shows: `"{name}"`},

	{route: "PUT /alerts/mail", body: `{` + mailServer +
		`,"user":"a@example.com","password":"p","oauth":{"tokenUrl":"{url}","clientId":"c","scope":"s"}}`},
	{route: "PUT /alerts/mail", body: `{` + mailServer + `}`, path: "/alerts", shows: "{name}@example.com"},
	{route: "PUT /alerts/monthly", body: `{"mail":true}`,
		path: "/alerts", shows: `"monthly":{"mail":true}`},
	{route: "PUT /alerts/thresholds", body: `{"seats":[61]}`, path: "/alerts", shows: `"seats":[61]`},
	{route: "PUT /alerts/thresholds", body: `{"seats":[61],"runsOutDays":[9]}`,
		path: "/alerts", shows: `"runsOutDays":[9]`},
	{route: "PUT /alerts/webhook", body: `{"url":"{url}","secret":` + aPassword + `,"audit":true}`,
		path: "/alerts", shows: `"audit":true`},
	{route: "PUT /alerts/portal", body: `{"url":"{url}/{name}"}`, path: "/alerts", shows: "{url}/{name}"},
	{route: "POST /alerts/check"},

	{route: "PUT /server/zone", body: `{"zone":"Europe/Berlin"}`, path: "/server/zone", shows: "Europe/Berlin"},
	{route: "PUT /server/company", body: `{"name":"Northwind"}`,
		path: "/server/company", shows: "Northwind"},
	{route: "PUT /server/device-use", body: `{"enabled":true}`},
	{route: "PUT /server/addresses", body: `{"addresses":[]}`},
	{route: "POST /server/ticket-keys", body: `{}`},
	{route: "PATCH /projects/{id}", body: `{"name":"renamed"}`},
	{route: "POST /audit/{undo}/undo", path: "/projects/{id}", shows: `"name":"{licenseId}"`},
	{route: "PUT /backup-schedule", body: `{"every":"weekly","keep":3}`,
		path: "/backups", shows: `"keep":3`},
	{route: "POST /backups"},
	{route: "POST /statements?vendor={vendor}"},
	{route: "POST /activations", body: `{"link":"{link}","trust":"{fingerprint}"}`},
	{route: "PATCH /activations/{sold}", body: `{"statements":true}`,
		path: "/activations", shows: `"statements":true`},
	{route: "POST /activations/{sold}/check"},
}

// notInRounds are the other routes that change something, by the reason why functions lacks them.
var notInRounds = map[string][]string{
	"each round uses them beforehand": {"POST /license-files", "PUT /cluster/leader"},
	"they store nothing": {
		"POST /activation-preview", "POST /activations/{}/newest", "POST /license-file-preview", "POST /statement-preview",
		"POST /session/passkey-request", "POST /sign-on/begin", "POST /configuration/preview",
	},
	"they store the same objects as one of the functions": {
		"POST /alerts/test", "POST /setup", "POST /vendor-keys", "POST /passkeys", "POST /session/passkey",
		"POST /sign-on/finish", "POST /go-live", "PUT /projects/{}", "PUT /configuration",
	},
	"they remove what one of the functions stores": {
		"DELETE /accounts/{}", "DELETE /activations/{}", "DELETE /alerts/mail", "DELETE /alerts/webhook",
		"DELETE /passkeys/{}", "DELETE /session/app", "DELETE /sessions/{}", "DELETE /sign-on", "DELETE /vendor-keys/{}",
	},
	"they concern one machine": {
		"PUT /server/portal", "DELETE /server/portal", "PUT /server/portal/certificate",
		"DELETE /server/portal/certificate", "POST /server/clock",
	},
	"they change the cluster's nodes": {
		"POST /cluster", "POST /cluster/invitations", "DELETE /cluster/nodes/{}", "PUT /cluster/nodes/{}/address",
		"POST /cluster/promotion", "POST /cluster/uncounted", "PUT /cluster/wait",
	},
}

// A new route that changes something has to join the tests of upgrades.
func TestUpgradesUseEveryFunction(t *testing.T) {
	listed := slices.Concat(slices.Collect(maps.Values(notInRounds))...)
	for _, f := range functions {
		route, _, _ := strings.Cut(f.route, "?")
		listed = append(listed, placeholder.ReplaceAllString(route, "{}"))
	}
	_, text := scanServer(t, todays(t)).port(t).get(t, "/api/v1/openapi.json")
	var api struct{ Paths map[string]map[string]any }
	if err := json.Unmarshal(text, &api); err != nil {
		t.Fatal(err)
	}
	for path, methods := range api.Paths {
		for method := range methods {
			route := fmt.Sprint(strings.ToUpper(method), " ", strings.TrimPrefix(path, "/api/v1"))
			if method != "get" && !slices.Contains(listed, placeholder.ReplaceAllString(route, "{}")) {
				t.Errorf("no upgrade uses %s: add it to functions", route)
			}
		}
	}
}
