// Package admin is the HTTP API through which a server is operated.
//
// The caller makes an [Admin] with [New], serves [Admin.Handler], puts
// [Admin.Guarded] before other pages of the same origin, runs [Admin.RunAlerts],
// [Admin.RunUpdates], [Admin.RunPresets] and [Admin.RunBackups] beside it, and calls [Admin.EndEvents] when it stops.
//
// Everything under /api/v1 speaks JSON, except license files and vendor keys,
// which are the texts that people send to each other. A refusal is a problem
// document (RFC 9457) of type "urn:muster:problem:<kind>"; its detail says what
// happened, to which thing, and what to do next. Times are RFC 3339 in UTC,
// durations are in seconds unless a field's name says otherwise.
//
// # How the package is built
//
// There is a file for each resource, such as projects or devices: a small type with
// its routes on top and its handlers below. A handler returns its answer or an error;
// package rest reads and writes the JSON, and makes the OpenAPI document from the routes.
// One function turns an error into a status and a problem document, and logs what the
// caller may not see. All resources embed the type shared: the server, its audit, and its
// access control.
//
// These have packages of their own: who may do what (access), what was done (audit),
// statistics, reports and forecasts (usage), alert rules and messages (alerts), metrics (metrics), the client of a vendor's activation
// server (vendorapi), and the objects that these keep in the engine (objects).
//
// # Before a route
//
// Three checks protect against other web pages in the operator's browser: the
// Host header must be one that this server is reached by (DNS rebinding), unsafe
// requests from other origins are refused, and the session's cookie is sent by
// pages of this server alone. Then package access decides whether the caller's
// scope is enough. Scope read shows everything but secrets: session passwords,
// license keys, which hold them, and the list of tokens are for scope write.
//
// # How changes are made
//
// A change runs in the decider, by shared.Do, as one edit of the engine, which
// checks everything before it changes anything; the answer leaves when the change
// is durable. The same edit writes the audit entry: who, what, old and new value. Reads use the published catalog and do not wait, except for single
// devices, which the decider alone knows. The package reads no clock: [LicenseServer] has
// its time.
//
// # Files
//
//   - admin.go, answers.go: the API as a whole, and its errors and pages; upgrading.go: functions that wait for all nodes
//   - server.go, limits.go, addresses.go, zone.go, company.go, remote.go: the server and its settings
//   - presets.go, presetlicenses.go: licenses and addresses from the program's settings
//   - licensefiles.go, importing.go, preview.go, losses.go, vendorkeys.go: license files, their import, and whose they may be
//   - vendor_activate.go, vendor_links.go, vendor_updates.go, uploads.go: activation by code, and the daily contact
//   - items.go, terms.go, itemstatus.go: items, and their words; holders.go, queue.go, disputes.go: their seats and use
//   - projects.go, allow.go, key.go, secrets.go: projects, their license keys, and who has read these
//   - devices.go, devicesearch.go, devicelicenses.go: devices
//   - statistics.go, records.go, report.go, statements.go: what was used; usagetypes.go: the types of these answers
//   - alerts.go, alerting.go, alertcheck.go, alertdelivery.go: the settings of alerts, their evaluation and delivery
//   - accounts.go, signon.go, audit.go, undo.go: who may do what, and what was done
//   - backup.go, cluster.go: backups, and the nodes of a cluster
package admin
