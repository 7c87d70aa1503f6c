package demo

import (
	"context"
	"errors"
	"time"

	"muster/bench"
)

const (
	// killEvery is how often the demo kills the node that leads.
	killEvery = 4 * time.Second
	// nodesTime is how long a cluster may take to come up.
	nodesTime = time.Minute
)

// runCluster shows a cluster: devices go on while the node that leads is killed every few
// seconds, and at the end both sides have counted the same.
func (d *demo) runCluster(ctx context.Context) error {
	began := time.Now()
	starting, cancel := context.WithTimeout(ctx, nodesTime)
	defer cancel()
	d.screen.printf("starting %d nodes …\n", d.nodes)
	c, err := bench.StartCluster(starting, bench.ServerOptions{Binary: d.program, Dir: d.dir, CPU: -1, Stderr: d.err, Items: bench.SeatsAndScans(d.devices)}, d.nodes)
	if err != nil {
		return err
	}
	defer c.Kill()
	for i, s := range c.Servers {
		d.screen.printf("node %s   admin API %s   process %d\n", bench.NodeName(i), s.URL, s.PID())
	}
	fleet, err := bench.NewFleet(ctx, c.Servers[0].Key, d.load())
	if err != nil {
		return err
	}
	defer fleet.Close()
	if err := fleet.CheckIn(ctx); err != nil {
		return err
	}
	d.running.Store(true)
	d.screen.printf("%d devices have checked in; from now on the node that leads is killed every %v\n\n", d.devices, killEvery)
	if err := d.survive(ctx, c, fleet, began); err != nil {
		return err
	}
	counting, cancel := context.WithTimeout(context.WithoutCancel(ctx), nodesTime)
	defer cancel()
	counted, err := c.Counts(counting)
	if err == nil && !d.compare(fleet.Told.Items(), fleet.Told.Other.Load(), counted) {
		err = errors.New("the cluster's counts differ from those of the devices")
	}
	return err
}

// survive runs the devices while leaders are killed, until ctx or the demo's time ends.
func (d *demo) survive(ctx context.Context, c *bench.Cluster, fleet *bench.Fleet, began time.Time) error {
	load, cancel := d.forDuration(ctx)
	defer cancel()
	killed := make(chan error, 1)
	go func() { killed <- d.killLeaders(load, c, began) }()
	var fault error
	for {
		err := fleet.RunAt(load, d.rate)
		if err == nil {
			break
		}
		lost := time.Now()
		waiting, stop := context.WithTimeout(context.WithoutCancel(ctx), nodesTime)
		fault = fleet.Failover(waiting)
		stop()
		if fault != nil {
			break
		}
		d.screen.printf("%8.1fs   another node serves them, %v later   %d reports acknowledged\n",
			time.Since(began).Seconds(), time.Since(lost).Round(time.Millisecond), fleet.Told.Reports.Load())
		if load.Err() != nil { // open requests get their answers
			waiting, stop := context.WithTimeout(context.WithoutCancel(ctx), time.Second)
			fault = fleet.RunAt(waiting, 1)
			stop()
			break
		}
	}
	cancel()
	return errors.Join(fault, <-killed)
}

// killLeaders ends the node that leads as a power cut would, again and again, and starts
// it again a moment later.
func (d *demo) killLeaders(ctx context.Context, c *bench.Cluster, began time.Time) error {
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-time.After(killEvery):
		}
		i := c.Leader(ctx)
		if i < 0 {
			continue
		}
		c.Servers[i].Kill()
		d.screen.printf("%8.1fs   node %s led and was killed\n", time.Since(began).Seconds(), bench.NodeName(i))
		time.Sleep(killEvery / 4)
		if err := c.Restart(i); err != nil {
			return err
		}
	}
}
