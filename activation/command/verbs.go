package command

import (
	"fmt"
	"maps"

	"muster/license/issue"
)

var queryUsage = map[string]string{
	"search":       "only those with words that begin with these, such as a name, an email address, an id or a server UUID",
	"state":        "only this state: draft, active, suspended, revoked or ended",
	"show":         "only these: expiring, unactivated, unused (also hosted ones without a device), or waiting for their host",
	"host":         "only the licenses of this host",
	"for":          "kind of license: hosted, trials, servers or devices (default: servers, and a change also for devices)",
	"fit":          "only this fit: full, outgrows, unused, fits or unknown",
	"organization": "only this customer's licenses",
	"before":       "continue before this number",
	"limit":        "largest number of entries",
	"format":       "csv for a table",
}

// Flags that several verbs have.
var (
	reason        = field{"reason", "reason", text, "why, for the customer and the history"}
	quota         = field{"term", "terms", terms, "term of all items, such as Quota=50 (repeatable)"}
	articles      = field{"articles", "articles", number, "number of copies: it multiplies each quota of the template"}
	orderNumber   = field{"order", "order", text, "number of the order in your shop"}
	lastDay       = field{"last-day", "lastDay", text, "last day, such as 2027-12-31"}
	serverVersion = field{"for", "serverVersion", text, "version of the customer's server, as its \"muster --version\" says: write only terms that it knows"}
	password      = field{"password-file", "password", secret, "file with the password in its first line (default: asks)"}
)

var groups = []group{
	{"product", "Manage products, with their modules and editions", []verb{
		{use: "list", short: "List the products",
			method: "GET", path: "products",
			rows: "products", columns: []string{"code", "name", "versions", "editions", "modules"}},
		{use: "set CODE", short: "Make or change a product; other settings stay",
			method: "PUT", path: "products/%s", changes: "products", key: "code", fields: []field{
				{"name", "name", text, "name for people"},
				{"module", "modules", list, "module that it has (repeatable; none: any)"},
				{"version", "versions", list, "major version (repeatable; none: any)"},
				{"edition", "editions", list, "edition (repeatable; none: any)"},
			}},
		{use: "remove CODE", short: "Remove a product", method: "DELETE", path: "products/%s",
			asks: about("Remove the product %s? Its licenses keep working.")},
	}},
	{"template", "Manage license templates", []verb{
		{use: "list", short: "List the templates",
			method: "GET", path: "templates",
			rows:     "templates",
			columns:  []string{"name", "description", "model", "months", "days", "serversMax", "movesMax", "trial", "hosted"},
			optional: []string{"movesMax", "serversMax", "days", "trial"}},
		{use: "set NAME", short: "Make or change a template; other settings stay",
			method: "PUT", path: "templates/%s", changes: "templates", key: "name", outdated: otherTemplate, fields: []field{
				{"model", "model", text, issue.ModelNames() + "; it fills in what the items leave out"},
				{"items", "items", items, "YAML file with Items, as for \"muster-vendor draft\", without Start and Expiry; - is standard input (required for a new one)"},
				{"description", "description", text, "what the template is, for people"},
				{"months", "months", number, "how long it lasts, such as 12"},
				{"days", "days", number, "the time in days instead of months"},
				{"support-months", "supportMonths", number, "how long there is support"},
				{"support-days", "supportDays", number, "the time in days instead of months"},
				{"updates-months", "updatesMonths", number, "how long new releases of the application are included"},
				{"servers", "serversMax", number, "how many servers it may be activated for, 1 to 5"},
				{"moves", "movesMax", number, "how often it may move to other servers"},
				{"trial", "trial", truth, "it is a trial"},
				{"daily-trials", "dailyTrials", number, "offer this hosted trial on the customers' portal, to this many visitors per day"},
				{"recurring", "recurring", truth, "it is billed automatically: no reminders, and a week to wait for each payment"},
				devices,
				hosted,
			}},
		{use: "remove NAME", short: "Remove a template", method: "DELETE", path: "templates/%s",
			asks: about("Remove the template %s? Licenses that were sold keep working.")},
	}},
	{"customer", "List, add, change, remove and erase customers", []verb{
		{use: "list", short: "List or search customers, newest first",
			method: "GET", path: "customers", query: []string{"search", "before", "limit"},
			rows: "customers", columns: []string{"organization", "name", "contacts"}},
		{use: "set ORGANIZATION", short: "Make or change a customer",
			method: "PUT", path: "customers/%s", clears: []string{"contact", "note"}, fields: []field{
				{"name", "name", text, "name for people (required)"},
				{"contact", "contacts", list, "email address that gets the emails about licenses (repeatable)"},
				{"note", "note", text, "remark for your staff"},
			}},
		{use: "remove ORGANIZATION", short: "Remove a customer who has no licenses",
			method: "DELETE", path: "customers/%s", asks: aboutCustomer("Remove the customer %s?")},
		{use: "erase ORGANIZATION", short: "Permanently erase name, addresses, notes and device names; licenses keep working",
			method: "POST", path: "customers/%s/erasure", table: printErasure,
			asks: aboutCustomer("Erase %s permanently? This can't be undone. " +
				"The customer gets no more emails, not even for a lost code. Backups that upgrades have left are deleted.")},
		{use: "erasure ORGANIZATION", short: "Show whether the hosts have finished an erasure",
			method: "GET", path: "customers/%s/erasure", table: printErasure},
	}},
	{licenseGroup, "Manage the licenses that customers bought", []verb{
		{use: "list", short: "List or search licenses, newest first",
			method: "GET", path: "entitlements", query: []string{"search", "state", "show", "organization", "host", "before", "limit"},
			rows:     "entitlements",
			columns:  []string{"license", "customer", "state", "template", "revision", "lastDay", "order"},
			optional: []string{"revision", "order", "template"}},
		{use: "create", short: "Create a license, and its customer if needed",
			method: "POST", path: "entitlements", check: sameCustomer, note: noteSold, fields: []field{
				{"organization", "customer.organization", text, "id of the customer's organization"},
				{"name", "customer.name", text, "name of a new customer"},
				{"contact", "customer.contacts", list, "email address, which finds or makes the customer (repeatable)"},
				{"template", "template", text, "name of the template to sell"},
				articles,
				quota,
				{"items", "items", items, "YAML file with further or changed Items"},
				serverVersion,
				{"first-day", "firstDay", text, "first day (default: today)"},
				lastDay,
				orderNumber,
				{"line", "line", text, "names the line of the order, if it has the template twice"},
				{"license", "license", text, "id of the license (default: the date and a random part)"},
				{"draft", "draft", truth, "don't hand it out yet"},
				devices,
				hosted,
			}},
		{use: "usage", short: "Show who outgrows a license and who hardly uses it, by usage statements",
			method: "GET", path: "usage", query: []string{"fit", "limit"}, rows: "usage",
			columns:  []string{"license", "customer", "item", "quota", "used", "fit", "why", "renewal"},
			optional: []string{"renewal", "item", "why"}},
		{use: "show LICENSE", short: "Show a license", method: "GET", path: "entitlements/%s"},
		{use: "change LICENSE", short: "Change or renew a license; an activated one gets its next license file",
			method: "PATCH", path: "entitlements/%s", asks: aboutLicense(askChange), clears: []string{"contact", "order", "for"}, fields: []field{
				{"template", "template", text, "another template; code, devices and the paid time stay"},
				articles,
				quota,
				{"items", "items", items, "YAML file with changed or further Items"},
				serverVersion,
				lastDay,
				{"months", "months", number, "renew it for so many months, or its updates if it has no end"},
				{"canceled", "canceled", truth, "a recurring license ends with its paid day"},
				{"order", "order", text, "replace the order number of the sale; your shop then no longer finds it by the old one"},
				{"contact", "contacts", list, "address that gets its emails (repeatable; none: those of the customer)"},
				{"extend-trial", "extendTrial", truth, "15 days more, once"},
				{"servers", "serversMax", number, "how many servers it may be activated for"},
				devices,
				hosted,
				{"moves", "movesMax", number, "how often it may move, in total"},
				{"overwrite-host", "overwriteHost", truth, "after a restore: replace a newer file on its host"},
				{"preview", "preview", truth, "show what would change, and change nothing"},
				reason,
			}},
		{use: "state LICENSE", short: "Hand out, suspend, revoke or end a license",
			method: "POST", path: "entitlements/%s/state", asks: aboutLicense(askState), fields: []field{
				{"to", "state", text, "active, suspended, revoked or ended (required)"},
				reason,
			}},
		{use: "code LICENSE", short: "Show the activation code, and the link for the customer",
			method: "GET", path: "entitlements/%s/code"},
		{use: "new-code LICENSE", short: "Replace the activation code, and free all hosted seats",
			method: "POST", path: "entitlements/%s/code", note: noteNotMailed, asks: aboutLicense(askNewCode)},
		{use: "mail-code LICENSE", short: "Email the activation code to the customer again",
			method: "POST", path: "entitlements/%s/code-mail"},
		{use: "activate LICENSE", short: "Activate for servers, or move to others",
			method: "POST", path: "entitlements/%s/activation", fields: []field{
				{"uuid", "servers", list, "server UUID (repeatable, up to 5; required)"},
				reason,
				{"shared", "shared", truth, "the server has licenses of another customer too"},
			}},
		{use: "use LICENSE", short: "Show the use and the devices of a hosted license",
			method: "GET", path: "entitlements/%s/use", query: []string{"search"}, table: printUse, note: noteSurplus},
		{use: "free-seat LICENSE", short: "Free a seat of a hosted license, also beyond its FreeCap",
			method: "POST", path: "entitlements/%s/free-seat", asks: aboutLicense(askFreeSeat), fields: []field{
				{"item", "item", text, "item id (required)"},
				{"device", "device", text, "UUID of the device, as \"license use\" shows it (required)"},
			}},
		{use: "key LICENSE", short: "Show the license key of a hosted license", method: "GET", path: "entitlements/%s/key"},
		{use: "move-to-host LICENSE", short: "Move a license from the customer's servers to a host of yours",
			method: "POST", path: "entitlements/%s/hosting", fields: []field{reason}},
		{use: "license-device LICENSE", short: "License a machine that has no server; it can't be taken back",
			method: "POST", path: "entitlements/%s/device-licenses", asks: aboutLicense(askDeviceLicense), fields: []field{
				{"code", "code", text, "device code that the application shows (required)"},
				{"item", "item", text, "item id (default: the only item)"},
				{"uses", "uses", number, "scans or pages that the device gets"},
				{"last-day", "lastDay", text, "last day (default: that of the item's grace or period); " +
					"a day in the next period takes the uses from that period"},
				{"label", "label", text, "what people call the machine"},
				{"replaces", "replaces", number, "number of a device license whose seat it takes over: a move"},
				reason,
			}},
		{use: "device-licenses LICENSE", short: "List the device licenses",
			method: "GET", path: "entitlements/%s/device-licenses", query: []string{"before", "limit"},
			rows: "licenses", columns: []string{"serial", "item", "device", "label", "uses", "lastDay", "holds", "replaces"},
			optional: []string{"device", "replaces"}},
		{use: "device-license LICENSE NUMBER", short: "Show a device license with its text",
			method: "GET", path: "entitlements/%s/device-licenses/%s"},
		{use: "files LICENSE", short: "List the license files",
			method: "GET", path: "entitlements/%s/files",
			rows: "files", columns: []string{"revision", "issued", "by", "reason", "servers", "keyId"},
			optional: []string{"keyId", "servers"}},
		{use: "file LICENSE REVISION", short: "Print a license file; \"newest\" is a revision too",
			method: "GET", path: "entitlements/%s/files/%s", text: true},
	}},
	undeliveredGroup,
	hostGroup,
	logoGroup,
	linksGroup,
	backupsGroup,
	{"account", "Manage the accounts of your staff", []verb{
		{use: "list", short: "List the accounts",
			method: "GET", path: "accounts",
			rows: "accounts", columns: []string{"name", "role", "totp", "passkeys", "created"}},
		{use: "set NAME", short: "Make or change an account; its sessions end, and a new password removes its app and passkeys",
			method: "PUT", path: "accounts/%s", fields: []field{
				{"role", "role", text, "auditor, support, issuer or owner"},
				password,
			}, removed: map[string]string{"reset": "a new password removes the app and the passkeys"}},
		{use: "remove NAME", short: "Remove an account", method: "DELETE", path: "accounts/%s",
			asks: about("Remove the account %s? Its sessions end at once.")},
	}},
	{"token", "Manage API tokens", []verb{
		{use: "list", short: "List the tokens",
			method: "GET", path: "tokens",
			rows: "tokens", columns: []string{"id", "name", "role", "created", "expires"}},
		{use: "create", short: "Make a token; it is shown once",
			method: "POST", path: "tokens", alone: "token", fields: []field{
				{"name", "name", text, "name for people (required)"},
				{"role", "role", text, "auditor, support, issuer or owner (required)"},
				{"expires", "expiresIn", text, "how long the token is valid, such as 90d (default: never)"},
			}},
		{use: "revoke ID", short: "Revoke a token", method: "DELETE", path: "tokens/%s", asks: askRevoke},
	}},
	{"signer", "Show, unlock and limit the signing key", []verb{
		{use: "show", short: "Show the signer and its keys", method: "GET", path: "signer"},
		{use: "key", short: "Print the public key file, for applications and customers' servers",
			method: "GET", path: "signer/key", text: true},
		{use: "unlock", short: "Unlock the signing key", method: "POST", path: "signer/unlock", fields: []field{
			{"passphrase-file", "passphrase", secret, "file with the passphrase in its first line (default: asks)"},
		}},
		{use: "limit", short: "Set how many signatures an hour are usual, and resume a signer that stopped",
			method: "PUT", path: "signer/limit", fields: []field{
				{"hourly", "hourly", number, "signatures an hour (required)"},
			}},
		{use: "log", short: "List every signature, newest first",
			method: "GET", path: "signatures", query: []string{"before", "limit"},
			rows: "entries", columns: []string{"number", "time", "who", "target", "after"},
			optional: []string{"after"}},
	}},
	{"webhook", "Manage webhooks, which send events to your programs", []verb{
		{use: "list", short: "List the webhooks",
			method: "GET", path: "webhooks", rows: "webhooks", columns: []string{"name", "url", "events"}},
		{use: "set NAME", short: "Make or change a webhook; other settings stay",
			method: "PUT", path: "webhooks/%s", changes: "webhooks", key: "name", fields: []field{
				{"to", "url", text, "address, such as https://shop.example.com/muster (required for a new one)"},
				{"event", "events", list, "event that it wants, such as license.activated (repeatable; none: all)"},
				{"secret-file", "secret", secret, "file with the secret that signs the messages (default: asks; empty: as it is)"},
			}},
		{use: "remove NAME", short: "Remove a webhook", method: "DELETE", path: "webhooks/%s",
			asks: about("Remove the webhook %s? The server forgets its secret.")},
	}},
	{"mail", "Set the mail server, and the texts of emails to customers", []verb{
		{use: "show", short: "Show the mail server", method: "GET", path: "mail"},
		{use: "set", short: "Set the mail server; what you do not name stays",
			method: "PUT", path: "mail", changes: "mail", outdated: otherServer, trust: true, fields: []field{
				{"host", "host", text, "mail server (required at first)"},
				{"port", "port", number, "port of the mail server"},
				{"tls", "tls", text, "starttls, tls or none"},
				{"from", "from", text, "sender (required at first)"},
				{"to", "to", text, "addresses of the staff to notify, separated by \";\" (required at first)"},
				{"cc", "cc", text, "addresses for a copy"},
				{"bcc", "bcc", text, "addresses for a blind copy"},
				{"user", "user", text, "name to log in with"},
				{"mail-password-file", "password", secret, "file with the password (default: asks; empty: none, or as it is)"},
				{"oauth-token-url", "oauth.tokenUrl", text, "log in with OAuth, for Microsoft 365; the password is the application's secret"},
				{"oauth-client-id", "oauth.clientId", text, "id of the application"},
				{"oauth-scope", "oauth.scope", text, "scope to ask for (default: that of Microsoft 365)"},
			}},
		{use: "remove", short: "Stop sending emails", method: "DELETE", path: "mail"},
		{use: "texts", short: "Show the emails that customers get, and the placeholders; --json has the whole texts",
			method: "GET", path: "mail-texts", query: []string{"for"}},
		{use: "set-text EVENT", short: "Set your own email text for an event",
			method: "PUT", path: "mail-texts/%s", query: []string{"for"}, fields: []field{
				{"subject", "subject", text, "subject (required)"},
				{"text-file", "text", textFile, "file with the text (required)"},
			}},
		{use: "reset-text EVENT", short: "Restore the original email text",
			method: "DELETE", path: "mail-texts/%s", query: []string{"for"}},
	}},
}

var single = []verb{
	{use: "status", short: "Show the state of the activation server", method: "GET", path: "summary"},
	{use: "login-link ACCOUNT", short: "Make a link that logs in to the staff's portal once, without a password",
		method: "POST", path: "accounts/%s/login-link", portalPath: "path"},
	{use: "renew", short: "Renew many licenses at once",
		method: "POST", path: "renewals", asks: askRenewal,
		rows: "entitlements", columns: []string{"license", "customer", "before", "after", "note"},
		others: "leftOut", otherColumns: []string{"license", "customer", "lastDay", "why"}, fields: []field{
			{"until", "until", text, "renew the licenses that end on or before this day (required)"},
			{"months", "months", number, "how much longer they last, such as 12"},
			{"days", "days", number, "the time in days instead of months"},
			{"organization", "organization", text, "only the licenses of this customer"},
			{"template", "template", text, "only the licenses of this template"},
			{"license", "licenses", list, "only this license (repeatable)"},
			{"preview", "preview", truth, "show what would be renewed, and change nothing"},
			reason,
		}},
	{use: "messages", short: "List the messages to customers, staff and webhooks, newest first",
		method: "GET", path: "messages", query: []string{"before", "limit"},
		rows: "messages", columns: []string{"time", "text", "deliveries"}},
	{use: "test-messages", short: "Send a test to every webhook and to the staff's email address",
		method: "POST", path: "messages/test"},
	goLive,
	{use: "audit", short: "List who changed what, newest first",
		method: "GET", path: "audit", query: []string{"before", "limit"},
		rows: "entries", columns: []string{"number", "time", "who", "what", "target"}},
}

func otherTemplate(before, object map[string]any) {
	otherModel(before, object)
	otherDelivery(before, object)
}

// otherModel removes what a template had from its former model, and a length that the new model rules out.
func otherModel(before, object map[string]any) {
	modelOf := func(template map[string]any) issue.Model {
		name, _ := template["model"].(string)
		model, _ := issue.ParseModel(name) // the server refuses an unknown one
		return model
	}
	former, next := modelOf(before), modelOf(object)
	if next.Name == "" || next.Name == former.Name {
		return
	}
	if next.Name == issue.Perpetual || next.Name == issue.TrialModel {
		delete(before, "months")
		delete(before, "days")
		delete(before, "trial")
	}
	items, _ := before["items"].([]any)
	for _, item := range items {
		terms, _ := item.(map[string]any)
		maps.DeleteFunc(terms, func(name string, value any) bool { return former.Gives(name, fmt.Sprint(value)) })
	}
}

// usualPorts are those of mail servers by how they are protected.
var usualPorts = map[any]any{"starttls": 587.0, "tls": 465.0, "none": 25.0}

// otherServer removes the mail settings that belonged to the previous server: how it is trusted,
// and the usual port of another protection.
func otherServer(before, object map[string]any) {
	if host, given := object["host"]; given && host != before["host"] {
		delete(before, "trust")
	}
	if protection, given := object["tls"]; given && protection != before["tls"] && before["port"] == usualPorts[before["tls"]] {
		delete(before, "port")
	}
}

var devices = field{"devices", "devices", truth, "it is for single devices without a server: device licenses"}

func noteNotMailed(map[string]any, []byte) string {
	return "Note: the customer does not have the new code yet. \"license mail-code\" sends it.\n"
}
