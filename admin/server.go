package admin

import (
	"context"
	"encoding/hex"
	"net/http"
	"time"

	"muster/admin/access"
	"muster/engine"
	"muster/engine/catalog"
	"muster/internal/backups"
	"muster/internal/itemwords"
	"muster/internal/monitoring"
	"muster/internal/problems"
	"muster/internal/web"
	"muster/internal/web/rest"
	"muster/internal/words"
)

// serverAPI is the server itself.
type serverAPI struct {
	*shared
	keys     *shownKeys
	backups  *backupAPI
	presets  *presets
	problems *problemList
}

func (a *serverAPI) routes() []route {
	return []route{
		{Method: "GET", Path: "/api/v1/server", Needs: access.ScopeRead, Handler: rest.Gives(a.showServer),
			Summary: "Show the server"},
		{Method: "PUT", Path: "/api/v1/server/addresses", Needs: access.ScopeWrite, Handler: rest.JSON(a.setAddresses),
			Summary: "Set the addresses in license keys"},
		{Method: "POST", Path: "/api/v1/server/ticket-keys", Needs: access.ScopeWrite,
			Handler: rest.JSON(a.rotateTickets), Summary: "Create a new key for devices' sessions"},
		{Method: "POST", Path: "/api/v1/server/clock", Needs: access.ScopeWrite, Handler: rest.Gives(a.acceptClock),
			Summary: "Follow the machine's clock again after it jumped"},
	}
}

// Server is what there is to say about the server itself [OPS-1].
type Server struct {
	UUID    string `json:"uuid"`    // the server UUID, for which a vendor activates a license [SRV-1]
	Binding string `json:"binding"` // what the UUID depends on: hardware or key [SRV-2]
	Version string `json:"version"` // the version of muster that runs
	// One of starting, serving, not serving, and following (another node of the cluster serves).
	State         string    `json:"state"`
	StateText     string    `json:"stateText"`     // the reason for the state, in words
	Ready         bool      `json:"ready"`         // devices are served
	Started       time.Time `json:"started"`       // when the process started
	DeviceAddress string    `json:"deviceAddress"` // where devices are served, as host:port
	// The public key by which devices recognize the server: 32 bytes in hexadecimal.
	HandshakeKey string `json:"handshakeKey"`
	Moved        bool   `json:"moved"`   // it is on another machine: licenses bound to the old UUID are suspended
	DiskLow      bool   `json:"diskLow"` // the disk is nearly full: devices are not served
	// CheckpointFails says that the last checkpoint could not be written: the journal keeps
	// everything, and grows.
	CheckpointFails bool      `json:"checkpointFails"`
	Clock           Clock     `json:"clock"`            // the time by which the server decides
	Addresses       Addresses `json:"addresses"`        // the addresses that license keys contain
	Counts          *Counts   `json:"counts,omitempty"` // how much the server holds; missing while it does not serve
	// The schedule and the last backup; missing while the server starts or stops.
	Backup *backups.Status `json:"backup,omitempty"`
	// How full its tables are; missing unless the server serves or follows.
	Limits []Limit `json:"limits,omitempty"`
	// PresetProblems are licenses and addresses of the settings that are not in force [TOOL-3].
	PresetProblems []PresetProblem `json:"presetProblems,omitempty"`
	// The first 20 items that have more holders than their limits allow.
	Surplus []ItemSurplus `json:"surplus,omitempty"`
	// The health problems of the server, the urgent ones first [ACT-3].
	Problems []problems.Lasting `json:"problems,omitempty"`
}

// Clock is the time that everything is decided by.
type Clock struct {
	Time time.Time `json:"time"` // the server's current time
	// How many seconds the machine's clock is ahead (negative: behind), after a jump of more than an hour that the
	// server does not follow; otherwise 0.
	OffsetSeconds int64 `json:"offsetSeconds"`
	// How many seconds the machine's clock is ahead (negative: behind), after a correction of up to an hour that the
	// server follows gradually; otherwise missing.
	CorrectionSeconds int64 `json:"correctionSeconds,omitempty"`
}

// Counts says how much a server has.
type Counts struct {
	LicenseFiles int    `json:"licenseFiles"` // how many licenses are imported
	Items        int    `json:"items"`        // how many items the licenses have
	Projects     int    `json:"projects"`     // how many projects exist
	Devices      uint32 `json:"devices"`      // how many client UUIDs the server knows
	Streams      uint32 `json:"streams"`      // how many applications the devices have [CLI-9]
}

func (a *serverAPI) showServer(r *http.Request) (Server, error) {
	condition := a.Condition()
	answer := Server{
		UUID: a.ID.String(), Binding: a.Mode.String(), Version: a.Version,
		State: condition.State, StateText: condition.Text, Ready: a.isReady(), Started: a.Started.UTC().Truncate(time.Second),
		DeviceAddress: a.DeviceAddr(), HandshakeKey: hex.EncodeToString(a.HandshakeKey[:]),
		DiskLow: a.DiskLow(), CheckpointFails: a.CheckpointFails(), Clock: a.clock(),
		PresetProblems: a.presets.list(),
	}
	cat := a.Catalog()
	answer.Addresses = a.addressesOf(cat, r)
	answer.Addresses.Warnings = append(answer.Addresses.Warnings, a.keys.stale(r.Context())...)
	answer.Backup = a.backups.keeper.Status(r.Context())
	if answer.Ready && cat != nil && noneInForce(cat, a.now()) {
		answer.StateText = "the server answers, but refuses all devices: none of its items is in force"
	}
	answer.setProblems(a.problems.current(r.Context()))
	if answer.Ready || condition.State == StateFollowing { // else the decider may wait for its disk or other nodes
		answer.Limits = a.limits(r.Context())
	}
	if cat != nil {
		answer.Surplus = surplusItems(cat, a.now())
	}
	if cat != nil && answer.Ready { // at a stop the rest is still answered
		counts, err := a.counts(r.Context(), cat)
		if err != nil {
			return Server{}, err
		}
		answer.Counts = counts
	}
	return answer, nil
}

// noneInForce says whether a server has items, and none of them serves.
func noneInForce(cat *catalog.Catalog, now int64) bool {
	for item := range catalog.All(cat.Items) {
		if (itemwords.Facts{State: item.State(now)}).Serves() {
			return false
		}
	}
	return count(cat.Items) > 0
}

func (s *Server) setProblems(list []problems.Lasting) {
	s.Problems = list
	for _, p := range list {
		if p.Kind != problems.ItemsSuspended {
			continue
		}
		s.Moved = s.Moved || p.Subject == SubjectMoved
		if s.Ready {
			s.StateText = "the server answers, but refuses the devices of suspended licenses"
		}
	}
}

// TicketRotation asks for a new ticket key.
type TicketRotation struct {
	EndSessions bool `json:"endSessions" api:"optional"` // forget the older keys: every device makes a new handshake
}

// TicketKey is the key that new tickets are made with; the key itself is never shown.
type TicketKey struct {
	Epoch uint32 `json:"epoch"` // the number of the new key; it counts up
}

func (a *serverAPI) rotateTickets(r *http.Request, in TicketRotation) (TicketKey, error) {
	epoch, err := a.RotateTickets(in.EndSessions)
	if err != nil {
		return TicketKey{}, err
	}
	err = a.Do(r.Context(), func(c *engine.Core) error {
		return a.record(c, r, "server.ticket-keys", "server", nil, struct {
			TicketKey
			TicketRotation
		}{TicketKey{epoch}, in})
	})
	if err != nil {
		return TicketKey{}, err
	}
	return TicketKey{Epoch: epoch}, nil
}

func (a *shared) clock() Clock {
	return Clock{
		Time:              time.Unix(0, a.Now()).UTC().Truncate(time.Second),
		OffsetSeconds:     int64(a.ClockOffset().Round(time.Second) / time.Second),
		CorrectionSeconds: int64(a.ClockCorrection().Round(time.Second) / time.Second),
	}
}

// acceptClock takes the machine's clock over, also one that is behind what was
// decided by before.
func (a *serverAPI) acceptClock(r *http.Request) (Clock, error) {
	err := a.Do(r.Context(), func(c *engine.Core) error {
		before := a.clock()
		if err := c.SetBack(a.correctedNow() + int64(a.ClockOffset())); err != nil { // where the machine's clock stands
			return err
		}
		a.AcceptClock()
		return a.record(c, r, "server.clock", "server", before, a.clock())
	})
	if err != nil {
		return Clock{}, err
	}
	return a.clock(), nil
}

func (a *shared) counts(ctx context.Context, cat *catalog.Catalog) (*Counts, error) {
	n := &Counts{LicenseFiles: count(cat.Licenses), Items: count(cat.Items), Projects: count(cat.Projects)}
	err := a.Do(ctx, func(c *engine.Core) error { // the table is the decider's
		n.Devices, n.Streams = c.Clients(), c.Streams()
		return nil
	})
	return n, err
}

// count is how many elements a list by ordinal has.
func count[T any](list []*T) (n int) {
	for range catalog.All(list) {
		n++
	}
	return n
}

// Loss is what the audit says of a server that began again at zero.
type Loss struct {
	Accepted []time.Time `json:"accepted"` // at each time that this happened
}

// RecordLoss writes into the audit that all counts were lost, and when the operator of
// the machine accepted that, in unix seconds.
func (a *Admin) RecordLoss(ctx context.Context, accepted []int64) error {
	var loss Loss
	for _, at := range accepted {
		loss.Accepted = append(loss.Accepted, words.UnixTime(at))
	}
	return a.Do(ctx, func(c *engine.Core) error {
		return a.audit.Record(c, "local", "server.recover", "server", nil, loss)
	})
}

// healthAPI is what watches the process.
type healthAPI struct{ *shared }

func (a *healthAPI) routes() []route {
	return []route{
		{Method: "GET", Path: "/healthz", Handler: rest.Plain(monitoring.Alive, plainText),
			Summary: "Check that the process is running"},
		{Method: "GET", Path: "/readyz", Handler: rest.Plain(a.ready, plainText),
			Query: rest.Query{rest.Param("follower", "With ok, a node that follows its leader counts as ready.")},
			Summary: "Check whether devices are served; 503 if not. With follower=ok a node of a cluster that " +
				"follows its leader is ready too"},
		{Method: "GET", Path: "/metrics", Needs: access.ScopeMetrics, Handler: rest.Plain(a.metrics(), plainText),
			Query:   rest.Query{rest.Param("name[]", "Only the metric with this name. It may be repeated.")},
			Costly:  true,
			Summary: "Show the metrics for Prometheus"},
	}
}

func (a *healthAPI) ready(w http.ResponseWriter, r *http.Request) error {
	follows := r.URL.Query().Get("follower") == "ok" && a.Cluster.Follows()
	if !a.isReady() && !follows {
		return web.Refuse(http.StatusServiceUnavailable, "not-ready", "%s", a.Condition().Text)
	}
	return web.WriteText(w, http.StatusOK, []byte("ready\n"))
}

func (a *shared) metrics() func(http.ResponseWriter, *http.Request) error {
	handler := a.Metrics.Handler(a.Log)
	return func(w http.ResponseWriter, r *http.Request) error {
		handler.ServeHTTP(w, r)
		return nil
	}
}
