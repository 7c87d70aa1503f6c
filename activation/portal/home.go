package portal

import (
	"muster/activation/api"
	"muster/internal/chain"
	"muster/internal/web/pages"
)

var homeRoutes = map[string]handler{"GET /{$}": showHome, "GET /audit": showAudit}

type homePage struct {
	api.Summary
	Newest   []api.Entitlement
	Products int
}

func showHome(x *pageRequest) error {
	var data homePage
	var list api.EntitlementList
	var products api.ProductList
	for path, into := range map[string]any{"summary": &data.Summary, "entitlements?limit=8": &list, "products": &products} {
		if err := x.api.Get(path, into); err != nil {
			return err
		}
	}
	data.Newest, data.Products = list.Entitlements, len(products.Products)
	return x.Show("home", "Home", &data)
}

// badge is a state in words.
type badge struct{ Tone, Text string }

func badgeOf(s api.State) badge {
	tones := map[api.State]string{api.Draft: "idle", api.Active: "good", api.Suspended: "near", api.Revoked: "bad", api.Ended: "idle"}
	return badge{tones[s], string(s)}
}

// step is a state that an entitlement can be given, as a button says it.
type step struct {
	State            api.State
	Yes, Ask, Effect string
	Danger           bool
}

var (
	handOut = step{api.Active, "Hand it out", "Hand this license out?", "From now on its code opens it.", false}
	resume  = step{api.Active, "Make it active again", "Make this license active again?", "If it was revoked, its next license file is in force again.", false}
	suspend = step{api.Suspended, "Suspend", "Suspend this license?", "The customer can’t activate or move it meanwhile. A server that has it goes on.", false}
	revoke  = step{api.Revoked, "Revoke", "Revoke this license?", "If it is activated, its next license file revokes all items. The customer’s server learns that when the file is imported.", true}
	end     = step{api.Ended, "End", "End this license today?", "If it is activated, its next license file ends today.", true}
)

// nextStates are the states that an entitlement can be given.
func nextStates(s api.State) []step {
	return map[api.State][]step{api.Draft: {handOut, end}, api.Active: {suspend, revoke, end}, api.Suspended: {resume, revoke, end}, api.Revoked: {resume}}[s]
}

// deeds describe the kinds of audit entries in words.
var deeds = map[string]string{
	"product.set": "set the product", "product.remove": "removed the product", "template.set": "set the template", "template.remove": "removed the template",
	"customer.set": "set the customer", "customer.remove": "removed the customer",
	"entitlement.create": "made the entitlement", "entitlement.change": "changed the entitlement", "entitlement.code": "looked at or replaced the code of",
	"license.activated": "activated the license", "license.moved": "moved the license", "license.added": "added a server to the license",
	"account.set": "set the account", "account.remove": "removed the account", "account.password": "changed the password of", "account.login": "changed how to log in as",
	"session.end": "ended a session of", "token.create": "made the token", "token.revoke": "revoked the token",
	"signer.unlock": "unlocked the", "signer.limit": "set the limit of the", "server.backup": "downloaded a backup of the",
	"webhook.set": "set the webhook", "webhook.remove": "removed the webhook", "mail.set": "set the server for", "mail.remove": "removed the server for",
	"mail-text.set": "changed the mail text", "mail-text.reset": "put back the original mail text", "statement.keep": "kept a usage statement of the server",
}

func showAudit(x *pageRequest) error {
	return x.ShowAudit(&x.api, deeds, func(e *chain.Entry) string {
		switch e.What {
		case "customer.set":
			return pages.At("customers", e.Target)
		case "entitlement.create", "entitlement.change", "entitlement.code", "license.activated", "license.moved", "license.added":
			return pages.At("entitlements", e.Target)
		}
		return ""
	}, nil)
}
