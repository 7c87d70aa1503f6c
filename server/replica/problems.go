package replica

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"muster/admin"
	"muster/internal/words"
	"muster/storage/cluster"
)

// view is a cluster as one of its nodes sees it, put into words. It says what this node knows. [HA-11]
type view struct {
	*admin.ClusterStatus
	members *cluster.Members
	infos   []nodeInfo   // of the nodes
	over    *replacement // nil: none
}

// Limits beyond which a node needs attention.
const (
	behindMuch  = 10_000 // entries
	clocksApart = 1.0    // seconds [HA-6]
)

func (v view) isPair() bool {
	_, pair := v.members.Of(cluster.Standby)
	return pair
}

func (v view) takesPart(i int) bool {
	return (v.Nodes[i].Reachable || v.Nodes[i].Connected) && v.Nodes[i].Role != admin.NodeDiverged
}

// outdated says whether a node does not vote, since it lacks changes.
func (v view) outdated(i int) bool { return len(v.infos) > 0 && v.infos[i].Outdated }

// answers says how many of some nodes answer.
func (v view) answers(ids []uint64) (n int) {
	for i, node := range v.members.Nodes {
		if v.takesPart(i) && slices.Contains(ids, node.ID) && !v.outdated(i) {
			n++
		}
	}
	return n
}

// survives is how many nodes may fail while the others go on. Until a change of the voters is ended, a
// majority of both lists is needed; and one node has to have the state, and room on its disk.
func (v view) survives() int {
	if v.Leader == "" || v.isPair() {
		return 0
	}
	spare, full := len(v.members.Nodes), 0
	for _, voters := range [][]uint64{v.members.Group.Voters, v.members.Group.Before} {
		if len(voters) > 0 {
			spare = min(spare, v.answers(voters)-len(voters)/2-1)
		}
	}
	for i, n := range v.members.Nodes {
		if v.takesPart(i) && !v.Nodes[i].DiskLow && n.Kind == cluster.Full && v.members.Votes(n.ID) {
			full++
		}
	}
	return max(0, min(spare, full-1))
}

func (v view) summary() string {
	switch n := v.Survives; {
	case v.over != nil:
		return "this node no longer serves devices"
	case v.Leader == "":
		return "this node sees no leader"
	case v.isPair() && v.Alone:
		return fmt.Sprintf("node %s serves devices, without its standby", v.Leader)
	case v.isPair():
		return fmt.Sprintf("node %s serves devices, and the other one can be promoted if it fails", v.Leader)
	case n == 0:
		return fmt.Sprintf("node %s serves devices, and no other node may fail", v.Leader)
	case n == 1:
		return fmt.Sprintf("node %s serves devices, and one more node may fail", v.Leader)
	default:
		return fmt.Sprintf("node %s serves devices, and %d more nodes may fail", v.Leader, n)
	}
}

// problems says what is wrong and what to do, the worst first.
func (v view) problems() (list []string) {
	say := func(format string, args ...any) { list = append(list, fmt.Sprintf(format, args...)) }
	if v.over != nil && v.over != diverged {
		return []string{v.over.String()}
	}
	list = append(v.forks(), v.oldNodes()...)
	switch {
	case v.Leader == "" && v.isPair() && len(list) > 0:
		return list
	case v.Leader == "" && v.isPair():
		return v.problemsOfPair()
	case v.Leader == "" && v.witnessIsAhead():
		say("no node leads, since the witness has changes that it can't pass on. Start the full node that has them. " +
			"If all full nodes were restored, these changes are lost: stop the witness, and look again")
	case v.Leader == "":
		voters := v.members.Group.Voters
		say("this node sees no leader, so it does not serve devices: it reaches %d of %d nodes that vote, itself included, and %d are needed. If the others reach each other, they serve devices", v.answers(voters), len(voters), len(voters)/2+1)
	case v.Alone:
		say("node %s has gone on without its standby: what it acknowledges is on one machine only", v.Leader)
	case !v.isPair() && v.Survives == 0 && v.answers(v.members.Group.Voters) < len(v.members.Group.Voters):
		say("if one more node fails, devices are not served any more")
	}
	list = append(list, v.copies()...)
	clocks, apart := v.clocks()
	if apart != "" {
		say("%s", apart)
	}
	for i := range v.Nodes {
		n := &v.Nodes[i]
		if from := v.cantReach(v.members.Nodes[i].ID); len(from) > 0 {
			say("%s can't connect to node %s at %s: open that port. Until then it takes part over connections of its own, and can't be sent the whole state if it falls far behind", words.Joined(from, "and"), n.Name, n.Address)
		}
		switch {
		case n.Connected, n.Role == admin.NodeDiverged, len(v.infos) > 0 && v.infos[i].tooOld():
		case !n.Reachable && v.Leader == "":
			say("node %s at %s does not answer: start it, or check the network. If so many nodes are lost for good that no majority is left, \"muster cluster recover\" lets one node continue without them", n.Name, n.Address)
		case !n.Reachable:
			say("node %s at %s does not answer: start it, or check the network; if it is gone for good, \"muster cluster remove %s\" and add another one", n.Name, n.Address, n.Name)
		case v.outdated(i) && v.Leader == "":
			say("node %s lacks changes that it had acknowledged, as after an older state of its machine was put back: it does not vote until another node leads and sends them. If the nodes that have them are lost for good, \"muster cluster recover\" lets one node continue with what it has", n.Name)
		case v.outdated(i):
			say("node %s lacks changes that it had acknowledged, as after an older state of its machine was put back: it does not vote until it has them again, which takes some seconds", n.Name)
		case n.DiskLow && n.Name != v.Leader && v.Leader != "":
			say("the disk of node %s is nearly full: free space on it. Node %s serves devices meanwhile", n.Name, v.Leader)
		case n.DiskLow:
			say("the disk of node %s is nearly full, and devices are not served: free space on it", n.Name)
		case math.Abs(clocks[i]) > clocksApart:
			say("the clock of node %s is %+.1f s off: have all nodes follow a time server", n.Name, clocks[i])
		case n.Behind > behindMuch:
			say("node %s is %s behind: it catches up by itself, if its disk and network can keep up",
				n.Name, words.Plural(n.Behind, "entry", "entries"))
		}
	}
	for i := range v.infos {
		for _, why := range slices.Concat(v.infos[i].Refusing, v.infos[i].Problems) {
			say("node %s: %s", v.Nodes[i].Name, why)
		}
	}
	for i := range v.Nodes {
		if n := &v.Nodes[i]; len(n.ForeignLicenses) > 0 {
			say("node %s can't serve license %s, since it is not among its servers: ask your vendor for a revision that also names server UUID %s", n.Name, words.Joined(n.ForeignLicenses, "and"), n.Server)
		}
	}
	if n := len(v.members.Group.Voters); !v.isPair() && (n == 2 || n == 1 && len(v.Nodes) > 1) {
		say("only %s: devices are served on only while a majority lives, so have a third one join", map[int]string{1: "one node votes", 2: "two nodes vote"}[n])
	}
	return list
}

// witnessIsAhead says whether the log of the witness begins after those of all full nodes that answer.
func (v view) witnessIsAhead() bool {
	var first, newest uint64
	for i := range v.infos {
		switch {
		case !v.takesPart(i):
		case v.members.Nodes[i].Kind == cluster.Witness:
			first = v.infos[i].First
		default:
			newest = max(newest, v.infos[i].Index)
		}
	}
	return first > newest
}

// forks names the nodes that have another history than this cluster.
func (v view) forks() (list []string) {
	for i, n := range v.members.Nodes {
		if v.Nodes[i].Role == admin.NodeDiverged {
			list = append(list, divergedText(n.Name, n.Kind, v.isPair()))
		}
	}
	for i := range v.infos {
		for _, address := range v.infos[i].LeftRunning {
			list = append(list, fmt.Sprintf("the former node at %s still runs, and does not give way, as after a "+
				"restore from a backup: it may serve devices and count apart. Stop it, empty its data directory, "+
				"and join it again. Uses that only it has counted are then lost", address))
		}
	}
	return list
}

// oldNodes names the nodes that are too old for this one.
func (v view) oldNodes() (list []string) {
	for i, info := range v.infos {
		if info.tooOld() {
			list = append(list, fmt.Sprintf("node %s %s. It takes no part until you upgrade it", v.Nodes[i].Name, info.tooOldText()))
		}
	}
	return list
}

// cantReach names the nodes that can't connect to one which takes part.
func (v view) cantReach(id uint64) (names []string) {
	for i := range v.infos {
		if slices.Contains(v.infos[i].Unreached, id) {
			names = append(names, "node "+v.Nodes[i].Name)
		}
	}
	return names
}

// copies names the refused processes that had the key of a node.
func (v view) copies() (list []string) {
	for i := range v.infos {
		for _, c := range v.infos[i].Copies {
			text := fmt.Sprintf("node %s runs at %s, and another process with its key was refused, from %s: the data directory of one of them is a copy. End the process that is not wanted; to use its machine as well, remove its data directory and join it as a node of its own", v.members.Name(c.Node), c.Runs, c.From)
			if c.Waits {
				text = fmt.Sprintf("a copy of node %s runs at %s, and there is no majority without it: start the nodes "+
					"that are away. Then the process at %s takes its place", v.members.Name(c.Node), c.Runs, c.From)
			}
			if !slices.Contains(list, text) {
				list = append(list, text)
			}
		}
	}
	return list
}

// problemsOfPair is why neither a main nor its standby serves.
func (v view) problemsOfPair() (list []string) {
	for i := range v.Nodes {
		switch n := &v.Nodes[i]; {
		case v.outdated(i) && v.members.Votes(v.members.Nodes[i].ID):
			list = append(list, fmt.Sprintf("node %s does not serve devices, since it lacks changes that it had acknowledged, as after an older state of its machine was put back: run \"muster cluster promote\" on the other node, which has newer ones", n.Name))
		case !n.Reachable:
			list = append(list, fmt.Sprintf("this node does not serve devices, since node %s at %s does not answer it: start that one, or see the network; if it is lost, run \"muster cluster promote\" here", n.Name, n.Address))
		}
	}
	if len(list) == 0 {
		list = []string{"neither node serves devices at the moment: the main begins when it has heard of its standby; look again in a few seconds"}
	}
	return list
}

// clocks returns the difference of each node's clock from that of the majority, in seconds: the node that
// answers, or leads, may be the one that is wrong. If no majority agrees, apart describes the disagreement, and
// no node is blamed.
func (v view) clocks() (off []float64, apart string) {
	off = make([]float64, len(v.Nodes))
	var known []*admin.NodeStatus
	for i := range v.Nodes {
		if v.Nodes[i].Reachable {
			known = append(known, &v.Nodes[i])
		}
	}
	if len(known) == 0 {
		return off, ""
	}
	slices.SortFunc(known, func(a, b *admin.NodeStatus) int { return cmp.Compare(a.ClockOffset, b.ClockOffset) })
	slowest, middle, fastest := known[0], known[len(known)/2], known[len(known)-1]
	agree := 0
	for _, n := range known {
		if math.Abs(n.ClockOffset-middle.ClockOffset) <= clocksApart {
			agree++
		}
	}
	if 2*agree <= len(known) {
		return off, fmt.Sprintf("the clocks of nodes %s and %s are %.1f s apart: have all nodes follow a time server", slowest.Name, fastest.Name, fastest.ClockOffset-slowest.ClockOffset)
	}
	for i := range v.Nodes {
		if v.Nodes[i].Reachable {
			off[i] = v.Nodes[i].ClockOffset - middle.ClockOffset
		}
	}
	return off, ""
}

// CarryOver says what to do with nodes that a cluster went on without.
const CarryOver = "Before you remove their data directories, carry over the uses that only they have counted, with \"muster cluster export\" on each of them and \"muster cluster import\" here. Then join them again"

// notes says what is as it should be, and may surprise.
func (v view) notes() (list []string) {
	i := slices.IndexFunc(v.Nodes, func(n admin.NodeStatus) bool { return n.Name == v.Leader })
	for j := range v.Nodes {
		n := &v.Nodes[j]
		if i >= 0 && n.Reachable && n.Version != v.Nodes[i].Version {
			list = append(list, fmt.Sprintf("node %s runs version %s, and the leader %s: go on with the upgrade, one node after the other; nodes understand each other from one release to the next", n.Name, n.Version, v.Nodes[i].Version))
		}
		if j < len(v.infos) && v.infos[j].Misplaced {
			list = append(list, fmt.Sprintf("node %s takes part, but does not answer at %s, so it leads only if no other "+
				"node can. If it is a copy, start the original; if it has moved, run \"muster cluster address\"",
				n.Name, n.Address))
		}
		if n.Role == admin.NodeLearns && n.Reachable && i >= 0 {
			list = append(list, fmt.Sprintf("node %s is a learner: it gets all changes and does not vote. It will when it has caught up and the number of voters stays odd: a fourth node alone would let no further one fail", n.Name))
		}
	}
	if n := len(v.members.Left); n > 0 && v.over == nil {
		list = append(list, fmt.Sprintf("this cluster went on without %s, in epoch %d. "+
			"If it was restored from a backup, stop such nodes, empty their data directories and join them again. "+
			"Otherwise they stop serving when they hear of it. %s",
			words.Plural(n, "node", "nodes"), v.members.Epoch, CarryOver))
	}
	return list
}
