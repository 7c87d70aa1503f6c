package client

import (
	"context"
	"crypto/sha256"
	"encoding/base64"
	"encoding/binary"
	"errors"
	"fmt"
	"strings"
	"time"

	"muster/internal/calendar"
	"muster/internal/machine"
	"muster/internal/sdkspec/timing"
	"muster/license"
	"muster/protocol"
)

// Use is what an application asks for at check-in [CLI-1].
type Use struct {
	Product    string            `json:"product"`
	Version    uint32            `json:"version"` // major version
	Edition    string            `json:"edition,omitempty"`
	Deployment string            `json:"deployment,omitempty"` // browser, mobile, server, desktop, embedded
	Modules    []string          `json:"modules,omitempty"`
	ChargeWay  license.ChargeWay `json:"chargeWay,omitempty"`  // 0: any
	Validation string            `json:"validation,omitempty"` // domain or application id; default: the process name [PRJ-5]
	Instances  uint32            `json:"instances,omitempty"`  // concurrent-instance only
	// Released is the day of the application's release, such as "2027-03-01". A license with updates until an
	// earlier day refuses it [OWN-1].
	Released string `json:"released,omitempty"`
}

// releasedDay is Released in days since 1970; 0: it is not stated, or no such day.
func (u *Use) releasedDay() uint32 {
	day, err := time.Parse(time.DateOnly, u.Released)
	if err != nil {
		return 0
	}
	return uint32(max(0, day.Unix()/calendar.DaySeconds))
}

// ErrUse means that what an application asks for can't be asked: a text is too long, or there
// are too many modules.
var ErrUse = errors.New("the application asks for something that no license can have")

// Check returns an [ErrUse] if no server would read the use.
func (u *Use) Check() error {
	texts := append([]string{u.Product, u.Edition, u.Deployment, u.Validation}, u.Modules...)
	for _, text := range texts {
		if len(text) > protocol.MaxString {
			return fmt.Errorf("%w: %.20q… has %d bytes, at most %d are allowed", ErrUse, text, len(text), protocol.MaxString)
		}
	}
	if len(u.Modules) > protocol.MaxModules {
		return fmt.Errorf("%w: %d modules, at most %d are allowed", ErrUse, len(u.Modules), protocol.MaxModules)
	}
	if u.Released != "" && u.releasedDay() == 0 {
		return fmt.Errorf("%w: released is %.20q, and no day such as 2027-03-01", ErrUse, u.Released)
	}
	return nil
}

// CheckIn asks for a grant and verifies it. A refusal is an *Error. A failed check-in stays in the queue only if it
// may have reached the server: the next call then sends it first.
func (c *Client) CheckIn(ctx context.Context, use Use) (*license.Grant, error) {
	return c.checkInOrDrop(ctx, use, Extras{})
}

// CheckInWith is [Client.CheckIn] with the extras of [Client.Await] or [Client.BorrowBy]. It is only for muster itself.
func (c *Client) CheckInWith(ctx context.Context, use Use, extras Extras) (*license.Grant, error) {
	if err := use.Check(); err != nil {
		return nil, fmt.Errorf("client: %w", err)
	}
	c.turn.Lock()
	defer c.turn.Unlock()
	if c.alone != nil {
		return c.checkInAlone(&use)
	}
	if extras.timeout > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, extras.timeout)
		defer cancel()
	}
	c.extras = extras
	defer func() { c.extras = Extras{} }()
	if err := c.askForGrant(ctx, &use); err != nil {
		c.planRetry(err)
		return nil, err
	}
	return c.grant, nil
}

// askForGrant checks in. A renewal that is refused by datagram is repeated on a connection: an item may serve only
// some networks, and behind a proxy the server may see another address for each transport.
func (c *Client) askForGrant(ctx context.Context, use *Use) error {
	checkIn := Change{Kind: protocol.KindCheckIn, Use: use}
	err := c.do(ctx, checkIn)
	refused := final(err) && len(c.state.Queue) == 0 // else the refusal is that of an earlier change
	if !refused || c.at.Transport != "udp" || !c.Valid() {
		return err
	}
	c.lostRenewals.rest(c.clock())
	return c.do(ctx, checkIn)
}

// message is the use as it travels.
func (u *Use) message() *protocol.CheckIn {
	in := &protocol.CheckIn{
		Product: []byte(u.Product), Version: u.Version, Edition: []byte(u.Edition),
		Deployment: []byte(u.Deployment), ChargeWay: uint8(u.ChargeWay),
		Validation: []byte(u.Validation), Instances: u.Instances, Released: u.releasedDay(),
	}
	for _, m := range u.Modules {
		in.Modules = append(in.Modules, []byte(m))
	}
	return in
}

// processName replaces a missing Validation, or is "". It is not stored, so a renamed program keeps its grant.
func (u *Use) processName() string {
	name := machine.ProcessName()
	if u.Validation != "" || u.Deployment == "browser" || u.Deployment == "mobile" || len(name) > protocol.MaxString {
		return ""
	}
	return strings.ToValidUTF8(name, "?")
}

func (u *Use) addProcessName(in *protocol.CheckIn) {
	if name := u.processName(); name != "" {
		in.Validation = []byte(name)
		in.Terms |= protocol.TermProcess
	}
}

func (c *Client) checkIn(use *Use) *protocol.CheckIn {
	in := use.message()
	in.BootClock = uint64(machine.BootClock().Milliseconds())
	in.DeviceKey, in.Position, in.Terms = c.state.DeviceKey, c.state.Position, c.options.Terms
	in.Terms |= protocol.TermExtended | protocol.TermRemaining | protocol.TermReasons
	use.addProcessName(in)
	c.extras.addTo(in)
	in.Machine, c.machineSent = protocol.MachineToBind(c.machine), true
	c.addLabel(in)
	if len(c.state.Proof) > 0 {
		in.KnownCert = license.ProofID(c.state.Proof)
	}
	return in
}

func (c *Client) takeGrant(a *protocol.Answer) error {
	proof := a.Certificate
	if len(proof) == 0 {
		proof = c.state.Proof
	}
	g, err := c.verify(proof, a.Grant)
	if err != nil {
		return err
	}
	c.state.Proof, c.state.Grant = proof, a.Grant
	c.holdGrant(g)
	return nil
}

// verify checks a grant against the embedded vendor keys alone, and that it is
// for what the application asked for [CLI-2].
func (c *Client) verify(proof, signed []byte) (*license.Grant, error) {
	if c.state.Use == nil {
		return nil, errors.New("client: a grant without a check-in that asked for it")
	}
	return verifyFor(proof, signed, c.state.UUID, c.state.Use, c.options.Vendor)
}

// verifyFor verifies a grant. An error for a release after the license's updates also has the code 125.
func verifyFor(proof, signed []byte, uuid license.UUID, use *Use, ring *license.KeyRing) (*license.Grant, error) {
	p, err := license.ParseProof(proof)
	if err != nil {
		return nil, err
	}
	g, err := p.Verify(signed, [16]byte(uuid), &license.Wanted{
		Product: use.Product, Version: use.Version, Edition: use.Edition, Deployment: use.Deployment,
		ChargeWay: use.ChargeWay, Modules: use.Modules, Released: use.releasedDay(),
	}, ring)
	if errors.Is(err, license.ErrUpdatesEnded) {
		err = &Error{Code: protocol.UpdatesEnded, cause: err}
	}
	return g, err
}

// ShareDeviceKey takes over the device key that another application of this device was
// given, unless the client has one.
func (c *Client) ShareDeviceKey(key uint64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.state.DeviceKey == 0 && key != 0 {
		c.state.DeviceKey, c.unkept = key, true
	}
}

// ShareGrant takes over the grant that another client of this device was given for an application
// like this one, with what belongs to it. Without a grant in the state, this client has none either.
func (c *Client) ShareGrant(from State) error {
	c.turn.Lock()
	defer c.turn.Unlock()
	if err := c.shareGrant(&from); err != nil {
		return err
	}
	return c.store()
}

func (c *Client) shareGrant(from *State) (err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	var g *license.Grant
	use := c.state.Use
	if c.state.Use = from.Use; len(from.Grant) > 0 {
		if g, err = c.verify(from.Proof, from.Grant); err != nil {
			c.state.Use = use
			return err
		}
	}
	s := &c.state
	s.Grant, s.Proof, s.Credit, s.Position, s.DeviceKey = from.Grant, from.Proof, from.Credit, from.Position, from.DeviceKey
	s.LabelMark, s.Labelled, s.Revoked = from.LabelMark, from.Labelled, from.Revoked && g == nil
	s.Freed, s.AnswerTime, c.seatKept = from.Freed && g == nil, from.AnswerTime, false
	c.grant, c.renewAt, c.unkept, c.labelSent, c.machineSent = nil, time.Time{}, true, true, true
	if c.freed = false; g != nil {
		c.holdGrant(g)
		c.time.atLeast(uint64(g.Issued) * 1000)
	}
	return nil
}

// Valid says whether the application may work under the last grant now, without asking the server.
// See also [Client.Elsewhere].
func (c *Client) Valid() bool {
	g := c.Grant()
	return g != nil && c.Now().Unix() < g.ActiveUntil && !c.Elsewhere()
}

// Count is one line of usage.
type Count struct {
	Module string // a module of the grant; empty: none in particular
	Count  uint32
	At     time.Time // when it was used; zero: now
}

// Report counts usage under the last grant [CLI-3]. It returns once the server
// has it durably. After an error that is no refusal the report stays in the
// queue, which is part of State: the next call sends it first, and it counts once.
func (c *Client) Report(ctx context.Context, counts ...Count) error {
	c.turn.Lock()
	defer c.turn.Unlock()
	lines, err := c.lines(counts)
	if err != nil {
		return err
	}
	return c.do(ctx, Change{Kind: protocol.KindReport, Item: c.grant.Item, Lines: lines})
}

// ReportForReceipt counts usage as Report does. It returns the server's signed receipt, a line
// of text that the vendor can hold the server's usage statements to [LEDG-4]. It is empty if the
// report had to be sent again.
func (c *Client) ReportForReceipt(ctx context.Context, counts ...Count) (receipt string, err error) {
	c.turn.Lock()
	defer c.turn.Unlock()
	lines, err := c.lines(counts)
	if err != nil {
		return "", err
	}
	c.receipt = nil
	err = c.do(ctx, Change{Kind: protocol.KindReport, Item: c.grant.Item, Lines: lines, receipt: true})
	return base64.StdEncoding.EncodeToString(c.receipt), err
}

// ReportLines counts usage as Report does, by the server's own numbers: item and
// modules as they are in the grant under which it was used, slots by the clock
// of [Client.Now]. It is for applications that store usage themselves, as client/spool does.
// At most [protocol.MaxReportLines] lines, each of at most [protocol.MaxLineCount].
func (c *Client) ReportLines(ctx context.Context, item uint32, lines []protocol.Line) error {
	c.turn.Lock()
	defer c.turn.Unlock()
	return c.do(ctx, Change{Kind: protocol.KindReport, Item: item, Lines: lines})
}

func (c *Client) lines(counts []Count) ([]protocol.Line, error) {
	if c.grant == nil {
		return nil, fmt.Errorf("client: %w", ErrNoGrant)
	}
	if len(counts) > protocol.MaxReportLines {
		return nil, fmt.Errorf("client: %d counts in one report, at most %d are allowed", len(counts), protocol.MaxReportLines)
	}
	lines := make([]protocol.Line, 0, len(counts))
	for _, n := range counts {
		if n.Count > protocol.MaxLineCount {
			return nil, fmt.Errorf("client: a count of %d: %w", n.Count, ErrCount)
		}
		at := n.At
		if at.IsZero() {
			at = c.Now()
		}
		module, ok := c.grant.ModuleOrdinal(n.Module)
		if !ok {
			return nil, fmt.Errorf("client: %w: %q", ErrNoModule, n.Module)
		}
		lines = append(lines, protocol.Line{Slot: uint32(at.Unix() / protocol.SlotSeconds), Module: module, Count: n.Count})
	}
	return lines, nil
}

// Flush sends what is still queued.
func (c *Client) Flush(ctx context.Context) error {
	c.turn.Lock()
	defer c.turn.Unlock()
	return c.flush(ctx)
}

// Release gives the seat back [CLI-6]. The grant ends then. While no server answers it fails, and the
// grant stays. See also [Client.SeatKept].
func (c *Client) Release(ctx context.Context) error {
	c.turn.Lock()
	defer c.turn.Unlock()
	if c.alone != nil {
		return fmt.Errorf("client: there is no seat to give back: %w", ErrNoServer)
	}
	if c.grant == nil {
		return nil
	}
	if _, err := c.exchange(ctx, &protocol.Request{Kind: protocol.KindPing}); err != nil {
		return err
	}
	return c.release(ctx, 0)
}

// ReleaseWith is [Client.Release] with terms, for a caller that has just reached the server, as client/spool does.
// The grant ends also if no server answers: the release then waits in the queue.
func (c *Client) ReleaseWith(ctx context.Context, terms protocol.Terms) error {
	c.turn.Lock()
	defer c.turn.Unlock()
	if c.grant == nil || c.alone != nil {
		return nil
	}
	return c.release(ctx, terms)
}

func (c *Client) release(ctx context.Context, terms protocol.Terms) error {
	item := c.grant.Item
	c.forgetGrant()
	return c.do(ctx, Change{Kind: protocol.KindRelease, Item: item, Terms: terms})
}

// MarkSeatFreed tells the client that the operator has freed the seat of its grant, as another client of
// this device was told. If the next check-in is refused, the grant ends as after a release [DEV-4].
// It is only for muster itself.
func (c *Client) MarkSeatFreed() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.freed, c.renewAt = true, time.Time{}
}

// forgetGrant comes before the release goes out: a process that is killed then
// does not find the grant again.
func (c *Client) forgetGrant() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.grant, c.state.Grant, c.renewAt = nil, nil, time.Time{}
}

// RenewAt says when to check in again, by the clock of [Client.Now]: a moment late in the grant, another one on every
// device, so that a fleet does not come all at once [GRANT-1]. A grant of more than 3 minutes has at least 150 seconds
// left then [SEAT-4]. The moment stays the same until the next grant, over runs of the application too. Only if a
// renewal gets no answer in the grant's last minutes, it moves to the next try.
//
// For a borrowed grant it is in the last 5 minutes. Where the quota starts again, it
// is in the first 10 minutes of the next month at the latest. It is the zero time, so at once:
//   - when there is no grant, or it belongs to another project than the license key, or for
//     another machine;
//   - when a report was told that the operator freed the seat [DEV-4];
//   - when nothing more is set aside for the device [SCAN-4];
//   - once in a run, when something of this machine has changed, or when the server wants
//     the device's label: grants may last for months.
func (c *Client) RenewAt() time.Time {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.elsewhere() || c.alone == nil && c.grant != nil && c.grant.Credit > 0 && c.state.Credit.Uses == 0 {
		return time.Time{}
	}
	if c.alone == nil && c.grant != nil && time.Unix(c.grant.Issued, 0).Sub(c.time.now()) > serverClockBack {
		return time.Time{} // the server's clock was ahead
	}
	return c.renewAt
}

// Credit is that of the state.
func (c *Client) Credit() Credit {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.state.Credit
}

// Remaining is that of the state, or zero if it is outdated.
func (c *Client) Remaining() Remaining {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.grant != nil && c.state.Remaining.Outdated(c.grant, c.Now()) {
		return Remaining{}
	}
	return c.state.Remaining
}

// Outdated says whether the quota of a grant may have started again since the server gave this figure [PER-1].
func (r Remaining) Outdated(g *license.Grant, now time.Time) bool {
	first, ok := nextStart(g, time.UnixMilli(r.At))
	return ok && !now.Before(first)
}

// nextStart is the first moment after a time at which the quota of a grant may start again. A grant does not name
// the month in which a year begins, so that is the first of any month before the expiry [PER-2].
func nextStart(g *license.Grant, after time.Time) (first time.Time, ok bool) {
	year, month, _ := after.UTC().Date()
	first = time.Date(year, month+1, 1, 0, 0, 0, 0, time.UTC)
	return first, g.Every != 0 && (g.Expires == 0 || first.Unix() < g.Expires)
}

// renewalWindow is when a grant is renewed: from its middle, or earlier, until only the margin for an outage is left.
// A grant that is too short for that leaves the time of an exchange, but no more than a quarter.
func renewalWindow(g *license.Grant, exchange time.Duration) (from time.Time, room time.Duration) {
	issued, end := time.Unix(g.Issued, 0), time.Unix(g.ActiveUntil, 0)
	life := end.Sub(issued)
	if life <= timing.RenewalLead {
		return issued.Add(life / 2), life/2 - min(exchange, life/4)
	}
	lead := max(life/2, timing.RenewalLead)
	if g.Flags&license.GrantBorrowed != 0 {
		lead = min(lead, timing.LoanRenewal)
	}
	return issued.Add(life - lead), lead - timing.RenewalMargin
}

// renewal draws the moment. The draw is a hash of the signed grant, which no two devices have in common
// and which is kept with the grant.
func renewal(g *license.Grant, signed []byte, exchange time.Duration) time.Time {
	from, room := renewalWindow(g, exchange)
	if room <= 0 {
		return time.Unix(g.ActiveUntil, 0)
	}
	sum := sha256.Sum256(signed)
	draw := binary.BigEndian.Uint64(sum[:])
	at := from.Add(time.Duration(draw % uint64(room))).Truncate(time.Millisecond) // as the clock
	first, ok := nextStart(g, time.Unix(g.Issued, 0))
	early := first.Add(time.Duration(draw % uint64(timing.PeriodSpread)))
	if ok && early.Before(at) && g.Flags&license.GrantBorrowed == 0 {
		return early
	}
	return at
}

// planRetry moves a renewal that got no answer to its next try, if the next slot could be too late.
func (c *Client) planRetry(err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	now := c.time.now()
	if final(err) || c.grant == nil || c.renewAt.IsZero() || now.Before(c.renewAt) {
		return
	}
	left := time.Unix(c.grant.ActiveUntil, 0).Sub(now)
	if left > 0 && left < 2*timing.RetryMax {
		c.renewAt = now.Add(min(left, timing.RetryLimit(left))).Truncate(time.Millisecond) // as the clock
	}
}

// holdGrant goes by a verified grant, that of the state.
func (c *Client) holdGrant(g *license.Grant) {
	c.grant, c.renewAt = g, renewal(g, c.state.Grant, c.options.Timeout)
	c.findParts(g)
	moved := c.key.ProjectID != "" && c.key.ProjectID != g.Project
	known := protocol.MachineToBind(c.machine)
	changed := g.Machine != 0 && known != 0 && g.Machine != known && !c.machineSent // a new network card: the next one must not make two
	if moved || g.Flags&license.GrantBorrowed == 0 && (changed || c.labelDue() && !c.labelSent) {
		c.renewAt = time.Time{}
	}
}

// restoreGrant takes up the grant of a former run, which must still verify.
func (c *Client) restoreGrant() error {
	g, err := c.verify(c.state.Proof, c.state.Grant)
	if err != nil {
		return err
	}
	c.holdGrant(g)
	issued := uint64(g.Issued) * 1000
	if !c.state.Roams {
		issued = since(issued, g.BootClock, c.time.bootNow())
	}
	c.time.atLeast(issued)
	return nil
}
