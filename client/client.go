package client

import (
	"context"
	"crypto/rand"
	"encoding/binary"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"muster/internal/machine"
	"muster/internal/sdkspec/timing"
	"muster/license"
	"muster/protocol"
)

// Options are what a client is made with.
type Options struct {
	// LicenseKey is the string the operator gave [PRJ-3], or a device license [ALONE-1]. With that, the client
	// contacts no server: CheckIn verifies it, and reports go nowhere.
	LicenseKey string
	// Vendor are the vendor's public keys, embedded in the application: grants
	// are verified against nothing else [CLI-2].
	Vendor *license.KeyRing
	// Label is what people call the device, such as its host name; "" is none, and takes away
	// one that was sent before. At most [protocol.LabelMax] bytes, without control characters.
	// It can be personal data: it goes only to a server whose operator has allowed that.
	Label string
	// User is the person who works with the application; "" is none. The seat then belongs to this name, on any
	// machine, and the label is "user@label" [USER-1]. Under a device license it has no effect.
	//
	// Keep a State for each user. With one that was kept for another user or for none, the client begins without
	// a grant; New returns [ErrWaits] while reports wait in it.
	User string
	// State is where a former client of this device left off; the zero value is
	// a new device.
	State State
	// Keep, if set, stores the state durably, so that a process which is killed at
	// any moment goes on from what was kept last. It is called before a change goes
	// out with a number that was not kept yet, and when an answer has changed the
	// state. After an error of Keep nothing goes out. It may read the client, but
	// not call what talks to the server. Package client/spool does all that.
	Keep func(State) error
	// Timeout bounds one exchange, default 10 s: a change and its answer, over all
	// addresses of the license key and the waits between them. Near a grant's end, it is at most the default.
	Timeout time.Duration
	// Terms are those of a license that this application holds to by itself. An application
	// with [protocol.TermCredit] uses nothing beyond [State].Credit, as client/spool does.
	Terms protocol.Terms
	// Machine are the facts of this machine; zero: they are read. A server gets 16 bits of a
	// hash of each, so that grants can hold on one machine [CLI-13].
	Machine machine.Facts
	// HTTP posts to https and http addresses; nil: [http.DefaultClient], which goes by the
	// system's certificates and the environment's proxies. An [http.Transport] is cloned for each connection.
	HTTP *http.Client
	// Exchange, if set, carries one request and brings its answer, over a transport
	// of the application's own instead of the addresses of the license key. It may
	// send a request several times. An error means that none of them was answered.
	Exchange func(context.Context, *protocol.Request) (*protocol.Answer, error)
	// Answered, if set, is called with each answer to a report, and with the report's item. It must not
	// call the client.
	Answered func(item uint32, a *protocol.Answer)
	// Decided is like Answered, for all kinds of changes.
	Decided func(ch Change, a *protocol.Answer)
	// Wanted, if set, says whether a check-in that waits in State may still take a seat. It is only for muster itself.
	Wanted func(*Use) bool
}

// State is what a device must keep between runs: losing it makes it a second
// stream of the same client UUID, using it twice at once is what clone
// detection finds [CLI-5].
type State struct {
	UUID   license.UUID `json:"uuid"`
	Stream uint32       `json:"stream"`
	Token  uint64       `json:"token"`
	Seq    uint32       `json:"seq"` // last one the server has taken
	// User is that of the options, if UUID is a user's. Device is then the client UUID without a user.
	User   string       `json:"user,omitempty"`
	Device license.UUID `json:"device,omitzero"`
	// DeviceKey proves new streams to be of this device. The device's applications
	// share it, and it is secret [CLI-10].
	DeviceKey uint64 `json:"deviceKey,omitempty"`
	// Position is the position in the server's ledger that came with the newest grant. The next check-in
	// shows it, so that a server which was put back to an older copy learns of it [LEDG-3].
	Position []byte `json:"position,omitempty"`
	// LabelMark came with the newest grant or refusal: the mark of the label that the server has, 0 if
	// it wants none. See [protocol.LabelMark].
	LabelMark uint32 `json:"labelMark,omitempty"`
	// Labelled says that the server has the label of this application.
	Labelled bool   `json:"labelled,omitempty"`
	Use      *Use   `json:"use,omitempty"`
	Credit   Credit `json:"credit,omitzero"`
	// Remaining is what the server said last of the quota.
	Remaining Remaining `json:"remaining,omitzero"`
	Proof     []byte    `json:"proof,omitempty"`
	Grant     []byte    `json:"grant,omitempty"` // signed; see Client.Grant
	Queue     []Change  `json:"queue,omitempty"` // not answered yet
	// Revoked says that a new revision of the license has ended the last grant.
	Revoked bool `json:"revoked,omitempty"`
	// Freed says that the last grant has ended because its seat was freed [SEAT-2].
	Freed bool `json:"freed,omitempty"`
	// Clock is the latest time that the server ever said, unix milliseconds: the device's
	// clock does not go back behind it. Times say how much has passed since.
	Clock uint64 `json:"clock,omitempty"`
	// Reached is the address that answered last, with its transport: a program that runs for a
	// moment begins there.
	Reached string `json:"reached,omitempty"`
	// AnswerTime is how long the last answer on a connection took.
	AnswerTime time.Duration `json:"answerTime,omitempty"`
	Times
}

// Credit is how much of an item may be used before it is reported: what the server has set
// aside for this application, as of its newest answer. Changes in State.Queue are not taken
// from it yet. Only a grant with a Credit has one [SCAN-4].
type Credit struct {
	Item uint32 `json:"item"`
	Uses uint32 `json:"uses"`
}

// Remaining is how many uses of an item's quota were left at the server's newest answer [VAL-1]. Changes in
// State.Queue are not taken from it yet. It is zero for seats.
type Remaining struct {
	Item uint32 `json:"item"`
	Uses uint64 `json:"uses"`
	At   int64  `json:"at"` // unix milliseconds
}

// Client is one application on one device. Its methods may be called from any
// goroutine. Those that talk to the server take turns; Valid, Grant, Now, RenewAt
// and State never wait for the network.
type Client struct {
	options Options
	key     license.LicenseKey
	alone   *license.DeviceLicense // in the place of key
	// addresses of the key, in the order in which they are tried
	addresses []license.Address
	time      *deviceClock
	hurry     atomic.Bool

	// mu guards what State, Grant and RenewAt read. Writers hold turn and mu, so the holder of turn reads
	// without mu.
	mu      sync.Mutex
	state   State
	grant   *license.Grant
	renewAt time.Time
	machine uint64 // mark of this machine
	freed   bool   // see MarkSeatFreed

	seatKept bool // see SeatKept; mu guards it

	// turn is held while a call talks to the server. It guards all that follows.
	turn      sync.Mutex
	unkept    bool // the state has changed since Options.Keep had it
	conn      *Conn
	home      license.Address // of conn, also after it was hung up; zero after a failure there
	roundTrip time.Duration   // of the last answer there on a connection
	back      wayBack
	idle      *time.Timer     // hangs up conn
	linger    time.Duration   // how long conn stays open after an exchange
	path      *path           // of datagrams, or nil
	at        license.Address // the server that answered last
	mainTried time.Time       // for the last time
	hidden    string          // host:port of a leader that did not answer, see askLeader
	hiddenAt  time.Time       // when
	ticket    Ticket
	// ticketRenewal is when to replace the ticket, by clock.
	ticketRenewal time.Time
	nextID        uint32
	receipt       []byte // of the report that was counted last, if it asked for one
	labelSent     bool   // in this run
	machineSent   bool   // the same
	labelAsked    bool   // by a refusal, in the call under way
	unwritten     uint32 // tag of a check-in that has never left the machine, or 0
	extras        Extras // of the check-in under way

	// Failed datagrams of each kind. They outlast a path.
	lostPings, lostReports, lostRenewals losses

	// Tests put their own in their place.
	clock func() time.Time
	sleep func(context.Context, time.Duration) error
}

// New makes a client. It does not connect yet. A State without UUID gets a
// random one [CLI-4]; read it back with State and keep it.
func New(o Options) (*Client, error) {
	key, alone, err := parseKey(o.LicenseKey)
	if err != nil {
		return nil, err
	}
	addresses, err := addressesOf(key)
	if err != nil && alone == nil {
		return nil, err
	}
	if alone == nil && o.Exchange == nil {
		if err := checkFIPSMode(); err != nil {
			return nil, err
		}
	}
	if o.Vendor.Empty() {
		return nil, errors.New("client: no vendor key: embed the vendor's public key in the application")
	}
	if err := errors.Join(protocol.CheckLabel(o.Label), CheckUser(o.User)); err != nil {
		return nil, fmt.Errorf("client: %w", err)
	}
	if alone != nil {
		o.User = ""
	}
	if o.State, err = o.State.forUser(key.OrganizationID, o.User); err != nil {
		return nil, err
	}
	if o.Timeout == 0 {
		o.Timeout = timing.CallTimeout
	}
	c := &Client{
		options: o, key: key, alone: alone, addresses: addresses, state: o.State, nextID: random32(), linger: linger,
		clock: time.Now, sleep: sleep, time: newDeviceClock(o.State.times(), time.Now, machine.BootClock, machine.Start()),
	}
	if c.state.UUID == (license.UUID{}) {
		rand.Read(c.state.UUID[:])
	}
	if c.options.Machine == (machine.Facts{}) {
		c.options.Machine = machine.Application()
	}
	c.keepHardBound()
	c.markMachine()
	if len(c.state.Grant) > 0 && alone == nil {
		if err := c.restoreGrant(); err != nil {
			return nil, fmt.Errorf("client: the grant in the kept state: %w", err)
		}
	}
	return c, nil
}

// Hurry makes requests fail where no server answers, instead of trying again until their time is
// over. It is for the last ones of a program, which should not take longer because it is offline.
func (c *Client) Hurry() { c.hurry.Store(true) }

// Relax ends [Client.Hurry], for a program that goes on after all.
func (c *Client) Relax() { c.hurry.Store(false) }

func random32() uint32 {
	var b [4]byte
	rand.Read(b[:])
	return binary.LittleEndian.Uint32(b[:])
}

// State is what to keep until the next run. While a call is under way it is as
// good to go on from: a change that may have been sent has its number in it.
func (c *Client) State() State {
	c.mu.Lock()
	defer c.mu.Unlock()
	s := c.state
	s.Queue, s.Times = slices.Clone(s.Queue), c.time.state()
	s.Clock = s.Heard
	return s
}

// ErrNotKept means that Options.Keep failed: nothing went out that was not kept.
var ErrNotKept = errors.New("client: the state was not kept")

// store saves the state, if it has changed. The caller has the turn.
func (c *Client) store() error {
	if c.options.Keep == nil || !c.unkept {
		return nil
	}
	if err := c.options.Keep(c.State()); err != nil {
		return fmt.Errorf("%w: %w", ErrNotKept, err)
	}
	c.unkept = false
	return nil
}

// Grant is the last verified grant, nil before the first. It is valid until
// its ActiveUntil, connected or not.
func (c *Client) Grant() *license.Grant {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.grant
}

// Now is the server's clock as far as the device can tell: the server's time at
// the last contact, carried on by the device's boot clock.
func (c *Client) Now() time.Time { return c.time.now() }

// Times are what the next run has to know of the clock, as in [Client.State].
func (c *Client) Times() Times { return c.time.state() }

// NotBefore tells the client that a time has come, such as that of usage which was
// recorded: its clock does not go back behind it [CLI-11].
func (c *Client) NotBefore(t time.Time) { c.time.atLeast(uint64(max(0, t.UnixMilli()))) }

// Close closes the connection and the socket for datagrams. The grant stays of use.
func (c *Client) Close() error {
	c.turn.Lock()
	defer c.turn.Unlock()
	return c.disconnect()
}

// disconnect closes all sockets. The next request begins at the first address.
func (c *Client) disconnect() error {
	c.cancelHangUp()
	c.back.stop()
	c.closePath()
	c.home = license.Address{}
	return c.drop()
}

func (c *Client) drop() error {
	if c.conn == nil {
		return nil
	}
	err := c.conn.Close()
	c.conn = nil
	return err
}

// ErrWaits means that changes wait whose answer is not known yet.
var ErrWaits = errors.New("client: changes wait for the server's answer: send them first")

// StartOver makes this client another device, for a copy that was refused as a clone
// [CLI-5]: it has another client UUID, and neither grant nor stream until it checks in.
// What was counted stays with the device that it was, so nothing may wait: [ErrWaits].
func (c *Client) StartOver(uuid license.UUID) error {
	c.turn.Lock()
	defer c.turn.Unlock()
	if len(c.state.Queue) > 0 {
		return ErrWaits
	}
	err := c.disconnect()
	c.mu.Lock()
	c.state, c.grant, c.renewAt, c.unkept = State{UUID: uuid}, nil, time.Time{}, true
	c.markMachine()
	c.mu.Unlock()
	c.ticket, c.ticketRenewal = Ticket{}, time.Time{}
	return errors.Join(err, c.store())
}

// Ping asks the server for its time and sets the client's clock by it.
func (c *Client) Ping(ctx context.Context) (time.Time, error) {
	c.turn.Lock()
	defer c.turn.Unlock()
	a, err := c.exchange(ctx, &protocol.Request{Kind: protocol.KindPing})
	if err != nil {
		return time.Time{}, err
	}
	return time.UnixMilli(int64(a.Time)), nil
}
