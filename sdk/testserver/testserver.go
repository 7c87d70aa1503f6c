// Package testserver is a real license server in this process, for the tests of the SDKs:
// with a vendor, a license of several items, and an operator's hand.
//
//	s, err := testserver.Start()
//	defer s.Close()
//	open a client with s.LicenseKey() and s.VendorKey
//	s.Uses("scans") // what the server has counted
//
// The license has these items, all of version 3:
//
//	scans     Reader, by scan, modules 1D, QR and PDF417
//	seats     Desk, by device and year, 2 seats
//	strict    Kiosk, by concurrent device, 1 seat
package testserver

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"muster/engine"
	"muster/engine/catalog"
	"muster/internal/testing/testclock"
	"muster/license"
	"muster/license/issue"
	"muster/protocol"
	"muster/server/sim"
)

// Server is one. Its methods may be called from any goroutine.
type Server struct {
	// VendorKey is the text of the vendor's public key file.
	VendorKey string

	running atomic.Pointer[sim.Server]
	options sim.Options
	vendor  sim.Vendor
	dir     string
	project string
	ahead   atomic.Int64 // of the wall clock, nanoseconds

	licenses atomic.Int32 // made by License
	files    sync.Map     // the text of the newest license with an item, by the item's id
}

// LicenseID is the id of the license.
const LicenseID = "1001"

var term = []license.Field{{Name: "Versions", Value: "3"}, {Name: "Start", Value: "2026-01-01"}, {Name: "Expiry", Value: testclock.FarDay}}

var items = [][]license.Field{
	item("scans", "Reader", "scan", "1000000000000", license.Field{Name: "Modules", Value: "1D, QR, PDF417"}, license.Field{Name: "OfflineFor", Value: "30d"},
		license.Field{Name: "SlotCeiling", Value: "1000000000000"}), // tests count faster than machines scan
	item("seats", "Desk", "device-yearly", "2", license.Field{Name: "Tolerance", Value: "0"}),
	item("strict", "Kiosk", "concurrent-device", "1", license.Field{Name: "Tolerance", Value: "0"}),
}

func item(id, product, way, quota string, more ...license.Field) []license.Field {
	fields := []license.Field{{Name: "ItemId", Value: id}, {Name: "Product", Value: product}, {Name: "ChargeWay", Value: way}, {Name: "Quota", Value: quota}}
	for _, f := range term {
		if !slices.ContainsFunc(more, func(m license.Field) bool { return m.Name == f.Name }) {
			fields = append(fields, f)
		}
	}
	return append(fields, more...)
}

// Start starts a server on free ports of 127.0.0.1, with its data in a temporary directory.
func Start() (*Server, error) {
	dir, err := os.MkdirTemp("", "muster-testserver-")
	if err != nil {
		return nil, err
	}
	s := &Server{dir: dir}
	if err := s.start(); err != nil {
		return nil, errors.Join(err, s.Close())
	}
	return s, nil
}

func (s *Server) start() (err error) {
	if s.vendor, err = sim.NewVendor("Acme Inc"); err != nil {
		return err
	}
	ring, err := s.vendor.Ring()
	if err != nil {
		return err
	}
	text, err := ring.List()[0].MarshalText()
	if err != nil {
		return err
	}
	s.VendorKey = string(text)
	now := func() int64 { return time.Now().UnixNano() + s.ahead.Load() }
	s.options = sim.Options{Dir: s.dir, Trusted: ring, Now: now, HTTP: true}
	if err = s.run(); err != nil {
		return err
	}
	s.project, err = s.Import(LicenseID, items...)
	return err
}

func (s *Server) run() error {
	running, err := sim.Start(s.options)
	s.running.Store(running)
	return err
}

func (s *Server) sim() *sim.Server { return s.running.Load() }

// Restart stops the server and starts it again, with the same data and ports. No other method may run meanwhile.
func (s *Server) Restart() error {
	s.options.Listen, s.options.ListenHTTP = s.sim().Main.Addr().String(), s.sim().HTTPAddr().String()
	if err := s.running.Swap(nil).Close(); err != nil {
		return err
	}
	return s.run()
}

// Import imports a license with items of its own into a new project, and returns the
// project's id.
func (s *Server) Import(licenseID string, items ...[]license.Field) (project string, err error) {
	return s.issue(licenseID, 1, catalog.ImportTarget{NewProject: "Project of " + licenseID}, items)
}

// Revise imports a later revision of a license.
func (s *Server) Revise(licenseID string, revision uint32, items ...[]license.Field) error {
	_, err := s.issue(licenseID, revision, catalog.ImportTarget{}, items)
	return err
}

func (s *Server) issue(
	licenseID string, revision uint32, target catalog.ImportTarget, items [][]license.Field,
) (project string, err error) {
	text, err := s.vendor.Issue(sim.Terms{
		Header: []license.Field{
			{Name: "LicenseId", Value: licenseID}, {Name: "OrganizationID", Value: "2001"},
			{Name: "Bindings", Value: "key"},
		},
		Items:    items,
		Revision: revision,
		Servers:  []license.UUID{s.sim().Identity.UUID()}, Issued: time.Now().Unix(),
	})
	if err != nil {
		return "", err
	}
	err = s.Edit(func(c *engine.Core) error {
		r, err := sim.Import(c, text, target)
		if err == nil && r.Project != nil {
			project = r.Project.ID
		}
		return err
	})
	for _, fields := range items {
		if i := slices.IndexFunc(fields, func(f license.Field) bool { return f.Name == "ItemId" }); i >= 0 {
			s.files.Store(fields[i].Value, text)
		}
	}
	return project, err
}

// License imports one item as a license of its own, into a new project. It returns that project's license key.
func (s *Server) License(item []license.Field) (key license.LicenseKey, err error) {
	key = s.Key()
	key.ProjectID, err = s.Import(strconv.Itoa(3000+int(s.licenses.Add(1))), item)
	return key, err
}

// Now is the server's clock.
func (s *Server) Now() time.Time { return time.Unix(0, s.options.Now()) }

// DeviceLicense issues a device license as the vendor does, by the server's clock. The item is one that was imported.
func (s *Server) DeviceLicense(d issue.Device) (license.DeviceLicense, error) {
	text, ok := s.files.Load(d.Item)
	if !ok {
		return license.DeviceLicense{}, fmt.Errorf("the test server has no item %q", d.Item)
	}
	signer, err := issue.NewSigner(s.vendor.Key)
	if err != nil {
		return license.DeviceLicense{}, err
	}
	file, err := signer.Open(text.([]byte))
	if err != nil {
		return license.DeviceLicense{}, err
	}
	return signer.DeviceLicense(file, d, s.Now().Unix())
}

// Item makes the fields of an item. It has version 3 and is served for twenty more years, unless
// more says something else.
func Item(id, product, way, quota string, more ...license.Field) []license.Field {
	return item(id, product, way, quota, more...)
}

// Edit changes the server's state as an operator does.
func (s *Server) Edit(f func(*engine.Core) error) error { return s.sim().Do(f) }

// Project is the id of the project of the license.
func (s *Server) Project() string { return s.project }

// Key is what the project's license key holds: the device port and the one for HTTP.
func (s *Server) Key() license.LicenseKey {
	web := s.sim().Address(s.sim().Main)
	web.Transport, web.HostPort = "http", s.sim().HTTPAddr().String()
	return license.LicenseKey{ProjectID: s.project, OrganizationID: "2001", Addresses: []license.Address{s.sim().Address(s.sim().Main), web}}
}

// LicenseKey is the project's license key.
func (s *Server) LicenseKey() string { return s.Key().String() }

// Uses is what the server has counted of an item of the license.
func (s *Server) Uses(id string) (uses uint64, err error) {
	it, err := s.find(id)
	if err != nil {
		return 0, err
	}
	return it.Usage.Uses.Load(), nil
}

// Seats is how many seats of an item are held.
func (s *Server) Seats(id string) (seats uint64, err error) {
	it, err := s.find(id)
	if err != nil {
		return 0, err
	}
	return it.Usage.Held.Load(), nil
}

// Charged is what the server has counted of an item for one project.
func (s *Server) Charged(project, id string) (uses uint64, err error) {
	it, err := s.find(id)
	if err != nil {
		return 0, err
	}
	err = s.Edit(func(c *engine.Core) error {
		p, ok := c.Catalog().Project(project)
		if !ok {
			return fmt.Errorf("the test server has no project %q", project)
		}
		for _, n := range c.Totals(engine.Scope{Item: it.Ordinal, Project: p.Ordinal}).Uses {
			uses += n
		}
		return nil
	})
	return uses, err
}

// AddProject makes a further project with an item, and returns its id.
func (s *Server) AddProject(name, id string) (project string, err error) {
	it, err := s.find(id)
	if err != nil {
		return "", err
	}
	err = s.Edit(func(c *engine.Core) error {
		p, err := c.Edit.CreateProject(s.Key().OrganizationID, "", name)
		if err != nil {
			return err
		}
		project = p.ID
		_, err = c.EditProject(project, catalog.ProjectEdit{Items: []uint32{it.Ordinal}})
		return err
	})
	return project, err
}

func (s *Server) find(id string) (*catalog.Item, error) {
	for _, it := range s.sim().Core.Catalog().Items {
		if it != nil && it.Terms.ID == id {
			return it, nil
		}
	}
	return nil, fmt.Errorf("the test server has no item %q", id)
}

// Cap limits how much of an item a project gets.
func (s *Server) Cap(project, id string, most uint64) error {
	it, err := s.find(id)
	if err != nil {
		return err
	}
	return s.Edit(func(c *engine.Core) error {
		_, err := c.EditProject(project, catalog.ProjectEdit{Shares: []catalog.Share{{Item: it.Ordinal, Cap: &most}}})
		return err
	})
}

// Waiters is how many devices the server knows in the queue of an item.
func (s *Server) Waiters(id string) (n int, err error) {
	it, err := s.find(id)
	if err != nil {
		return 0, err
	}
	err = s.Edit(func(c *engine.Core) error {
		n = len(c.Waiters(it.Ordinal, engine.QueueMax))
		return nil
	})
	return n, err
}

// Traffic is what the device port has seen since the last start.
type Traffic struct {
	Connections        uint64
	Datagrams, Answers uint64 // that came, and that were sent
}

// Traffic counts what the device port has seen.
func (s *Server) Traffic() Traffic {
	p := s.sim().Main
	return Traffic{p.Stats.Accepted.Load(), p.UDP.Received.Load(), p.UDP.Sent.Load()}
}

// HideTerms makes the server send the proof for older SDKs to all devices of an item, as an operator could who
// wants to hide its terms.
func (s *Server) HideTerms(id string) error {
	it, err := s.find(id)
	if err != nil {
		return err
	}
	return s.Edit(func(*engine.Core) error {
		*it.ProofFor(protocol.TermExtended) = *it.ProofFor(0)
		return nil
	})
}

// Standby opens another device port, and returns its addresses as those of a standby in
// license keys. By TCP it has ticket keys of its own, as another server would; the state is
// the same.
func (s *Server) Standby() ([]license.Address, error) {
	port, err := s.sim().Front()
	if err != nil {
		return nil, err
	}
	s.sim().Serve(port)
	addresses := []license.Address{s.sim().Address(port), s.Key().Addresses[1]}
	for i := range addresses {
		addresses[i].Standby = true
	}
	return addresses, nil
}

// EndTickets ends all tickets: devices need a new handshake.
func (s *Server) EndTickets() error {
	_, err := s.sim().Tickets.Rotate(time.Now().Add(time.Duration(s.ahead.Load())), true)
	return err
}

// Step moves the server's clock. An operator accepts a step back.
func (s *Server) Step(by time.Duration) error {
	ahead := s.ahead.Add(int64(by))
	// Now, and not at the server's next tick: that could end a session which begins after this step.
	if err := s.sim().Tickets.RotateIfDue(s.Now()); err != nil {
		return err
	}
	return s.Edit(func(c *engine.Core) error { return c.SetBack(time.Now().UnixNano() + ahead) })
}

// Suspend makes the server answer devices with 100, until Resume.
func (s *Server) Suspend() { s.sim().Main.Suspend() }

// Resume serves again.
func (s *Server) Resume() { s.sim().Main.Resume() }

// Close ends the server and removes its data.
func (s *Server) Close() (err error) {
	if s.sim() != nil {
		err = s.sim().Close()
		s.sim().Forget() // a test suite starts hundreds of servers
	}
	return errors.Join(err, os.RemoveAll(s.dir))
}
