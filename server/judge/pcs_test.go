package judge

import (
	"context"
	"net/netip"
	"slices"
	"time"

	"muster/client"
	"muster/client/spool"
	"muster/license"
	"muster/protocol"
)

// pc is a buyer's computer.
type pc struct {
	disk     *disk
	key      license.LicenseKey // that the portal gave it last
	licensed bool               // once, so the program has the code
	mustFree bool               // an earlier computer has a seat
	freed    time.Time
	back     time.Time // when it is online again

	contact time.Time // the last one
	knows   deal      // what was promised then
}

func (p *pc) offline() bool { return time.Now().Before(p.back) }

// offlineMax is how long a hosted program works without its host [HOST-6].
const offlineMax = 30 * day

// usePC starts the program now and then, and often where the answer changes.
func (b *buyer) usePC() {
	if b.code == "" {
		b.awaitCode()
		return
	}
	switch {
	case b.pc.offline():
	case b.chance(400):
		b.pc = pc{disk: newDisk(), mustFree: true}
		b.note("gets a new PC")
	case b.chance(60):
		b.pc.back = time.Now().Add(upTo(b.random, oneOf(b.random, week, 6*week)))
		b.note("goes offline")
	}
	if b.chance(20) || b.nearChange() && b.chance(2) {
		b.startProgram()
	}
}

func (b *buyer) nearChange() bool {
	near := func(at time.Time) bool { return time.Since(at).Abs() < 2*day }
	return near(b.pc.knows.until.Add(week)) || near(b.told.until) || b.pc.knows != b.told && !b.pc.offline()
}

func (b *buyer) startProgram() {
	if !b.pc.offline() {
		b.pc.contact, b.pc.knows = time.Now(), b.told
		b.freeEarlierPCs()
	}
	grant, err := b.runProgram()
	b.pc.licensed = b.pc.licensed || grant != nil
	b.note("starts the program", "offline:", b.pc.offline(), "works:", grant != nil, err)
	b.judgeStart(grant)
}

func (b *buyer) judgeStart(grant *license.Grant) {
	now, promised, away := time.Now(), b.pc.knows, time.Since(b.pc.contact)
	switch {
	case promised.covers(now) && away < offlineMax-day:
		b.met["the program has to work"]++
		b.judgeWork(grant)
	case !promised.covers(now.Add(-b.slack)) || away > offlineMax:
		b.met["the program has to stop"]++
		if grant != nil {
			b.breach("nobody works beyond the promised time", "%v", promised)
		}
	}
}

func (b *buyer) judgeWork(grant *license.Grant) {
	promised := b.pc.knows
	switch {
	case grant == nil:
		b.breach("no paying buyer is refused", "%v", promised)
	case grant.Expires <= time.Now().Unix() && time.Now().Unix() < grant.GraceUntil:
		b.breach("no paying buyer is warned", "%v", promised)
	case slices.ContainsFunc(grant.Modules, isPro) != (promised.article == "pro"):
		b.breach("the program gets the template that was paid", "%v has %v", promised, grant.Modules)
	case promised.articles > 1 && !b.pc.offline() && b.seats().Quota != uint64(promised.articles*b.sold.each):
		b.breach("the license has the templates that were paid", "%v has %d", promised, b.seats().Quota)
	}
}

func isPro(m license.GrantModule) bool { return m.Name == "Pro" }

// runProgram returns the grant under which the program works after its start, nil for none.
func (b *buyer) runProgram() (*license.Grant, error) {
	entered := b.code
	if b.pc.licensed {
		entered = ""
	}
	b.caller = &b.pc
	app, err := spool.Start(entered, b.publicKey, "CAD", spool.WithPortal(portalURL), func(o *spool.StartOptions) {
		o.Dir, o.Disk, o.Problem, o.Manual, o.Exchange = "state", b.pc.disk, nil, true, b.askHost
		if b.paid.article == "forever" { // the newest release needs paid updates
			o.Use.Released = time.Now().UTC().Format(time.DateOnly)
		}
	})
	if err != nil {
		return nil, err
	}
	defer app.Close()
	(&program{app: app}).background()
	if !app.Valid() {
		return nil, nil
	}
	return app.Grant(), nil
}

// askHost stands for the network and the handshake.
func (b *buyer) askHost(_ context.Context, r *protocol.Request) (*protocol.Answer, error) {
	project, known := b.host.Catalog().Project(b.pc.key.ProjectID)
	switch {
	case b.pc.offline():
		return nil, client.ErrNoAnswer
	case !known:
		return nil, &client.Error{Code: protocol.NoSuchProject}
	case project.Password != b.pc.key.Password:
		return nil, &client.Error{Code: protocol.WrongPassword}
	}
	return b.host.exchange(project.ID, netip.MustParseAddr("10.0.0.1"), r), nil
}

// hostedSeats is the item on the buyer's page.
type hostedSeats struct {
	ID      string
	Quota   uint64
	Seats   struct{ Holders []struct{ Device string } }
	license string
}

func (b *buyer) seats() (item hostedSeats) {
	var use struct{ Items []hostedSeats }
	id := b.opens(b.code)
	if b.customer(b.code, "GET", "licenses/"+id+"/use", nil, &use) == nil {
		item = use.Items[0]
	}
	item.license = id
	return item
}

// freeEarlierPCs does what the buyer's page says: he frees the seat, or else asks the vendor.
func (b *buyer) freeEarlierPCs() {
	if !b.pc.mustFree || !b.told.covers(time.Now()) {
		return
	}
	item := b.seats()
	for _, holder := range item.Seats.Holders {
		seat := object{"item": item.ID, "device": holder.Device}
		if b.customer(b.code, "POST", "licenses/"+item.license+"/free-seat", seat, nil) != nil {
			check(b.staff("POST", "entitlements/"+item.license+"/free-seat", seat, nil))
		}
	}
	b.pc.mustFree, b.pc.freed = false, time.Now()
}
