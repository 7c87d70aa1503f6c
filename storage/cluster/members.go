package cluster

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"go.etcd.io/raft/v3/confchange"
	pb "go.etcd.io/raft/v3/raftpb"
	"go.etcd.io/raft/v3/tracker"
	"google.golang.org/protobuf/proto"
)

// Members are the nodes of a cluster. They are kept in the state like everything else that
// operators change, so all nodes have the same list at the same entry.
type Members struct {
	Cluster string     `json:"cluster"`          // what tells it from others
	Origin  string     `json:"origin,omitempty"` // its first name; "": it has no other. All parts of a cluster that went on apart have it
	Epoch   uint64     `json:"epoch"`            // counts up whenever a part went on without a majority of the rest
	Next    uint64     `json:"next"`             // id of the next node; none is used twice
	Alone   int64      `json:"alone,omitempty"`  // when a node last went on without the others, unix seconds
	From    string     `json:"from,omitempty"`   // name of the cluster before that
	Since   int64      `json:"since,omitempty"`  // time of the last change that the others may have too, unix seconds
	Shared  uint64     `json:"shared,omitempty"` // the last change that it knew to be final then
	Nodes   []Node     `json:"nodes"`            // by id
	Group   Group      `json:"group"`
	Invites []Invited  `json:"invites,omitempty"`
	Reigns  []Reign    `json:"reigns,omitempty"`  // the newest ones, in order
	Imports []Imported `json:"imports,omitempty"` // one for each fork
	// Left are nodes that a part went on without, and that were not told so yet.
	Left []Peer `json:"left,omitempty"`
	// Patience is for how many seconds a main waits for its standby before it goes on
	// alone, 0: until the standby is there. [HA-3]
	Patience int `json:"patience,omitempty"`
	// Waits says that Patience is set, by the first standby or an operator: another standby keeps it.
	Waits bool `json:"waits,omitempty"`
}

// PatienceDefault is the patience of a main at first, in seconds.
const PatienceDefault = 10

// Node is one of them.
type Node struct {
	ID      uint64 `json:"id"`
	Name    string `json:"name"`
	Address string `json:"address"` // host:port for other nodes
	Key     Key    `json:"key"`
	Joined  int64  `json:"joined"` // unix seconds
	Kind    Kind   `json:"kind,omitempty"`
	// Devices is where devices reach the node, host:port, and Handshake the key that it
	// answers them with. The running node reports both.
	Devices   string `json:"devices,omitempty"`
	Posts     string `json:"posts,omitempty"` // where they post by HTTP, a URL; "" if they can't
	Handshake Key    `json:"handshake,omitzero"`
}

// Kind is what a node is for.
type Kind string

const (
	// Full nodes have the state, and one of them leads.
	Full Kind = ""
	// Witness votes and keeps the log, and has no state. [HA-2]
	Witness Kind = "witness"
	// Standby has the state and does not vote; the only other node waits for it. [HA-3]
	Standby Kind = "standby"
)

// Invited is an invitation that was not used yet.
type Invited struct {
	Hash    []byte `json:"hash"`    // SHA-256 of its secret
	Expires int64  `json:"expires"` // unix seconds
}

// Node finds a node by its name.
func (m *Members) Node(name string) (Node, bool) {
	for _, n := range m.Nodes {
		if n.Name == name {
			return n, true
		}
	}
	return Node{}, false
}

// Serve notes where a node serves devices. False means that it is known.
func (m *Members) Serve(id uint64, devices, posts string, handshake Key) (changed bool) {
	for i := range m.Nodes {
		if n := &m.Nodes[i]; n.ID == id && (n.Devices != devices || n.Posts != posts || n.Handshake != handshake) {
			n.Devices, n.Posts, n.Handshake, changed = devices, posts, handshake, true
		}
	}
	return changed
}

// DevicesOf is where devices reach a node, "" if that is not known.
func (m *Members) DevicesOf(id uint64) string {
	for _, n := range m.Nodes {
		if n.ID == id {
			return n.Devices
		}
	}
	return ""
}

// Name is how people call a node, "" if there is none of that id.
func (m *Members) Name(id uint64) string {
	for _, n := range m.Nodes {
		if n.ID == id {
			return n.Name
		}
	}
	return ""
}

// Peer finds a node by its id.
func (m *Members) Peer(id uint64) (Peer, bool) {
	for _, n := range m.Nodes {
		if n.ID == id {
			return Peer{n.ID, n.Address, n.Key}, true
		}
	}
	return Peer{}, false
}

// IsWitness says whether a node is the witness.
func (m *Members) IsWitness(id uint64) bool {
	n, ok := m.Of(Witness)
	return ok && n.ID == id
}

// Of finds the node of a kind of which there is one at most.
func (m *Members) Of(k Kind) (n Node, ok bool) {
	i := slices.IndexFunc(m.Nodes, func(n Node) bool { return n.Kind == k })
	if i < 0 {
		return n, false
	}
	return m.Nodes[i], true
}

// Await is the standby that a node has as the main.
func (m *Members) Await(self uint64) (a Await) {
	if n, ok := m.Of(Standby); ok && n.ID != self {
		a = Await{n.ID, Ticks(m.Patience)}
	}
	return a
}

// Rename gives the cluster a new name, before the node with a key goes on without the others.
func (m *Members) Rename(self Key) {
	m.Origin = cmp.Or(m.Origin, m.Cluster)
	m.From, m.Cluster = m.Cluster, m.rank(self)+NewID()
}

// rank begins the new name in a pair, so that the standby wins if both nodes are promoted. The winner takes its own
// counts at the promotion as common to both. That holds for the standby only: the main may have counted alone.
// The two characters sort after and before those of [NewID].
func (m *Members) rank(self Key) string {
	standby, isPair := m.Of(Standby)
	switch {
	case isPair && standby.Key == self:
		return "~"
	case isPair && slices.ContainsFunc(m.Nodes, func(n Node) bool { return n.Key == self }):
		return "0"
	}
	return ""
}

// YieldsTo says whether another part of the cluster counts instead of this one: the one in the higher epoch, and in
// the same epoch the one with the higher name. [HA-10]
func (m *Members) YieldsTo(epoch uint64, name string) bool {
	return epoch > 1 && cmp.Or(cmp.Compare(epoch, m.Epoch), cmp.Compare(name, m.Cluster)) > 0
}

// HasLeft says whether the node with a key is among Left.
func (m *Members) HasLeft(key Key) bool {
	return slices.ContainsFunc(m.Left, func(p Peer) bool { return p.Key == key })
}

// Family is a short name that all parts of a cluster have.
func (m *Members) Family() string {
	name := cmp.Or(m.Origin, m.Cluster)
	return name[:min(len(name), 8)]
}

// Begin makes a node the only one, which goes on without the others.
func (m *Members) Begin(n Node, now time.Time) (id uint64, err error) {
	if n.Name == "" || n.Address == "" {
		return 0, fmt.Errorf("%w: a node needs a name and an address", ErrMembers)
	}
	n.ID, n.Joined = m.Next, now.Unix()
	m.Next++
	if m.Epoch++; m.Epoch > 1 {
		m.Alone = now.Unix()
	}
	for _, other := range m.Nodes {
		if other.Key != n.Key {
			m.Left = append(m.Left, Peer{other.ID, other.Address, other.Key})
		}
	}
	m.forgetLeft(n.Address)
	m.Imports = slices.DeleteFunc(m.Imports, func(i Imported) bool { return i.Fork == 0 }) // the totals are noted again
	m.Nodes, m.Group, m.Invites = []Node{n}, Group{Voters: []uint64{n.ID}}, nil
	return n.ID, nil
}

// forgetLeft forgets a node that was left behind, when a member takes its address.
func (m *Members) forgetLeft(address string) {
	m.Left = slices.DeleteFunc(m.Left, func(p Peer) bool { return p.Address == address })
}

// Only says whether a node is the only one, under the same name and address, and returns its number.
func (m *Members) Only(n Node) (id uint64, is bool) {
	if len(m.Nodes) != 1 || m.Nodes[0].Key != n.Key || m.Nodes[0].Name != n.Name || m.Nodes[0].Address != n.Address {
		return 0, false
	}
	return m.Nodes[0].ID, true
}

// Others are the peers of a node.
func (m *Members) Others(self uint64) (list []Peer) {
	for _, n := range m.Nodes {
		if n.ID != self {
			list = append(list, Peer{n.ID, n.Address, n.Key})
		}
	}
	return list
}

// Votes says whether a node is a voter.
func (m *Members) Votes(id uint64) bool { return slices.Contains(m.Group.Voters, id) }

// Needs says whether the nodes that are present lack a majority without one of them. The only voter is never needed in
// this sense: its standby can be promoted.
func (m *Members) Needs(id uint64, present []uint64) bool {
	rest := 0
	for _, voter := range m.Group.Voters {
		if voter != id && slices.Contains(present, voter) {
			rest++
		}
	}
	return m.Votes(id) && len(m.Group.Voters) > 1 && 2*rest <= len(m.Group.Voters)
}

// ParseMembers reads what Encode has written.
func ParseMembers(data []byte) (*Members, error) {
	m := &Members{}
	if err := json.Unmarshal(data, m); err != nil {
		return nil, fmt.Errorf("the list of nodes can't be read: %w", err)
	}
	if _, ok := m.Of(Standby); ok { // an earlier version did not say so
		m.Waits = true
	}
	return m, nil
}

// Encode is the list as it is stored in the state.
func (m *Members) Encode() []byte {
	data, err := json.Marshal(m)
	if err != nil {
		panic(fmt.Sprintf("cluster: members do not marshal: %v", err))
	}
	return data
}

// ErrMembers is what a change of members that can't be made wraps.
var ErrMembers = errors.New("the cluster can't be changed so")

// ErrUnderWay says the same, and that it is over in a moment: nodes begin to vote, or cease to.
var ErrUnderWay = fmt.Errorf("%w: another change is under way; try again in a moment", ErrMembers)

// Add takes a node in, which gets entries and does not vote yet. change is for
// [Member.Change].
func (m *Members) Add(n Node, now time.Time) (id uint64, change []byte, err error) {
	if n.Name == "" || n.Address == "" {
		return 0, nil, fmt.Errorf("%w: a node needs a name and an address", ErrMembers)
	}
	for _, other := range m.Nodes {
		if other.Name == n.Name || other.Address == n.Address || other.Key == n.Key {
			return 0, nil, fmt.Errorf("%w: node %s at %s is a member already; remove it first, or take another name and address", ErrMembers, other.Name, other.Address)
		}
		if other.Kind == Standby || n.Kind == Standby && len(m.Nodes) > 1 {
			return 0, nil, fmt.Errorf("%w: a main and its standby are two nodes; remove node %s first", ErrMembers, other.Name)
		}
		if other.Kind == Witness && n.Kind == Witness {
			return 0, nil, fmt.Errorf("%w: node %s is the witness already, and a cluster has one at most", ErrMembers, other.Name)
		}
	}
	if n.Kind == Standby && !m.Waits {
		m.Patience, m.Waits = PatienceDefault, true
	}
	n.ID, n.Joined = m.Next, now.Unix()
	if change, err = m.step(Change{Learn: []uint64{n.ID}}); err != nil {
		return 0, nil, err
	}
	m.Next++
	m.Nodes = append(m.Nodes, n)
	m.forgetLeft(n.Address)
	return n.ID, change, nil
}

// Promote gives a vote to nodes that have caught up: as many as make the number of voters odd. With an even
// number, a majority is no smaller and is more often missing. No change means that there are too few.
func (m *Members) Promote(ready []uint64) (change []byte, err error) {
	if standby, ok := m.Of(Standby); ok {
		ready = slices.DeleteFunc(slices.Clone(ready), func(id uint64) bool { return id == standby.ID })
	}
	n := len(ready) - (len(m.Group.Voters)+len(ready)+1)%2
	if n <= 0 || len(m.Group.Before) > 0 {
		return nil, nil
	}
	return m.step(Change{Vote: ready[:n]})
}

// Tend makes the next change that needs no operator: one of several nodes is ended, and then
// the new voters are enough; or nodes that are ready become voters.
func (m *Members) Tend(ready []uint64) (change []byte, err error) {
	if len(m.Group.Before) == 0 {
		return m.Promote(ready)
	}
	after, change, err := m.Group.Change(Change{})
	if err == nil {
		m.Group = after
	}
	return change, err
}

// Remove takes a node out.
func (m *Members) Remove(id uint64) (change []byte, err error) {
	if len(m.Group.Voters) == 1 && m.Votes(id) {
		return nil, fmt.Errorf("%w: this is the only node that votes; add another one first", ErrMembers)
	}
	if change, err = m.step(Change{Remove: []uint64{id}}); err == nil {
		m.Nodes = slices.DeleteFunc(m.Nodes, func(n Node) bool { return n.ID == id })
	}
	return change, err
}

// Move notes a new address of a node, where the others reach it from now on.
func (m *Members) Move(id uint64, address string) error {
	for _, n := range m.Nodes {
		if n.Address == address && n.ID != id {
			return fmt.Errorf("%w: node %s has the address %s", ErrMembers, n.Name, address)
		}
	}
	for i := range m.Nodes {
		if m.Nodes[i].ID == id {
			m.Nodes[i].Address = address
		}
	}
	return nil
}

// Switch makes the standby the main, and the other way round. Until the change is ended,
// both are needed.
func (m *Members) Switch() (change []byte, err error) {
	standby, ok := m.Of(Standby)
	if !ok {
		return nil, fmt.Errorf("%w: there is no standby", ErrMembers)
	}
	if change, err = m.step(Change{Vote: []uint64{standby.ID}, Learn: m.Group.Voters}); err != nil {
		return nil, err
	}
	for i := range m.Nodes {
		if m.Nodes[i].Kind = Standby; m.Nodes[i].ID == standby.ID {
			m.Nodes[i].Kind = Full
		}
	}
	return change, nil
}

// step changes the group.
func (m *Members) step(c Change) ([]byte, error) {
	if len(m.Group.Before) > 0 {
		return nil, ErrUnderWay
	}
	after, change, err := m.Group.Change(c)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrMembers, err)
	}
	m.Group = after
	return change, nil
}

// Group says which nodes agree on entries. While Before has any, a majority of both lists
// of voters is needed: the change from one to the other is under way.
type Group struct {
	Voters   []uint64 `json:"voters"`
	Before   []uint64 `json:"before,omitempty"`
	Learners []uint64 `json:"learners,omitempty"` // they get entries and don't vote
	Next     []uint64 `json:"next,omitempty"`     // voters of Before that will be learners
}

func (g Group) confState() *pb.ConfState {
	return &pb.ConfState{Voters: g.Voters, VotersOutgoing: g.Before, Learners: g.Learners, LearnersNext: g.Next}
}

// Change is a step from one group to the next. Without any node in it, it ends a change
// that is under way.
type Change struct {
	Vote   []uint64 // nodes that will be voters
	Learn  []uint64 // nodes that will be learners
	Remove []uint64
}

// Change returns the group after a change, and the change for [Raft.Propose]. Several
// nodes at once go through a group with two lists of voters, which a further, empty change
// ends.
func (g Group) Change(c Change) (after Group, data []byte, err error) {
	step := &pb.ConfChangeV2{}
	for kind, ids := range map[pb.ConfChangeType][]uint64{pb.ConfChangeAddNode: c.Vote, pb.ConfChangeAddLearnerNode: c.Learn, pb.ConfChangeRemoveNode: c.Remove} {
		for _, id := range ids {
			step.Changes = append(step.Changes, &pb.ConfChangeSingle{Type: kind.Enum(), NodeId: new(id)})
		}
	}
	slices.SortFunc(step.Changes, func(a, b *pb.ConfChangeSingle) int { return int(int64(a.GetNodeId() - b.GetNodeId())) })
	if len(step.Changes) > 1 {
		step.Transition = pb.ConfChangeTransitionJointExplicit.Enum()
	}
	changer := confchange.Changer{Tracker: tracker.MakeProgressTracker(1, 0)}
	config, progress, err := confchange.Restore(changer, g.confState())
	if err != nil {
		return after, nil, fmt.Errorf("cluster: %w", err)
	}
	changer.Tracker.Config, changer.Tracker.Progress = config, progress
	switch _, joint := step.EnterJoint(); {
	case joint:
		config, _, err = changer.EnterJoint(false, step.Changes...)
	case step.LeaveJoint():
		config, _, err = changer.LeaveJoint()
	default:
		config, _, err = changer.Simple(step.Changes...)
	}
	if err != nil {
		return after, nil, fmt.Errorf("cluster: %w", err)
	}
	changer.Tracker.Config = config
	s := changer.Tracker.ConfState()
	data, err = proto.Marshal(step)
	return Group{s.Voters, s.VotersOutgoing, s.Learners, s.LearnersNext}, data, errors.Join(err)
}
