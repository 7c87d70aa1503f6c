package demo

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"muster/admin/access"
	"muster/bench"
	"muster/client"
	"muster/internal/accounts"
	"muster/internal/remote"
	"muster/internal/words"
	"muster/protocol"
)

const (
	// account is that of the visitor, in both portals.
	account = "demo"
	// httpRate is more requests a second than web pages on one machine make.
	httpRate = 20_000
	stopTime = 10 * time.Second
)

// live is the company's server in the present.
type live struct {
	*demo
	company  *company
	shop     *shop // nil without --vendor
	server   *bench.Server
	projects map[string]string // ids by name
	fleet    *bench.Fleet      // the scanners
}

// runCompany shows one server, and with --vendor the activation server beside it.
func (d *demo) runCompany(ctx context.Context) (err error) {
	rate := d.rate
	if d.http {
		rate = httpRate
	}
	l := &live{demo: d, company: newCompany(d.devices, rate, d.deployment(), time.Now())}
	d.screen.starting()
	var from seller
	if d.vendor {
		if l.shop, err = d.openShop(ctx, l.company); err != nil {
			return err
		}
		defer l.shop.close()
		from = l.shop
	} else if from, err = newFileSeller(); err != nil {
		return err
	}
	if l.projects, err = makeHistory(ctx, filepath.Join(d.dir, dataFolder), l.company, from); err != nil {
		return fmt.Errorf("the demo's history could not be made: %w", err)
	}
	options := bench.ServerOptions{Binary: d.program, Dir: d.dir, CPU: -1, Stderr: d.err}
	options.Args = []string{"--log-level", "error"} // each usage alert is a warning
	if d.http {
		options.Args = append(options.Args, "--http", "127.0.0.1:0")
	}
	if l.server, err = bench.StartPrepared(ctx, options, from.publicKey(), l.projects[warehouse]); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, l.stopServer()) }()
	return l.show(ctx)
}

func (l *live) stopServer() error {
	select {
	case <-l.server.Ended():
		return nil
	default:
		return l.server.Stop(stopTime)
	}
}

// show runs the devices until the demo ends, and compares the counts.
func (l *live) show(ctx context.Context) error {
	stopDesks, err := l.startDesks(ctx)
	if err != nil {
		return err
	}
	defer stopDesks()
	if err := l.announce(ctx); err != nil {
		return err
	}
	changes, err := l.changes(ctx)
	if err != nil {
		return err
	}
	err = l.checkInScanners(ctx)
	if l.fleet != nil {
		defer l.fleet.Close()
	}
	if ctx.Err() != nil {
		return nil
	}
	if err == nil {
		l.running.Store(true)
		err = l.runScanners(ctx, changes)
	}
	stopDesks()
	if err != nil {
		l.explainLoss()
		return fmt.Errorf("the devices lost the server: %w", err)
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), time.Minute)
	defer cancel()
	if err := l.finish(ctx, changes); err != nil || l.shop == nil {
		return err
	}
	return l.shop.showStatement(ctx, l.server)
}

// announce prints where everything is. The link to the portal comes last, above the status line.
func (l *live) announce(ctx context.Context) error {
	api, password := l.server.Admin(), rand.Text()
	// An evaluation of alerts makes the forecasts that lists of items show.
	if err := api.Call(ctx, http.MethodPost, remote.Path("alerts", "check"), nil, nil); err != nil {
		return err
	}
	link, err := loginLink(ctx, api, string(access.RoleAdmin), password)
	if err != nil {
		return err
	}
	l.screen.fact("server UUID", l.server.UUID)
	l.screen.fact("admin API", l.server.URL)
	l.screen.fact("license key", l.server.Key)
	l.screen.fact("data", l.server.DataDir())
	l.screen.fact("process", l.server.PID())
	l.screen.fact("account", fmt.Sprintf("%s, password %s", account, password))
	if l.shop != nil {
		if err := l.shop.announce(ctx, l.server, password); err != nil {
			return err
		}
	}
	l.screen.fact("portal", link)
	l.screen.printf("\nOpen the link within %d minutes, or log in with the password. Ctrl-C ends the demo.\n\n", accounts.LinkMinutes)
	return nil
}

// loginLink creates the visitor's account, and returns a link that logs it in once.
func loginLink(ctx context.Context, api *remote.Client, role, password string) (string, error) {
	path := remote.Path("accounts", account)
	if err := api.Call(ctx, http.MethodPut, path, map[string]string{"role": role, "password": password}, nil); err != nil {
		return "", err
	}
	var link accounts.LoginLink
	err := api.Call(ctx, http.MethodPost, path+"/login-link", nil, &link)
	return api.Base + "/" + link.Path, err
}

// startDesks lets the computers of the office work until stop is called, which waits for their last requests.
func (l *live) startDesks(ctx context.Context) (stop func(), err error) {
	key, err := bench.LicenseKey(ctx, l.server.Admin(), l.projects[office])
	if err != nil {
		return nil, err
	}
	online := slices.DeleteFunc(slices.Clone(l.company.desks), func(d *device) bool { return d.offline })
	err = together(online, func(d *device) error {
		if err := d.connect(client.Options{LicenseKey: key, Vendor: l.server.Ring()}); err != nil || d.waits {
			return err
		}
		return unlessFull(d.checkIn(ctx))
	})
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithCancel(ctx)
	var working sync.WaitGroup
	for _, d := range online {
		working.Go(func() { d.work(ctx) })
	}
	return func() {
		cancel()
		working.Wait()
	}, nil
}

// deskPause is the time between two rounds of a computer of the office.
const deskPause = 20 * time.Second

// work keeps a grant and reports a use now and then, until ctx ends. It goes on after an error, as an application
// does: a visitor may free its seat, block it, or disable its project.
func (d *device) work(ctx context.Context) {
	defer d.client.Close()
	request := context.WithoutCancel(ctx) // one that was sent is counted, so its answer is awaited
	for nextTry := time.Now().Add(refusedPause); ; {
		_, floats := d.habit.(*planner)
		switch due := !d.client.Valid() || d.client.Now().After(d.client.RenewAt()); {
		case due && floats:
			_ = d.client.Await(ctx, client.Wait{For: day}, func(extras client.Extras) error {
				return d.note(d.client.CheckInWith(request, d.use, extras))
			})
		case due && time.Now().After(nextTry):
			nextTry = time.Now().Add(refusedPause)
			_ = d.checkIn(request)
		}
		if d.client.Valid() && len(d.modules) > 0 {
			_ = d.report(request, client.Count{Module: d.modules[0], Count: 1})
		}
		select {
		case <-ctx.Done():
			return
		case <-time.After(deskPause):
		}
	}
}

// refusedPause is how long a computer waits after a refusal.
const refusedPause = protocol.SlotSeconds * time.Second

// checkInScanners hands the scanners of the history to the load tool, which adds the others.
func (l *live) checkInScanners(ctx context.Context) error {
	load := l.load()
	for i, d := range l.company.scanners {
		load.Known = append(load.Known, bench.KnownDevice{State: d.client.State(), Use: i % len(load.Uses)})
	}
	key, err := l.server.KeyFor(load)
	if err != nil {
		return err
	}
	if l.fleet, err = bench.NewFleet(ctx, key, load); err != nil {
		return err
	}
	return l.fleet.CheckIn(ctx)
}

// runScanners returns when the demo ends, or the scanners lose the server. If a visitor's change has stopped them, such
// as a new session password, the portal stays open.
func (l *live) runScanners(ctx context.Context, changesAtStart uint64) error {
	ctx, cancel := l.forDuration(ctx)
	defer cancel()
	err := l.runWithStatus(ctx)
	if err == nil || !l.changedSince(context.WithoutCancel(ctx), changesAtStart) {
		return err
	}
	l.screen.printf("After your change, the server no longer accepts the scanners' license key. The portal stays open.\n")
	<-ctx.Done()
	return nil
}

func (l *live) runWithStatus(ctx context.Context) error {
	ctx, cancel := context.WithCancel(ctx)
	var watching sync.WaitGroup
	defer watching.Wait()
	defer cancel()
	watching.Go(func() { l.watch(ctx) })
	if l.http {
		return l.fleet.Run(ctx)
	}
	return l.fleet.RunAt(ctx, l.rate)
}

// watch shows the status each second, until ctx ends.
func (l *live) watch(ctx context.Context) {
	defer l.screen.endStatus()
	tick := time.NewTicker(time.Second)
	defer tick.Stop()
	began := time.Now()
	last, before := began, l.fleet.Told.Answered()
	for {
		select {
		case <-ctx.Done():
			return
		case now := <-tick.C:
			answered := l.fleet.Told.Answered()
			rate := float64(answered-before) / now.Sub(last).Seconds()
			last, before = now, answered
			if text, err := l.status(ctx, rate); err == nil { // the scanners notice by themselves if the server is gone
				l.screen.status(now.Sub(began), text)
			}
		}
	}
}

func (l *live) status(ctx context.Context, rate float64) (string, error) {
	items, err := l.server.Counts(ctx)
	var seats, scans uint64
	for _, item := range items {
		switch item.Name {
		case seatsItem:
			seats = item.Usage.Held
		case scansItem:
			scans = item.Usage.Uses
		}
	}
	_, latency := l.fleet.Latency().Quantiles(99)
	return fmt.Sprintf("%s requests/s, p99 %v, %s held, %s scans counted",
		words.Number(int(rate+0.5)), latency[0].Round(100*time.Microsecond), words.Plural(seats, "seat", "seats"), words.Number(scans)), err
}

// explainLoss says what is known when the server went away, and keeps its data.
func (l *live) explainLoss() {
	told := l.told()
	for _, name := range []string{seatsItem, scansItem} {
		l.screen.printf("acknowledged before: %-16s %d check-ins, %d scans\n", name, told[name].Granted, told[name].Uses)
	}
	muster, data := os.Args[0], l.server.DataDir()
	l.screen.printf("start the server again on the same data, and in a second shell see that all of it is there:\n"+
		"  %s serve --data %s --vendor-key %s --binding key --listen 127.0.0.1:0 --admin 127.0.0.1:0\n  %s item list --data %s\n",
		muster, data, l.server.VendorKey(), muster, data)
	l.keepDir = true
}
