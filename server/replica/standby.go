package replica

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"sync/atomic"
	"time"

	"muster/admin"
	"muster/storage"
	"muster/storage/cluster"
)

// pair is what a node of two knows of the other one: a main and its standby. [HA-3]
type pair struct {
	heard atomic.Int64 // when a message of the other one came last, unix nanoseconds
	told  atomic.Pointer[pairInfo]
	begun atomic.Pointer[string] // the caller who made this node go on alone, until the audit has it
	known atomic.Pointer[mainRecord]
	wrote time.Time // when that was written last; of the goroutine of maintain
}

// pairInfo is what the main said of itself, and when.
type pairInfo struct {
	nodeInfo
	at time.Time
}

// other is the other node of a pair.
func (r *Replica) other() (other cluster.Node, isPair bool) {
	members := r.members.Load()
	if _, isPair = members.Of(cluster.Standby); !isPair {
		return other, false
	}
	for _, n := range members.Nodes {
		if n.ID != r.file.ID {
			other = n
		}
	}
	return other, true
}

// lookAtMain records on a standby the state of its main, for when the main can't be asked any more.
func (r *Replica) lookAtMain(ctx context.Context) {
	main, isPair := r.other()
	if !isPair {
		return
	}
	if info, ok := r.ask(ctx, cluster.Peer{ID: main.ID, Address: main.Address, Key: main.Key}); ok {
		told := &pairInfo{info, r.server.Now()}
		known := r.pair.known.Load()
		next := known.next(told)
		r.pair.told.Store(told)
		r.pair.known.Store(&next)
		if told.at.Sub(r.pair.wrote).Abs() >= recordEvery || known.InStep.IsZero() != next.InStep.IsZero() {
			r.writeMainRecord()
			r.pair.wrote = told.at
		}
	}
}

// writeMainRecord stores the state of the main, if this node is its standby.
func (r *Replica) writeMainRecord() {
	known := r.pair.known.Load()
	if known.Index == 0 {
		return
	}
	if err := known.write(r.server.Path(mainFile)); err != nil {
		r.server.Notices.Tell(slog.LevelWarn, "main", 1, "what is known of the main could not be written", "error", err)
	}
}

// promotion says what may be lost if this node of a pair goes on without the other one, and over how
// much time changes are lost that the other one acknowledged, if there were any. Any diverged node can be promoted too.
func (r *Replica) promotion(ctx context.Context) (cost string, over time.Duration, err error) {
	other, isPair := r.other()
	switch over := r.replacedBy.Load(); {
	case over == diverged && r.askOthers(ctx).Standing == standsRemoved:
		return "", 0, errRemovedPromotion
	case over == diverged:
		return divergedCost, 0, nil
	case over != nil:
		return "", 0, errors.New(over.String())
	}
	if !isPair {
		return "", 0, errors.New("only the standby of a main can be promoted; with more nodes, a majority continues automatically, and \"muster cluster recover\" is for when there is none any more")
	}
	info, gone := isGone(ctx, r.to(cluster.Peer{ID: other.ID, Address: other.Address, Key: other.Key}))
	if info.Diverged {
		return "", 0, errors.New(divergedText(other.Name, other.Kind, true))
	}
	if !gone && !info.Outdated {
		return "", 0, fmt.Errorf("node %s at %s answers, so nothing has to be lost: \"muster cluster transfer\" has the other node lead", other.Name, other.Address)
	}
	if over := r.laterEpoch(); over != nil { // the other node has said so while it was asked
		return "", 0, errors.New(over.String())
	}
	sure := fmt.Sprintf("Make sure that node %s is off, or cut off from all devices: until it hears of this node, it may serve too, and both count apart.", other.Name)
	if other.Kind == cluster.Standby {
		cost = "This node has everything that it acknowledged, unless it was restored from a snapshot: then start node " +
			other.Name + " and promote that one. If node " + other.Name + " was promoted too, it wins: " +
			"this node stops serving when it hears of that, and only its uses can be carried over. "
		return cost + sure, 0, nil
	}
	heard := time.Unix(0, r.pair.heard.Load()).UTC().Truncate(time.Second)
	if told := r.pair.told.Load(); told == nil || told.Alone {
		joined := int64(0)
		for _, n := range r.members.Load().Nodes {
			joined = max(joined, n.Joined)
		}
		lost, over := r.pair.known.Load().lost(other.Name, time.Unix(joined, 0), r.server.Decider.Stats.Index.Load(), r.server.Now())
		return lost + sure, over, nil
	}
	cost = fmt.Sprintf("Node %s was heard of last at %s. Everything that it acknowledged until then is here. ", other.Name, heard.Format(time.DateTime+" UTC"))
	patience := r.members.Load().Patience
	if patience == 0 {
		return cost + "It does not go on alone, so nothing is lost, unless somebody has changed that on it since. " + sure, 0, nil
	}
	cost += fmt.Sprintf("If it ran on, it went on alone %d s later: what it acknowledged since is lost. ", patience)
	over = max(0, r.server.Now().Sub(heard)-time.Duration(patience)*time.Second)
	return cost + sure, over.Truncate(time.Second), nil
}

// errPromoted is why the standby of a pair begins again as a cluster of one.
var errPromoted = errors.New("this node was promoted")

// Promote implements [admin.Cluster].
func (r *Replica) Promote(ctx context.Context, by string, lossMax time.Duration) (cost string, err error) {
	cost, over, err := r.promotion(ctx)
	if err == nil {
		err = ctx.Err() // the operator has gone before it was sure
	}
	if err == nil && over > lossMax {
		err = fmt.Errorf("nothing was changed: more may be lost than the %v that you accept. %s To go on all the same, accept more time, as with \"muster cluster promote --yes --loss %v\"", lossMax, cost, (over + 2*time.Minute).Truncate(time.Minute))
	}
	if err != nil {
		return "", err
	}
	r.with(func(m *cluster.Member) { m.Await(cluster.Await{}) }) // a main may wait for its standby now
	if err = r.note(func(f *clusterFile) { f.Alone, f.By, f.others, f.Diverged = true, by, others{}, false }); err == nil {
		r.server.Log.Warn("this node goes on alone", "cost", cost)
		beginAgain(r.config.Again, errPromoted)
	}
	return cost, err
}

// Wait implements [admin.Cluster].
func (r *Replica) Wait(edit admin.Edit, seconds int) error {
	if _, isPair := r.other(); !isPair || seconds < 0 {
		return errors.New("a main waits for its standby, for 0 seconds (without end) or more; \"muster cluster join --standby\" makes one")
	}
	now := r.members.Load().Await(r.file.ID)
	now.Ticks = cluster.Ticks(seconds)
	r.with(func(m *cluster.Member) { m.Await(now) }) // before the edit, which may wait for a standby that is gone
	return r.change(edit, func(m *cluster.Members, _ time.Time) ([]byte, error) {
		m.Patience = seconds
		return nil, nil
	})
}

// recordEpoch records in the audit that this node went on without others.
func (r *Replica) recordEpoch(ctx context.Context) error {
	by := r.pair.begun.Load()
	if by == nil || r.Admin == nil {
		return nil
	}
	err := r.Admin.RecordEpoch(ctx, *by, r.members.Load().Epoch)
	if err == nil {
		r.pair.begun.Store(nil)
	}
	return err
}

// recordRestores records in the audit and the ledger the backups that this node's directory was made of. The others
// got their state from it.
func (r *Replica) recordRestores(ctx context.Context) error {
	if r.restoresNoted || r.Admin == nil {
		return nil
	}
	err := r.Admin.RecordRestores(ctx, r.server.Restores())
	r.restoresNoted = err == nil
	return err
}

// mainFile has a standby's mainRecord, in the data directory.
const mainFile = "main.json"

// mainRecord is what a standby knows of its main. It is kept on disk: the standby may have been off when
// the main acknowledged changes, and when it was lost.
type mainRecord struct {
	// InStep is when this node last had everything that the main had acknowledged.
	InStep time.Time `json:"inStep"`
	Index  uint64    `json:"index"` // newest entry that the main has announced
}

// recordEvery is how often the record is written while the main is there.
const recordEvery = 10 * time.Second

func readMainRecord(path string) (m mainRecord, err error) {
	text, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return m, nil // it has just joined
	}
	if err == nil {
		err = json.Unmarshal(text, &m)
	}
	return m, err
}

// next is the record after the main has said how it is.
func (m mainRecord) next(told *pairInfo) mainRecord {
	if !told.Alone {
		m.InStep = told.at.UTC().Truncate(time.Second)
	}
	m.Index = told.Index
	return m
}

func (m mainRecord) write(path string) error {
	text, err := json.Marshal(m)
	if err != nil {
		return err
	}
	return storage.WriteFile(path, append(text, '\n'))
}

// lost says what is lost of a main that went on without this node, which joined at a time and has the
// entries up to one, and over how much time.
func (m mainRecord) lost(name string, joined time.Time, has uint64, now time.Time) (text string, over time.Duration) {
	if m.InStep.IsZero() {
		m.InStep = joined.UTC()
	}
	over = now.Sub(m.InStep).Truncate(time.Second)
	text = fmt.Sprintf("This node has everything that node %s acknowledged until %s. What node %s acknowledged since, in up to %v, is lost", name, m.InStep.Format(time.DateTime+" UTC"), name, over)
	if m.Index > has {
		text += fmt.Sprintf(": %d changes or more", m.Index-has)
	}
	return text + fmt.Sprintf(". If node %s runs again, \"muster cluster export\" there saves its reports. ", name), over
}
