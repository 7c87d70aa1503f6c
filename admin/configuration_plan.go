package admin

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"
	"strings"

	"muster/engine"
	"muster/engine/catalog"
	"muster/internal/chain"
	"muster/internal/web"
)

// projectPlan works out the changes that give a server the declared projects. It edits a draft of the catalog, so an
// error leaves nothing behind. Only [shared.newProjectPlan] and [shared.storePlan] need the decider.
type projectPlan struct {
	base  *catalog.Catalog
	draft *catalog.Edit
	now   int64
	used  map[uint32]bool // the projects that devices have used, by ordinal; set before a plan prunes

	entries    []planEntry
	undeclared []*catalog.Project // without the archived ones
	revisions  []catalog.Revision
	changes    []ConfigurationChange // one for each revision
	warnings   []string
}

// planEntry is one declared project.
type planEntry struct {
	spec    *ProjectSpec
	before  *catalog.Project // nil for a new project
	ordinal uint32
	change  ProjectChange
	edit    catalog.ProjectEdit // the change as the engine takes it
}

func (a *shared) newProjectPlan(c *engine.Core) *projectPlan {
	return &projectPlan{base: c.Edit.Current(), draft: c.Edit.Draft(), now: c.Unix()}
}

// build plans the projects. With an error, it returns the index of the faulty one, or -1.
func (pl *projectPlan) build(specs []ProjectSpec, prune bool) (faulty int, err error) {
	if faulty, err := pl.match(specs); err != nil {
		return faulty, err
	}
	var removed []*catalog.Project
	if prune {
		removed = pl.undeclared
		pl.undeclared = nil
	}
	for _, p := range removed {
		if err := pl.release(p, true, !pl.used[p.Ordinal]); err != nil {
			return -1, err
		}
	}
	// Each step ends for all projects before the next begins, so their order in the list does not matter.
	steps := []func(*planEntry) error{pl.resolve, pl.releaseEntry, pl.createWithID, pl.create, pl.markDefault, pl.edit}
	for _, step := range steps {
		for i := range pl.entries {
			if err := step(&pl.entries[i]); err != nil {
				return i, err
			}
		}
	}
	for _, p := range removed {
		if err := pl.remove(p); err != nil {
			return -1, err
		}
	}
	return -1, pl.compare()
}

// match finds the existing project of each declaration, and the projects without one.
func (pl *projectPlan) match(specs []ProjectSpec) (faulty int, err error) {
	byName, declared, named := pl.byName(specs), map[string]bool{}, map[string]*ProjectSpec{}
	for i := range specs {
		s, name := &specs[i], nameKey(specs[i].name())
		e, err := entryOf(pl.base, s, byName[name])
		if err != nil {
			return i, err
		}
		id, namesake := cmp.Or(s.ID, orZero(e.before).ID), named[name]
		sameName := name != "" && namesake != nil && (s.ID == "" || namesake.ID == "")
		if sameName || id != "" && declared[id] {
			return i, web.Invalid("name", "project %q is in the list twice; remove one, or rename it", cmp.Or(s.name(), id))
		}
		declared[id], named[name] = true, s
		pl.entries = append(pl.entries, e)
	}
	for p := range catalog.All(pl.base.Projects) {
		if !declared[p.ID] && !p.Archived {
			pl.undeclared = append(pl.undeclared, p)
		}
	}
	return -1, nil
}

// byName indexes the projects that no declaration names by their id. Release 1.3 allowed equal names.
func (pl *projectPlan) byName(specs []ProjectSpec) map[string][]*catalog.Project {
	index, ids := map[string][]*catalog.Project{}, map[string]bool{}
	for i := range specs {
		ids[specs[i].ID] = true
	}
	for p := range catalog.All(pl.base.Projects) {
		if !ids[p.ID] {
			index[nameKey(p.Name)] = append(index[nameKey(p.Name)], p)
		}
	}
	return index
}

func nameKey(name string) string { return strings.ToLower(strings.TrimSpace(name)) }

func entryOf(cat *catalog.Catalog, s *ProjectSpec, namesakes []*catalog.Project) (e planEntry, err error) {
	e.spec = s
	switch {
	case s.ID != "":
		e.before, _ = cat.Project(s.ID)
	case len(namesakes) > 1:
		return e, web.Invalid("name", "several projects have the name %q, such as %s and %s; give the id",
			s.name(), namesakes[0].ID, namesakes[1].ID)
	case len(namesakes) == 1:
		e.before = namesakes[0]
	}
	if e.before == nil {
		return e, nil
	}
	e.ordinal = e.before.Ordinal
	return e, s.checkIdentity(e.before)
}

// resolve turns a declaration into an edit. It leaves out the lists that stay the same, since a stored list may break a
// rule: a revision can lower a quota below its reserves, and earlier releases accepted more entries.
func (pl *projectPlan) resolve(e *planEntry) (err error) {
	p := orZero(e.before)
	if e.change, err = e.spec.change(p); err != nil {
		return err
	}
	if slices.Equal(*e.change.Allow, p.Allow) {
		e.change.Allow = nil
	}
	if reflect.DeepEqual(validationView(catalog.Validation(*e.change.Validation)), validationView(p.Validation)) {
		e.change.Validation = nil
	}
	if e.edit, err = e.change.edit(pl.base); err != nil {
		return err
	}
	if e.before == nil { // a grace would keep the project open
		e.edit.Password, e.edit.PasswordGrace = cmp.Or(e.edit.Password, new(randomPassword())), 0
		return nil
	}
	if p.DeclaredOpen() && e.edit.Password == nil {
		pl.warn(`project %q has no password, so any license key opens it; give it a password, or "noPassword: true"`, p.Name)
	}
	pl.keepRenewals(p, &e.edit)
	if keepsShares(p, &e.edit) {
		e.edit.Shares = nil
	}
	return nil
}

func (pl *projectPlan) warn(format string, args ...any) {
	pl.warnings = append(pl.warnings, fmt.Sprintf(format, args...))
}

// keepsShares reports whether an edit has the project's present shares, in any order, and their items.
func keepsShares(p *catalog.Project, edit *catalog.ProjectEdit) bool {
	lacks := func(s catalog.Share) bool {
		isEqual := func(other catalog.Share) bool { return other.Item == s.Item && reflect.DeepEqual(other, s) }
		return !slices.ContainsFunc(edit.Shares, isEqual) || !slices.Contains(edit.Items, s.Item)
	}
	return len(edit.Shares) == len(p.Shares) && !slices.ContainsFunc(p.Shares, lacks)
}

// release frees a project's reserves and its name for the other projects. A later step sets both again, or removes the
// project.
func (pl *projectPlan) release(p *catalog.Project, shares, name bool) (err error) {
	var edit catalog.ProjectEdit
	if shares {
		edit.Shares = []catalog.Share{}
	}
	if name {
		edit.Name = new("temporary name of " + p.ID)
	}
	if shares || name {
		_, err = pl.draft.EditProject(p.ID, edit)
	}
	return err
}

func (pl *projectPlan) releaseEntry(e *planEntry) error {
	if e.before == nil {
		return nil
	}
	return pl.release(e.before, e.edit.Shares != nil, e.edit.Name != nil && *e.edit.Name != e.before.Name)
}

// createWithID creates a project whose id is given, before another one gets that number.
func (pl *projectPlan) createWithID(e *planEntry) error {
	if e.spec.ID == "" && e.spec.Suffix == "" {
		return nil
	}
	return pl.create(e)
}

func (pl *projectPlan) create(e *planEntry) error {
	if e.ordinal != 0 {
		return nil
	}
	organization, suffix, err := e.spec.identity(pl.base)
	if err != nil {
		return err
	}
	p, err := pl.draft.CreateProject(organization, suffix, e.spec.name())
	if err != nil {
		return err
	}
	e.ordinal = p.Ordinal
	return e.spec.checkIdentity(p)
}

// drafted returns a project as the draft has it now.
func (pl *projectPlan) drafted(ordinal uint32) *catalog.Project {
	return pl.draft.Current().ProjectAt(ordinal)
}

func (pl *projectPlan) markDefault(e *planEntry) error {
	p := pl.drafted(e.ordinal)
	if !e.spec.isDefault() || p.Default {
		return nil
	}
	_, err := pl.draft.EditProject(p.ID, catalog.ProjectEdit{Default: new(true)})
	return err
}

func (pl *projectPlan) edit(e *planEntry) error {
	p := pl.drafted(e.ordinal)
	if e.spec.isDefault() && !p.Default {
		return web.Invalid("default", "organization %s has two default projects; keep one of them", p.Organization)
	}
	_, err := pl.draft.EditProject(p.ID, e.edit)
	return err
}

// keepRenewals keeps the items that renew a declared item. They join a project by themselves [IMP-2], and an older
// declaration must not take them out again.
func (pl *projectPlan) keepRenewals(p *catalog.Project, edit *catalog.ProjectEdit) {
	for _, item := range pl.base.Renewals(p, edit.Items, pl.now) {
		edit.Items = append(edit.Items, item.Ordinal)
		isOwn := func(s catalog.Share) bool { return s.Item == item.Ordinal }
		if i := slices.IndexFunc(p.Shares, isOwn); i >= 0 && !slices.ContainsFunc(edit.Shares, isOwn) {
			edit.Shares = append(edit.Shares, p.Shares[i])
		}
		pl.warn(`item %s stays in project %q, since it renews one of the listed items; add it to the list, `+
			`or take it out with "muster project edit"`, item.Name(), p.Name)
	}
}

// remove deletes a project, or archives it if devices have used it.
func (pl *projectPlan) remove(p *catalog.Project) (err error) {
	switch {
	case pl.drafted(p.Ordinal).Default:
		return web.Conflict(`project %q (%s) can't be removed, since an organization keeps its default project; `+
			`list it, perhaps with "disabled: true", or give another one "default: true"`, p.Name, p.ID)
	case pl.used[p.Ordinal]:
		_, err = pl.draft.EditProject(p.ID, catalog.ProjectEdit{Archived: new(true)})
		return err
	}
	return pl.draft.DeleteProject(p.ID)
}

// compare lists the projects that differ in the draft.
func (pl *projectPlan) compare() error {
	losses := map[uint32][]string{}
	for i := range pl.entries {
		if e := &pl.entries[i]; e.before != nil {
			view := projectView(e.before, pl.now)
			view.Password = e.before.Password
			losses[e.ordinal] = e.change.Losses(&view)
		}
	}
	for _, r := range pl.draft.Revisions(pl.base) {
		change, err := pl.describe(r, losses[r.Object.Key.ID])
		if err != nil {
			return err
		}
		if !change.isEmpty() {
			pl.revisions = append(pl.revisions, r)
			pl.changes = append(pl.changes, change)
		}
	}
	return nil
}

func (pl *projectPlan) describe(r catalog.Revision, losses []string) (change ConfigurationChange, err error) {
	p := cmp.Or(r.After, r.Before)
	change = ConfigurationChange{What: "project.edit", Target: p.ID, Name: p.Name, Losses: losses}
	switch {
	case r.Before == nil:
		change.What = "project.create"
	case r.After == nil:
		change.What, change.Losses = "project.delete", []string{"The project is deleted."}
	case r.After.Archived && !r.Before.Archived:
		change.Losses = append(losses, "The project is archived. Its devices are refused, and its reserves and caps end.")
	}
	change.Before, change.After, err = chain.Changes(auditedProject(r.Before, pl.now), auditedProject(r.After, pl.now))
	return change, err
}
