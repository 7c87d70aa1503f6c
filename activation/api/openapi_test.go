package api

import (
	"testing"

	"muster/activation/access"
	"muster/internal/testing/reference"
)

const staffIntroduction = "This API is for your shop and your staff. [The HTTP APIs](../operate/api.md) explains tokens, " +
	"errors and pages. In the examples,\n" +
	"`MUSTER_VENDOR_URL` is the staff's address, such as `http://127.0.0.1:48090`. " +
	"`MUSTER_VENDOR_TOKEN` comes from\n[muster-vendor token create](muster-vendor.md#muster-vendor-token-create), " +
	"and `LICENSE` is the id of a sold license." + `

To sell and renew with curl:

1. Create [a product](#put-apiv1productscode) and [a template](#put-apiv1templatesname), once.
2. [Sell a license](#post-apiv1entitlements).
3. [Renew it](#patch-apiv1entitlementslicense), or [revoke it](#post-apiv1entitlementslicensestate) after a refund.

The example's license is for the customer's own server, which takes it with "muster activate LINK". If buyers paste the
code into your program, [add a host](../sell/hosting.md#add-a-host), and set "hosted" in the template. A program gets a
renewal with its next report or within a day, and at once when the code is pasted again.

A shop with subscriptions can [state the facts of each sale](#post-apiv1sale-facts) instead of steps 2 and 3.`

const customerIntroduction = "The activation server has this API on the customers' port. " +
	"[The HTTP APIs](../operate/api.md) explains errors and pages. In the examples,\n" +
	"`CUSTOMERS_URL` is that address, such as " +
	"`http://127.0.0.1:48091`. `CODE` is an activation code, and `LICENSE` the id of its license."

func TestReference(t *testing.T) {
	b := newBed(t)
	reference.CheckAPIs(t, reference.API[access.Role]{
		Page: "activation-api", Title: "Routes of the activation server",
		Introduction: staffIntroduction, About: b.aboutStaff(),
	}, reference.API[access.Role]{
		Page: "customer-api", Title: "Routes for customers",
		Introduction: customerIntroduction, About: b.aboutCustomers(),
	})
}
