package spool_test

import (
	"context"
	"errors"
	"fmt"
	"net"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"muster/client"
	"muster/client/spool"
	"muster/engine"
	"muster/internal/files"
	"muster/internal/testing/proof"
	"muster/internal/testing/testclock"
	"muster/license"
	"muster/sdk/testserver"
)

// itemServer is a server with one more item of Reader, and the license key for it.
func itemServer(t *testing.T, way, quota string, terms ...string) (*testserver.Server, string) {
	t.Helper()
	s := must(testserver.Start())
	t.Cleanup(func() { s.Close() })
	var fields []license.Field
	for _, term := range terms {
		name, value, _ := strings.Cut(term, ": ")
		fields = append(fields, license.Field{Name: name, Value: value})
	}
	k := s.Key()
	k.ProjectID = must(s.Import("1002", testserver.Item("it", "Reader", way, quota, fields...)))
	return s, k.String()
}

// TestGrantTerms: the grant tells the end of the license and its quota.
func TestGrantTerms(t *testing.T) {
	end := must(time.Parse(time.DateOnly, testclock.FarDay)).AddDate(0, 0, 1).Unix()
	for expiry, want := range map[string][2]int64{testclock.FarDay: {end, end + 86400}, "9999-12-31T23:59:59Z": {}} {
		terms := []string{"Expiry: " + expiry}
		if want[0] != 0 {
			terms = append(terms, "Grace: 1d")
		}
		s, key := itemServer(t, "page", "500", terms...)
		g := must(openLicensed(t, s, key, t.TempDir()).CheckIn(t.Context()))
		if g.Expires != want[0] || g.GraceUntil != want[1] || g.Quota != 500 {
			t.Errorf("expiry %s: %d, grace until %d, quota %d", expiry, g.Expires, g.GraceUntil, g.Quota)
		}
	}
}

// TestLicenseEnds: reason and refusal say that the license itself is over, and give the one remedy.
func TestLicenseEnds(t *testing.T) {
	s, key := itemServer(t, "scan", "500", "Expiry: "+testclock.FarDay, "Grace: 1d")
	sp := openLicensed(t, s, key, t.TempDir())
	must(sp.CheckIn(t.Context()))
	check(s.Step(time.Until(must(time.Parse(time.DateOnly, testclock.FarDay)).AddDate(0, 1, 0))))
	check(sp.Add("", 1))
	check(sp.Send(t.Context())) // which brings the server's time
	if err := sp.Reason(); !errors.Is(err, spool.ErrGrantOver) || err.Error() != "the license ended on "+testclock.FarDay {
		t.Errorf("the reason is %v", err)
	}
	if _, err := sp.CheckIn(t.Context()); err == nil || strings.Contains(err.Error(), "network") {
		t.Errorf("the refusal is %v", err)
	}
}

// TestNoAnswerText: people read the reason and the address, and programs find the cause.
func TestNoAnswerText(t *testing.T) {
	s := startServer(license.Field{Name: "Credit", Value: "20"})
	sp := open(t, s, t.TempDir())
	must(sp.CheckIn(t.Context()))
	useAll(sp)
	address := s.Address(s.Main).HostPort
	s.Close()
	sp.Hurry()
	_, err := sp.CheckIn(t.Context())
	want := "the device has used all that was set aside for it, and no license server answered (" + address
	if !strings.HasPrefix(fmt.Sprint(err), want) || strings.Contains(fmt.Sprint(err), "tcp") {
		t.Errorf("%v, want %s", err, want)
	}
	if !errors.Is(err, client.ErrNoAnswer) || !errors.As(err, new(net.Error)) {
		t.Errorf("%v has lost its cause", err)
	}
}

// TestShortProgramLosesFreedSeat: a program that ends before the background work does anything. [DEV-4]
func TestShortProgramLosesFreedSeat(t *testing.T) {
	s, key := itemServer(t, "device-monthly", "1", "Tolerance: 0", "FreeCap: 5")
	newUser(t)
	manual := func(o *spool.StartOptions) { o.Manual, o.Problem = true, nil }
	app := startReader(t, s, key, manual)
	check(s.Edit(func(c *engine.Core) error { return c.FreeSeat(app.UUID(), app.Grant().Item) }))
	must(openLicensed(t, s, key, t.TempDir()).CheckIn(t.Context()))
	check(app.Add("", 2))
	app.Close()
	wantUses(t, s, "it", 2)
	if _, err := spool.Start(key, s.VendorKey, "Reader", spool.WithVersion(3)); client.CodeOf(err) != 120 {
		t.Errorf("the next run starts with %v", err)
	}
}

// TestAdder: sums are written by the interval, before a release, and by closing the application.
func TestAdder(t *testing.T) {
	s, key := itemServer(t, "scan", "100000000000", "Modules: QR", "SlotCeiling: 100000000000")
	newUser(t)
	app := startReader(t, s, key, func(o *spool.StartOptions) { o.Manual = true })
	slow, fast := app.Adder(time.Hour), app.Adder(time.Millisecond)
	for range 3 {
		check(slow.Add("QR", 1<<30)) // more than one line takes
	}
	if err := slow.Add("1D", 1); !errors.Is(err, client.ErrNoModule) || app.Unsent() != 0 {
		t.Errorf("a wrong module gives %v, and %d are on disk", err, app.Unsent())
	}
	check(fast.Add("QR", 5))
	proof.Until(t, "the interval writes", func() bool { return app.Unsent() == 5 })
	check(app.Release(t.Context()))
	wantUses(t, s, "it", 3<<30+5)
	must(app.CheckIn(t.Context()))
	if !must(slow.AddCode("QR", "a")) || must(app.AddCode("QR", "a")) {
		t.Error("an adder and its spool know other codes")
	}
	check(app.Close())
	wantUses(t, s, "it", 3<<30+6)
	if err := slow.Add("QR", 1); !errors.Is(err, spool.ErrClosed) {
		t.Errorf("after Close: %v", err)
	}
}

// TestAdderKeepsSums: a write that fails is a problem of Run, and loses nothing.
func TestAdderKeepsSums(t *testing.T) {
	s, key := itemServer(t, "scan", "1000")
	disk := &refusingDisk{}
	sp := must(spool.Open(spool.Options{
		Dir: t.TempDir(), LicenseKey: key, Vendor: must(spool.VendorKeys(s.VendorKey)), Disk: disk,
		Use: client.Use{Product: "Reader", Version: 3},
	}))
	defer sp.Close()
	must(sp.CheckIn(t.Context()))
	disk.refuses.Store(true)
	adder := sp.Adder(time.Millisecond)
	check(adder.Add("", 7))
	ctx, stop := context.WithCancel(t.Context())
	sp.Run(ctx, func(err error) {
		if strings.Contains(err.Error(), "7 uses are in memory only") {
			stop()
		}
	})
	stop()
	disk.refuses.Store(false)
	check(sp.Finish(t.Context()))
	wantUses(t, s, "it", 7)
}

type refusingDisk struct {
	files.OS
	refuses atomic.Bool
}

func (d *refusingDisk) Rename(from, to string) error {
	if d.refuses.Load() {
		return errors.New("the disk is full")
	}
	return d.OS.Rename(from, to)
}

// TestCodesAreBounded: the code that was not seen for the longest is forgotten first.
func TestCodesAreBounded(t *testing.T) {
	s, key := itemServer(t, "scan", "100000")
	sp := openLicensed(t, s, key, t.TempDir())
	must(sp.CheckIn(t.Context()))
	adder := sp.Adder(0)
	for i := range 4097 {
		must(adder.AddCode("", fmt.Sprint(i)))
	}
	if !must(adder.AddCode("", "0")) {
		t.Error("more than 4,096 codes are kept")
	}
}
