package judge

import (
	"cmp"
	"context"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"testing/synctest"
	"time"

	"muster/client"
	"muster/client/spool"
	"muster/license"
	"muster/protocol"
)

// device is a machine with one directory for all its programs.
type device struct {
	name, project    string
	address          netip.Addr
	disk             *disk
	disks            map[string]*disk // of a user, by machine
	uuid             license.UUID
	offline, blocked bool
	heard            contact
	programs         []*program
	borrowers        map[string]bool // the modules that have ever borrowed
	resends          bool
	wasOffline       bool // so its programs may not wait for the server at their end [APP-4]
}

func (d *device) forgetLoans() {
	for _, p := range d.programs {
		p.borrowed = nil
	}
}

type program struct {
	*device
	title   string
	machine string
	disk    *disk
	key     string // a device license, in place of the project's key
	use     client.Use
	app     *spool.App // nil while it does not run

	grant     *license.Grant // under which it said last that it may work
	borrowed  *license.Grant // that it asked for, and has not returned
	ending    bool           // by a revision; the SDK takes a second to learn that from another program
	released  bool
	request   protocol.CheckIn // its last one
	answer    protocol.Answer  // to that check-in
	refusals  int
	queued    time.Time // when it was last told a position
	queuedFor client.Use
	reported  bool // in the present event
	waits     bool
	waiting   sync.WaitGroup
	endWait   context.CancelFunc
}

func (p *program) String() string { return p.name + " " + p.title }

func (p *program) worksOn(it *item) bool {
	return p.grant != nil && p.grant.ItemID == it.id && time.Now().Unix() < p.grant.ActiveUntil
}

func (p *program) withoutContact() bool {
	return p.grant.Flags&(license.GrantBorrowed|license.GrantDeviceLicense) != 0
}

func useOf(title string) client.Use {
	use := client.Use{
		Product: "CAD", Version: 3, Edition: "pro", Deployment: "server", Modules: []string{"core"},
		Validation: "shop.example.com", Released: "2027-01-15",
	}
	if strings.HasPrefix(title, "viewer") {
		use.Version, use.Modules, use.Released = 4, []string{"ocr"}, "2027-03-01"
	}
	if strings.HasPrefix(title, "base") {
		use.Modules, use.Released = nil, ""
	}
	return use
}

func (d *device) program(title string) *program {
	if i := slices.IndexFunc(d.programs, func(p *program) bool { return p.title == title }); i >= 0 {
		return d.programs[i]
	}
	p := &program{device: d, title: title, use: useOf(title), endWait: func() {}}
	p.machine, p.disk = d.name, d.disk
	d.programs = append(d.programs, p)
	return p
}

func (d *device) licenseKey() string {
	key := license.LicenseKey{
		ProjectID: projectID(d.project), OrganizationID: "2001",
		Addresses: []license.Address{{Transport: "tcp", HostPort: "127.0.0.1:1", HandshakeKey: [32]byte{1}}},
	}
	return key.String()
}

// options connect a program to its device's disk and to the server.
func (w *world) options(p *program) spool.Option {
	return func(o *spool.StartOptions) {
		o.Dir, o.Disk, o.Use, o.Label, o.Problem, o.Manual = "state", p.disk, p.use, p.machine, nil, true
		if p.isUser() {
			o.User = "anna"
		}
		o.Exchange = func(_ context.Context, r *protocol.Request) (*protocol.Answer, error) {
			w.book.Lock()
			defer w.book.Unlock()
			if p.offline {
				p.wasOffline = true
				return nil, client.ErrNoAnswer
			}
			if r.UserMachine != 0 { // the SDK sees the test's machine
				r.UserMachine = uint64(p.machine[1]) * 0x0001_0001_0001_0001
				if r.CheckIn != nil {
					r.CheckIn.Machine = 0
				}
			}
			a := w.exchange(projectID(p.project), p.address, r)
			if a.Kind == protocol.KindBusy {
				w.judgeBusy(p, r.UUID)
				return nil, client.ErrServerBusy
			}
			w.observe(p, r, a)
			if p.resends && (r.Kind == protocol.KindCheckIn || r.Kind == protocol.KindRelease) {
				w.judgeResend(p, r)
			}
			return a, nil
		}
	}
}

func (w *world) launch(p *program, more ...spool.Option) error {
	vendorKey := string(must(w.Vendor.Public().MarshalText()))
	app, err := spool.Start(cmp.Or(p.key, p.licenseKey()), vendorKey, "CAD", append(more, w.options(p))...)
	w.book.Lock()
	defer w.book.Unlock()
	p.app, p.released, p.waits = app, false, false
	return err
}

// running makes an event of an action that a running program takes. The program is started if need be.
func running(act func(*world, *program, string) bool) func(*world, []string) bool {
	return func(w *world, args []string) bool {
		p := w.program(args[0], args[1])
		if p.waits {
			return false
		}
		if p.app == nil {
			w.judgeWords(p, w.launch(p))
		}
		return p.app != nil && act(w, p, args[2])
	}
}

func (w *world) start(args []string) bool {
	p := w.program(args[0], args[1])
	p.stopFor(args[2])
	return running(func(w *world, p *program, _ string) bool {
		p.background()
		w.judgeRemaining(p)
		return true
	})(w, args)
}

// background lets the SDK do the work that is due.
func (p *program) background() {
	if p.released {
		return
	}
	ctx, cancel := context.WithCancel(context.Background())
	var work sync.WaitGroup
	work.Go(func() { p.app.Run(ctx, func(error) {}) })
	synctest.Wait()
	cancel()
	work.Wait()
}

// work uses the product as far as the SDK allows it.
func (w *world) work(p *program, count string) bool {
	if !p.app.Valid() {
		p.background()
	}
	n := number(count)
	if left, limited := p.app.Left(); limited {
		n = min(n, int(left))
	}
	if !p.app.Valid() || p.app.Add("", uint32(n)) != nil {
		return false
	}
	it := w.item(p.app.Grant().ItemID)
	it.made += n
	p.reported = false
	p.background()
	w.judgeRevision(p, it)
	return true
}

func (w *world) checkIn(p *program, _ string) bool {
	p.answer = protocol.Answer{}
	_, err := p.app.CheckIn(context.Background())
	p.released = false
	w.judgeFreed(p)
	w.judgeWords(p, err)
	return err == nil
}

func (w *world) borrow(p *program, length string) bool {
	g, err := p.app.Borrow(context.Background(), time.Now().Add(duration(length)))
	p.released = false
	if err == nil {
		p.borrowed, p.borrowers[moduleOf(p.use)] = g, true
	}
	return err == nil
}

// wait starts a program that waits for a seat, while other events go on.
func (w *world) wait(args []string) bool {
	p := w.program(args[0], args[1])
	p.stopFor(args[2])
	ctx, cancel := context.WithCancel(context.Background())
	p.waits, p.endWait = true, cancel
	p.waiting.Go(func() {
		_ = w.launch(p, spool.WithWaitForSeat(40*time.Second, nil), func(o *spool.StartOptions) { o.Context = ctx })
	})
	synctest.Wait()
	return true
}

func (w *world) release(p *program, _ string) bool {
	w.askPrograms()
	before, others := p.grant, p.othersWorking()
	err := p.app.Release(context.Background())
	w.judgeOthersGoOn(p, others)
	if p.app.Grant() != nil {
		return false
	}
	p.grant, p.released = nil, true
	if err == nil && before != nil && w.permits(w.item(before.ItemID), p.use) { // else a revision has ended the grant
		w.item(before.ItemID).noteRelease(p, before)
	}
	if p.borrowers[moduleOf(p.use)] { // it may have returned the loan for all
		p.forgetLoans()
	}
	return true
}

// noteRelease frees a seat in the book if the device has no reason to keep it [SOLD-6].
func (it *item) noteRelease(p *program, g *license.Grant) {
	s := it.seats[p.device]
	if s == nil || it.terms["FreeCap"] != "" || it.otherMachines(p) > 0 || it.converted {
		return
	}
	if slices.ContainsFunc(p.programs, func(p *program) bool { return p.worksOn(it) && p.grant.Item == g.Item }) {
		return
	}
	returned := p.borrowed != nil && p.borrowed.ItemID == it.id && time.Now().Unix() < p.borrowed.ActiveUntil
	isPool, lent := it.terms["Tokens"] != "", s.lent
	if isPool {
		lent = s.parts[partOf(g)].lent
	}
	if lent.After(time.Now()) && (!returned || s.leftBehind) {
		return
	}
	delete(s.parts, partOf(g))
	if !isPool || s.parts.weight() == 0 {
		s.until, s.lent = time.Time{}, time.Time{}
	}
}

func (w *world) stop(args []string) bool {
	p := w.program(args[0], args[1])
	before := w.lastingSeats(p.device)
	p.reported, p.answer = false, protocol.Answer{}
	w.askPrograms()
	g := p.grant
	p.stop()
	if g != nil && w.mustGiveBack(p, g) {
		w.item(g.ItemID).noteRelease(p, g)
	}
	sentMore := p.reported || p.answer.Kind != 0 // what waited in its directory
	if after := w.lastingSeats(p.device); !sentMore && !slices.Equal(before, after) {
		w.breach("[APP-11] a normal end changes no loan, device seat or FreeCap", "%v changed %v to %v", p, before, after)
	}
	return true
}

// mustGiveBack says whether the normal end of a program has to release its grant [APP-11].
func (w *world) mustGiveBack(p *program, g *license.Grant) bool {
	it := w.item(g.ItemID)
	lent := it.seats[p.device] != nil && it.seats[p.device].lent.After(time.Now())
	inContact := !p.offline && !p.blocked && !p.wasOffline
	return it.is(floating) && !lent && inContact && !p.isUser() && w.permits(it, p.use)
}

func (p *program) stop() {
	p.endWait()
	p.waiting.Wait()
	if p.app != nil {
		_ = p.app.Close() // offline, usage stays on the disk
	}
	p.app, p.grant = nil, nil
}

// stopFor stops a program whose next run asks for some instances. With another number, it is another use.
func (p *program) stopFor(instances string) {
	p.stop()
	if n := uint32(number(instances)); n != p.use.Instances {
		p.use.Instances, p.borrowed = n, nil
	}
}

func (w *world) programs() (all []*program) {
	for _, d := range w.devices {
		all = append(all, d.programs...)
	}
	return all
}

func (w *world) stopAll() {
	for _, p := range w.programs() {
		p.offline = true
		p.stop()
	}
}

// rollCall starts every stopped program without a network, to see which stored grants still work.
func (w *world) rollCall([]string) bool {
	for _, p := range w.programs() {
		if was := p.offline; p.app == nil && !p.waits {
			p.offline = true
			_ = w.launch(p)
			p.offline = was
		}
	}
	return true
}

func (w *world) askPrograms() {
	for _, p := range w.programs() {
		p.grant = nil
		if p.app != nil && p.app.Valid() {
			p.grant = p.app.Grant()
			p.ending = p.grant.Revision < w.revision && !w.permits(w.item(p.grant.ItemID), p.use)
		}
	}
}
