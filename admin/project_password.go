package admin

import (
	"context"
	"crypto/rand"
	"encoding/base64"
	"slices"
	"time"

	"muster/engine"
	"muster/engine/catalog"
	"muster/internal/problems"
	"muster/internal/web"
	"muster/internal/words"
	"muster/license"
)

// All license keys of a server contain the same handshake key. A project's id is easy to guess, and another project may
// get it after a restore or a deletion. So only its session password keeps a project apart from the others [PRJ-8].

// passwordChoice says which password a new project gets. The zero value is a random one.
type passwordChoice struct {
	none bool // the operator declines a password
	// license is set if the settings create the project. Its password is then derived from that license, so the project
	// has the same key whenever it is created again.
	license *license.File
	// oldKeys says that release 1.3 may have created the same project before, and that its keys must still work.
	oldKeys bool
}

// protect gives a new project its first password, as part of an edit.
func (a *shared) protect(c *engine.Core, id string, choice passwordChoice) (*catalog.Project, error) {
	edit := catalog.ProjectEdit{Password: new(a.firstPassword(choice))}
	if !choice.oldKeys {
		return c.EditProject(id, edit)
	}
	// A key of 1.3 has no password, or one that is derived from the project's id. Nothing tells which.
	edit.PasswordGrace = int64(web.DurationMax / time.Second)
	if _, err := c.EditProject(id, edit); err != nil {
		return nil, err
	}
	edit.Password = new(a.DerivePassword("muster project password v1\x00" + id))
	return c.EditProject(id, edit)
}

func (a *shared) firstPassword(choice passwordChoice) string {
	if choice.none {
		return ""
	}
	if f := choice.license; f != nil {
		return a.DerivePassword("muster license password v1\x00" + f.Vendor + "\x00" + f.LicenseID)
	}
	return randomPassword()
}

func randomPassword() string {
	var random [12]byte
	rand.Read(random[:])
	return base64.RawURLEncoding.EncodeToString(random[:])
}

// OldPassword is a replaced session password that is still accepted [PRJ-3].
type OldPassword struct {
	Number uint32    `json:"number"`         // identifies the password within its project
	None   bool      `json:"none,omitempty"` // the project had no password, so a key without one is accepted
	Until  time.Time `json:"until"`          // when its grace period ends
	// The minute in which an application last used it; missing if none did since it was replaced.
	LastUsed time.Time `json:"lastUsed,omitzero"`
}

func oldPasswordViews(p *catalog.Project, now int64) (views []OldPassword) {
	for _, old := range slices.Backward(p.Old) {
		if now < old.Until {
			until := words.UnixTime(old.Until)
			views = append(views, OldPassword{Number: old.Generation, None: old.Password == "", Until: until})
		}
	}
	return views
}

// addPasswordUse adds the last use of each old password to the views of projects.
func (a *shared) addPasswordUse(ctx context.Context, views []Project, projects []*catalog.Project) error {
	if !slices.ContainsFunc(views, func(v Project) bool { return len(v.OldPasswords) > 0 }) {
		return nil
	}
	return a.LicenseServer.Do(ctx, func(c *engine.Core) error {
		for i, p := range projects {
			for n, old := range views[i].OldPasswords {
				views[i].OldPasswords[n].LastUsed = words.UnixTime(c.PasswordUsed(p.Ordinal, old.Number))
			}
		}
		return nil
	})
}

// openToOthers reports whether the license key of another project gives access to a project.
func openToOthers(cat *catalog.Catalog, p *catalog.Project, now int64) bool {
	if p.Disabled || !p.IsOpen(now) {
		return false
	}
	for other := range catalog.All(cat.Projects) {
		if other.Ordinal != p.Ordinal {
			return true
		}
	}
	return false
}

// ofProjects names the projects that are open to others, unless the operator has declared them open.
func (l *problemList) ofProjects() []problems.Lasting {
	cat, now := l.Catalog(), l.now()
	if cat == nil {
		return nil
	}
	var open []string
	for p := range catalog.All(cat.Projects) {
		if !p.DeclaredOpen() && openToOthers(cat, p, now) {
			open = append(open, p.ID)
		}
	}
	if len(open) == 0 {
		return nil
	}
	edit := "muster project edit " + open[0]
	return []problems.Lasting{{
		Kind: problems.OpenProject, Page: "projects/" + open[0] + "?tab=key",
		Text: "the license key of any project also opens " + someOf(open, len(open)),
		Advice: `set a password with "` + edit + ` --password - --password-grace 30d", and hand out the new key; ` +
			`the problem ends with the grace period. To keep the project open, run "` + edit + ` --no-password"`,
	}}
}
