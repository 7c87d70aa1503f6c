package server

import (
	"log/slog"
	"slices"

	"muster/engine"
	"muster/protocol"
)

// refusals is what was counted of refused devices when it was looked at last. The
// counters are those of metrics: telling of a refusal costs devices nothing.
type refusals struct {
	looks   int
	turned  []turnedAway
	decided map[decided]uint64
	full    bool // the device table
}

// refusalsEvery is after how many looks at the disk the refusals are looked at.
const refusalsEvery = 10

// turnedAway counts requests that are refused before they are decided; tell logs what
// an operator can do.
type turnedAway struct {
	n    uint64
	tell string
}

type decided struct {
	project uint32
	code    engine.Code
}

// turnedAway are the counters at present. What happens to honest devices every
// day and mends itself, such as an old ticket, is not among them.
func (s *Server) turnedAway() []turnedAway {
	port, service := &s.Port.Stats, &s.Service.Stats
	return []turnedAway{
		{port.Refused.Load(), "device connections were turned away: too many are open, or hold incomplete records; raise connections-max and the limit of open files, or incomplete-max"},
		{service.Limited.Load(), "a source address was turned away: it made too many connections or handshakes, or tried too many wrong passwords; when many devices share one, see proxied-from, source-connections and source-handshakes"},
		{service.Malformed.Load(), "some connections sent data that can't be read; see whether applications have the license key of another server, and whether proxied-from names the proxies that send a PROXY header, and no others"},
		{service.Busy.Load(), "devices were answered busy: there is more to do than the machine can; see CPU and disk, loops"},
		{s.Port.UDP.Limited.Load(), "datagrams of devices were dropped: their source, or the server, had too many new ones; see CPU and disk, loops"},
	}
}

// lookAtRefusals logs the refusals since its last call.
func (s *Server) lookAtRefusals() {
	r := &s.refused
	for i, now := range s.turnedAway() {
		if r.turned == nil {
			r.turned = make([]turnedAway, len(s.turnedAway()))
		}
		if more := now.n - r.turned[i].n; more > 0 {
			s.Notices.Tell(slog.LevelWarn, now.tell, more, now.tell)
		}
		r.turned[i] = now
	}
	s.lookAtDevices()
	s.Store.Core.Tallies(s.lookAtDecided)
}

// lookAtDevices logs that the device table has become full. Rows that can be reused count as free.
func (s *Server) lookAtDevices() {
	full := slices.ContainsFunc(s.Decider.Fullness().Limits, func(l engine.Limit) bool {
		return l.Name == "devices" && l.Used >= l.Max
	})
	if full && !s.refused.full {
		s.Notices.Tell(slog.LevelError, "devices-max", 1, "the device table is full: devices that were never here "+
			"are answered busy; start the server with a larger devices-max", "devices-max", s.config.DevicesMax)
	}
	s.refused.full = full
}

// lookAtDecided logs devices of a project that were refused with a code.
func (s *Server) lookAtDecided(project uint32, code engine.Code, times uint64) {
	d := decided{project, code}
	more := times - s.refused.decided[d]
	if code == protocol.OK || more == 0 {
		return
	}
	if s.refused.decided == nil {
		s.refused.decided = map[decided]uint64{}
	}
	s.refused.decided[d] = times
	id := "none"
	if list := s.Store.Core.Catalog().Projects; project < uint32(len(list)) && list[project] != nil {
		id = list[project].ID
	}
	level := slog.LevelWarn
	switch code {
	case protocol.SeatFreed, protocol.ClientBlocked, protocol.ProjectDisabled, protocol.NotAllowed:
		level = slog.LevelInfo // as the operator wanted it
	}
	s.Notices.Tell(level, "refused "+id+" "+code.String(), more, "devices were refused; \"muster records PROJECT denials\" lists them, and \"muster help CODE\" has the remedy",
		append([]any{"project", id}, codeFields(code)...)...)
}
