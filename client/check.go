package client

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/http/httptrace"
	"slices"
	"sync"
	"time"

	"muster/internal/sdkspec/sentences"
	"muster/license"
	"muster/protocol"
)

// CheckOptions say what [Check] tests. Only the license key is required.
type CheckOptions struct {
	LicenseKey string
	// Use is what the application asks for. Fields that are left out fit any license, so the zero
	// value asks whether the project has any license with room.
	Use Use
	// Exact judges Use as a check-in does: an empty edition, for example, does not fit
	// a license that names one.
	Exact bool
	// Vendor, if it has keys, must have the one that signed the license.
	Vendor *license.KeyRing
	// UUID is the client UUID of a device, which may hold a seat already or be blocked. Zero: a new device.
	UUID license.UUID
	// User is as in [Options]. With one, the server is asked about this user instead of UUID.
	User string
	// OtherFacts leaves out whether a device license is for this machine: the application's SDK reads other facts.
	OtherFacts bool
	// HTTP is as in [Options].
	HTTP *http.Client
	// Timeout bounds the whole check, default 10 s.
	Timeout time.Duration
}

// Check tests each address of a license key step by step, and says which step fails and what helps.
// It takes no seat, counts no use and leaves no device on the server. A device license has one step, without a
// network; package client/spool also tests the application's directory.
//
// A failed step is no error. Errors are options that can't be read, and a ctx that was canceled.
func Check(ctx context.Context, o CheckOptions) (*Diagnosis, error) {
	key, alone, err := parseKey(o.LicenseKey)
	if err != nil {
		return nil, err
	}
	if err := errors.Join(o.Use.Check(), CheckUser(o.User)); err != nil {
		return nil, fmt.Errorf("client: %w", err)
	}
	if alone != nil {
		return checkAlone(alone, &o), nil
	}
	checks, err := newChecks(key, &o)
	if err != nil {
		return nil, err
	}
	timeout := cmp.Or(o.Timeout, attemptDefault)
	if end, ok := ctx.Deadline(); ok {
		timeout = min(timeout, time.Until(end))
	}
	together(ctx, timeout*2/3, checks, func(ctx context.Context, c *addressCheck) {
		if c.address.Transport != "udp" {
			c.byConnection(ctx)
		}
	})
	together(ctx, timeout/3, checks, func(ctx context.Context, c *addressCheck) {
		if c.address.Transport == "udp" {
			c.byDatagram(ctx, ticketFor(c.address, checks))
		} else if c.getsDatagrams() {
			c.result.Steps = append(c.result.Steps, c.datagramStep(ctx))
		}
	})
	if errors.Is(ctx.Err(), context.Canceled) {
		return nil, ctx.Err()
	}
	return diagnose(checks), nil
}

// addressCheck is the test of one address.
type addressCheck struct {
	options *CheckOptions
	key     license.LicenseKey
	address license.Address
	result  AddressResult
	ticket  Ticket // of its handshake
	peer    string // IP address and port of its connection
	decided bool   // the server said yes or no, so an application would ask no further address

	restricted bool // the project or its item serves only some names, and the check has named none
}

func newChecks(key license.LicenseKey, o *CheckOptions) (checks []*addressCheck, err error) {
	if err := checkFIPSMode(); err != nil {
		return nil, err
	}
	addresses, err := addressesOf(key)
	if err != nil {
		return nil, err
	}
	if o.User != "" {
		o.UUID = license.UUID(protocol.UserUUID(key.OrganizationID, o.User))
	}
	if o.UUID == (license.UUID{}) {
		rand.Read(o.UUID[:])
	}
	for _, a := range addresses {
		result := AddressResult{Address: a.String(), Standby: a.Standby}
		for _, name := range stepsOf[a.Transport] {
			result.Steps = append(result.Steps, Step{Name: name, Outcome: Skipped})
		}
		checks = append(checks, &addressCheck{options: o, key: key, address: a, result: result})
	}
	return checks, nil
}

// stepsOf are the steps of each transport.
var stepsOf = map[string][]StepName{
	"udp":   {StepLookup, StepUDP},
	"tcp":   {StepLookup, StepTCP, StepHandshake, StepProject, StepQuota},
	"http":  {StepLookup, StepTCP, StepHTTP, StepHandshake, StepProject, StepQuota},
	"https": {StepLookup, StepTCP, StepCertificate, StepHTTP, StepHandshake, StepProject, StepQuota},
}

// together runs all checks at once, so that a silent address takes no time from the others.
func together(ctx context.Context, limit time.Duration, all []*addressCheck, run func(context.Context, *addressCheck)) {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	var running sync.WaitGroup
	for _, c := range all {
		running.Go(func() { run(ctx, c) })
	}
	running.Wait()
}

func (c *addressCheck) step(name StepName) *Step {
	return &c.result.Steps[slices.IndexFunc(c.result.Steps, func(s Step) bool { return s.Name == name })]
}

func (c *addressCheck) note(name StepName, outcome Outcome, t text) {
	*c.step(name) = Step{Name: name, Outcome: outcome, What: t.what, Remedy: t.remedy}
}

func (c *addressCheck) pass(name StepName, what string) { c.note(name, Passed, text{what: what}) }

// passBefore notes that the steps on the way to one have passed.
func (c *addressCheck) passBefore(name StepName, way *route) {
	for _, s := range c.result.Steps {
		if s.Name == name {
			return
		}
		c.pass(s.Name, way.passed(s.Name))
	}
}

// byConnection takes the steps of a TCP or HTTP address.
func (c *addressCheck) byConnection(ctx context.Context) {
	way := newRoute(c.address)
	n, err := connect(httptrace.WithClientTrace(ctx, way.trace()), c.options.HTTP, c.address)
	if err != nil {
		c.stopped(way, err)
		return
	}
	defer n.Close()
	c.peer = n.RemoteAddr().String()
	if poster, ok := n.(*httpConn); ok {
		poster.trace = way.trace()
	}
	conn := newConn(n, c.address, Ticket{})
	release := conn.bound(ctx)
	// Without a client UUID, a refused handshake is not listed as a refused device.
	hello := &protocol.Hello{Project: c.key.ProjectID, Organization: c.key.OrganizationID, Password: c.key.Password}
	err = conn.handshake(c.address.HandshakeKey, hello)
	release()
	if failedHTTP(err) {
		c.stopped(way, err)
		return
	}
	c.passBefore(StepHandshake, way)
	if err != nil && CodeOf(err) == protocol.OK {
		c.note(StepHandshake, Failed, exchangeFault(err))
		return
	}
	c.pass(StepHandshake, "this is the server that the license key names")
	if c.ticket = conn.ticket; err != nil {
		c.refused(err)
		return
	}
	c.probe(ctx, conn)
}

// stopped notes an error on the way to the server.
func (c *addressCheck) stopped(way *route, err error) {
	at, t := way.fault(err)
	c.passBefore(at, way)
	c.note(at, Failed, t)
}

// probe asks how a check-in would be decided.
func (c *addressCheck) probe(ctx context.Context, conn *Conn) {
	use := c.options.Use.message()
	use.Partial = !c.options.Exact
	if c.options.Exact {
		c.options.Use.addProcessName(use)
	}
	r := &protocol.Request{Kind: protocol.KindProbe, ID: random32(), UUID: c.options.UUID, CheckIn: use}
	a, err := conn.ask(ctx, r)
	switch {
	case err != nil:
		c.refused(err)
	case a.Kind != protocol.KindVerdict:
		c.refused(ErrServerBusy)
	case a.Code != protocol.OK:
		c.refused(refusalOf(a, &c.options.Use))
	default:
		c.granted(a)
		c.restricted = use.Partial && len(use.Validation) == 0 && refusesOtherNames(ctx, conn, r)
	}
}

// refusesOtherNames repeats a probe that has left the validation value open, with a value that no project lists.
func refusesOtherNames(ctx context.Context, conn *Conn, r *protocol.Request) bool {
	r.ID++
	r.CheckIn.Validation = []byte(rand.Text())
	a, err := conn.ask(ctx, r)
	return err == nil && a.Code != protocol.OK
}

// refused notes why the server that made the handshake would give no license.
func (c *addressCheck) refused(err error) {
	refusal := (*Error)(nil)
	if !errors.As(err, &refusal) {
		c.note(StepProject, Failed, exchangeFault(err))
		return
	}
	at, t := StepProject, refusal.text()
	switch code := refusal.Code; {
	case code == protocol.LimitExceeded || code == protocol.MoreThanQuota:
		c.pass(StepProject, licensedBy(refusal.Item))
		at = StepQuota
	case code == protocol.NothingFits && refusal.Item == "":
		t = text{"the project has no license item", "have the operator import a license into it, or add an item to it"}
	}
	if refusal.Item != "" {
		t.what += ", item " + refusal.Item
	}
	t.what += fmt.Sprintf(" (error %d)", refusal.Code)
	c.note(at, Failed, t)
	c.step(at).Code, c.decided = refusal.Code, final(err)
}

func licensedBy(item string) string { return "the project has the license item " + item }

// granted notes that a check-in would succeed, if the application trusts the license.
func (c *addressCheck) granted(a *protocol.Answer) {
	c.decided = true
	what := licensedBy(string(a.ItemName))
	if ring := c.options.Vendor; ring != nil && len(ring.List()) > 0 {
		proof, err := license.ParseProof(a.Certificate)
		if err == nil {
			_, _, err = proof.Certificate.Verify(ring)
		}
		if err != nil {
			c.note(StepProject, Failed, text{
				fmt.Sprintf("%s, but the vendor key does not fit it: %v", what, err),
				"use the license key of a project with this vendor's license, or ask the vendor which key signed it",
			})
			return
		}
		what += ", signed by the vendor"
	}
	c.pass(StepProject, what)
	c.pass(StepQuota, "the item has room")
}

// ticketFor finds a ticket that the server at a datagram address knows.
func ticketFor(a license.Address, checks []*addressCheck) (found Ticket) {
	for _, c := range checks {
		if c.address.HandshakeKey == a.HandshakeKey && (found == Ticket{} || c.address.HostPort == a.HostPort) {
			found = cmp.Or(c.ticket, found)
		}
	}
	return found
}

// byDatagram takes the steps of a UDP address.
func (c *addressCheck) byDatagram(ctx context.Context, ticket Ticket) {
	way := newRoute(c.address)
	n, err := new(net.Dialer).DialContext(httptrace.WithClientTrace(ctx, way.trace()), "udp", c.address.HostPort)
	if err != nil {
		c.stopped(way, err)
		return
	}
	defer n.Close()
	c.passBefore(StepUDP, way)
	if ticket == (Ticket{}) {
		c.note(StepUDP, Skipped, text{what: "UDP can be tested only after this server has accepted the license key"})
		return
	}
	if err := pingOn(ctx, n, ticket); err != nil {
		c.stopped(way, err)
		return
	}
	c.pass(StepUDP, answersDatagrams)
}

const answersDatagrams = "the server answers datagrams"

func pingOn(ctx context.Context, socket net.Conn, ticket Ticket) error {
	p := &packets{net: socket, ticket: ticket}
	_, err := p.ask(ctx, &protocol.Request{Kind: protocol.KindPing, ID: random32()})
	return err
}

// getsDatagrams says that this is a working TCP address whose port gets the datagrams of applications too.
func (c *addressCheck) getsDatagrams() bool {
	_, named := udpAddressOf(c.address, c.key.Addresses)
	return c.address.Transport == "tcp" && !named && c.result.Failure() == nil
}

// datagramStep tests UDP at a TCP address. The step never fails, because TCP is enough.
func (c *addressCheck) datagramStep(ctx context.Context) Step {
	if c.pingPeer(ctx) == nil {
		return Step{Name: StepUDP, Outcome: Passed, What: answersDatagrams}
	}
	_, port, _ := net.SplitHostPort(c.peer)
	return Step{
		Name: StepUDP, Outcome: Skipped, What: "UDP port " + port + " does not answer, so applications use TCP",
		Remedy: "to save the server's CPU, open that port in the firewalls on the way",
	}
}

func (c *addressCheck) pingPeer(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, udpPatience)
	defer cancel()
	socket, err := new(net.Dialer).DialContext(ctx, "udp", c.peer)
	if err != nil {
		return err
	}
	defer socket.Close()
	return pingOn(ctx, socket, c.ticket)
}

// diagnose sums the checks up. As for an application, the first address that decides counts.
func diagnose(checks []*addressCheck) *Diagnosis {
	d := &Diagnosis{Summary: "No address of the license key leads to a server that serves."}
	first := slices.IndexFunc(checks, func(c *addressCheck) bool { return c.decided })
	failed := 0
	for _, c := range checks {
		if s := c.result.Failure(); s != nil && s.Code == protocol.NotServing && first >= 0 {
			s.Outcome, s.What, s.Remedy = Skipped, "another server serves now; that is normal for a standby or in a cluster", ""
		} else if s != nil {
			failed++
		}
		d.Addresses = append(d.Addresses, c.result)
	}
	if first < 0 {
		return d
	}
	failure := checks[first].result.Failure()
	switch d.OK = failure == nil; {
	case !d.OK:
		d.Summary = "The server is reached, but an application gets no license: " + failure.What + "."
	case failed > 0:
		d.Summary = fmt.Sprintf("Applications reach the server, but %d of %d addresses failed.", failed, len(checks))
	default:
		d.Summary = "Applications reach the server, and no step failed."
	}
	if d.OK && checks[first].restricted {
		d.Summary += " " + sentences.NameNotTested
	}
	return d
}
