package api

import (
	"strings"

	"muster/activation/access"
	"muster/activation/hostsync"
	"muster/activation/outbox"
	"muster/activation/sale"
	"muster/activation/store"
	"muster/internal/web"
	"muster/internal/web/rest"
	"muster/license"
)

// Activation binds an entitlement to servers [VEND-3].
type Activation struct {
	Servers Servers `json:"servers"`          // the server UUIDs, separated by line breaks; a JSON list is accepted too
	Reason  string  `json:"reason,omitempty"` // why the license moves to other servers; required for a move
	// Accept a server that also has licenses of another customer; only for the vendor's staff.
	Shared bool `json:"shared,omitempty"`
}

func (s *Server) activationRoutes() []route {
	return []route{
		{Method: "POST", Path: "/api/v1/entitlements/{license}/activation-preview", Needs: access.Support,
			Handler: changeReading(previewByStaff), Summary: "Preview an activation"},
		{Method: "POST", Path: "/api/v1/entitlements/{license}/activation", Needs: access.Issuer,
			Handler: changeReadingAfter(finder(namedEntitlement).readHostCounts, activateByStaff),
			Summary: "Activate for servers, or move to others"},
	}
}

func previewByStaff(x *apiRequest, tx *store.Tx, read rest.Reader[Activation]) (*Binding, error) {
	return x.activateAny(tx, read, true)
}
func activateByStaff(x *apiRequest, tx *store.Tx, read rest.Reader[Activation]) (*Binding, error) {
	return x.activateAny(tx, read, false)
}

func (x *apiRequest) activateAny(tx *store.Tx, read rest.Reader[Activation], preview bool) (*Binding, error) {
	row, err := sale.RecordOf(tx, x.r.PathValue("license"))
	if err != nil {
		return nil, err
	}
	var in Activation
	if err := read(&in); err != nil {
		return nil, err
	}
	return x.activate(tx, &row, in, true, preview)
}

// activate does what the request's body asks for, or says what it would do.
func (x *apiRequest) activate(
	tx *store.Tx, row *store.Row[sale.Record], in Activation, staff, preview bool,
) (*Binding, error) {
	e := &row.V
	b, err := e.Bind(in.Servers)
	if err != nil {
		return nil, err
	}
	if err := x.othersServers(tx, row, sale.Missing(b.Servers, e.Servers), staff && in.Shared, staff); err != nil {
		return nil, err
	}
	if !staff && b.Outcome != sale.OutcomeUnchanged {
		if err := hostsync.CheckNoNewer(tx, e); err != nil {
			return nil, err
		}
	}
	b.Warnings = append(b.Warnings, e.Warnings(x.unix())...)
	if preview {
		b.Items, err = e.Summary(tx)
		return b, err
	}
	if b.Outcome == sale.OutcomeUnchanged { // the same file again
		list, err := filesOf(tx, e.License)
		if err == nil {
			b.File = &list[0]
		}
		return b, err
	}
	in.Reason = strings.TrimSpace(in.Reason)
	if err := checkMoveReason(in.Reason); err != nil && b.Outcome == sale.OutcomeMoved {
		return nil, err
	}
	before, err := sale.WithCustomer(tx, e)
	if err != nil {
		return nil, err
	}
	e.Moves += b.Moves
	if e.IsHosted() {
		if err := x.leaveHost(tx, e); err != nil {
			return nil, err
		}
	}
	change := TermChange{Field: "ServerUUID", Before: sale.JoinServers(b.Last), After: sale.JoinServers(b.Servers)}
	if b.File, err = x.clerk().Sign(tx, e, b.Servers, in.Reason, []TermChange{change}); err != nil {
		return nil, err
	}
	if err := sale.Records.Put(tx, row); err != nil {
		return nil, err
	}
	if err := x.record(tx, "license."+b.Outcome, e.License, before, e.View(before.Customer)); err != nil {
		return nil, err
	}
	if b.Outcome == sale.OutcomeActivated {
		return b, x.office.Tell(tx, outbox.Activated, e, "was activated")
	}
	return b, x.office.Tell(tx, outbox.Moved, e, "was moved to other servers")
}

// othersServers refuses a server that another customer has a license for: most often
// somebody pasted the wrong UUID.
func (x *apiRequest) othersServers(
	tx *store.Tx, row *store.Row[sale.Record], servers []license.UUID, shared, staff bool,
) error {
	if shared {
		return nil
	}
	for _, u := range servers {
		other, found, err := store.Value[string](tx, "SELECT e.organization FROM servers s JOIN entitlements e ON e.id = s.entitlement WHERE s.uuid = ? AND e.organization <> ? AND e.state <> 'ended' LIMIT 1", u.String(), row.V.Organization)
		if err != nil {
			return err
		}
		switch {
		case found && staff:
			return web.Conflict("server %s has a license of customer %s; if they share it, say so (shared)", u, other)
		case found:
			return web.Conflict("server %s has a license of another organization; compare the UUID with the home page of your server, and ask your vendor if it is right", u)
		}
	}
	return nil
}
