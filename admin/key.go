package admin

import (
	"net/http"

	"muster/admin/access"
	"muster/engine/catalog"
	"muster/internal/web"
	"muster/internal/web/rest"
	"muster/license"
)

// keyAPI is license keys.
type keyAPI struct {
	*shared
	keys    *shownKeys
	secrets *secrets
}

func (a *keyAPI) routes() []route {
	return []route{
		{Method: "GET", Path: "/api/v1/projects/{id}/key", Needs: access.ScopeWrite, Handler: rest.Gives(a.showKey),
			Summary: "Show a license key; it holds the session password"},
	}
}

// LicenseKey is a project's license key, which holds its session password [PRJ-3].
type LicenseKey struct {
	Project    string   `json:"project"`
	LicenseKey string   `json:"licenseKey"`
	Addresses  []string `json:"addresses"` // in the key, in the order in which devices try them
	Warnings   []string `json:"warnings,omitempty"`
}

func (a *keyAPI) showKey(r *http.Request) (LicenseKey, error) {
	cat, p, err := a.project(r)
	if err != nil {
		return LicenseKey{}, err
	}
	missing := a.Cluster.FindDevices(r.Context())
	addresses := a.addressesOf(cat, r)
	if len(addresses.Addresses) == 0 {
		return LicenseKey{}, web.Refuse(http.StatusServiceUnavailable, "not-ready", "the port of devices is not open yet; try again in a moment, or set the addresses")
	}
	key := a.licenseKey(p, addresses.Addresses)
	if err := key.Check(); err != nil {
		return LicenseKey{}, err
	}
	if err := a.secrets.record(r, a.secrets.of(r, "project.key", p.ID, int64(p.Generation))); err != nil {
		return LicenseKey{}, err
	}
	if err := a.keys.note(r, p, addresses); err != nil {
		return LicenseKey{}, err
	}
	for _, node := range missing {
		addresses.Warnings = append(addresses.Warnings, "node "+node+" has not said yet where it serves devices, and is not in this key: start it, then show the key again")
	}
	return LicenseKey{
		Project: p.ID, LicenseKey: key.String(), Addresses: addresses.Addresses,
		Warnings: append(addresses.Warnings, projectWarnings(p, a.now())...),
	}, nil
}

func (a *keyAPI) licenseKey(p *catalog.Project, addresses []string) license.LicenseKey {
	key := license.LicenseKey{ProjectID: p.ID, OrganizationID: p.Organization, Password: p.Password}
	nodes := a.NodeAddrs()
	for _, address := range addresses {
		parsed, _ := license.ParseAddress(address) // it was checked when it was set
		parsed.HandshakeKey = a.handshakeKeyAt(parsed.HostPort, nodes)
		key.Addresses = append(key.Addresses, parsed)
	}
	return key
}

// handshakeKeyAt is the key of the node that devices reach at an address. Each has one of its own
// where hardware binds them [HA-5]. Behind a proxy the port is another one, and the host tells.
func (a *keyAPI) handshakeKeyAt(hostPort string, nodes []license.Address) [32]byte {
	onHost := map[[32]byte]bool{}
	for _, node := range nodes {
		if node.HostPort == hostPort {
			return node.HandshakeKey
		}
		if web.HostOf(node.HostPort) == web.HostOf(hostPort) {
			onHost[node.HandshakeKey] = true
		}
	}
	if len(onHost) == 1 {
		for key := range onHost {
			return key
		}
	}
	return a.HandshakeKey
}

// projectWarnings says why devices are refused in the project, whatever the key is.
func projectWarnings(p *catalog.Project, now int64) (warnings []string) {
	if p.Disabled {
		warnings = append(warnings, "project "+p.ID+" is disabled: devices get error 162")
	}
	for _, item := range p.Items {
		if s := item.State(now); s == "active" || s == "in grace" {
			return warnings
		}
	}
	return append(warnings, "project "+p.ID+" has no item that is in force: devices are refused")
}
