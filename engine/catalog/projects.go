package catalog

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"unicode"

	"muster/internal/pasted"
	"muster/protocol"
)

// An archived object is left out of lists, and keeps its history.

// ArchiveLicense archives a license file of which no item serves any more, or takes it out of
// the archive. A newer revision takes it out, too.
func (e *Edit) ArchiveLicense(id string, archive bool) (*License, error) {
	l, ok := e.Current().License(id)
	if !ok {
		return nil, Refuse(ErrNotFound, "", "no license file %q is imported", id)
	}
	for _, ordinal := range e.Current().LicenseItems(l) {
		item := e.Current().Items[ordinal]
		if state := item.State(e.config.Now()); archive && slices.Contains([]string{"not yet effective", "active", "in grace"}, state) {
			return nil, Refuse(ErrConflict, "archived", "item %s is %s: a license file can be archived when none of its items serves any more", item.Name(), state)
		}
	}
	o := l.object()
	o.Archived = archive
	e.write(encode(ObjectLicense, l.Ordinal, o))
	return e.Current().Licenses[l.Ordinal], nil
}

// archiveProject archives a project, or takes it out of the archive, still disabled.
func archiveProject(p *Project, o *projectObject, archive bool) error {
	if archive && o.Default {
		return Refuse(ErrConflict, "archived", "project %s is the default of organization %s: make another one the default first", p.ID, p.Organization)
	}
	if o.Archived = archive; archive {
		o.Disabled, o.Shares = true, nil // its reservation is free for other projects
	}
	return nil
}

// DeleteProject deletes a project. The caller has seen that no device ever used it.
func (e *Edit) DeleteProject(id string) error {
	p, ok := e.Current().Project(id)
	switch {
	case !ok:
		return Refuse(ErrNotFound, "", "no project %q", id)
	case p.Default:
		return Refuse(ErrConflict, "", "project %s is the default of organization %s: make another one the default first", p.ID, p.Organization)
	}
	e.config.Put(ObjectKey{ObjectProject, p.Ordinal}, nil)
	return nil
}

// dropProject forgets a project that was deleted.
func (e *Edit) dropProject(ordinal uint32) {
	before := e.next.ProjectAt(ordinal)
	if before == nil {
		return
	}
	e.serve(ordinal, before.Items, nil)
	e.reserve(ordinal, before.Shares, nil)
	e.names.projects.remove(before.ID, ordinal)
	set(&e.next.Projects, &e.own.projects, ordinal, nil)
	delete(e.stale, ordinal)
}

// Validation says who may use a project, by what a device reports of itself
// [PRJ-5]. Empty lists admit everyone.
type Validation struct {
	Domains      []string `json:"domains,omitempty"`      // exact, or *.example.com for all below
	Applications []string `json:"applications,omitempty"` // application ids of mobile devices
	Processes    []string `json:"processes,omitempty"`    // process names of all others
}

// validationMax bounds each list.
const validationMax = 1000

// IsZero says that everyone is admitted.
func (v Validation) IsZero() bool {
	return len(v.Domains)+len(v.Applications)+len(v.Processes) == 0
}

// Admits checks the list for the device's deployment type. If only other lists
// are set, devices of this type are refused: 114.
func (v *Validation) Admits(in *protocol.CheckIn) protocol.Code {
	if v.IsZero() {
		return protocol.OK
	}
	list := v.listFor(string(in.Deployment))
	switch {
	case in.Partial && len(in.Domain()) == 0 && (len(list) > 0 || len(in.Deployment) == 0):
		return protocol.OK // some application may have a value of the list
	case string(in.Deployment) == "browser" && len(list) > 0:
		if !slices.ContainsFunc(list, func(d string) bool { return domainMatches(d, string(in.Domain())) }) {
			return protocol.DomainMismatch
		}
		return protocol.OK
	case listsName(list, string(in.Validation)), listsName(list, pasted.Entry(string(in.Validation))):
		return protocol.OK
	}
	return protocol.ValidationMismatch
}

func listsName(list []string, name string) bool {
	return slices.Contains(list, name) || listsExe(list, name)
}

// listsExe finds a process by its file name on Windows, where case does not matter. SDKs leave the ending out.
func listsExe(list []string, process string) bool {
	file := strings.TrimSuffix(strings.ToLower(process), ".exe") + ".exe"
	return slices.ContainsFunc(list, func(entry string) bool { return strings.EqualFold(entry, file) })
}

func (v *Validation) listFor(deployment string) []string {
	switch deployment {
	case "browser":
		return v.Domains
	case "mobile":
		return v.Applications
	}
	return v.Processes
}

// domainMatches compares a domain with a pattern, in any case. A wildcard stands
// for one or more labels, not for none.
func domainMatches(pattern, domain string) bool {
	pattern, domain = strings.ToLower(pattern), strings.TrimSuffix(strings.ToLower(domain), ".")
	if below, ok := strings.CutPrefix(pattern, "*"); ok {
		return strings.HasSuffix(domain, below) && len(domain) > len(below)
	}
	return domain == pattern
}

// set replaces the lists by those that an operator wrote.
func (v *Validation) set(to *Validation) error {
	for _, l := range []struct {
		name  string
		list  *[]string
		texts []string
		read  func(string) ([]string, error)
	}{
		{"domains", &v.Domains, to.Domains, checkedDomains},
		{"applications", &v.Applications, to.Applications, checkedName},
		{"processes", &v.Processes, to.Processes, checkedName},
	} {
		list, err := readEntries(l.texts, *l.list, l.read)
		if err != nil {
			return Refuse(ErrInvalid, "validation."+l.name, "%s: %v", l.name, err)
		}
		if len(list) > validationMax {
			return Refuse(ErrInvalid, "validation."+l.name, "%d %s: at most %d", len(list), l.name, validationMax)
		}
		*l.list = list
	}
	return nil
}

// checkedName keeps a text whole, because the name of a process can contain a comma.
func checkedName(text string) ([]string, error) {
	name := pasted.Entry(text)
	if name == "" || len(name) > protocol.MaxString || strings.ContainsFunc(name, unicode.IsControl) {
		return nil, fmt.Errorf("%.120q: expected 1 to %d visible characters in one line", text, protocol.MaxString)
	}
	return []string{name}, nil
}

var domainForm = regexp.MustCompile(`^(\*\.)?[\w-]+(\.[\w-]+)*$`)

func checkedDomains(text string) ([]string, error) {
	domains := pasted.Split(pasted.Entry(text))
	malformed := func(domain string) bool { return len(domain) > protocol.MaxString || !domainForm.MatchString(domain) }
	if len(domains) == 0 || slices.ContainsFunc(domains, malformed) {
		return nil, fmt.Errorf("%.120q: expected a name such as example.com, or *.example.com for all below it", text)
	}
	return domains, nil
}

// FindProject finds the project that an operator means: by its id, or else by its name in any case.
func (c *Catalog) FindProject(text string) (*Project, error) {
	if p, ok := c.Project(text); ok {
		return p, nil
	}
	var found *Project
	for p := range All(c.Projects) {
		if text == "" || !strings.EqualFold(p.Name, text) {
			continue
		}
		if found != nil {
			return nil, Refuse(ErrNotFound, "project",
				"several projects have the name %q, such as %s and %s; give the id", text, found.ID, p.ID)
		}
		found = p
	}
	if found == nil {
		return nil, Refuse(ErrNotFound, "project",
			`no project %q: give an id or a name from the list of projects ("muster project list")`, text)
	}
	return found, nil
}
