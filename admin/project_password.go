package admin

import (
	"cmp"

	"muster/engine"
	"muster/engine/catalog"
)

// All license keys of a server contain the same handshake key, and a project's id is easy to guess. So only its session
// password keeps a project apart from the others [PRJ-8].

// protect gives a new project its first password, as part of an edit. wanted is nil if the caller leaves that to the
// setting.
func (a *shared) protect(c *engine.Core, p *catalog.Project, wanted *bool) (*catalog.Project, error) {
	if !*cmp.Or(wanted, &a.ProjectPasswords) {
		return p, nil
	}
	return c.EditProject(p.ID, catalog.ProjectEdit{Password: new(a.FirstPassword(p.ID))})
}

// hasOthers reports whether the server has a second project, whose users have a license key too.
func hasOthers(cat *catalog.Catalog, p *catalog.Project) bool {
	for other := range catalog.All(cat.Projects) {
		if other.Ordinal != p.Ordinal {
			return true
		}
	}
	return false
}

// openWarnings name the projects that other projects' keys open, for a caller who has created a project or changed
// its password. One in a grace period is left out: its operator has taken the advice.
func openWarnings(cat *catalog.Catalog, changed *catalog.Project) []string {
	var open []string
	for p := range catalog.All(cat.Projects) {
		if p.Password == "" && !p.Disabled {
			open = append(open, p.ID)
		}
	}
	if len(open) == 0 || !hasOthers(cat, changed) {
		return nil
	}
	which, id := "project "+open[0]+" has", open[0]
	if len(open) > 1 {
		which, id = "projects "+someOf(open, len(open))+" have", "PROJECT"
	}
	return []string{which + " no session password, so the license key of any other project gives access; " +
		"set a password, and hand out the new key within the grace period " +
		"(muster project edit " + id + " --password - --password-grace 30d)"}
}
