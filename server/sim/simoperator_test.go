package sim

import (
	"errors"
	"fmt"
	"slices"

	"muster/engine"
	"muster/engine/catalog"
	"muster/engine/decider"
)

// simEdit is something that an operator does, decided among the requests of devices.
type simEdit struct {
	sim *simulation
	run func(*engine.Core) error
}

// Decide implements decider.Work.
func (e *simEdit) Decide(y *decider.Cycle) {
	if err := e.run(y.Core()); err != nil {
		e.sim.fail("operator: %w", err)
	}
}

// Answer implements decider.Work: the edit is done. All that the
// model has by then must be there after any crash, see [simulation.compareCatalog].
func (e *simEdit) Answer() { e.sim.edits++ }

// Refuse implements decider.Work: a single server ends instead.
func (e *simEdit) Refuse() {}

// edit draws something that an operator does. If the model allows it, it has to
// succeed; if not, it has to be refused.
func (s *simulation) edit() *simEdit {
	projects := sortedKeys(s.naive.projects)
	project := projects[s.r.IntN(len(projects))]
	d := s.devices[s.r.IntN(len(s.devices))]
	kinds := []func(c *engine.Core) error{
		func(c *engine.Core) error { return s.rename(c, project) },
		func(c *engine.Core) error { return s.reorder(c, project) },
		func(c *engine.Core) error { return s.share(c, project) },
		func(c *engine.Core) error { return s.rotate(c, project) },
		func(c *engine.Core) error { return s.block(c, d) },
		func(c *engine.Core) error { return s.freeSeat(c, d) },
		func(c *engine.Core) error { return s.importRevision(c) },
		func(c *engine.Core) error { return s.wantLabels(c, project) },
	}
	return &simEdit{s, kinds[s.r.IntN(len(kinds))]}
}

func (s *simulation) rename(c *engine.Core, project string) error {
	name := fmt.Sprint(project, " in step ", s.step)
	_, err := c.EditProject(project, catalog.ProjectEdit{Name: &name})
	s.record(func(m *naive) { m.projects[project].name = name })
	return err
}

func (s *simulation) reorder(c *engine.Core, project string) error {
	names, custom := someItems(s.r, s.naive), s.r.IntN(2) == 0
	_, err := c.EditProject(project, itemsEdit(c, names, custom))
	s.record(func(m *naive) { m.setItems(project, names, custom) })
	return err
}

// share sets reserves and caps; the engine refuses them where the projects have
// reserved too much together.
func (s *simulation) share(c *engine.Core, project string) error {
	shares := someShares(s.r, s.naive, project)
	if _, err := c.EditProject(project, sharesEdit(c, shares)); err == nil {
		s.record(func(m *naive) { m.setShares(project, shares) })
	}
	return nil
}

func (s *simulation) rotate(c *engine.Core, project string) error {
	password := fmt.Sprint("of step ", s.step, " ", s.r.Uint32())
	_, err := c.EditProject(project, catalog.ProjectEdit{Password: &password, PasswordGrace: 3600})
	s.record(func(m *naive) {
		p := m.projects[project]
		p.password, p.passwords = password, p.passwords+1
	})
	return err
}

// block blocks a client, or lets it in again; the engine refuses where it has never been.
func (s *simulation) block(c *engine.Core, d *simDevice) error {
	block := s.r.IntN(3) == 0
	if c.BlockDevice(d.uuid, block) == nil {
		s.record(func(m *naive) { m.blocked[d.number] = block })
	}
	return nil
}

// letIn has every device licensed: one that has lost its place gets another only with a grant.
func (s *simulation) letIn(c *engine.Core) error {
	s.terms = modelTerms()
	for _, f := range s.terms {
		f["Quota"] = "100000"
	}
	return errors.Join(s.unblockAll(c), s.importTerms(c), s.openProjects(c))
}

// openProjects gives each project all items, without caps and reserves.
func (s *simulation) openProjects(c *engine.Core) error {
	names := sortedKeys(s.naive.items)
	for _, project := range sortedKeys(s.naive.projects) {
		edit := itemsEdit(c, names, false)
		edit.Shares = []catalog.Share{}
		if _, err := c.EditProject(project, edit); err != nil {
			return err
		}
		s.record(func(m *naive) {
			m.setItems(project, names, false)
			m.setShares(project, nil)
		})
	}
	return nil
}

func (s *simulation) unblockAll(c *engine.Core) error {
	for _, d := range s.devices {
		if s.naive.blocked[d.number] {
			if err := c.BlockDevice(d.uuid, false); err != nil {
				return err
			}
			s.record(func(m *naive) { m.blocked[d.number] = false })
		}
	}
	return nil
}

func (s *simulation) freeSeat(c *engine.Core, d *simDevice) error {
	items := sortedKeys(s.naive.items)
	name := items[s.r.IntN(len(items))]
	item, _ := c.Edit.Current().ItemByName(name)
	err := c.FreeSeat(d.uuid, item.Ordinal)
	var allowed bool
	s.record(func(m *naive) { allowed = m.free(d.number, name) })
	if allowed != (err == nil) {
		return fmt.Errorf("freeing the seat of client %d on %s: %v, the model allows it: %v", d.number, name, err, allowed)
	}
	return nil
}

func (s *simulation) importRevision(c *engine.Core) error {
	changeTerms(s.r, modelTerms, s.terms, s.naive.now)
	return s.importTerms(c)
}

func (s *simulation) importTerms(c *engine.Core) error {
	s.revision++
	file := modelLicense(s.terms, s.revision, simIdentity().UUID())
	_, err := Import(c, must(file.Sign(simVendor())), catalog.ImportTarget{})
	s.record(func(m *naive) { m.revise(file) })
	return err
}

func (s *simulation) wantLabels(c *engine.Core, project string) error {
	wanted := s.r.IntN(4) != 0
	_, err := c.EditProject(project, catalog.ProjectEdit{DeviceLabels: &wanted})
	s.record(func(m *naive) { m.wantLabels(project, wanted) })
	return err
}

// compareCatalog holds what operators have done against the model: all of it, and once.
func (s *simulation) compareCatalog(c *engine.Core) {
	revision := uint32(0)
	for l := range catalog.All(c.Catalog().Licenses) {
		revision = l.File.Revision
	}
	if revision != s.naive.revision {
		s.fail("the license is of revision %d, the model says %d", revision, s.naive.revision)
	}
	for _, id := range sortedKeys(s.naive.projects) {
		want := s.naive.projects[id]
		p, ok := c.Catalog().Project(id)
		if !ok {
			s.fail("project %s is gone", id)
			continue
		}
		got, order := simProject(c, p), []string{}
		for _, i := range s.naive.order(want) {
			order = append(order, i.name)
		}
		if expected := fmt.Sprint(want.name, want.password, want.passwords+1, order, want.reserve, want.most); got != expected {
			s.fail("project %s is\n%s, the model says\n%s", id, got, expected)
		}
	}
	for _, d := range s.devices {
		v, err := c.Device(d.uuid)
		if blocked := err == nil && v.Blocked; blocked != s.naive.blocked[d.number] {
			s.fail("client %d is blocked: %v, the model says %v", d.number, blocked, s.naive.blocked[d.number])
		}
		if want := s.naive.labels[d.number].text; err == nil && v.OwnLabel != want {
			s.fail("client %d calls itself %q, the model says %q", d.number, v.OwnLabel, want)
		}
	}
}

// simProject writes down what an operator has set on a project.
func simProject(c *engine.Core, p *catalog.Project) string {
	order, reserve, most := []string{}, map[string]uint64{}, map[string]uint64{}
	for _, item := range p.Items {
		order = append(order, item.Name())
	}
	for _, share := range p.Shares {
		i := slices.IndexFunc(p.Items, func(item *catalog.Item) bool { return item.Ordinal == share.Item })
		reserve[order[i]] = share.Reserve
		if share.Cap != nil {
			most[order[i]] = *share.Cap
		}
	}
	return fmt.Sprint(p.Name, p.Password, p.Generation, order, reserve, most)
}
