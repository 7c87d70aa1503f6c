package sale

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"muster/internal/web"
	"muster/internal/words"
	"muster/license"
	"muster/license/issue"
)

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
	License string         `json:"license"` // the LicenseId in the license file
	Servers []license.UUID `json:"servers"` // the UUIDs of its servers after the activation
	// What happens: activated, moved, added (more servers) or unchanged.
	Outcome  string         `json:"outcome"`
	Moves    int            `json:"moves"`           // how many moves this activation costs
	Left     int            `json:"left"`            // how many moves remain afterwards
	Warnings []string       `json:"warnings"`        // possible mistakes, such as a mistyped UUID or a quota of 0
	Revision uint32         `json:"revision"`        // the revision of the license file afterwards
	Last     []license.UUID `json:"last"`            // the UUIDs of its servers before the activation
	File     *File          `json:"file,omitempty"`  // the license file for these servers; missing in a preview
	Items    []ItemSummary  `json:"items,omitempty"` // in a preview: what the servers may serve
}

// Outcomes of an activation.
const (
	OutcomeActivated = "activated"
	OutcomeMoved     = "moved"
	OutcomeAdded     = "added"
	OutcomeUnchanged = "unchanged"
)

// Bind says what binding an entitlement to servers would mean, or why that can't be.
func (e *Record) Bind(text Servers) (*Binding, error) {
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
	b := &Binding{License: e.License, Servers: servers, Last: e.Servers, Revision: e.NextRevision(), Outcome: OutcomeActivated, Warnings: e.doubts(servers)}
	if b.Last == nil {
		b.Last = []license.UUID{}
	}
	gone := Missing(e.Servers, servers)
	if e.IsHosted() {
		b.Outcome, b.Moves = OutcomeMoved, 1
	} else if e.Revision > 0 {
		b.Outcome, b.Moves = OutcomeMoved, len(gone)
		if len(gone) == 0 {
			b.Outcome = OutcomeAdded
			if len(servers) == len(e.Servers) {
				b.Outcome, b.Revision = OutcomeUnchanged, e.Revision
			}
		}
	}
	b.Left = e.MovesMax - e.Moves - b.Moves
	if e.IsHosted() && b.Left < 0 {
		return nil, web.Conflict("license %s is hosted by your vendor, and has no move left; paste its activation code "+
			"into the application, or ask your vendor to allow a server of your own", e.License)
	}
	if b.Moves > 0 && b.Left < 0 {
		return nil, web.Conflict("license %s can't leave %s: that needs %s, and %d of %s left; ask your vendor for more", e.License,
			words.Plural(b.Moves, "server", "servers"), words.Plural(b.Moves, "move", "moves"), max(e.MovesMax-e.Moves, 0), words.Plural(e.MovesMax, "is", "are"))
	}
	return b, nil
}

// Missing are the servers of a list that are not in another one.
func Missing(list, in []license.UUID) (gone []license.UUID) {
	for _, u := range list {
		if !slices.Contains(in, u) {
			gone = append(gone, u)
		}
	}
	return gone
}

// doubts are UUIDs that may have a typing fault: they are nearly those of a server that is
// known.
func (e *Record) doubts(servers []license.UUID) []string {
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

// JoinServers lists servers for people.
func JoinServers(list []license.UUID) string {
	texts := make([]string, len(list))
	for i, u := range list {
		texts[i] = u.String()
	}
	return strings.Join(texts, ", ")
}

// ServerContact is what a license server says after it has asked for newer revisions [LINK-6]. It is not
// signed: anybody with the activation code can send it.
type ServerContact struct {
	Server   license.UUID `json:"server"`            // the UUID of the license server
	Revision uint32       `json:"revision"`          // the revision that the server has imported
	Version  string       `json:"version,omitempty"` // the version of muster that it runs
	Time     time.Time    `json:"time,omitzero"`     // when it asked; set by the activation server
}
