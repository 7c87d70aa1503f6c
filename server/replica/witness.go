package replica

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"math"
	"net"
	"net/http"
	"sync"
	"sync/atomic"
	"time"

	"muster/engine/catalog"
	"muster/engine/decider"
	"muster/internal/build"
	"muster/internal/notices"
	"muster/server/parts"
	"muster/storage"
	"muster/storage/cluster"
	"muster/storage/raftlog"
)

// Witness is a node that votes and keeps the log of its cluster, has no state and serves
// no devices. [HA-2]
type Witness struct {
	Name    string
	Address string // host:port where the other nodes reach it
	// MetricsURL is that of the port for health and metrics, "" without one.
	MetricsURL string

	config      WitnessConfig
	log         *slog.Logger
	notices     *notices.Log
	http        *http.Server // nil without a port for metrics
	dir         *storage.Dir
	file        clusterFile
	keeps       *storage.Witness
	connections *cluster.Connections
	asked       *nodeListener
	began       time.Time
	renewed     time.Time   // when it has noted a further start
	purging     atomic.Bool // see nodeInfo

	asks chan func() error // what Run does for other goroutines; an error ends it
	quit chan struct{}     // closed when the witness closes

	mu     sync.Mutex
	member *cluster.Member // nil while a new log is begun
	failed chan error
}

// IsWitness says whether a data directory belongs to a witness.
func IsWitness(data string) bool {
	f, err := readClusterFile(data)
	return err == nil && f.Kind == cluster.Witness
}

// WitnessConfig is what a witness is opened with.
type WitnessConfig struct {
	Data         string // data directory
	Log          *slog.Logger
	SegmentBytes int64  // of its log; 0: the default
	DiskFloor    uint64 // bytes that should be free
	Metrics      string // host:port for health and metrics, "": none
	MetricsOpen  bool   // a witness knows no tokens, so it shows its metrics only with this
	// Free is how many bytes are free on the disk of the data directory; nil: what the file
	// system says.
	Free func() (uint64, error)
}

// OpenWitness opens a witness, which takes part in its cluster. Call Run, and then Close.
func OpenWitness(config WitnessConfig) (*Witness, error) {
	w := &Witness{config: config, began: time.Now(), renewed: time.Now(), failed: make(chan error, 1), asks: make(chan func() error), quit: make(chan struct{})}
	w.log, w.notices = w.config.Log, notices.New(w.config.Log)
	var err error
	if w.dir, err = storage.OpenDir(config.Data); err != nil {
		return nil, err
	}
	if w.file, err = readClusterFile(config.Data); err == nil && w.file.Over != nil {
		err = w.file.endedWitness()
	}
	if err == nil {
		err = w.file.begin(config.Data, w.log)
	}
	if err == nil {
		w.keeps, err = w.dir.OpenWitness(storage.Options{Log: w.log, SegmentBytes: config.SegmentBytes})
	}
	if err != nil {
		return nil, errors.Join(err, w.dir.Close())
	}
	w.Name, w.Address = w.file.Name, w.file.Address
	w.asked = newNodeListener()
	w.connections, err = cluster.Listen(cluster.ConnectionsConfig{
		Listen: w.file.Listen, Seed: w.file.Seed, Starts: w.file.Starts, Log: w.log, Level: uint8(catalog.OwnLevel), Admit: admitPeer,
		Met: readMet(config.Data, w.log), Meet: func(met map[cluster.Key]int64) { writeMet(config.Data, met, w.log) },
		Receive:  func(message []byte) { w.with(func(m *cluster.Member) { m.Receive(message) }) },
		Lost:     func(id uint64) { w.with(func(m *cluster.Member) { m.Lost(id) }) },
		Ended:    func(uint64) {}, // a full node takes over
		State:    w.takeBase,
		Admin:    func(_ cluster.Peer, c net.Conn) { w.asked.serve(c) },
		Join:     w.refuseJoin,
		Outdated: w.hearOutdated,
		Copy:     func(c cluster.Copy) { tellCopy(w.notices, fmt.Sprint(c.Node), c) },
		Needs:    w.needs,
	})
	if err == nil {
		w.connections.Know(w.file.Peers)
		err = w.takePart()
	}
	if err == nil {
		err = w.openMetrics()
	}
	if err != nil {
		return nil, errors.Join(err, w.Close())
	}
	w.asked.answer(w.routes())
	return w, nil
}

func (w *Witness) with(f func(*cluster.Member)) {
	w.mu.Lock()
	m := w.member
	w.mu.Unlock()
	if m != nil {
		f(m)
	}
}

// takePart begins to vote with the log that there is.
func (w *Witness) takePart() error {
	members, applied := w.known()
	m, err := cluster.NewMember(cluster.RaftConfig{
		ID: w.file.ID, Log: w.keeps.Log, Applied: applied, Group: members.Group, Witness: true,
		Send: w.connections.Send, SendState: w.sendState, Logger: w.log, Peers: w.connections.Peers,
		Outdated: func(bool) { w.noteState() }, WasOutdated: w.file.Outdated,
		Diverged: w.diverge, WasDiverged: w.file.Diverged,
	}, w.keeps)
	if err != nil {
		return err
	}
	w.mu.Lock()
	w.member = m
	w.mu.Unlock()
	go func() {
		m.Run()
		if err := m.Err(); err != nil {
			w.failed <- err
		}
	}()
	return nil
}

// known are the members as the log has them, and the last final entry.
func (w *Witness) known() (*cluster.Members, uint64) {
	data, index := w.keeps.Members()
	if data == nil {
		return &cluster.Members{}, 0
	}
	members, err := cluster.ParseMembers(data)
	if err != nil {
		w.log.Error("the cluster's nodes can't be read from the log", "error", err)
		return &cluster.Members{}, index
	}
	return members, index
}

// needs implements [cluster.ConnectionsConfig].Needs.
func (w *Witness) needs(id uint64, connected []uint64) bool {
	members, _ := w.known()
	return members.Needs(id, append(connected, w.file.ID))
}

// sendState is asked for when a node misses entries that the witness does not keep any more.
func (w *Witness) sendState(to uint64) {
	w.log.Error("a node misses changes that this witness does not keep any more: devices are served when another full node is back", "node", to)
	time.AfterFunc(sendAgain, func() {
		w.with(func(m *cluster.Member) {
			m.Ask(func(x *cluster.Raft) { x.StateSent(to, errors.New("a witness has none")) })
		})
	})
}

func (w *Witness) refuseJoin(_ cluster.Peer, c net.Conn) {
	defer c.Close()
	_ = json.NewEncoder(c).Encode(joinAnswer{Error: "this node is a witness, which can't take others in"}) // asked again if lost
}

// Run votes until ctx ends, or the log fails.
func (w *Witness) Run(ctx context.Context) error {
	tick := time.NewTicker(askEvery * maintainEvery)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			return nil
		case err := <-w.failed:
			return parts.BrokenError{Cause: err}
		case ask := <-w.asks:
			if err := ask(); err != nil {
				return err
			}
		case <-tick.C:
			if err := w.maintain(ctx); err != nil {
				return err
			}
		}
	}
}

// Close ends taking part.
func (w *Witness) Close() error {
	close(w.quit)
	metrics := w.closeMetrics()
	w.mu.Lock()
	m := w.member
	w.member = nil
	w.mu.Unlock()
	if m != nil {
		m.Close()
	}
	if w.connections != nil {
		w.asked.end()
		w.connections.Close()
	}
	return errors.Join(metrics, w.keeps.Close(), w.dir.Close())
}

// maintain learns where the other nodes are, and gives up what all of them have. An error ends the
// witness.
func (w *Witness) maintain(ctx context.Context) error {
	members, newest := w.known()
	if newest == 0 {
		return nil // it was not told yet
	}
	if newest >= w.file.At {
		w.file.takeAddress(members, w.log)
		w.file.others = others{members.Others(w.file.ID), newest}
	}
	below, answers := newest, 0
	for _, peer := range w.file.Peers {
		info, err := w.ask(ctx, peer)
		if err == nil {
			answers++
		}
		below = min(below, info.Index)
		if info.At > w.file.At { // this witness was away while nodes came and went
			w.file.others = info.others.without(w.file.ID)
		}
	}
	w.connections.Know(w.file.Peers)
	free, unknown := w.free()
	if unknown != nil {
		free = math.MaxInt64
	}
	if free < w.config.DiskFloor {
		w.log.Warn("the disk is nearly full: this witness keeps the newest changes only; a node that is away for long may need the other full node to come back", "free", free)
		below = newest
	}
	renews := time.Since(w.renewed) > cluster.RenewEvery
	if renews {
		w.file.Starts = w.file.Starts.Next(time.Now())
	}
	err := w.file.write(w.config.Data)
	if err == nil && renews {
		w.renewed = time.Now()
		w.connections.Renew(w.file.Starts)
	}
	step, purgeErr := w.keeps.Purge(int64(min(free, math.MaxInt64)))
	w.purging.Store(step == storage.PurgeEntry)
	if err = errors.Join(err, purgeErr, w.keeps.Release(below)); err != nil {
		w.log.Warn("the witness could not be brought up to date; it is tried again", "error", err)
	}
	if answers == 0 && !w.file.Diverged {
		return w.findStanding(ctx)
	}
	return nil
}

// ask asks a node how it is.
func (w *Witness) ask(ctx context.Context, peer cluster.Peer) (nodeInfo, error) {
	return ask(ctx, toNode(w.connections, peer))
}

func (w *Witness) free() (uint64, error) {
	if w.config.Free != nil {
		return w.config.Free()
	}
	return w.dir.Free()
}

// routes is what other nodes may ask.
func (w *Witness) routes() *http.ServeMux {
	mux := http.NewServeMux()
	mux.HandleFunc("GET "+infoPath, func(rw http.ResponseWriter, _ *http.Request) {
		members, index := w.known()
		free, _ := w.free()
		info := nodeInfo{
			Version: build.Version(), Level: catalog.OwnLevel, Started: w.began, Time: time.Now().UnixNano(), Index: index,
			DiskFree: free, DiskLow: free < w.config.DiskFloor, others: others{members.Others(0), index}, Unreached: w.connections.Unreached(),
			Purging: w.purging.Load(),
		}
		w.with(func(m *cluster.Member) {
			m.Ask(func(x *cluster.Raft) {
				info.takeState(x)
				info.First = w.keeps.Log.First()
			})
		})
		_ = json.NewEncoder(rw).Encode(info) // a peer that misses it asks again
	})
	mux.HandleFunc("POST "+overPath, w.serveOver)
	return mux
}

// logBase is what a witness gets in place of a state: where its log begins. It is JSON.
type logBase struct {
	LogTerm uint64 `json:"logTerm"` // in which the node was elected that sends it
	Index   uint64 `json:"index"`   // of the last final entry
	Term    uint64 `json:"term"`    // of that entry
	Members []byte `json:"members"`
}

// sendBase sends a witness where the log of this node ends, which leads.
func (r *Replica) sendBase(to io.Writer) error {
	var base logBase
	looked := make(chan struct{})
	r.server.Decider.Between(func(y *decider.Cycle) error {
		defer close(looked)
		base.Members = bytes.Clone(y.Core().Object(membersKey))
		r.with(func(m *cluster.Member) {
			m.Ask(func(x *cluster.Raft) {
				base.Index, base.Term = x.Final()
				if x.Leads() && y.Core().Index() >= base.Index { // else the members may be older; it is tried again
					base.LogTerm = x.Term()
				}
			})
		})
		return nil
	})
	select {
	case <-looked:
		if base.LogTerm == 0 {
			return cluster.ErrNotLeader
		}
		return json.NewEncoder(to).Encode(&base)
	case <-r.server.Decider.Done():
		return cluster.ErrNotLeader
	}
}

// takeBase begins the log again where another node says.
func (w *Witness) takeBase(from cluster.Peer, c net.Conn) {
	defer c.Close()
	answer, base := stateTaken, logBase{}
	err := c.SetDeadline(time.Now().Add(joinTime))
	if err == nil {
		err = json.NewDecoder(io.LimitReader(c, joinBytesMax)).Decode(&base)
	}
	if err == nil {
		err = w.mayGiveUp(from.ID, reignsOf(func() (nodeInfo, error) { return w.ask(context.Background(), from) }))
	}
	if err == nil {
		err = w.beginAt(&base)
	}
	if err != nil {
		answer = err.Error()
		w.log.Warn("this witness could not begin its log", "from", from.ID, "error", err)
	}
	_, _ = c.Write([]byte(answer))
}

func (w *Witness) beginAt(base *logBase) error {
	w.mu.Lock()
	m := w.member
	w.member = nil
	w.mu.Unlock()
	if m == nil {
		return errors.New("another log is being begun")
	}
	m.Close()
	own := w.keeps.Log.State()
	end, err := w.keeps.Log.End()
	if own.Term > base.LogTerm {
		err = fmt.Errorf("the log is of term %d, and this node knows of term %d", base.LogTerm, own.Term)
	} else if end.Term == base.LogTerm && end.Index > base.Index { // it was long under way
		err = fmt.Errorf("the log begins behind entry %d, and this node has entry %d of the same leader", base.Index, end.Index)
	}
	if err != nil {
		return errors.Join(err, w.takePart())
	}
	state := raftlog.State{Term: base.LogTerm}
	if own.Term == base.LogTerm {
		state.Vote = own.Vote
	}
	if err := w.keeps.Begin(state, base.Index, base.Term, base.Members); err != nil {
		w.failed <- err
		return err
	}
	members, _ := w.known()
	w.connections.Know(members.Others(w.file.ID))
	w.log.Info("this witness keeps the log of its cluster now", "index", base.Index)
	return w.takePart()
}
