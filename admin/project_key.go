package admin

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"muster/admin/access"
	"muster/admin/objects"
	"muster/engine"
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
	Project    string `json:"project"`    // the project's id, such as 200001-100001
	LicenseKey string `json:"licenseKey"` // the text that tells an application its server and project
	// The server's addresses in the key, in the order in which devices try them.
	Addresses []string `json:"addresses"`
	Warnings  []string `json:"warnings,omitempty"` // possible mistakes, in sentences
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

// shownKeys notes with which addresses the license key of each project was shown last. In a cluster a
// node may have come since, or serve devices at another port: then applications with that key are not
// served while this node leads, and the operator must be warned. [PRJ-3]
type shownKeys struct {
	*shared
	shown *objects.Kind[shownKey]
}

type shownKey struct {
	Project   string   `json:"project"`
	Addresses []string `json:"addresses"`
}

// ObjectName implements [objects.Named].
func (k shownKey) ObjectName() string { return k.Project }

// note writes down what the key of a project has. Addresses that the operator has set don't follow the
// nodes, and are none.
func (k *shownKeys) note(r *http.Request, p *catalog.Project, in Addresses) error {
	next := shownKey{Project: p.ID}
	if in.Default {
		next.Addresses = in.Addresses
	}
	return objects.EditOne(r.Context(), k.shown, p.ID, func(c *engine.Core, o objects.Object[shownKey]) error {
		switch {
		case o.ID == 0:
			o.ID = c.NextObjectID(catalog.ObjectShownKey)
		case slices.Equal(o.V.Addresses, next.Addresses):
			return nil
		}
		return k.shown.Put(c, o.ID, &next)
	})
}

// all are the keys of the projects that still exist.
func (k *shownKeys) all(ctx context.Context) ([]objects.Object[shownKey], error) {
	cat, err := k.catalog()
	if err != nil {
		return nil, err
	}
	list, err := k.shown.All(ctx)
	return slices.DeleteFunc(slices.Clone(list), func(o objects.Object[shownKey]) bool {
		_, exists := cat.Project(o.V.Project)
		return !exists
	}), err
}

// staleMax is how many projects a warning names.
const staleMax = 3

// OldKeys says which license keys that were given out lack nodes that serve devices now.
func (a *Admin) OldKeys(ctx context.Context) (warnings []string) { return a.keys.stale(ctx) }

// stale says which keys lack nodes that serve devices now.
func (k *shownKeys) stale(ctx context.Context) (warnings []string) {
	nodes := slices.DeleteFunc(k.NodeAddrs(), func(a license.Address) bool { return a.Transport != "tcp" }) // devices find the others by that
	if len(nodes) == 0 || len(nodes) == 1 && !k.goesOnAlone(ctx) {
		return nil
	}
	list, err := k.all(ctx)
	if err != nil {
		return nil
	}
	for _, node := range nodes {
		which := keysWith(list, func(addresses []string) bool { return !slices.Contains(addresses, node.String()) })
		if which != "" {
			warnings = append(warnings, fmt.Sprintf("the license keys of %s do not have %s: some of their applications are not served while that node leads; show them again and give them to the applications (muster key PROJECT)", which, node.String()))
		}
	}
	return warnings
}

// goesOnAlone says that the only node was one of several, so that keys may lead to the others. A server that has
// just become a cluster is reached as before, perhaps by another name.
func (k *shownKeys) goesOnAlone(ctx context.Context) bool {
	return k.Cluster.Status(ctx).Epoch > 1
}

// spare refuses to remove the last node that license keys lead to: their applications would be served no more,
// by nodes that are all well.
func (k *shownKeys) spare(ctx context.Context, name string, nodes []NodeStatus) error {
	list, err := k.all(ctx)
	if err != nil {
		return err
	}
	which := keysWith(list, func(addresses []string) bool {
		last := false
		for _, n := range nodes {
			switch has := n.Devices != "" && slices.Contains(addresses, "tcp://"+n.Devices); {
			case has && n.Name == name:
				last = true
			case has:
				return false
			}
		}
		return last
	})
	if which == "" {
		return nil
	}
	return fmt.Errorf("node %s is the only one that the license keys of %s lead to: without it their applications are not served; show the keys again (\"muster key PROJECT\"), give them to the applications, and then remove the node", name, which)
}

// keysWith names the projects whose keys were given out with addresses that are as wanted, "" if there are none.
func keysWith(list []objects.Object[shownKey], wanted func(addresses []string) bool) string {
	var projects []string
	for _, o := range list {
		if len(o.V.Addresses) > 0 && wanted(o.V.Addresses) {
			projects = append(projects, o.V.Project)
		}
	}
	slices.Sort(projects)
	which := strings.Join(projects[:min(len(projects), staleMax)], ", ")
	if more := len(projects) - staleMax; more > 0 {
		which += fmt.Sprintf(" and %d more", more)
	}
	return which
}
