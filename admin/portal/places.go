package portal

import (
	"regexp"
	"strconv"

	"muster/internal/web/pages"
)

// place is where something is done, with further words that people may type for it.
type place struct {
	name, path, words string
	forAll            bool // viewers too
}

var places = []place{
	{"Change your password", "security#own-title", "forgot login", true},
	{"Passkey or authenticator app", "security#factor-title", "passkeys second factor 2FA MFA TOTP", true},
	{"Your time zone", "security#zone", "timezone UTC", true},
	{"Import a license file", "items/import", "add renew renewed renewal upload", false},
	{"Activate with a code", "items/import#activate-title", "activation link license", false},
	{"Add a vendor key", vendorsPath + "#vendor-title", "trust trusted keys fingerprint .pub", false},
	{"Newer revisions from the vendor", vendorsPath, "updates renewal", true},
	{"The server UUID, for your vendor", "./#server-uuid", "id machine", true},
	{"Get a project’s license key", "projects", "copy developer session password", false},
	{"Back up now, or on a schedule", "settings/backup", "backups download save restore", false},
	{"Open the portal from another PC", "settings/portal", "other computer desk remote access URL", false},
	{"The portal’s certificate", "settings/portal", "TLS SSL https", false},
	{"Device addresses", addressesPath, "server URL host name port", true},
	{"Mail server for alerts", "alerts?set=mail#mail-title", "e-mail email SMTP notify notifications", false},
	{"Webhook for alerts", "alerts#webhook-title", "notify notifications", false},
	{"Add an account for a colleague", accountsPath + "#accounts-title", "new users people viewer read-only reset password", false},
	{"Single sign-on", accountsPath + "#sign-on-title", "SSO OpenID OIDC Entra Keycloak Okta", false},
	{"API tokens", accountsPath + "#tokens-title", "scripts metrics Prometheus", false},
	{"Devices that are refused", "devices?state=refused", "denied denials errors", true},
	{"Add a device without a network", "device-licenses", "offline by hand license", false},
	{"Who changed what", "audit", "undo history log changes", true},
	{"What to order next", "report", "suggested quota renewal spreadsheet Excel export usage", true},
}

func (x *pageRequest) placesFor(text string) (list []pages.Finding) {
	for _, p := range places {
		if len(text) >= 3 && (x.Admin || p.forAll) && pages.Holds(text, p.name, p.words) {
			list = append(list, pages.Finding{Name: p.name, Path: p.path})
		}
	}
	return list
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
		remedy := pages.Finding{Name: r.Title, More: r.Now(), Path: itemPath(r.Name)}
		if code == noRoom && !metered(r.ChargeWay) {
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
	budgetSpent := r.InForce() && isConcurrent(r.ChargeWay) && r.Gauge.Used >= r.Gauge.Quota
	return code == states[r.State] || code == noRoom && (r.Gauge.Full || budgetSpent)
}
