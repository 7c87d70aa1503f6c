package api

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"muster/activation/access"
	"muster/activation/outbox"
	"muster/activation/store"
	"muster/internal/web"
	"muster/internal/web/rest"
	"muster/internal/words"
	"muster/license"
	"muster/license/issue"
)

// Activation binds an entitlement to servers [VEND-3].
type Activation struct {
	Servers Servers `json:"servers"`
	Reason  string  `json:"reason,omitempty"` // why it moves to other servers; required then
	// Shared takes a server that has licenses of another customer too. It is for the
	// vendor's staff.
	Shared bool `json:"shared,omitempty"`
}

// Servers are the UUIDs of one to five servers: a list, or a text in which they stand as
// people paste it.
type Servers string

// UnmarshalJSON reads either.
func (s *Servers) UnmarshalJSON(data []byte) error {
	var list []string
	if err := json.Unmarshal(data, &list); err == nil {
		*s = Servers(strings.Join(list, "\n"))
		return nil
	}
	return json.Unmarshal(data, (*string)(s))
}

// Binding is what an activation does, or would do.
type Binding struct {
	License  string         `json:"license"`
	Servers  []license.UUID `json:"servers"`
	Outcome  string         `json:"outcome"`         // activated, moved, added (more servers), or unchanged
	Moves    int            `json:"moves"`           // that it counts
	Left     int            `json:"left"`            // moves that are left after it
	Warnings []string       `json:"warnings"`        // such as a UUID that may have a typing fault, or a quota of 0
	Revision uint32         `json:"revision"`        // of the license file, after it
	Last     []license.UUID `json:"last"`            // servers that it was for
	File     *File          `json:"file,omitempty"`  // missing in a preview
	Items    []ItemSummary  `json:"items,omitempty"` // in a preview: what the servers may serve
}

// Outcomes of an activation.
const (
	outcomeActivated = "activated"
	outcomeMoved     = "moved"
	outcomeAdded     = "added"
	outcomeUnchanged = "unchanged"
)

func (s *Server) activationRoutes() []route {
	return []route{
		{Method: "POST", Path: "/api/v1/entitlements/{license}/activation-preview", Needs: access.Support,
			Handler: changeReading(previewByStaff), Summary: "Say what an activation would do"},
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
	row, err := entitlementOf(tx, x.r.PathValue("license"))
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
	tx *store.Tx, row *store.Row[entitlement], in Activation, staff, preview bool,
) (*Binding, error) {
	e := &row.V
	b, err := e.bind(in.Servers)
	if err != nil {
		return nil, err
	}
	if err := x.othersServers(tx, row, missing(b.Servers, e.Servers), staff && in.Shared, staff); err != nil {
		return nil, err
	}
	if !staff && b.Outcome != outcomeUnchanged {
		if err := checkNoNewer(tx, e); err != nil {
			return nil, err
		}
	}
	b.Warnings = append(b.Warnings, e.warnings(x.unix())...)
	if preview {
		b.Items, err = e.summary(tx)
		return b, err
	}
	if b.Outcome == outcomeUnchanged { // the same file again
		list, err := filesOf(tx, e.License)
		if err == nil {
			b.File = &list[0]
		}
		return b, err
	}
	in.Reason = strings.TrimSpace(in.Reason)
	if err := checkMoveReason(in.Reason); err != nil && b.Outcome == outcomeMoved {
		return nil, err
	}
	before, err := withCustomer(tx, e)
	if err != nil {
		return nil, err
	}
	e.Moves += b.Moves
	if e.hosted() {
		if err := x.leaveHost(tx, e); err != nil {
			return nil, err
		}
	}
	change := TermChange{Field: "ServerUUID", Before: joinServers(b.Last), After: joinServers(b.Servers)}
	if b.File, err = x.clerk().sign(tx, e, b.Servers, in.Reason, []TermChange{change}); err != nil {
		return nil, err
	}
	if err := entitlements.Put(tx, row); err != nil {
		return nil, err
	}
	if err := x.record(tx, "license."+b.Outcome, e.License, before, e.view(before.Customer)); err != nil {
		return nil, err
	}
	if b.Outcome == outcomeActivated {
		return b, x.office.tell(tx, outbox.Activated, e, "was activated")
	}
	return b, x.office.tell(tx, outbox.Moved, e, "was moved to other servers")
}

// bind says what binding an entitlement to servers would mean, or why that can't be.
func (e *entitlement) bind(text Servers) (*Binding, error) {
	switch e.State {
	case Active:
	case Draft:
		return nil, web.Conflict("license %s is not ready yet; your vendor has to hand it out first", e.License)
	default:
		return nil, web.Conflict("license %s is %s, so it can't be activated or moved; ask your vendor", e.License, e.State)
	}
	if e.Devices {
		return nil, web.Conflict("license %s is for single devices, not for a server; open its link in a browser, or ask your vendor to change it", e.License)
	}
	servers, err := issue.ParseServers(string(text))
	if err != nil {
		return nil, err
	}
	if len(servers) > e.ServersMax {
		return nil, web.Invalid("servers", "these are %d servers, and license %s is for %s; ask your vendor if you need more", len(servers), e.License, words.Plural(e.ServersMax, "server", "servers"))
	}
	b := &Binding{License: e.License, Servers: servers, Last: e.Servers, Revision: e.nextRevision(), Outcome: outcomeActivated, Warnings: e.doubts(servers)}
	if b.Last == nil {
		b.Last = []license.UUID{}
	}
	gone := missing(e.Servers, servers)
	if e.hosted() {
		b.Outcome, b.Moves = outcomeMoved, 1
	} else if e.Revision > 0 {
		b.Outcome, b.Moves = outcomeMoved, len(gone)
		if len(gone) == 0 {
			b.Outcome = outcomeAdded
			if len(servers) == len(e.Servers) {
				b.Outcome, b.Revision = outcomeUnchanged, e.Revision
			}
		}
	}
	b.Left = e.MovesMax - e.Moves - b.Moves
	if e.hosted() && b.Left < 0 {
		return nil, web.Conflict("license %s is hosted by your vendor, and has no move left; paste its activation code "+
			"into the application, or ask your vendor to allow a server of your own", e.License)
	}
	if b.Moves > 0 && b.Left < 0 {
		return nil, web.Conflict("license %s can't leave %s: that needs %s, and %d of %s left; ask your vendor for more", e.License,
			words.Plural(b.Moves, "server", "servers"), words.Plural(b.Moves, "move", "moves"), max(e.MovesMax-e.Moves, 0), words.Plural(e.MovesMax, "is", "are"))
	}
	return b, nil
}

// missing are the servers of a list that are not in another one.
func missing(list, in []license.UUID) (gone []license.UUID) {
	for _, u := range list {
		if !slices.Contains(in, u) {
			gone = append(gone, u)
		}
	}
	return gone
}

// doubts are UUIDs that may have a typing fault: they are nearly those of a server that is
// known.
func (e *entitlement) doubts(servers []license.UUID) []string {
	list := []string{}
	for i, u := range servers {
		for _, known := range slices.Concat(e.Servers, servers[:i]) {
			if issue.Alike(u, known) {
				list = append(list, fmt.Sprintf("%s differs from %s in one or two digits only. Is that a typing fault? Compare it with the home page of your server.", u, known))
			}
		}
	}
	return list
}

func joinServers(list []license.UUID) string {
	texts := make([]string, len(list))
	for i, u := range list {
		texts[i] = u.String()
	}
	return strings.Join(texts, ", ")
}

// othersServers refuses a server that another customer has a license for: most often
// somebody pasted the wrong UUID.
func (x *apiRequest) othersServers(
	tx *store.Tx, row *store.Row[entitlement], servers []license.UUID, shared, staff bool,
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
