package admin

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"muster/admin/objects"
	"muster/engine"
	"muster/engine/catalog"
	"muster/license"
)

// shownKeys notes with which addresses the license key of each project was shown last. In a cluster a
// node may have come since, or serve devices at another port: then applications with that key are not
// served while this node leads, and the operator has to hear of it. [PRJ-3]
type shownKeys struct {
	*shared
	shown *objects.Kind[shownKey]
}

type shownKey struct {
	Project   string   `json:"project"`
	Addresses []string `json:"addresses"`
}

// note writes down what the key of a project has. Addresses that the operator has set don't follow the
// nodes, and are none.
func (k *shownKeys) note(r *http.Request, p *catalog.Project, in Addresses) error {
	next := shownKey{Project: p.ID}
	if in.Default {
		next.Addresses = in.Addresses
	}
	known := func(list []objects.Object[shownKey]) (id uint32, same bool) {
		for _, o := range list {
			if o.V.Project == p.ID {
				return o.ID, slices.Equal(o.V.Addresses, next.Addresses)
			}
		}
		return 0, false
	}
	list, err := k.shown.All(r.Context())
	if err != nil {
		return err
	}
	if _, same := known(list); same {
		return nil
	}
	return k.shown.Edit(r.Context(), func(c *engine.Core, before []objects.Object[shownKey]) error {
		for _, o := range before { // those of projects that are gone
			if _, there := c.Current().Project(o.V.Project); !there {
				k.shown.Remove(c, o.ID)
			}
		}
		id, _ := known(before)
		if id == 0 {
			id = c.NextObjectID(objects.ShownKey)
		}
		return k.shown.Put(c, id, &next)
	})
}

// staleMax is how many projects a warning names.
const staleMax = 3

// OldKeys says which license keys that were given out lack nodes that serve devices now.
func (a *Admin) OldKeys(ctx context.Context) (warnings []string) { return a.keys.stale(ctx) }

// stale says which keys lack nodes that serve devices now.
func (k *shownKeys) stale(ctx context.Context) (warnings []string) {
	nodes := slices.DeleteFunc(k.NodeAddrs(), func(a license.Address) bool { return a.Transport != "tcp" }) // devices find the others by that
	list, err := k.shown.All(ctx)
	if err != nil || len(nodes) == 0 || len(nodes) == 1 && !k.goesOnAlone(ctx) {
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
	list, err := k.shown.All(ctx)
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
