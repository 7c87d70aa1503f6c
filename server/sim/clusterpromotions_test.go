package sim

import (
	"slices"

	"muster/engine"
	"muster/engine/decider"
)

// promoteBoth ends the run of a pair that has counted some uses. The main may go on alone, and then each node is
// promoted while the other one is off. Exactly one of them wins, and counts every use once after the import. [HA-10]
func (w *clusterWorld) promoteBoth(main, standby *clusterNode, uses int) {
	w.promotedTwice++
	w.story, w.endStory = func() {}, func() {} // no other misfortunes, and no operator
	s := story{w.t, w.step}
	standby.switchOff()
	if main.members.Patience > 0 {
		uses += w.serveNewDevices(s, 40)
	}
	main.switchOff()
	both := []*clusterNode{main, standby}
	if w.r.IntN(2) == 0 {
		slices.Reverse(both)
	}
	for i, n := range both {
		clear(w.pages)
		w.acked, w.term = acked{}, 0 // each side has its own entries from here on
		n.begins, n.ended = true, false
		uses += w.serveNewDevices(s, 60+20*i)
		n.switchOff()
	}
	winner, loser := both[0], both[1]
	if winner.yieldsTo(loser) == loser.yieldsTo(winner) {
		w.t.Fatalf("both or neither of %q and %q yield, want one", main.members.Cluster, standby.members.Cluster)
	}
	if winner.yieldsTo(loser) {
		winner, loser = loser, winner
	}
	var file engine.Uncounted
	loser.startFor(s, func(c *engine.Core) { file = c.Uncounted(0) })
	loser.switchOff()
	winner.startFor(s, func(c *engine.Core) {
		c.MergeLast(file.Last)
		c.Merge(file.Counts)
	})
	if got := int(winner.uses()); got != uses {
		w.t.Errorf("machine %d counts %d uses after two promotions and the import, want %d", winner.machine, got, uses)
	}
}

func (n *clusterNode) yieldsTo(other *clusterNode) bool {
	return n.members.YieldsTo(other.members.Epoch, other.members.Cluster)
}

// switchOff cuts the power of a machine until its story needs it again.
func (n *clusterNode) switchOff() {
	if n.part != nil {
		n.crash()
	}
	n.ended, n.off = true, 0
}

// serveNewDevices lets new devices report for a while, and returns their uses when all are answered.
func (w *clusterWorld) serveNewDevices(s story, first int) (uses int) {
	w.devices, w.calm = w.newDevices(first), false
	reports := 1 + w.r.IntN(4)
	s.until(func() bool { return w.devices[0].acked >= reports })
	w.calm = true
	s.until(func() bool {
		return !slices.ContainsFunc(w.devices, func(d *clusterDevice) bool { return d.open != nil })
	})
	for _, d := range w.devices {
		uses += d.acked
	}
	return uses
}

// startFor starts a promoted node, and waits until it has made an edit.
func (n *clusterNode) startFor(s story, f func(*engine.Core)) {
	clear(n.world.pages)
	n.world.acked, n.ended = acked{}, false
	s.until(func() bool { return n.part != nil && n.leads > 0 })
	edit := &clusterEdit{run: f}
	n.edit = edit
	s.until(func() bool { return edit.done })
}

// clusterEdit is an operator's edit.
type clusterEdit struct {
	run  func(*engine.Core)
	done bool
}

func (e *clusterEdit) Decide(y *decider.Cycle) { e.run(y.Core()) }
func (e *clusterEdit) Answer()                 { e.done = true }
func (*clusterEdit) Refuse()                   {}
