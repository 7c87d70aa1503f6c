package lab

import (
	"cmp"
	"context"
	"errors"
	"path/filepath"
	"time"

	"muster/bench"
	"muster/protocol"
)

// Names of the measurements of a morning.
const (
	knownAlone  = "known devices report"
	knownBeside = "known devices report, while new ones come"
	newcomers   = "new devices make first contact"
	allBack     = "all report at once, after kill -9 and a start"
	failedOver  = "all report at once, after kill -9 of a cluster's leader"
)

// Morning lets the lab's devices report by datagram while as many new ones make first contact. Then the server is
// killed and started, and all of them report. They do that again after it has become the leader of three nodes and
// was killed. The servers have their default limits, and there is one round. [FLEET-4]
func (l *Lab) Morning(ctx context.Context) (*Report, error) {
	l.Rounds = 1
	server, err := l.Site.startDefault(ctx, l.Out)
	if err != nil {
		return nil, err
	}
	defer func() { server.Kill() }() // it is another process after the restart
	load, err := l.separateLoad(server, bench.Datagram)
	if err != nil {
		return nil, err
	}
	load.Devices = l.Devices
	m := morning{Lab: l, server: server, cluster: &bench.Cluster{}, report: l.report("morning")}
	if m.known, err = bench.NewFleet(ctx, server.Key, load); err != nil {
		return nil, err
	}
	defer m.known.Close()
	load.NewTicket = nil
	if m.new, err = bench.NewFleet(ctx, server.Key, load); err != nil {
		return nil, err
	}
	defer m.new.Close()
	defer func() { m.cluster.Kill() }()
	parts := []func(context.Context) error{m.known.CheckIn, m.alone, m.arrive, m.restart, m.grow, m.failOver, m.audit}
	for _, part := range parts {
		if err := part(ctx); err != nil {
			return nil, err
		}
	}
	return m.report, m.server.Stop(time.Minute)
}

// morning is the state of [Lab.Morning].
type morning struct {
	*Lab
	server     *bench.Server // that serves
	cluster    *bench.Cluster
	known, new *bench.Fleet
	report     *Report
}

// rate gives each known device one turn in a slot.
func (m *morning) rate() float64 { return float64(m.Devices) / protocol.SlotSeconds }

func (m *morning) alone(ctx context.Context) error {
	f, err := m.atRate(ctx, newCourse(m.known, m.server.Child, nil), m.rate())
	m.tell(m.report, 0, knownAlone, f)
	return err
}

func (m *morning) arrive(ctx context.Context) error {
	serving, stop := context.WithCancel(ctx)
	served := make(chan error, 1)
	known, arrivals := newCourse(m.known, m.server.Child, nil), newCourse(m.new, m.server.Child, nil)
	knownFrom, arrivalsFrom := known.mark(), arrivals.mark()
	m.known.Latency() // of what was before
	go func() { served <- m.known.RunAt(serving, m.rate()) }()
	err := m.new.CheckIn(ctx)
	stop()
	err = cmp.Or(err, <-served)
	known.kept = m.known.Latency()
	beside := known.since(knownFrom)
	beside.CPUSeconds = 0 // it is counted for the new devices
	m.tell(m.report, 0, knownBeside, beside)
	m.tell(m.report, 0, newcomers, arrivals.since(arrivalsFrom))
	m.report.note("%d new devices were in after %.0f s; %d times they were turned away as busy, and %d connections failed",
		m.Devices, beside.Seconds, m.new.Told.Busy.Load(), m.new.Told.Failed.Load())
	return err
}

func (m *morning) restart(ctx context.Context) error {
	m.server.Kill()
	began := time.Now()
	if err := m.server.Restart(m.server.Options()); err != nil {
		return err
	}
	return m.comeBack(ctx, allBack, began, 0)
}

// grow makes the server one of three nodes.
func (m *morning) grow(ctx context.Context) error {
	o := m.server.Options()
	o.Dir = filepath.Join(o.Dir, "nodes")
	cluster, err := bench.ClusterAround(ctx, m.server, o, clusterNodes)
	if err == nil {
		m.cluster = cluster
	}
	return err
}

func (m *morning) failOver(ctx context.Context) error {
	killed := m.cluster.Leader(ctx)
	if killed < 0 {
		return errors.New("no node leads")
	}
	m.cluster.Servers[killed].Kill()
	began := time.Now()
	leader := killed
	for ; leader < 0 || leader == killed; time.Sleep(50 * time.Millisecond) {
		if ctx.Err() != nil {
			return ctx.Err()
		}
		leader = m.cluster.Leader(ctx)
	}
	m.server = m.cluster.Servers[leader]
	if err := errors.Join(m.known.TurnTo(ctx, m.server), m.new.TurnTo(ctx, m.server)); err != nil {
		return err
	}
	return m.comeBack(ctx, failedOver, began, m.server.CPU())
}

// comeBack lets all devices report once. Their server went away at a time, and this one had used some CPU by then.
func (m *morning) comeBack(ctx context.Context, name string, away time.Time, used time.Duration) error {
	if err := errors.Join(m.known.Report(ctx), m.new.Report(ctx)); err != nil {
		return err
	}
	f := Figures{
		Requests: 2 * uint64(m.Devices), Seconds: time.Since(away).Seconds(), CPUSeconds: (m.server.CPU() - used).Seconds(),
	}
	m.tell(m.report, 0, name, f)
	m.report.note("%s: %d devices were back after %.0f s", name, f.Requests, f.Seconds)
	return nil
}

// audit compares what both fleets were told with what the server counts.
func (m *morning) audit(ctx context.Context) error {
	all, errKnown := audit(ctx, m.known, m.server, nil)
	others, errNew := audit(ctx, m.new, m.server, nil)
	if err := errors.Join(errKnown, errNew); err != nil {
		return err
	}
	all.ToldUses += others.ToldUses
	all.ToldCheckIns += others.ToldCheckIns
	all.Open += others.Open
	m.report.note("%s", all)
	if !all.Equal() {
		return errors.New(all.String())
	}
	return nil
}
