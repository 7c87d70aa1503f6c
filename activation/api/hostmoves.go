package api

import (
	"context"
	"slices"
	"strings"

	"muster/activation/hosts"
	"muster/activation/outbox"
	"muster/activation/sale"
	"muster/activation/store"
	"muster/internal/web"
	"muster/internal/web/rest"
	"muster/license"
	"muster/license/ledger"
)

// A hosted license moves to the customer's own servers by an activation, and back by the route "hosting" [HOST-7].

// hostCounts are the uses that a host has counted.
type hostCounts struct {
	server license.UUID
	uses   map[string]map[string]uint64 // by license, and by the id of the item there
}

func newHostCounts(server license.UUID) *hostCounts {
	return &hostCounts{server, map[string]map[string]uint64{}}
}

// add counts an item's uses, and the credit that devices hold.
func (c *hostCounts) add(it hosts.Item, now int64) {
	if c.uses[it.LicenseID] == nil {
		c.uses[it.LicenseID] = map[string]uint64{}
	}
	c.uses[it.LicenseID][it.ItemID] = it.ChargedAt(now) + it.Usage.SetAside
}

// leave notes the counts in a license that leaves the host.
func (c *hostCounts) leave(e *sale.Record, now int64) error {
	return e.Leave([]license.UUID{c.server}, c.uses[e.License], now)
}

// readHostCounts prepares an activation: it asks the host of a hosted license, outside of the transaction.
func (find finder) readHostCounts(x *apiRequest) error {
	h, err := find.hostedLicense(x)
	if err != nil || !h.IsHosted() || !h.HasUses() || h.Hosting.Arrived == 0 || h.State != Active {
		return nil // the transaction refuses what is wrong
	}
	return h.ask(x, func(ctx context.Context) error {
		items, err := h.link.Items(ctx, h.Project())
		x.hostCounts = newHostCounts(h.link.Server)
		for _, it := range items {
			x.hostCounts.add(it, x.unix())
		}
		return err
	})
}

// leaveHost takes a license from its host, as part of its activation.
func (x *apiRequest) leaveHost(tx *store.Tx, e *sale.Record) error {
	if x.hostCounts != nil {
		if err := x.hostCounts.leave(e, x.unix()); err != nil {
			return err
		}
	} else if e.HasUses() && e.Hosting.Arrived > 0 {
		return web.Conflict("license %s has changed meanwhile; try again", e.License)
	}
	e.Hosting.Moved = true
	x.office.LacksChange(tx, e)
	return nil
}

// MoveToHost moves a license from the customer's servers to a host of the vendor.
type MoveToHost struct {
	Reason string `json:"reason"` // why the license moves, in 3 to 4,000 bytes
}

// MovedToHost is what that move did.
type MovedToHost struct {
	MovesLeft int   `json:"movesLeft"` // how often it can still move to other servers
	File      *File `json:"file"`      // the license file for the former servers; it revokes all items
}

func (find finder) moveToHost(x *apiRequest, tx *store.Tx, read rest.Reader[MoveToHost]) (*MovedToHost, error) {
	row, err := find(x, tx)
	if err != nil {
		return nil, err
	}
	var in MoveToHost
	if err := read(&in); err != nil {
		return nil, err
	}
	e, reason := &row.V, strings.TrimSpace(in.Reason)
	if err := e.CheckMoveToHost(x.isCustomer()); err != nil {
		return nil, err
	}
	if err := x.checkHostFor(tx, e); err != nil {
		return nil, err
	}
	if err := checkMoveReason(reason); err != nil {
		return nil, err
	}
	before, err := sale.WithCustomer(tx, e)
	if err != nil {
		return nil, err
	}
	file, err := x.leaveServers(tx, e, reason)
	if err != nil {
		return nil, err
	}
	if err := sale.Records.Put(tx, &row); err != nil {
		return nil, err
	}
	if err := x.record(tx, "license."+sale.OutcomeMoved, e.License, before, e.View(before.Customer)); err != nil {
		return nil, err
	}
	if x.isCustomer() {
		file.By = ""
	}
	return &MovedToHost{e.MovesMax - e.Moves, file}, x.office.Tell(tx, outbox.Moved, e, "was moved to a host")
}

// checkHostFor refuses a move that would end a license on its servers while no host can take it.
func (x *apiRequest) checkHostFor(tx *store.Tx, e *sale.Record) error {
	if e.Hosting != nil && e.Hosting.Host != "" {
		return nil
	}
	links, err := x.keeper.Links.All(tx)
	switch {
	case err != nil || slices.ContainsFunc(links, func(l *hosts.Link) bool { return !l.Closed }):
		return err
	case x.isCustomer():
		return web.Conflict("your vendor can't host license %s at the moment, so it stays on your server; ask your vendor", e.License)
	}
	return web.Conflict("no host takes new licenses, so license %s stays on its server; add a host, or open one", e.License)
}

// leaveServers takes a license from the customer's servers, and returns the file that revokes it there.
func (x *apiRequest) leaveServers(tx *store.Tx, e *sale.Record, reason string) (*File, error) {
	counted, err := x.statedUses(tx, e)
	if err != nil {
		return nil, err
	}
	if e.Hosting == nil {
		e.Hosting = &sale.HostState{NewKey: true}
	}
	e.Moves++
	if err := e.Leave(e.Servers, counted, x.unix()); err != nil {
		return nil, err
	}
	e.Hosting.Moved = false
	change := TermChange{Field: "ServerUUID", Before: sale.JoinServers(e.Servers)}
	file, err := x.clerk().Sign(tx, e, e.Servers, reason, []TermChange{change})
	if err != nil {
		return nil, err
	}
	e.Servers = nil
	return file, x.office.DeliverChange(tx, e)
}

// statementAgeMax is how old the usage statement for a move may be, in seconds.
const statementAgeMax = day

// statedUses are the counts of the customer's servers, by their usage statements. The servers of one license hold
// copies of one count, and a spare or a standby may be behind. So the highest count holds.
func (x *apiRequest) statedUses(tx *store.Tx, e *sale.Record) (map[string]uint64, error) {
	if !e.HasUses() {
		return nil, nil
	}
	rows, err := statementsOf(tx, e)
	if err != nil {
		return nil, err
	}
	counted, newest := map[string]uint64{}, int64(0)
	for _, row := range rows {
		s, err := ledger.Parse([]byte(row.V.Text))
		if err != nil {
			return nil, err
		}
		uses, err := e.UsesIn(s, x.unix())
		if err != nil {
			return nil, err
		}
		for id, n := range uses {
			counted[id] = max(counted[id], n)
		}
		newest = max(newest, s.Made)
	}
	moved, err := lastMove(tx, e)
	if err != nil {
		return nil, err
	}
	if newest < max(x.unix()-statementAgeMax, moved) {
		return nil, web.Conflict("license %s moves with the quota that is left; first make a new usage statement on your "+
			"server, and send it", e.License)
	}
	if view := (ledger.View{Findings: rows[0].V.Findings}); view.Wrong() && x.isCustomer() {
		return nil, web.Conflict("the usage statement of license %s does not fit the one before; "+
			"ask your vendor to move the license", e.License)
	}
	return counted, nil
}

// lastMove is when a license got its present servers, in unix seconds. An older statement lacks the uses since.
func lastMove(tx *store.Tx, e *sale.Record) (int64, error) {
	issued, _, err := store.Value[int64](tx, "SELECT doc ->> '$.issued' FROM files WHERE license = ? AND "+
		"doc ->> '$.changes[0].field' = 'ServerUUID' ORDER BY revision DESC LIMIT 1", e.License)
	return issued, err
}

func checkMoveReason(reason string) error {
	if len(reason) < 3 || len(reason) > sale.NoteMax {
		return web.Invalid("reason", "say in a few words why the license moves, such as \"new hardware\"")
	}
	return nil
}
