package admin

import (
	"cmp"
	"net/http"
	"strings"

	"muster/engine"
	"muster/engine/catalog"
	"muster/internal/web"
	"muster/internal/web/rest"
	"muster/license"
)

// ProjectSpec declares a whole project [CFG-1]. A missing setting gets its default, and a missing list is empty. The
// name, the password and the mark as default project stay unless they are given.
type ProjectSpec struct {
	ID string `json:"id,omitempty"` // the project's id; without it, the name identifies the project
	// The customer number in the license files; required for a new project without an id if the server has several.
	OrganizationID string `json:"organizationId,omitempty"`
	// The second part of a new project's id; default: the next free number.
	Suffix string `json:"suffix,omitempty"`
	ProjectChange
	// True gives it no session password, so that any license key of this server opens it. False gives it a random
	// password if it has none, as a new project gets by default.
	NoPassword *bool `json:"noPassword,omitempty"`
}

// specOf declares a project as it is, without its password and the settings that have their defaults.
func specOf(p *catalog.Project) ProjectSpec {
	v := projectView(p, 0)
	s := ProjectSpec{ID: v.ID, NoPassword: unlessZero(p.DeclaredOpen()), ProjectChange: ProjectChange{
		Name: &v.Name, Default: unlessZero(v.Default), Disabled: unlessZero(v.Disabled),
		Items: unlessEmpty(v.Items), DefaultOrder: unlessZero(v.DefaultOrder && len(v.Items) > 0),
		Shares: unlessEmpty(withoutUse(v.Shares)), Allow: unlessEmpty(v.Allow),
		NewDevicesMax: unlessZero(v.NewDevicesMax), DeviceLabels: unlessZero(v.DeviceLabels),
		IdleSeconds: unlessZero(v.IdleSeconds), ShowHolders: unlessZero(v.ShowHolders),
	}}
	if !v.Borrowing {
		s.Borrowing = &v.Borrowing
	}
	if !p.Validation.IsZero() {
		s.Validation = &v.Validation
	}
	return s
}

func unlessZero[T comparable](v T) *T {
	if v == *new(T) {
		return nil
	}
	return &v
}

func unlessEmpty[T any](list []T) *[]T {
	if len(list) == 0 {
		return nil
	}
	return &list
}

// orZero returns a field, or a pointer to the zero value if it is missing.
func orZero[T any](field *T) *T { return cmp.Or(field, new(T)) }

// change returns the change that gives a project the declared settings.
func (s *ProjectSpec) change(p *catalog.Project) (ProjectChange, error) {
	in := s.ProjectChange
	in.Items, in.Shares, in.Allow = orZero(in.Items), orZero(in.Shares), orZero(in.Allow)
	in.Validation, in.Disabled, in.Archived = orZero(in.Validation), orZero(in.Disabled), orZero(in.Archived)
	in.NewDevicesMax, in.DeviceLabels = orZero(in.NewDevicesMax), orZero(in.DeviceLabels)
	in.IdleSeconds, in.ShowHolders = orZero(in.IdleSeconds), orZero(in.ShowHolders)
	in.Borrowing, in.Default = cmp.Or(in.Borrowing, new(true)), unlessZero(s.isDefault())
	in.DefaultOrder = unlessZero(*orZero(in.DefaultOrder) || len(*in.Items) == 0 && !p.Custom)
	switch {
	case in.AllowDevice != nil:
		return in, web.Invalid("allowDevice", "allowDevice is for a single change; add the device to allow instead")
	case in.EndOldPassword != nil:
		return in, web.Invalid("endOldPassword", `endOldPassword is for a single change; use "muster project edit"`)
	case in.Receipt != nil:
		return in, web.Invalid("receipt", "the activation server sets the receipt; leave it out")
	case s.NoPassword == nil:
	case *s.NoPassword && in.Password != nil:
		return in, web.Invalid("noPassword", "the project has both password and noPassword; keep one of them")
	case *s.NoPassword:
		in.Password = new("")
	case p.Password == "":
		in.Password = cmp.Or(in.Password, new(randomPassword()))
	}
	return in, in.check()
}

func (s *ProjectSpec) isDefault() bool { return *orZero(s.Default) }

func (s *ProjectSpec) name() string { return *orZero(s.Name) }

// identity returns the organization and the suffix of a new project.
func (s *ProjectSpec) identity(cat *catalog.Catalog) (organization, suffix string, err error) {
	if s.ID == "" {
		organization, err = organizationFor(cat, s.OrganizationID)
		return organization, s.Suffix, err
	}
	for l := range catalog.All(cat.Licenses) {
		organization = l.File.OrganizationID
		if license.ProjectBelongs(s.ID, organization) && cmp.Or(s.OrganizationID, organization) == organization {
			return organization, strings.TrimPrefix(s.ID, organization+"-"), nil
		}
	}
	return "", "", web.Invalid("id", "there is no project %q, and a new one needs an id such as ORGANIZATION-lab, "+
		"with the organization of an imported license; correct the id, or import that license first", s.ID)
}

// checkIdentity refuses an organization or a suffix that an existing project does not have.
func (s *ProjectSpec) checkIdentity(p *catalog.Project) error {
	suffix := strings.TrimPrefix(p.ID, p.Organization+"-")
	if cmp.Or(s.OrganizationID, p.Organization) == p.Organization && cmp.Or(s.Suffix, suffix) == suffix {
		return nil
	}
	return web.Invalid("name", "project %q has the id %s, which can't change; correct the organization and the suffix, "+
		"or choose another name", p.Name, p.ID)
}

// identify takes the project's id or name from a path. The path is an id if it begins with an organization, unless the
// body has it as the name.
func (s *ProjectSpec) identify(cat *catalog.Catalog, path string) error {
	p, unknown := cat.FindProject(path)
	_, _, noID := (&ProjectSpec{ID: path}).identity(cat)
	id := path
	switch {
	case s.name() == path:
		return nil
	case p != nil:
		id = p.ID
	case noID != nil && s.Name == nil:
		s.Name = &path
		return nil
	case noID != nil:
		return unknown
	}
	if cmp.Or(s.ID, id) != id {
		return web.Invalid("id", "the path names project %s, and the body %s; leave out the field id", id, s.ID)
	}
	s.ID = id
	return nil
}

func (a *projectAPI) putProject(r *http.Request, in ProjectSpec) (Project, error) {
	onlyNew, err := web.Flag(r.URL.Query(), "new")
	if err != nil {
		return Project{}, err
	}
	var plan *projectPlan
	var cat *catalog.Catalog
	err = a.Do(r.Context(), func(c *engine.Core) error {
		plan = a.newProjectPlan(c)
		if err := plan.putOne(r, in, onlyNew); err != nil {
			return err
		}
		if err := a.storePlan(c, r, plan, plan.changes); err != nil {
			return err
		}
		cat = c.Edit.Current()
		return nil
	})
	if err != nil {
		return Project{}, err
	}
	entry := &plan.entries[0]
	if entry.before == nil {
		rest.Created(r)
	}
	view, err := a.answerChange(r, cat, entry.before, cat.ProjectAt(entry.ordinal), &entry.change)
	view.Warnings = append(view.Warnings, plan.warnings...)
	return view, err
}

func (pl *projectPlan) putOne(r *http.Request, in ProjectSpec, onlyNew bool) error {
	if err := in.identify(pl.base, r.PathValue("id")); err != nil {
		return err
	}
	_, err := pl.build([]ProjectSpec{in}, false)
	if len(pl.entries) == 0 {
		return err
	}
	switch p := pl.entries[0].before; {
	case p == nil && r.Header.Get("If-Match") != "":
		return web.Refuse(http.StatusPreconditionFailed, "changed-meanwhile",
			"there is no project %q any more; to create it, leave out If-Match", r.PathValue("id"))
	case p == nil:
		return err
	case onlyNew:
		return catalog.NameTaken(p)
	default:
		return cmp.Or(unmodified(r, p), err)
	}
}
