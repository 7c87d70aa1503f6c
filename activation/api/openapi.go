package api

import (
	_ "embed"
	"maps"
	"reflect"
	"slices"

	"github.com/google/jsonschema-go/jsonschema"

	"muster/activation/access"
	"muster/activation/signer"
	"muster/internal/backups"
	"muster/internal/chain"
	"muster/internal/web/rest"
	"muster/internal/words"
	"muster/license"
	"muster/license/ledger"
)

//go:embed fields.json
var fieldDescriptions []byte

// aboutStaff is what the OpenAPI document of the staff's port is made from.
func (s *Server) aboutStaff() rest.About[access.Role] {
	return rest.About[access.Role]{
		Title: "muster activation API", Version: s.Version, Description: "See docs/sell/activation-server.md.",
		SessionCookie: access.SessionCookie, Access: whoMay, Schemas: newSchemas, Routes: s.staffRoutes,
		Fields: rest.StoredDescriptions(fieldDescriptions), PathParameters: pathParameters, Tags: staffTags,
	}
}

func (s *Server) aboutCustomers() rest.About[access.Role] {
	about := s.aboutStaff()
	about.Title, about.SessionCookie, about.Routes = about.Title+" for customers", VisitCookie, s.customerRoutes
	about.Tags = customerTags
	return about
}

var staffTags = []rest.Tag{
	rest.NewTag("licenses", "Selling, changing, activating and renewing licenses.",
		"entitlement-import entitlements renewals"),
	rest.NewTag("shops", "The facts of a shop's sales, and its undelivered orders.", "sale-facts undelivered-orders"),
	rest.NewTag("customers", "Customers, and their erasure.", "customer-import customers"),
	rest.NewTag("catalog", "Products and templates.", "products templates"),
	rest.NewTag("hosts", "The license servers that serve hosted licenses.", "hosts"),
	rest.NewTag("messages", "Emails and webhooks.", "mail mail-texts messages webhooks"),
	rest.NewTag("reports", "The server's status, sales and usage.", "sales summary usage"),
	rest.NewTag("signer", "The signing key, and the log of signatures.", "signatures signer"),
	rest.NewTag("brand", "The vendor's name, logo and links.", "brand links logo"),
}

var customerTags = []rest.Tag{
	rest.NewTag("licenses", "The licenses that an activation code opens.", "license-key licenses lost-code visit"),
	rest.NewTag("trials", "Trials that visitors start themselves.", "trial-requests trials"),
	rest.NewTag("brand", "The vendor's name and logo.", "brand logo"),
}

var pathParameters = map[string]string{
	"accounts/{name}":          "The name with which the person logs in.",
	"backups/{name}":           "The file's name, from the list of backups.",
	"customers/{organization}": "The customer number: 1 to 32 of A-Z a-z 0-9 _ -.",
	"device-licenses/{serial}": "The number of the device license.",
	"entitlements/{license}":   "The id of the license, from the field license of a sale.",
	"files/{revision}":         "The number of the license file, from 1, or the word newest.",
	"hosts/{name}":             "The name that you give the host.",
	"licenses/{license}":       "The id of the license, from the list of licenses.",
	"mail-texts/{event}":       "An event from the list of email texts, such as entitlement.created.",
	"passkeys/{number}":        "The position in the account's list of passkeys, from 0.",
	"products/{code}":          "The product code that applications pass: 1 to 64 of A-Z a-z 0-9 . _ -.",
	"sessions/{id}":            "The id from the list of sessions.",
	"templates/{name}":         "The template's name: up to 64 letters, digits, blanks and . _ - + & ( ).",
	"tokens/{id}":              "The id from the list of tokens.",
	"undelivered-orders/{id}":  "The id from the list of undelivered orders.",
	"webhooks/{name}":          "The name that you give the webhook: 1 to 64 of A-Z a-z 0-9 . _ -.",
}

var (
	pageLimit = rest.Limit(pageRows, pageRowsMax)
	pageQuery = rest.Query{rest.Before, pageLimit}
)

// param describes the parameter that [apiRequest.sortedBy] reads.
func (c columns) param() rest.Parameter {
	names := words.Joined(slices.Sorted(maps.Keys(c)), "or")
	return rest.Param("sort", "The order: "+names+". A - in front reverses it. Default: newest first.")
}

var customersQuery = rest.Query{
	rest.Param("search", "The beginnings of words in the customer's number, name or email addresses."),
	customerOrders.param(), rest.Before, pageLimit, rest.Format,
}

var entitlementsQuery = rest.Query{
	rest.Param("search", "The beginnings of words in the id, order, template, customer or server UUIDs; "+
		"or an email address."),
	rest.Param("organization", "Only the licenses with this customer number."),
	rest.Param("order", "Only the licenses with this order number."),
	rest.Param("host", "Only the licenses on the host with this name."),
	rest.Param("state", "Only licenses in this state: draft, active, suspended, revoked or ended.").
		OneOf("draft", "active", "suspended", "revoked", "ended"),
	rest.Param("show", "Only licenses that need attention: expiring (within 30 days), unactivated, unused "+
		"(unactivated, or hosted and without a device) or waiting (a change has not reached the host).").
		OneOf("expiring", "unactivated", "unused", "waiting"),
	entitlementOrders.param(), rest.Before, pageLimit, rest.Format,
}

var deviceLicensesQuery = rest.Query{
	rest.Param("code", "A device code. Each item then says whether that device has a seat."), rest.Before, pageLimit,
}

var importQuery = rest.Query{
	rest.Param("dryRun", "With yes, the answer says for each row what would happen, and nothing changes."),
	rest.Param("header", "The number of the line with the titles, or none; by default, it is detected."),
	rest.Param("columns", "The field of each column, such as order,,contacts,template; default: by the titles."),
}

var usageQuery = rest.Query{
	rest.Param("fit", "Only the items with this fit: full, outgrows, unused, fits or unknown.").
		OneOf("full", "outgrows", "unused", "fits", "unknown"),
	pageLimit, rest.Format,
}

func whoMay(role access.Role) string {
	if role == codeHolder {
		return "For customers: an activation code as token, or a session."
	}
	return "Role " + string(role) + "."
}

func newSchemas() *rest.Schemas {
	own := map[reflect.Type]*jsonschema.Schema{
		reflect.TypeFor[license.UUID](): {Type: "string"},
		reflect.TypeFor[signer.Terms](): {Type: "object", Description: "Terms of an item, as in a license file."},
	}
	return rest.NewSchemas(own, map[reflect.Type]string{
		reflect.TypeFor[chain.Page](): "AuditPage", reflect.TypeFor[ledger.View](): "Use",
		reflect.TypeFor[backups.List](): "BackupList", reflect.TypeFor[backups.File](): "BackupFile",
	})
}
