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
// The first word of a file's name is its subject.
//
//   - admin, openapi: the API as a whole, its errors and pages, and its description
//   - server: the server, its settings, limits and health problems
//   - license: license files, their preview and their import
//   - vendor: trusted vendor keys, activation by code, and the daily contact
//   - item: items, their words, their seats and their disputed use
//   - project: projects, their license keys and passwords
//   - configuration: all projects and alert settings as one document, and the plan that applies it
//   - device: devices, device licenses, and the use of each device
//   - stats: statistics, records, reports and usage statements
//   - alert: the settings of alerts, their evaluation and delivery
//   - account, audit: who may do what, and what was done
//   - backup, cluster: backups, and the nodes of a cluster
package admin
