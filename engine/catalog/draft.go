package catalog

import (
	"bytes"
	"fmt"
	"slices"
)

// Draft returns a copy of the catalog in which projects can be created, edited and deleted without any effect. Edits
// that belong together are tried there, since a stored edit can't be taken back.
//
// The draft may be passed to another goroutine. Its time stands still, and [Edit.Current] changes with each edit.
func (e *Edit) Draft() *Edit {
	d := &Edit{config: e.config, next: *e.Current(), isDraft: true}
	now := e.config.Now()
	d.config.Objects, d.config.Now = &Objects{}, func() int64 { return now }
	d.config.Put = func(key ObjectKey, data []byte) {
		if err := d.Apply(Object{Key: key, Data: data}); err != nil {
			panic(fmt.Sprintf("catalog: a draft can't read its own object: %v", err))
		}
	}
	d.begin()
	// The catalog appends to its lists in place, so the draft must not.
	d.next.Projects = make([]*Project, e.nextProject())
	copy(d.next.Projects, e.next.Projects)
	d.next.reserved, d.next.served = slices.Clone(d.next.reserved), slices.Clone(d.next.served)
	for item, projects := range d.next.served {
		d.next.served[item] = slices.Clip(projects)
	}
	return d
}

// nextProject returns the ordinal for a new project.
func (e *Edit) nextProject() uint32 {
	return max(e.config.Objects.NextID(ObjectProject), uint32(len(e.next.Projects)))
}

// Revision is the change of one project in a draft.
type Revision struct {
	Before, After *Project // nil if the project is created or deleted
	Object        Object   // stores the change
}

// Revisions lists the projects that a draft has changed since it was copied from base, by ordinal.
func (e *Edit) Revisions(base *Catalog) (list []Revision) {
	for i, after := range e.next.Projects {
		ordinal := uint32(i)
		r := Revision{base.ProjectAt(ordinal), after, Object{Key: ObjectKey{ObjectProject, ordinal}}}
		if r.Before == after {
			continue
		}
		if after != nil {
			r.Object = encode(ObjectProject, ordinal, after.object())
		}
		if r.Before == nil || !bytes.Equal(r.Object.Data, encode(ObjectProject, ordinal, r.Before.object()).Data) {
			list = append(list, r)
		}
	}
	return list
}
