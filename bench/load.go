package bench

import (
	"errors"
	"fmt"
	mathrand "math/rand/v2"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/HdrHistogram/hdrhistogram-go"

	"muster/client"
	"muster/protocol"
)

// Load is the shape of a fleet's traffic. The keys are those of a workload file,
// docs/internals/BENCH.md describes them.
type Load struct {
	Way Way `yaml:"way" json:"way,omitempty"`
	// OneAddress puts separate devices behind one address, as a site is behind a NAT.
	OneAddress bool `yaml:"one-address" json:"oneAddress,omitempty"`
	// Floating lets devices renew a floating seat in each slot: by [Datagram], or by [Connection].
	// Empty: their seats don't float.
	Floating Way `yaml:"floating" json:"floating,omitempty"`
	// ByGrants lets floating devices choose their moments by their grants, as the SDKs do. A schedule then only
	// says how long the load lasts.
	ByGrants bool `yaml:"-" json:"byGrants,omitempty"`
	// FallbacksMax bounds the open connections of requests that fell back from datagrams; 0: [FallbacksDefault].
	FallbacksMax int `yaml:"fallbacks-max" json:"fallbacksMax,omitempty"`
	// NewTicket lets separate devices check in on shared connections, and gives each its ticket
	// afterwards. Without it, each makes its first contact as in the field.
	NewTicket func(like client.Ticket) Ticket `yaml:"-" json:"-"`
	// Echo, if valid, is a bare echo that gets the reports of separate devices instead of the server.
	Echo netip.AddrPort `yaml:"-" json:"-"`

	Devices   int  `yaml:"devices" json:"devices"`         // in all, spread over the connections
	Conns     int  `yaml:"connections" json:"connections"` // TCP connections or UDP sockets; of separate devices, senders
	UDP       bool `yaml:"udp" json:"udp"`                 // each record is a datagram
	HTTP      bool `yaml:"-" json:"http,omitempty"`        // each record is posted, by HTTP/1.1
	PerRecord int  `yaml:"per-record" json:"perRecord"`    // messages in a sealed record, at most
	// Depth is how many requests are outstanding on each connection; the next is
	// sent when one is answered. 0: they are sent on schedule, whether answers come
	// or not.
	Depth int `yaml:"depth" json:"depth"`
	// Mix is what devices do; empty: they report.
	Mix Mix `yaml:"mix" json:"mix"`
	// LateSlots is how many slots of use a device brings that was offline.
	LateSlots int `yaml:"late-slots" json:"lateSlots"`
	// Random takes devices at random instead of in turn.
	Random bool `yaml:"random" json:"random"`
	// Uses are what devices ask for at check-in, in turn.
	Uses []client.Use `yaml:"-" json:"-"`
	// Module is what their reports count.
	Module string `yaml:"-" json:"-"`
	// Known are the first devices, if the server knows them already. The others are new.
	Known []KnownDevice `yaml:"-" json:"-"`
}

// KnownDevice is a device that goes on where a client of the SDK has stopped.
type KnownDevice struct {
	State client.State
	Use   int // index in [Load.Uses]
}

// Mix is how often devices do what, in parts of the sum.
type Mix struct {
	Report  float64 `yaml:"report" json:"report"`    // one use in the present slot
	CheckIn float64 `yaml:"check-in" json:"checkIn"` // again, for a new grant
	Late    float64 `yaml:"late" json:"late"`        // back from an offline spell: a report with the slots missed
	Release float64 `yaml:"release" json:"release"`  // gives its seat back, and checks in at its next turn
	New     float64 `yaml:"new" json:"new"`          // first contact of a device that was not there before
}

// act is what a device does at its turn.
type act int

const (
	actReport act = iota
	actCheckIn
	actLate
	actRelease
	actNew
)

func (m *Mix) weights() [5]float64 {
	return [...]float64{actReport: m.Report, actCheckIn: m.CheckIn, actLate: m.Late, actRelease: m.Release, actNew: m.New}
}

func (m *Mix) sum() (sum float64) {
	for _, w := range m.weights() {
		sum += w
	}
	return sum
}

// Shares is the mix with weights that add up to 1.
func (m *Mix) Shares() Mix {
	sum := m.sum()
	if sum == 0 {
		return Mix{Report: 1}
	}
	return Mix{m.Report / sum, m.CheckIn / sum, m.Late / sum, m.Release / sum, m.New / sum}
}

// draw draws what to do; of an empty mix a report.
func (m *Mix) draw() act {
	if m.CheckIn+m.Late+m.Release+m.New == 0 {
		return actReport
	}
	at := mathrand.Float64() * m.sum()
	for a, w := range m.weights() {
		if at -= w; at < 0 {
			return act(a)
		}
	}
	return actReport
}

// Renewing is a mix of reports in which one of n requests is a check-in.
func Renewing(n int) Mix { return Mix{Report: float64(n - 1), CheckIn: 1} }

// Check lists every fault of a load.
func (l *Load) Check() error {
	var faults []error
	fault := func(bad bool, format string, a ...any) {
		if bad {
			faults = append(faults, fmt.Errorf(format, a...))
		}
	}
	fault(l.Way.Separate() && !slices.Contains([]Way{Datagram, Connection, HTTP}, l.Way),
		"way %q: expected datagram, connection, http or shared", l.Way)
	fault(l.Way.Separate() && (l.UDP || l.PerRecord > 1), "way %s: --udp and --per-record are for --way shared", l.Way)
	fault(!l.Way.Separate() && l.OneAddress, "--one-address is for every --way but shared")
	fault(!slices.Contains([]Way{"", Datagram, Connection}, l.Floating),
		"--floating %q: expected datagram or connection", l.Floating)
	fault(l.Floating != "" && l.Way != Datagram, "--floating is for --way datagram")
	fault(l.FallbacksMax < 0, "--fallbacks-max %d: expected a number above 0", l.FallbacksMax)
	fault(l.Conns < 1 || l.Conns > 60_000, "%d connections: expected 1 to 60000", l.Conns)
	fault(l.Depth < 0 || l.Depth > openFlights, "depth %d: expected at most %d", l.Depth, openFlights)
	fault(l.PerRecord < 1 || l.PerRecord > 256, "%d messages a record: expected 1 to 256", l.PerRecord)
	fault(l.Depth > 0 && l.PerRecord > l.Depth, "%d messages a record: expected at most the depth, %d", l.PerRecord, l.Depth)
	fault(l.UDP && l.PerRecord > 8, "%d messages a record: a datagram has room for 8 reports", l.PerRecord)
	fault(l.Devices < l.Conns*max(l.Depth, 1), "%d devices: every connection (--connections %d) needs at least as many as its depth, %d in all", l.Devices, l.Conns, l.Conns*max(l.Depth, 1))
	fault(l.LateSlots < 0 || l.LateSlots > protocol.MaxReportLines, "%d late slots: expected at most %d", l.LateSlots, protocol.MaxReportLines)
	fault(l.UDP && l.PerRecord > 1 && l.Mix.CheckIn+l.Mix.New > 0, "%d messages a record: a datagram has room for one check-in", l.PerRecord)
	for _, w := range l.Mix.weights() {
		fault(w < 0, "mix of %v parts: expected 0 or more", w)
	}
	return errors.Join(faults...)
}

// Histogram gathers latencies from many goroutines, microsecond resolution, up
// to a minute, three significant digits.
type Histogram struct {
	mu sync.Mutex
	h  *hdrhistogram.Histogram
}

// NewHistogram makes an empty one.
func NewHistogram() *Histogram {
	return &Histogram{h: hdrhistogram.New(1, int64(time.Minute/time.Microsecond), 3)}
}

// Observe counts n times one latency; what is longer than a minute counts as a minute.
func (h *Histogram) Observe(d time.Duration, n int) {
	us := min(max(d.Microseconds(), 1), int64(time.Minute/time.Microsecond))
	h.mu.Lock()
	_ = h.h.RecordValues(us, int64(n)) // within bounds
	h.mu.Unlock()
}

// Quantiles returns the latencies at the given percentiles, and the count.
func (h *Histogram) Quantiles(percentiles ...float64) (count int64, at []time.Duration) {
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, p := range percentiles {
		at = append(at, time.Duration(h.h.ValueAtQuantile(p))*time.Microsecond)
	}
	return h.h.TotalCount(), at
}

// Add counts everything that other has counted.
func (h *Histogram) Add(other *Histogram) { h.merge(other, false) }

// take is Add, and other starts again.
func (h *Histogram) take(other *Histogram) { h.merge(other, true) }

func (h *Histogram) merge(other *Histogram, anew bool) {
	other.mu.Lock()
	defer other.mu.Unlock()
	h.mu.Lock()
	defer h.mu.Unlock()
	h.h.Merge(other.h)
	if anew {
		other.h.Reset()
	}
}

// reset starts again.
func (h *Histogram) reset() {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.h.Reset()
}
