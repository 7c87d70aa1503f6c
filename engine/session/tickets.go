package session

import (
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"muster/protocol"
)

// ticketEpoch is how long one ticket key makes new tickets.
const ticketEpoch = 24 * time.Hour

// ticketKey is one epoch's key. Session keys derive from it; when it is gone,
// so are the sessions, and keys that are found later do not open them.
type ticketKey struct {
	Epoch   uint32 `json:"epoch"`
	Created int64  `json:"created"` // unix seconds
	Key     []byte `json:"key"`     // 32 bytes

	prepared *protocol.TicketKey
}

func (k *ticketKey) prepare() { k.prepared = protocol.NewTicketKey((*[32]byte)(k.Key)) }

// TicketKeys are the keys of the present epoch and of those whose tickets still
// live. They survive a restart in a file, so that tickets do.
type TicketKeys struct {
	path string
	mu   sync.Mutex                  // one rotation at a time
	keys atomic.Pointer[[]ticketKey] // newest last
	save func(path string, data []byte) error
	// share gives new keys to the other nodes of a cluster; the one that leads makes them.
	share func(data []byte) error
}

// ErrNotLeader is what the function of [TicketKeys.Share] returns where another node makes
// the keys.
var ErrNotLeader = errors.New("another node of the cluster makes the ticket keys")

// OpenTicketKeys reads the key file, or makes it. save must replace the file atomically.
func OpenTicketKeys(path string, now time.Time, save func(string, []byte) error) (*TicketKeys, error) {
	t := &TicketKeys{path: path, save: save}
	data, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		data, err = []byte("[]"), nil
	}
	if err == nil {
		err = t.load(data)
	}
	if err != nil {
		return nil, fmt.Errorf("ticket keys %s: %w; remove the file to make new ones, devices then make a new handshake", path, err)
	}
	return t, t.RotateIfDue(now)
}

func (t *TicketKeys) load(data []byte) error {
	var keys []ticketKey
	if err := json.Unmarshal(data, &keys); err != nil {
		return err
	}
	if slices.ContainsFunc(keys, func(k ticketKey) bool { return len(k.Key) != 32 }) {
		return errors.New("a key is not 32 bytes long")
	}
	for i := range keys {
		keys[i].prepare()
	}
	t.keys.Store(&keys)
	return nil
}

// Share makes all nodes of a cluster use the same keys: share gives new ones to the others,
// and Take is called with what they have been given. [HA-4]
func (t *TicketKeys) Share(share func(data []byte) error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.share = share
}

// Data are the keys, for Take. They are secret.
func (t *TicketKeys) Data() ([]byte, error) { return json.MarshalIndent(*t.keys.Load(), "", " ") }

// Take takes over the keys of the cluster.
func (t *TicketKeys) Take(data []byte) error {
	if err := t.load(data); err != nil {
		return fmt.Errorf("ticket keys of the cluster: %w", err)
	}
	return t.save(t.path, data)
}

// RotateIfDue makes a new key when the newest is a day old, or from a day that the clock was wrongly set to, and forgets
// those whose tickets have all expired.
func (t *TicketKeys) RotateIfDue(now time.Time) error {
	keys := *t.keys.Load()
	if n := len(keys); n > 0 && now.Sub(time.Unix(keys[n-1].Created, 0)).Abs() < ticketEpoch {
		return nil
	}
	if _, err := t.Rotate(now, false); !errors.Is(err, ErrNotLeader) {
		return err
	}
	return nil
}

// Rotate makes a new key at once and returns its epoch. Tickets under the older
// keys are honoured until they expire, unless endSessions forgets those keys:
// then every device has to make a new handshake.
func (t *TicketKeys) Rotate(now time.Time, endSessions bool) (epoch uint32, err error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	old := *t.keys.Load()
	next := ticketKey{Epoch: 1, Created: now.Unix(), Key: make([]byte, 32)}
	if n := len(old); n > 0 {
		next.Epoch = old[n-1].Epoch + 1
	}
	rand.Read(next.Key)
	next.prepare()
	oldest := now.Add(-TicketLife - ticketEpoch).Unix()
	keys := slices.DeleteFunc(slices.Clone(old), func(k ticketKey) bool { return endSessions || k.Created < oldest })
	keys = append(keys, next)
	data, err := json.MarshalIndent(keys, "", " ")
	if err != nil {
		return 0, fmt.Errorf("ticket keys: %w", err)
	}
	if t.share != nil {
		err = t.share(data)
	}
	if err == nil {
		err = t.save(t.path, data)
	}
	if err != nil {
		return 0, fmt.Errorf("ticket keys: %w", err)
	}
	t.keys.Store(&keys)
	return next.Epoch, nil
}

// issue makes a ticket with its keys.
func (t *TicketKeys) issue(now time.Time, project, generation uint32) (protocol.Ticket, protocol.Keys) {
	keys := *t.keys.Load()
	newest := &keys[len(keys)-1]
	var random [8]byte
	rand.Read(random[:])
	key := newest.prepared
	ticket := key.MakeTicket(newest.Epoch, uint32(now.Add(TicketLife).Unix()), uint16(project), uint16(generation), random)
	return ticket, key.DeriveKeys(&ticket)
}

// live says that a ticket whose session is kept still counts: it has not expired,
// and its key was not forgotten.
func (t *TicketKeys) live(now int64, ticket *protocol.Ticket) bool {
	return int64(ticket.Expires()) > now && ticket.Epoch() >= (*t.keys.Load())[0].Epoch
}

// open derives the keys of a ticket that a client presents; ok is false when it
// has expired, its key is gone, or no server with that key made it: then it
// cost one derivation, and nothing was allocated.
func (t *TicketKeys) open(now int64, ticket *protocol.Ticket) (k protocol.Keys, ok bool) {
	key := t.keyOf(now, ticket)
	if key == nil || !key.Genuine(ticket) {
		return k, false
	}
	return key.DeriveKeys(ticket), true
}

// keyOf is the key of a ticket's epoch; nil when that is gone, or the ticket has expired.
func (t *TicketKeys) keyOf(now int64, ticket *protocol.Ticket) *protocol.TicketKey {
	if int64(ticket.Expires()) <= now {
		return nil
	}
	for _, key := range slices.Backward(*t.keys.Load()) {
		if key.Epoch == ticket.Epoch() {
			return key.prepared
		}
	}
	return nil
}

// newest is the key that makes new tickets.
func (t *TicketKeys) newest() []byte {
	keys := *t.keys.Load()
	return keys[len(keys)-1].Key
}
