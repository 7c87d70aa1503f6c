package admin

import (
	"cmp"
	"fmt"
	"net/http"
	"reflect"
	"slices"
	"strings"

	"muster/admin/audit"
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
	// exported is true if the declaration equals the project's export. It is not checked then, since a stored project
	// may break a rule: a revision can lower a quota below its reserves.
	exported bool
}

func (a *shared) newProjectPlan(c *engine.Core) *projectPlan {
	return &projectPlan{base: c.Edit.Current(), draft: c.Edit.Draft(), now: c.Unix()}
}

// make plans the projects. With an error, it returns the index of the faulty one, or -1.
func (pl *projectPlan) make(specs []ProjectSpec, prune bool) (faulty int, err error) {
	if faulty, err := pl.match(specs); err != nil {
		return faulty, err
	}
	var removed []*catalog.Project
	if prune {
		removed, pl.undeclared = pl.undeclared, nil
	}
	for _, p := range removed {
		if err := pl.release(p, !pl.used[p.Ordinal]); err != nil {
			return -1, err
		}
	}
	// Each step ends for all projects before the next begins, so their order in the list does not matter.
	for _, step := range []func(*planEntry) error{pl.releaseEntry, pl.create, pl.markDefault, pl.edit} {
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
		e, err := pl.entryOf(s, byName[name])
		if err != nil {
			return i, err
		}
		id := cmp.Or(s.ID, orZero(e.before).ID)
		if id != "" && declared[id] || name != "" && named[name] != nil && (s.ID == "" || named[name].ID == "") {
			return i, web.Invalid("name", "project %q is in the list twice; remove one, or rename it", cmp.Or(s.name(), id))
		}
		declared[id], named[name], pl.entries = true, s, append(pl.entries, e)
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

func (pl *projectPlan) entryOf(s *ProjectSpec, namesakes []*catalog.Project) (e planEntry, err error) {
	e.spec = s
	switch {
	case s.ID != "":
		e.before, _ = pl.base.Project(s.ID)
	case len(namesakes) > 1:
		return e, web.Invalid("name", "several projects have the name %q, such as %s and %s; give the id",
			s.name(), namesakes[0].ID, namesakes[1].ID)
	case len(namesakes) == 1:
		e.before = namesakes[0]
	}
	if e.before == nil {
		return e, nil
	}
	e.ordinal, e.exported = e.before.Ordinal, !e.before.Archived && reflect.DeepEqual(specOf(e.before), *s)
	return e, s.checkIdentity(e.before)
}

// release frees a project's reserves, and optionally its name, for the other projects.
func (pl *projectPlan) release(p *catalog.Project, name bool) error {
	edit := catalog.ProjectEdit{Shares: []catalog.Share{}}
	if name {
		edit.Name = new("released by " + p.ID)
	}
	_, err := pl.draft.EditProject(p.ID, edit)
	return err
}

func (pl *projectPlan) releaseEntry(e *planEntry) error {
	if e.before == nil || e.exported {
		return nil
	}
	return pl.release(e.before, e.spec.Name != nil && *e.spec.Name != e.before.Name)
}

func (pl *projectPlan) create(e *planEntry) error {
	if e.before != nil {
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

func (pl *projectPlan) edit(e *planEntry) (err error) {
	p := pl.drafted(e.ordinal)
	if e.spec.isDefault() && !p.Default {
		return web.Invalid("default", "organization %s has two default projects; keep one of them", p.Organization)
	}
	if e.exported {
		return nil
	}
	if e.change, err = e.spec.change(p); err != nil {
		return err
	}
	edit, err := e.change.edit(pl.base)
	if err != nil {
		return err
	}
	if e.before == nil { // a grace would keep the project open
		edit.Password, edit.PasswordGrace = cmp.Or(edit.Password, new(randomPassword())), 0
	} else {
		pl.keepRenewals(e.before, &edit)
	}
	_, err = pl.draft.EditProject(p.ID, edit)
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
		pl.warnings = append(pl.warnings, fmt.Sprintf(`item %s stays in project %q, since it renews one of the listed `+
			`items; add it to the list, or take it out with "muster project edit"`, item.Name(), p.Name))
	}
}

// remove deletes a project, or archives it if devices have used it.
func (pl *projectPlan) remove(p *catalog.Project) (err error) {
	switch {
	case pl.drafted(p.Ordinal).Default:
		return web.Conflict(`project %q (%s) can't be removed, since it is the default of its organization; `+
			`add it to the projects, or give another one "default: true"`, p.Name, p.ID)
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
			pl.revisions, pl.changes = append(pl.revisions, r), append(pl.changes, change)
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
		change.Losses = append(losses, "The project is archived, so its devices are refused. Its statistics stay.")
	}
	change.Before, change.After, err = chain.Changes(auditedProject(r.Before, pl.now), auditedProject(r.After, pl.now))
	return change, err
}

// planBytesMax bounds the projects and audit entries that one edit stores. With the alert settings and the requests of
// the same batch, they fit into one entry of the journal.
const planBytesMax = 9 << 20

// auditPlan prepares the audit entries of some changes. It refuses a plan that is too large for one edit.
func (a *shared) auditPlan(
	c *engine.Core, r *http.Request, pl *projectPlan, changes []ConfigurationChange,
) (*audit.Batch, error) {
	batch, err := a.audit.Begin(c)
	if err != nil {
		return nil, err
	}
	bytes := 0
	for _, revision := range pl.revisions {
		bytes += len(revision.Object.Data)
	}
	for i := range changes {
		change := &changes[i]
		entry := chain.Entry{Who: callerName(r), What: change.What, Target: change.Target}
		if _, err := batch.Add(entry, change.Before, change.After); err != nil {
			return nil, err
		}
		if bytes+batch.Bytes() > planBytesMax {
			return nil, web.Refuse(http.StatusRequestEntityTooLarge, "too-large", "the changes take more than %d MiB, "+
				"which is the limit of one edit; apply a part of the projects first", planBytesMax>>20)
		}
	}
	return batch, nil
}

// storePlan stores the planned projects, and the audit entries of the changes, as part of an edit.
func (a *shared) storePlan(c *engine.Core, r *http.Request, pl *projectPlan, changes []ConfigurationChange) error {
	batch, err := a.auditPlan(c, r, pl, changes)
	if err != nil {
		return err
	}
	for _, revision := range pl.revisions {
		c.StoreProject(revision)
	}
	batch.Write()
	return nil
}
