package admin

import (
	"fmt"
	"net/http"
	"slices"
	"time"

	"muster/admin/access"
	"muster/admin/usage"
	"muster/engine"
	"muster/engine/catalog"
	"muster/internal/input"
	"muster/internal/web"
	"muster/internal/web/rest"
	"muster/internal/words"
	"muster/license"
)

// projectAPI is projects.
type projectAPI struct {
	*shared
	secrets *secrets
}

func (a *projectAPI) routes() []route {
	return []route{
		{Method: "GET", Path: "/api/v1/projects", Needs: access.ScopeRead, Handler: rest.Gives(a.listProjects),
			Query:   rest.Query{archivedParam, rest.After, listLimit},
			Costly:  true,
			Summary: "List the projects, or those in the archive"},
		{Method: "POST", Path: "/api/v1/projects", Needs: access.ScopeWrite, Handler: rest.JSON(a.createProject),
			Status: 201, Summary: "Create a project"},
		{Method: "GET", Path: "/api/v1/projects/{id}", Needs: access.ScopeRead, Handler: rest.Gives(a.showProject),
			Summary: "Show a project"},
		{Method: "PUT", Path: "/api/v1/projects/{id}", Needs: access.ScopeWrite, Handler: rest.JSON(a.putProject),
			Query:     rest.Query{rest.Param("new", "With true, an existing project is an error.")},
			MayCreate: true, Bulk: allowLimit,
			Summary: "Create or replace a whole project; missing settings get their defaults, and the password stays"},
		{Method: "PATCH", Path: "/api/v1/projects/{id}", Needs: access.ScopeWrite, Handler: rest.JSON(a.editProject),
			Summary: "Edit a project; missing fields keep their values", Bulk: allowLimit},
		{Method: "DELETE", Path: "/api/v1/projects/{id}", Needs: access.ScopeWrite, Handler: rest.Does(a.deleteProject),
			Summary: "Delete a project that no device has used"},
	}
}

// Project is a project [PRJ-1]. Each read of its session password, here or in the license key,
// is recorded in the audit.
type Project struct {
	ID             string `json:"id"`             // the customer number and a suffix, such as 200001-100001
	Name           string `json:"name"`           // what people call the project
	OrganizationID string `json:"organizationId"` // the customer number in license files
	// Its items as LicenseId/ItemId, in the order in which they serve [PRJ-6].
	Items        []string `json:"items"`
	DefaultOrder bool     `json:"defaultOrder"`       // the operator did not set the order
	PasswordSet  bool     `json:"passwordSet"`        // the project has a session password
	Password     string   `json:"password,omitempty"` // the session password, for tokens of write scope only
	// The license keys of other projects give access to this one, since it needs no password [PRJ-8].
	OpenToOthers bool `json:"openToOthers,omitempty"`
	NoPassword   bool `json:"noPassword,omitempty"` // the operator has chosen to have no session password
	// The replaced passwords that are still accepted, the newest first [PRJ-3].
	OldPasswords []OldPassword `json:"oldPasswords,omitempty"`
	// Until when the newest of the old passwords is accepted.
	OldPasswordUntil time.Time  `json:"oldPasswordUntil,omitzero"`
	Validation       Validation `json:"validation"` // which applications may use the project
	// The reserves and caps that were set for its items [PRJ-7].
	Shares   []Share `json:"shares"`
	Disabled bool    `json:"disabled"`           // the project refuses all devices
	Archived bool    `json:"archived,omitempty"` // disabled, and only in the list of the archive
	// How many unknown devices are accepted a day; missing: any number.
	NewDevicesMax uint64 `json:"newDevicesMax,omitempty"`
	DeviceLabels  bool   `json:"deviceLabels"` // applications may send a label of their device
	// Applications may borrow seats, where their license allows it [BORROW-1].
	Borrowing bool `json:"borrowing"`
	// The labels, patterns and client UUIDs that may use it; missing: everyone [USER-2].
	Allow []string `json:"allow,omitempty"`
	// The seconds without use after which a floating seat goes to a waiting device [USER-3].
	IdleSeconds int64 `json:"idleSeconds,omitempty"`
	ShowHolders bool  `json:"showHolders,omitempty"` // the license key shows who holds seats [TOOL-2]
	// On a host: the text by which the activation server finds the sale [SALE-1].
	Receipt  string    `json:"receipt,omitempty"`
	Default  bool      `json:"default"`            // it serves the organization's applications that name no project
	Created  time.Time `json:"created"`            // when the project was created
	Warnings []string  `json:"warnings,omitempty"` // possible mistakes; only in the answer to a change
}

// ProjectList is the answer to GET projects, in the order in which they were made.
type ProjectList struct {
	Projects []Project `json:"projects"` // the matching projects, the oldest first
	// Send it as the parameter "after" for the next page; missing on the last page.
	Next uint32 `json:"next,omitempty"`
}

// NewProject is what a project is made of.
type NewProject struct {
	Name string `json:"name"` // what people call the project
	// The customer number in the license files; required if the server has several.
	OrganizationID string `json:"organizationId,omitempty"`
	Suffix         string `json:"suffix,omitempty"` // the second part of the id; default: the next free number
	// Allow an organization without a license here, so that the project has its password before the import.
	Unlicensed bool `json:"unlicensed,omitempty"`
	// Give it no session password, so that any license key of this server opens it; default: a random password.
	NoPassword bool `json:"noPassword,omitempty"`
}

// ProjectChange is what PATCH changes; a missing field stays as it is.
type ProjectChange struct {
	Name     *string `json:"name,omitempty"`     // what people call the project
	Password *string `json:"password,omitempty"` // the session password; "" declares the project open
	// How many seconds the old password stays valid; 0 ends all old passwords [PRJ-3].
	PasswordGraceSeconds *int64 `json:"passwordGraceSeconds,omitempty"`
	// The number of one old password that is refused from now on.
	EndOldPassword *uint32 `json:"endOldPassword,omitempty"`
	// True makes it the organization's default project; a PATCH with false is refused.
	Default *bool `json:"default,omitempty"`
	// All its items as LicenseId/ItemId, in the order in which they serve [PRJ-6].
	Items *[]string `json:"items,omitempty"`
	// True gives the items their default order; a PATCH with false is refused.
	DefaultOrder *bool    `json:"defaultOrder,omitempty"`
	Shares       *[]Share `json:"shares,omitempty"` // replaces all reserves and caps of the project [PRJ-7]
	// Which applications may use the project; it replaces all three lists.
	Validation *Validation `json:"validation,omitempty"`
	// True refuses all devices; false also takes the project out of the archive.
	Disabled      *bool   `json:"disabled,omitempty"`
	Archived      *bool   `json:"archived,omitempty"`      // true disables the project, and moves it into the archive
	NewDevicesMax *uint64 `json:"newDevicesMax,omitempty"` // how many unknown devices are accepted a day; 0: any number
	// Whether applications may send a label; false deletes the labels that came through the project.
	DeviceLabels *bool `json:"deviceLabels,omitempty"`
	Borrowing    *bool `json:"borrowing,omitempty"` // whether seats may be borrowed; those that are borrowed stay so

	// Allow is the whole list of labels, patterns such as anna@* or *@build-*, and client UUIDs. An empty one admits
	// everyone; any other needs deviceLabels [USER-2].
	Allow *[]string `json:"allow,omitempty"`
	// The client UUID of a device or user to add to allow, by its label if it has one.
	AllowDevice *license.UUID `json:"allowDevice,omitempty"`
	// The seconds without use after which a floating seat goes to a waiting device: 600 to 86,400, or 0 for never
	// [USER-3].
	IdleSeconds *int64 `json:"idleSeconds,omitempty"`
	ShowHolders *bool  `json:"showHolders,omitempty"` // whether the license key shows who holds seats
	// The text by which an activation server finds the sale; at most 1,000 bytes.
	Receipt *string `json:"receipt,omitempty"`
}

// project is the one that a path names, with its catalog.
func (a *shared) project(r *http.Request) (*catalog.Catalog, *catalog.Project, error) {
	cat, err := a.catalog()
	if err != nil {
		return nil, nil, err
	}
	p, err := cat.FindProject(r.PathValue("id"))
	return cat, p, err
}

func projectView(p *catalog.Project, now int64) Project {
	view := Project{
		ID: p.ID, Name: p.Name, OrganizationID: p.Organization, Items: []string{}, DefaultOrder: !p.Custom,
		PasswordSet: p.Password != "", Validation: validationView(p.Validation), Disabled: p.Disabled, Archived: p.Archived, NewDevicesMax: p.NewDevicesMax, DeviceLabels: p.DeviceLabels, Borrowing: !p.NoBorrowing, Default: p.Default, Created: words.UnixTime(p.Created),
		Allow: p.Allow, IdleSeconds: p.IdleSeconds, ShowHolders: p.ShowHolders, Receipt: p.Receipt,
	}
	for _, item := range p.Items {
		view.Items = append(view.Items, item.Name())
	}
	view.Shares = shareViews(p)
	view.OldPasswords = oldPasswordViews(p, now)
	if len(view.OldPasswords) > 0 {
		view.OldPasswordUntil = view.OldPasswords[0].Until
	}
	return view
}

// shown returns projects as an answer has them, with what follows from the other projects and from the devices.
func (a *projectAPI) shown(r *http.Request, cat *catalog.Catalog, projects ...*catalog.Project) ([]Project, error) {
	views, now := make([]Project, len(projects)), a.now()
	for i, p := range projects {
		views[i] = projectView(p, now)
		views[i].OpenToOthers, views[i].NoPassword = openToOthers(cat, p, now), p.DeclaredOpen()
	}
	return views, a.addPasswordUse(r.Context(), views, projects)
}

// shownWithPassword returns one project as an answer has it.
func (a *projectAPI) shownWithPassword(r *http.Request, cat *catalog.Catalog, p *catalog.Project) (Project, error) {
	views, err := a.shown(r, cat, p)
	a.secrets.addPasswords(r, views, []*catalog.Project{p})
	return views[0], err
}

func (a *shared) audited(p *catalog.Project) any { return auditedProject(p, a.now()) }

// auditedProject is a project as the audit has it, or nil for none. A changed password shows by its number alone.
func auditedProject(p *catalog.Project, now int64) any {
	if p == nil {
		return nil
	}
	view := projectView(p, now)
	view.Receipt = "" // it changes with each license file, which has its own entry
	view.Shares = withoutUse(view.Shares)
	return struct {
		Project
		PasswordGeneration uint32 `json:"passwordGeneration"`
	}{view, p.Generation}
}

// withoutUse clears the field of shares that is no setting.
func withoutUse(shares []Share) []Share {
	for i := range shares {
		shares[i].Used = 0
	}
	return shares
}

func (a *projectAPI) listProjects(r *http.Request) (ProjectList, error) {
	cat, err := a.catalog()
	if err != nil {
		return ProjectList{}, err
	}
	listed, err := listed(r, cat.Projects, func(p *catalog.Project) bool { return p.Archived })
	if err != nil {
		return ProjectList{}, err
	}
	page, next, err := listPage(r, listed)
	if err != nil {
		return ProjectList{}, err
	}
	views, err := a.shown(r, cat, page...)
	a.secrets.addPasswords(r, views, page)
	return ProjectList{Projects: views, Next: next}, err
}

func (a *projectAPI) showProject(r *http.Request) (Project, error) {
	cat, p, err := a.project(r)
	if err != nil {
		return Project{}, err
	}
	rest.Header(r).Set("ETag", projectTag(p))
	return a.shownWithPassword(r, cat, p)
}

// projectTag names the state of a project: it changes with every edit of it.
func projectTag(p *catalog.Project) string { return fmt.Sprintf(`"%x"`, p.Revision) }

// unmodified refuses an edit of a project that somebody else has changed since the
// caller looked: If-Match names the state that the edit is for.
func unmodified(r *http.Request, p *catalog.Project) error {
	wanted := r.Header.Values("If-Match")
	if len(wanted) == 0 || slices.Contains(wanted, "*") || slices.Contains(wanted, projectTag(p)) {
		return nil
	}
	return web.Refuse(http.StatusPreconditionFailed, "changed-meanwhile", "project %s was changed by somebody else meanwhile; look at it again, then repeat your change", p.ID)
}

func (a *projectAPI) createProject(r *http.Request, in NewProject) (Project, error) {
	var cat *catalog.Catalog
	var p *catalog.Project
	err := a.Do(r.Context(), func(c *engine.Core) error {
		organization, err := in.organization(c.Edit.Current())
		if err != nil {
			return err
		}
		if p, err = c.Edit.CreateProject(organization, in.Suffix, in.Name); err != nil {
			return err
		}
		if p, err = a.protect(c, p.ID, passwordChoice{none: in.NoPassword}); err != nil {
			return err
		}
		cat = c.Edit.Current()
		return a.record(c, r, "project.create", p.ID, nil, a.audited(p))
	})
	if err != nil {
		return Project{}, err
	}
	return a.shownWithPassword(r, cat, p)
}

func (a *projectAPI) deleteProject(r *http.Request) error {
	return a.Do(r.Context(), func(c *engine.Core) error {
		p, err := c.Edit.Current().FindProject(r.PathValue("id"))
		if err != nil {
			return err
		}
		if err := c.DeleteProject(p.ID); err != nil {
			return err
		}
		return a.record(c, r, "project.delete", p.ID, a.audited(p), nil)
	})
}

func (in NewProject) organization(cat *catalog.Catalog) (string, error) {
	if !in.Unlicensed || in.OrganizationID == "" {
		return organizationFor(cat, in.OrganizationID)
	}
	if !license.ProjectBelongs(in.OrganizationID+"-1", in.OrganizationID) {
		return "", web.Invalid("organizationId",
			"organization %q: expected 1 to 32 of A-Z a-z 0-9 _ -", in.OrganizationID)
	}
	return in.OrganizationID, nil
}

// organizationsNamed is how many organizations an error lists.
const organizationsNamed = 20

// organizationFor is the organization of a new project: one of which a license
// is here, since any other is probably a typing fault.
func organizationFor(cat *catalog.Catalog, given string) (string, error) {
	var here []string
	seen := map[string]bool{"": true}
	for l := range catalog.All(cat.Licenses) {
		id := l.File.OrganizationID
		if given != "" && id == given {
			return given, nil
		}
		if !seen[id] && len(here) <= organizationsNamed {
			here, seen[id] = append(here, id), true
		}
	}
	if len(here) > organizationsNamed {
		here[organizationsNamed] = "others"
	}
	invalid := func(format string, args ...any) (string, error) {
		return "", web.Invalid("organizationId", format, args...)
	}
	switch {
	case len(here) == 0:
		return invalid("no license is here yet, so there is no organization to make a project for; import a license file first")
	case given == "" && len(here) == 1:
		return here[0], nil
	case given == "":
		return invalid("there are licenses of the organizations %s; say which one the project is for "+
			"(--organization, or the field organizationId)", words.Joined(here, "and"))
	}
	return invalid("no license of organization %q is here, only of %s", given, words.Joined(here, "and"))
}

func (a *projectAPI) editProject(r *http.Request, in ProjectChange) (Project, error) {
	if err := in.check(); err != nil {
		return Project{}, err
	}
	var cat *catalog.Catalog
	var before, after *catalog.Project
	err := a.Do(r.Context(), func(c *engine.Core) (err error) {
		if before, err = c.Edit.Current().FindProject(r.PathValue("id")); err != nil {
			return err
		}
		if err := unmodified(r, before); err != nil {
			return err
		}
		edit, err := in.edit(c.Edit.Current())
		if err != nil {
			return err
		}
		if err := in.allowDevice(c, before, &edit); err != nil {
			return err
		}
		if after, err = c.EditProject(before.ID, edit); err != nil {
			return err
		}
		cat = c.Edit.Current()
		return a.record(c, r, "project.edit", before.ID, a.audited(before), a.audited(after))
	})
	if err != nil {
		return Project{}, err
	}
	return a.answerChange(r, cat, before, after, &in)
}

// answerChange returns a project after a change, with its warnings. before is nil for a new project.
func (a *projectAPI) answerChange(
	r *http.Request, cat *catalog.Catalog, before, after *catalog.Project, in *ProjectChange,
) (Project, error) {
	rest.Header(r).Set("ETag", projectTag(after))
	views, err := a.shown(r, cat, after)
	given := editedParts{in.Password != nil, in.Validation != nil, in.Allow != nil, in.Shares != nil}
	views[0].Warnings = a.editWarnings(r.Context(), before, after, given)
	if in.Password == nil { // else the caller knows it
		a.secrets.addPasswords(r, views, []*catalog.Project{after})
	} else if toPrograms(r) {
		views[0].Password = after.Password
	}
	return views[0], err
}

// check refuses a change whose parts do not go together.
func (in *ProjectChange) check() error {
	invalid := func(field, format string, args ...any) error {
		return web.Invalid(field, format, args...)
	}
	switch {
	case *in == ProjectChange{}:
		return invalid("", "the request changes nothing; give at least one field")
	case in.PasswordGraceSeconds != nil && *in.PasswordGraceSeconds != 0 && in.Password == nil:
		return invalid("passwordGraceSeconds",
			"a grace is for the password that is replaced; give the new password too, or 0 to end all graces")
	case in.PasswordGraceSeconds != nil && (*in.PasswordGraceSeconds < 0 || *in.PasswordGraceSeconds > int64(web.DurationMax/time.Second)):
		return invalid("passwordGraceSeconds", "a grace of %d seconds: expected 0 up to 100 years", *in.PasswordGraceSeconds)
	case in.EndOldPassword != nil && *in.EndOldPassword == 0:
		return invalid("endOldPassword", "old passwords have numbers from 1; give one of the project's old passwords")
	case in.Default != nil && !*in.Default:
		return invalid("default", "make another project the default instead: an organization keeps one")
	case in.DefaultOrder != nil && !*in.DefaultOrder:
		return invalid("defaultOrder", "give the items in the order you want instead")
	}
	return nil
}

// edit is the change as the engine takes it; item names become ordinals.
func (in *ProjectChange) edit(cat *catalog.Catalog) (catalog.ProjectEdit, error) {
	edit := catalog.ProjectEdit{
		Name: in.Name, Password: in.Password, Disabled: in.Disabled, Archived: in.Archived, Default: in.Default,
		NewDevicesMax: in.NewDevicesMax, DeviceLabels: in.DeviceLabels, Borrowing: in.Borrowing,
		IdleSeconds: in.IdleSeconds, ShowHolders: in.ShowHolders, Receipt: in.Receipt,
	}
	if in.PasswordGraceSeconds != nil {
		edit.PasswordGrace, edit.EndGraces = *in.PasswordGraceSeconds, *in.PasswordGraceSeconds == 0
	}
	if in.Allow != nil {
		edit.Allow = append([]string{}, *in.Allow...) // empty, not unchanged
	}
	edit.EndGrace = *orZero(in.EndOldPassword)
	edit.Validation = (*catalog.Validation)(in.Validation)
	if in.Validation != nil {
		for i, domain := range in.Validation.Domains {
			in.Validation.Domains[i] = input.Domain(domain)
		}
	}
	edit.DefaultOrder = in.DefaultOrder != nil
	if err := in.editShares(cat, &edit); err != nil {
		return edit, err
	}
	if in.Items == nil {
		return edit, nil
	}
	edit.Items = []uint32{} // of no items, not unchanged
	for _, name := range *in.Items {
		item, err := usage.ItemNamed(cat, name, "items")
		if err != nil {
			return edit, err
		}
		edit.Items = append(edit.Items, item.Ordinal)
	}
	return edit, nil
}

// ProcessNamesNote is for an operator who allows programs by name.
const ProcessNamesNote = "A script has the process name of its interpreter, such as python3, node or java."

// Validation is which applications may use a project [PRJ-5]; with all lists
// empty, all may. If there are lists, but none for a device's deployment type,
// the device is answered 114.
type Validation struct {
	// The allowed web pages: example.com, or *.example.com for its subdomains.
	Domains      []string `json:"domains" api:"optional"`
	Applications []string `json:"applications" api:"optional"` // the allowed application ids of mobile apps
	Processes    []string `json:"processes" api:"optional"`    // the allowed process names of all other programs
}

func validationView(v catalog.Validation) Validation {
	return Validation{
		Domains:      append([]string{}, v.Domains...),
		Applications: append([]string{}, v.Applications...),
		Processes:    append([]string{}, v.Processes...),
	}
}
