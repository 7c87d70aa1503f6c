package replica

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"os"
	"time"

	"muster/admin"
	"muster/engine"
	"muster/engine/catalog"
	"muster/internal/machine"
	"muster/internal/owner"
	"muster/storage"
	"muster/storage/cluster"
)

// Self says how a server is known to the others of its cluster.
type Self struct {
	Name    string // of the node, such as its host's
	Address string // host:port where the others reach it
	Listen  string // host:port, "": the port of Address on all interfaces
	Kind    cluster.Kind
}

func (n Self) file() (f clusterFile, err error) {
	_, port, err := net.SplitHostPort(n.Address)
	if err != nil || n.Name == "" {
		return f, fmt.Errorf("a node needs a name, and an address such as host:4809 where the others reach it; %q and %q were given", n.Name, n.Address)
	}
	if n.Listen == "" {
		n.Listen = ":" + port
	}
	return clusterFile{Name: n.Name, Address: n.Address, Listen: n.Listen, Kind: n.Kind, Seed: cluster.NewSeed()}, nil
}

// joinAsk is the request of a new node, and joinAnswer the answer. Both are JSON.
type joinAsk struct {
	Secret  string        `json:"secret"` // of the invitation
	Name    string        `json:"name"`
	Address string        `json:"address"`
	Kind    cluster.Kind  `json:"kind,omitempty"`
	Stands  bool          `json:"stands,omitempty"` // it joins no more, and asks how it stands
	Level   catalog.Level `json:"release,omitempty"`
}

type joinAnswer struct {
	Error    string          `json:"error,omitempty"`
	Standing standing        `json:"standing,omitempty"` // of one that has asked for that
	Over     *replacement    `json:"over,omitempty"`     // the part that answers, or the one that has replaced that
	Leader   *cluster.Peer   `json:"leader,omitempty"`   // the node to ask instead
	ID       uint64          `json:"id,omitempty"`
	Identity json.RawMessage `json:"identity,omitempty"` // what the nodes have in common; a witness gets none
	others
}

const (
	joinTime     = 30 * time.Second
	joinBytesMax = 64 << 10
)

// Join makes an empty data directory that of a new node. It is served as any other.
func Join(ctx context.Context, data string, n Self, invitation string, facts machine.Facts) (err error) {
	invite, err := cluster.ParseInvitation(invitation)
	if err != nil {
		return err
	}
	f, err := n.file()
	if err != nil {
		return err
	}
	if err := owner.MakeDir(data); err != nil {
		return owner.Explain(data, err)
	}
	dir, err := storage.OpenDir(data)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, dir.Close()) }()
	if !dir.Fresh || dir.Replicated {
		return fmt.Errorf("%s holds a server already: a new node needs an empty data directory", data)
	}
	ask := joinAsk{Secret: invite.Secret, Name: f.Name, Address: f.Address, Kind: f.Kind, Level: catalog.OwnLevel}
	answer, err := askLeader(ctx, f.Seed, cluster.Peer{Address: invite.Address, Key: invite.Key}, ask)
	if err != nil {
		return err
	}
	f.ID, f.others = answer.ID, answer.others
	if f.Kind == cluster.Witness {
		return errors.Join(f.write(data), dir.Replicate())
	}
	if err := errors.Join(dir.Share(answer.Identity), f.write(data), dir.Replicate()); err != nil {
		return err
	}
	return dir.CheckMachine(facts)
}

// askLeader asks a node, and then the one that it names as the leader, which may change meanwhile.
func askLeader(ctx context.Context, seed []byte, to cluster.Peer, ask joinAsk) (a joinAnswer, err error) {
	for range 3 {
		if a, err = askPeer(ctx, seed, to, ask); err != nil {
			return a, fmt.Errorf("node at %s: %w", to.Address, err)
		}
		if a.Leader == nil {
			return a, nil
		}
		to = *a.Leader
	}
	return a, errors.New("the cluster has no leader at the moment; try again")
}

func askPeer(ctx context.Context, seed []byte, to cluster.Peer, ask joinAsk) (a joinAnswer, err error) {
	ctx, cancel := context.WithTimeout(ctx, joinTime)
	defer cancel()
	c, err := cluster.Dial(ctx, to, cluster.ForJoin, seed)
	if err != nil {
		return a, err
	}
	defer c.Close()
	if err := errors.Join(c.SetDeadline(time.Now().Add(joinTime)), json.NewEncoder(c).Encode(ask)); err != nil {
		return a, err
	}
	if err := json.NewDecoder(io.LimitReader(c, joinBytesMax)).Decode(&a); err != nil {
		return a, fmt.Errorf("it does not answer: %w", err)
	}
	if a.Error != "" {
		err = refusal{errors.New(a.Error)}
	}
	return a, err
}

// refusal is an error that another node answers with.
type refusal struct{ error }

// serveJoin answers a new node.
func (r *Replica) serveJoin(from cluster.Peer, c net.Conn) {
	defer c.Close()
	ask, answer := joinAsk{}, joinAnswer{}
	err := c.SetDeadline(time.Now().Add(joinTime))
	if err == nil {
		err = json.NewDecoder(io.LimitReader(c, joinBytesMax)).Decode(&ask)
	}
	switch {
	case err != nil:
	case ask.Stands:
		answer = r.stands(from.Key)
	default:
		answer, err = r.admit(ask, from.Key)
	}
	if err != nil {
		answer = joinAnswer{Error: err.Error()}
		r.server.Notices.Tell(slog.LevelWarn, "join", 1, "a node that wants to join the cluster was refused", "from", c.RemoteAddr(), "error", err)
	}
	_ = json.NewEncoder(c).Encode(answer) // a peer that misses it asks again
}

// admit takes a new node in that has an invitation.
func (r *Replica) admit(ask joinAsk, key cluster.Key) (a joinAnswer, err error) {
	if !r.leads.Load() {
		leader, ok := r.leader()
		if !ok {
			return a, errors.New("the cluster has no leader at the moment; try again")
		}
		return joinAnswer{Leader: &leader}, nil
	}
	if err := r.mayJoin(ask); err != nil {
		return a, err
	}
	if err := r.shareRestores(); err != nil {
		return a, err
	}
	err = r.change(r.edit, func(m *cluster.Members, now time.Time) (change []byte, err error) {
		if err := m.Accept(ask.Secret, now); err != nil {
			return nil, err
		}
		a.ID, change, err = m.Add(cluster.Node{Name: ask.Name, Address: ask.Address, Key: key, Kind: ask.Kind}, now)
		return change, err
	})
	if err != nil {
		return a, err
	}
	a.others = others{r.members.Load().Others(a.ID), r.others.Load().At}
	if ask.Kind != cluster.Witness {
		a.Identity, err = r.server.Dir.Shared()
	}
	r.server.Log.Info("a node has joined the cluster", "node", ask.Name, "address", ask.Address)
	return a, err
}

// shareRestores stores this node's restores in the replicated state, before a new node receives that state. Otherwise a
// node that joins a restored copy would act as the real server [OPS-8].
func (r *Replica) shareRestores() error {
	if r.Admin == nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(r.quit, joinTime)
	defer cancel()
	return errors.Join(r.Admin.StoreRestore(ctx), r.Admin.RecordRestores(ctx, r.server.Restores()))
}

// leader is the node that leads, as far as this one knows.
func (r *Replica) leader() (leader cluster.Peer, ok bool) {
	r.with(func(m *cluster.Member) {
		m.Ask(func(x *cluster.Raft) { leader, ok = r.members.Load().Peer(x.Leader()) })
	})
	return leader, ok && !r.members.Load().IsWitness(leader.ID) // that one hands over at once
}

// edit is an edit that no operator asked for.
func (r *Replica) edit(f func(*engine.Core) error) error {
	ctx, cancel := context.WithTimeout(context.Background(), joinTime)
	defer cancel()
	return r.server.Decider.Do(ctx, f)
}

// change changes the members in an edit. It waits for a change that is under way.
func (r *Replica) change(edit admin.Edit, f func(m *cluster.Members, now time.Time) (change []byte, err error)) error {
	once := func(core *engine.Core) error {
		member := r.member.Load()
		if !r.leads.Load() || member == nil {
			return cluster.ErrNotLeader
		}
		members, err := cluster.ParseMembers(core.Object(membersKey))
		if err != nil {
			return err
		}
		core.MustLead() // a change that stayed in the member would go out with a later entry
		change, err := f(members, time.Unix(core.Unix(), 0))
		if err == nil && change != nil {
			err = member.Change(change)
		}
		if err == nil {
			core.PutObject(membersKey, members.Encode())
		}
		return err
	}
	err := edit(once)
	for began := time.Now(); errors.Is(err, cluster.ErrUnderWay) && time.Since(began) < underWayTime; err = edit(once) {
		time.Sleep(tickOfHandOver)
	}
	if err != nil {
		return err
	}
	return r.edit(func(core *engine.Core) error { r.look(core); return nil })
}

// underWayTime is how long a change of members waits for the one before it.
const underWayTime = 5 * time.Second

// IsRestored says whether a data directory has a cluster's state without a member's key, as a restored backup does. The
// other nodes refuse such a node, so its recovery does not stop them.
func IsRestored(data string) bool {
	f, _ := readClusterFile(data) // Recover makes a new key if it can't read one
	return storage.IsReplicated(data) && f.isStranger()
}

func (f clusterFile) isStranger() bool { return f.Seed == nil || f.NewKey }

// Recover makes the node of a data directory go on without the others, as a cluster
// of one, from its next start on. It refuses while another one leads, or when the node has no place in
// its cluster any more, unless forced.
func Recover(ctx context.Context, data string, n Self, force bool) (err error) {
	next, err := n.file()
	if err != nil {
		return err
	}
	if _, err := os.Stat(data); err != nil {
		return fmt.Errorf("%w; name the node's data directory with --data", err)
	}
	dir, err := storage.OpenDir(data)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, dir.Close()) }()
	if !dir.Replicated {
		return fmt.Errorf("%s is that of a single server: start it as usual", data)
	}
	before, err := readClusterFile(data)
	if err == nil && before.Over != nil {
		err = errors.New(before.Over.String())
	}
	if ended := (EndedError{}); !force && (before.Over != nil || errors.As(err, &ended)) {
		return err
	}
	if before.Kind == cluster.Witness {
		return fmt.Errorf("%s is that of a witness, which has the cluster's log and not its state: recover a full node", data)
	}
	if !force {
		err := before.mayRecover(ctx)
		if err != nil && before.Diverged {
			return errors.New("start this node as usual: " + divergedText(before.Name, before.Kind, false))
		}
		if err != nil {
			return err
		}
	}
	next.NewKey = before.isStranger()
	if before.Seed != nil {
		next.Seed = before.Seed // so that the others believe this node, should they come back
	}
	if next.Alone = true; before.Over != nil {
		next.Above = before.Over.Epoch
	}
	return next.write(data)
}
