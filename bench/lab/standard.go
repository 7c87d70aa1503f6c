package lab

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"sync"
	"time"

	"muster/bench"
	"muster/client"
	"muster/storage/journal"
)

// names of the measurements.
const (
	still    = "nothing at all, either CPU: the machine's own pauses"
	syncing  = "one sync after the other, either CPU: the machine's own pauses"
	deep16   = "report, 16 a record, 50 × depth 128"
	deep1    = "report, 1 a record, 50 × depth 128"
	halfPeak = "report, 16 a record, on schedule at half that rate"
	halfEcho = "bare echo, 16 a record, on schedule at that rate"
	halfDisk = "echo with muster's journal, 16 a record, on schedule at that rate"
	shallow  = "report, 1,000 × depth 1"
	echoed   = "bare echo, 1,000 × depth 1"
	byUDP    = "report by UDP, 50 sockets × 16"
	udpEcho  = "bare recvmmsg echo, 50 sockets × 16"
	renewal  = "check-in, signed, 16 a record, 50 × depth 128"
	hello    = "handshake on a new connection, 50 at once"
	started  = "start of an empty server"
)

// udpPeak is as many reports by UDP as a server takes.
var udpPeak = bench.Load{Conns: 50, Depth: 16, PerRecord: 1, UDP: true}

// Standard measures what docs/internals/PERFORMANCE.md reports: a durable, sealed server
// beside bare echoes of the same record sizes. Devices that behave as the SDKs do come first, then shared connections.
func (l *Lab) Standard(ctx context.Context) (*Report, error) {
	r := l.report("standard")
	threads := runtime.GOMAXPROCS(0)
	if err := l.ways(ctx, r); err != nil {
		return nil, err
	}
	runtime.GOMAXPROCS(threads)
	profile := l.Profile
	if profile != "" && len(r.Measures) > 0 { // the profile of the ways is there
		profile = filepath.Join(profile, "shared")
	}
	server, err := l.server(ctx, profileFlag(profile)...)
	if err != nil {
		return nil, err
	}
	defer server.Kill()
	err = l.run(ctx, r, []step{
		{still, l.pauses},
		{syncing, l.syncPauses},
		l.load(deep16, server, bench.Load{Conns: 50, Depth: 128, PerRecord: 16}),
		{halfPeak, func(ctx context.Context) (Figures, error) { return l.halfPeak(ctx, server, halfOf(r)) }},
		{halfEcho, func(ctx context.Context) (Figures, error) { return l.echoAtRate(ctx, 50, 16, halfOf(r)) }},
		{halfDisk, func(ctx context.Context) (Figures, error) { return l.journalEcho(ctx, 50, 16, halfOf(r)) }},
		l.load(deep1, server, bench.Load{Conns: 50, Depth: 128, PerRecord: 1}),
		l.load(renewal, server, bench.Load{Conns: 50, Depth: 128, PerRecord: 16, Mix: bench.Mix{CheckIn: 1}}),
		l.load(shallow, server, bench.Load{Conns: 1000, Depth: 1, PerRecord: 1}),
		{echoed, func(ctx context.Context) (Figures, error) { return l.echo(ctx, 1000, 1, 1) }},
		l.load(byUDP, server, udpPeak),
		{udpEcho, l.volleys},
		{hello, func(ctx context.Context) (Figures, error) { return l.hello(ctx, server) }},
		{started, l.start},
	})
	if err != nil {
		return nil, err
	}
	r.compare(halfPeak, halfDisk)
	r.compare(renewal, deep16)
	r.compare(shallow, echoed)
	r.compare(byUDP, udpEcho)
	return r, server.Stop(20 * time.Second)
}

// halfOf is half of the peak's rate in the last round.
func halfOf(r *Report) float64 {
	if peak := r.measure(deep16); peak != nil {
		return peak.Rounds[len(peak.Rounds)-1].Rate() / 2
	}
	return 500_000 // when the peak is not measured
}

// halfPeak is the load of the peak, on schedule at a rate.
func (l *Lab) halfPeak(ctx context.Context, server *bench.Server, rate float64) (Figures, error) {
	load := bench.Load{Devices: l.Devices, Conns: 50, PerRecord: 16, Uses: []client.Use{benchUse}, Module: benchModule}
	return l.onFleet(ctx, server, load, func(ctx context.Context, c *course) (Figures, error) { return l.atRate(ctx, c, rate) })
}

// start starts a server on an empty directory: its latency is the time until it
// serves devices.
func (l *Lab) start(context.Context) (f Figures, err error) {
	dir, err := os.MkdirTemp(l.Site.Dir, "empty-")
	if err != nil {
		return f, err
	}
	defer os.RemoveAll(dir)
	s, o := &bench.Server{Dir: dir}, bench.ServerOptions{Binary: l.Site.Muster, CPU: -1, Stderr: os.Stderr}
	if l.Site.Pin {
		o.CPU = serverCPU
	}
	if _, err := s.OwnVendor(nil); err != nil {
		return f, err
	}
	if f, err = timed(s, o); err != nil {
		return f, err
	}
	return f, s.Stop(20 * time.Second)
}

// compare notes how a measure stands to another one, such as that of a bare peer.
func (r *Report) compare(name, peer string) { r.compareAs(name, peer, peer) }

// compareAs is compare with a shorter name for the peer.
func (r *Report) compareAs(name, peer, shown string) {
	if a, b := r.measure(name), r.measure(peer); a != nil && b != nil {
		p99 := func(f *Figures) float64 { return float64(f.Latency.P99) }
		r.note("%s against %s: %.2f × the CPU of each, %.2f × the rate, %.2f × p99",
			name, shown, Ratio(a, b, (*Figures).PerRequest), Ratio(a, b, (*Figures).Rate), Ratio(a, b, p99))
	}
}

// restarts measures how long a start takes with many devices: after a clean stop,
// and after kill -9 while the fleet does what it can. Nothing may be lost by
// either, the audit says at the end.
func (l *Lab) restarts(p *population) []step {
	return []step{
		{"start after a clean stop", func(ctx context.Context) (Figures, error) {
			if _, err := l.closed(ctx, p.course()); err != nil {
				return Figures{}, err
			}
			if err := p.server.Stop(time.Minute); err != nil {
				return Figures{}, err
			}
			return p.restart(ctx)
		}},
		{"start after kill -9 under full load", func(ctx context.Context) (Figures, error) {
			ctx, cancel := context.WithTimeout(ctx, 4*l.Time+time.Minute)
			defer cancel()
			time.AfterFunc(4*l.Time, p.server.Kill)
			if err := p.fleet.Run(ctx); err == nil {
				return Figures{}, errors.New("the fleet did not notice that the server was killed")
			}
			<-p.server.Ended()
			return p.restart(ctx)
		}},
	}
}

// restart starts the server again and connects the fleet again: the latency is the
// time until the server serves devices.
func (p *population) restart(ctx context.Context) (f Figures, err error) {
	if f, err = timed(p.server, p.server.Options()); err != nil {
		return f, err
	}
	if err = p.fleet.Reconnect(ctx); err != nil {
		return f, fmt.Errorf("connections after the start: %w", err)
	}
	return f, nil
}

// timed starts a server: its latency is the time until it serves devices.
func timed(s *bench.Server, o bench.ServerOptions) (f Figures, err error) {
	began := time.Now()
	if err := s.Restart(o); err != nil {
		return f, err
	}
	took := time.Since(began)
	h := bench.NewHistogram()
	h.Observe(took, 1)
	return Figures{Requests: 1, Seconds: took.Seconds(), CPUSeconds: s.CPU().Seconds(), Memory: s.RSS(), Latency: latencyOf(h)}, nil
}

// pauses measures what the machine adds to a latency by itself: on either CPU a
// thread reads the clock all the time, beside an idle server. Whenever it could not
// for a while, other threads ran or the machine's host took the CPU away: what was
// due at a moment of that had to wait for its end.
func (l *Lab) pauses(ctx context.Context) (f Figures, err error) {
	cpus := []int{-1}
	if l.Site.Pin {
		cpus = []int{serverCPU, loadCPU}
	}
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(max(runtime.GOMAXPROCS(0), len(cpus))))
	h := bench.NewHistogram()
	faults := make([]error, len(cpus))
	var wg sync.WaitGroup
	for i, cpu := range cpus {
		wg.Go(func() {
			faults[i] = bench.Pinned(cpu, func() error {
				watchClock(ctx, l.Time, h)
				return ctx.Err()
			})
		})
	}
	wg.Wait()
	f.Seconds, f.Latency = l.Time.Seconds(), latencyOf(h)
	return f, cmp.Or(faults...)
}

// syncPauses is pauses while a journal gets one entry after the other, each of what
// a server writes for some hundred reports. The host works for that too, and may
// take it from the CPU time that it grants the machine.
func (l *Lab) syncPauses(ctx context.Context) (Figures, error) {
	dir, err := os.MkdirTemp(l.Site.Dir, "pauses-")
	if err != nil {
		return Figures{}, err
	}
	defer os.RemoveAll(dir)
	j, err := journal.Open(journal.Options{Disk: journal.Dir(dir)}, 0, nil)
	if err != nil {
		return Figures{}, err
	}
	defer j.Close()
	writing, stop := context.WithCancel(ctx)
	written := make(chan error, 1)
	go func() { written <- appendTo(writing, j, 24<<10) }()
	f, err := l.pauses(ctx)
	stop()
	return f, cmp.Or(err, <-written)
}

// appendTo appends entries of so many bytes until ctx ends.
func appendTo(ctx context.Context, j *journal.Journal, bytes int) error {
	for ctx.Err() == nil {
		if _, err := j.Append(1, 0, time.Now().UnixNano(), append(j.Buffer(), make([]byte, bytes)...)); err != nil {
			return err
		}
	}
	return nil
}

// watchClock counts, for every microsecond of a time, how long it took from there
// until the clock could be read; it ends with ctx.
func watchClock(ctx context.Context, length time.Duration, h *bench.Histogram) {
	const calm = 10 * time.Microsecond // between two looks: nothing happened
	var quiet time.Duration
	began := time.Now()
	for last := began; last.Sub(began) < length && ctx.Err() == nil; {
		now := time.Now()
		pause := now.Sub(last)
		if last = now; pause < calm {
			quiet += pause
			continue
		}
		for ; pause > 0; pause -= time.Microsecond {
			h.Observe(pause, 1)
		}
		last = time.Now() // counting is no pause
	}
	h.Observe(0, int(quiet.Microseconds()))
}

// profileFlag makes a server write profiles into a directory, unless that is "".
func profileFlag(dir string) []string {
	if dir == "" {
		return nil
	}
	return []string{"--profile", dir}
}
