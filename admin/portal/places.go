package portal

import (
	"regexp"
	"strconv"

	"muster/admin/access"
	"muster/internal/accounts"
	"muster/internal/web/pages"
)

var places = []pages.Place[accounts.Role]{
	{Name: "Change your password", Path: "security#own-title", Needs: access.RoleViewer,
		Words: "forgot login"},
	{Name: "Passkey or authenticator app", Path: "security#factor-title", Needs: access.RoleViewer,
		Words: "passkeys second factor 2FA MFA TOTP"},
	{Name: "Your time zone", Path: "security#zone", Needs: access.RoleViewer,
		Words: "timezone UTC"},
	{Name: "Import a license file", Path: "items/import", Needs: access.RoleAdmin,
		Words: "add renew renewed renewal upload"},
	{Name: "Activate with a code", Path: "items/import#activate-title", Needs: access.RoleAdmin,
		Words: "activation link license"},
	{Name: "Add a vendor key", Path: vendorsPath + "#vendor-title", Needs: access.RoleAdmin,
		Words: "trust trusted keys fingerprint .pub pub"},
	{Name: "Newer revisions from the vendor", Path: vendorsPath, Needs: access.RoleViewer,
		Words: "updates renewal"},
	{Name: "The server UUID, for your vendor", Path: "./#server-uuid", Needs: access.RoleViewer,
		Words: "id machine"},
	{Name: "Get a project’s license key", Path: "projects", Needs: access.RoleAdmin,
		Words: "copy developer session password"},
	{Name: "Back up now, or on a schedule", Path: "settings/backup", Needs: access.RoleAdmin,
		Words: "backups download save restore"},
	{Name: "Open the portal from another PC", Path: "settings/portal", Needs: access.RoleAdmin,
		Words: "other computer desk remote access URL"},
	{Name: "The portal’s certificate", Path: "settings/portal", Needs: access.RoleAdmin,
		Words: "TLS SSL https"},
	{Name: "Device addresses", Path: addressesPath, Needs: access.RoleViewer,
		Words: "server URL host name port"},
	{Name: "Mail server for alerts", Path: "alerts?set=mail#mail-title", Needs: access.RoleAdmin,
		Words: "mails e-mail email SMTP notify notifications"},
	{Name: "Webhook for alerts", Path: "alerts#webhook-title", Needs: access.RoleAdmin,
		Words: "notify notifications"},
	{Name: "Add an account for a colleague", Path: accountsPath + "#accounts-title", Needs: access.RoleAdmin,
		Words: "new users people viewer read-only reset password"},
	{Name: "Single sign-on", Path: accountsPath + "#sign-on-title", Needs: access.RoleAdmin,
		Words: "SSO OpenID OIDC Entra Keycloak Okta"},
	{Name: "API tokens", Path: accountsPath + "#tokens-title", Needs: access.RoleAdmin,
		Words: "scripts metrics Prometheus"},
	{Name: "Devices that are refused", Path: "devices?state=refused", Needs: access.RoleViewer,
		Words: "denied denials errors"},
	{Name: "Devices that have borrowed a seat", Path: "devices?state=offline", Needs: access.RoleViewer,
		Words: "borrow borrowed borrowing loans lent offline"},
	{Name: "Items with devices that wait for a seat", Path: "items?search=waiting", Needs: access.RoleViewer,
		Words: "waiting waits queue line floating"},
	{Name: "Add a device without a network", Path: "device-licenses", Needs: access.RoleAdmin,
		Words: "offline license manually air-gapped"},
	{Name: "Who changed what", Path: "audit", Needs: access.RoleViewer,
		Words: "undo history log changes"},
	{Name: "What to order next", Path: "report", Needs: access.RoleViewer,
		Words: "suggested quota renewal spreadsheet Excel export usage print PDF company"},
}

func (x *pageRequest) placesFor(text string) []pages.Finding {
	if len(text) < 3 { // it begins too many words
		return nil
	}
	return pages.PlacesFor(text, places, func(role accounts.Role) bool { return x.Admin || role == access.RoleViewer })
}

// errorNumber finds the error of a device in a search: "120", "error 120", or a whole message of an SDK.
var errorNumber = regexp.MustCompile(`(?i)(?:^|\b(?:error|code) ?)(1\d\d)(?:$|[,:) ])`)

// remedies lead from the error of a device to the items that cause it now, and to the devices that get it.
func remedies(text string, items []itemRow) (list []pages.Finding) {
	found := errorNumber.FindStringSubmatch(text)
	if found == nil {
		return nil
	}
	code, _ := strconv.Atoi(found[1]) // three digits
	for i := range items {
		r := &items[i]
		if !r.causes(code) || len(list) == foundMax {
			continue
		}
		remedy := pages.Finding{Name: r.Title, More: r.Status.Sentence(), Path: itemPath(r.Name)}
		if code == noRoom && !r.Way().Metered() {
			remedy.Path += "/seats"
		}
		list = append(list, remedy)
	}
	return append(list, pages.Finding{Name: "Devices that are refused", Path: "devices?state=refused"})
}

// causes says whether devices that ask for the item get an error.
func (r *itemRow) causes(code int) bool {
	states := map[string]int{"expired": 111, "not yet effective": 112, "revoked": 113, "suspended": 113}
	if len(r.Projects) == 0 {
		return false
	}
	budgetSpent := r.InForce() && r.HasBudget() && r.Gauge.Spent() && r.Fallback == ""
	return code == states[r.State] && r.Successor == nil || code == noRoom && (r.Gauge.Full || budgetSpent)
}
