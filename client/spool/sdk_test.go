package spool_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"muster"
	"muster/client"
	"muster/client/deviceqr"
	"muster/client/spool"
	"muster/internal/files"
	"muster/license"
	"muster/protocol"
)

// An application that decides each step. docs/develop/go.md shows parts of it.

// started is an application that leaves everything to the SDK.
func started(licenseKey, vendorKey string) error {
	app, err := muster.Start(licenseKey, vendorKey, "Reader", muster.WithVersion(3), muster.WithModules("QR"))
	if err != nil {
		return err // a text that says what is wrong and what to do
	}
	defer app.Close() // sends the remaining usage
	return work(app)
}

// run is an application from its start to its end.
func run(ctx context.Context, dir, licenseKey string, vendorKey []byte, work func(*spool.Spool) error) error {
	vendor, err := license.ParsePublicKey(vendorKey) // the vendor's acme.key.pub, built into the application
	if err != nil {
		return err
	}
	ring := &license.KeyRing{}
	if err := ring.Add(vendor); err != nil {
		return err
	}
	s, err := spool.Open(spool.Options{
		Dir: dir, LicenseKey: licenseKey, Vendor: ring,
		Use: client.Use{Product: "Reader", Version: 3, Modules: []string{"QR"}, ChargeWay: license.Scan},
	})
	if err != nil {
		return err
	}
	defer s.Close()
	if err := s.Damaged(); err != nil {
		log.Print(err) // usage was lost: a person has to know
	}
	if !s.Valid() { // a grant of the last run may still be good
		if _, err := s.CheckIn(ctx); err != nil {
			return err // a text that says what is wrong and what to do
		}
	}

	running, stop := context.WithCancel(ctx)
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		s.Run(running, func(err error) { log.Print(err) })
	}()

	err = work(s)

	stop()
	<-ended
	last, cancel := context.WithTimeout(context.WithoutCancel(ctx), 5*time.Second)
	defer cancel()
	s.Hurry() // offline, Send ends at once
	if err := s.Send(last); err != nil {
		log.Print(err) // it is on disk, and goes out in the next run
	}
	return err
}

func work(app *muster.App) error {
	if reason := app.Reason(); reason != nil { // nil while app.Valid()
		return reason
	}
	// … scan …
	return app.Add("QR", 1)
}

// batch counts in memory, and on disk once a second.
func batch(s *spool.Spool, codes []string) error {
	adder := s.Adder(time.Second)
	for _, code := range codes {
		if _, err := adder.AddCode("QR", code); err != nil { // or adder.Add("QR", 1)
			return err
		}
	}
	return adder.Close()
}

// show logs events.
func show(app *muster.App) {
	for event := range app.Events() { // until app is closed
		log.Print(event.Kind, ": ", event.Text)
	}
}

// explain says what a refusal means to the application.
func explain(err error) string {
	var network net.Error
	switch {
	case muster.CodeOf(err) == muster.LimitExceeded:
		return "the license is used up"
	case errors.As(err, &network): // no server was reached
		return "no connection to the license server; work goes on while the grant is valid"
	}
	return err.Error()
}

// limitCores reads a value of the vendor.
func limitCores(s *spool.Spool) (cores string) {
	if text, ok := s.Grant().Values.Lookup("MaxCores"); ok {
		cores = text
	}
	if uses, known := s.Remaining(); known {
		log.Print(uses, " scans are left")
	}
	return cores
}

// travel waits for a seat, and then keeps it for a week.
func travel(ctx context.Context, app *muster.App) error {
	show := func(position int) { log.Print("position ", position, " in the queue") }
	if _, err := app.WaitForSeat(ctx, muster.Wait{For: 10 * time.Minute, Position: show}); err != nil {
		return err
	}
	_, err := app.Borrow(ctx, time.Now().AddDate(0, 0, 7))
	return err
}

// showCode is for a machine without a server.
func showCode(screen io.Writer) error {
	code, err := muster.DeviceCode("Reader")
	if err != nil {
		return err
	}
	picture, err := deviceqr.New(code, "https://licenses.example")
	if err != nil {
		return err
	}
	fmt.Fprint(screen, code, "\n", picture.Terminal())
	return nil
}

// keeping is a client that keeps its state by itself.
func keeping(path, licenseKey string, ring *license.KeyRing) (*client.Client, error) {
	var state client.State
	b, err := os.ReadFile(path)
	if err == nil {
		err = json.Unmarshal(b, &state)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) { // an empty state would be a new device
		return nil, err
	}
	return client.New(client.Options{
		LicenseKey: licenseKey, Vendor: ring, State: state,
		Keep: func(state client.State) error {
			b, err := json.Marshal(state)
			if err != nil {
				return err
			}
			return writeDurably(path, b) // beside, sync, rename, sync the directory
		},
	})
}

func writeDurably(path string, b []byte) error { return files.Replace(files.OS{}, path, b) }

func solve(ctx context.Context, app *muster.App) error {
	cfd, err := app.Feature(ctx, "CFD")
	if err != nil {
		return err
	}
	defer cfd.Close()
	return cfd.Add(1)
}

// TestApplication runs what docs/develop/go.md shows.
func TestApplication(t *testing.T) {
	s := startServer()
	defer s.Close()
	dir, key := t.TempDir(), must(s.Ring.List()[0].MarshalText())
	for range 2 {
		check(run(context.Background(), dir, s.Key, key, func(sp *spool.Spool) error { return sp.Add("QR", 1) }))
	}
	check(run(context.Background(), dir, s.Key, key, func(sp *spool.Spool) error {
		return batch(sp, []string{"a", "b", "c", "d", "e"})
	}))
	if s.uses(1) != 7 {
		t.Errorf("%d scans counted, want 7", s.uses(1))
	}
	for range 2 {
		c := must(keeping(filepath.Join(dir, "own"), s.Key, s.Ring))
		must(c.CheckIn(context.Background(), scan))
		check(c.Close())
	}
	if n := s.streams(); n != 2 {
		t.Errorf("%d streams, want 2: that of the spool and that of the client", n)
	}
	newUser(t)
	app := must(muster.Start(s.Key, string(key), "Reader"))
	go show(app)
	check(app.Close())
	if check(started(s.Key, string(key))); s.uses(1)+s.uses(2) != 8 { // it takes any charge way
		t.Errorf("%d and %d scans counted, want 8 together", s.uses(1), s.uses(2))
	}
	for want, err := range map[string]error{
		"used up": &client.Error{Code: protocol.LimitExceeded}, "no connection": &net.OpError{Op: "dial", Err: errors.New("refused")}, "not kept": client.ErrNotKept, "expired": &client.Error{Code: protocol.Expired},
	} {
		if got := explain(fmt.Errorf("check-in: %w", err)); !strings.Contains(got, want) {
			t.Errorf("%v is explained by %q", err, got)
		}
	}
}

// TestDocumentedCode: every block of Go in docs/develop/go.md is in this file, which
// is compiled and run.
func TestDocumentedCode(t *testing.T) {
	code := flat(string(must(os.ReadFile("sdk_test.go"))))
	doc := string(must(os.ReadFile(filepath.Join("..", "..", "docs", "develop", "go.md"))))
	blocks := regexp.MustCompile("(?s)```go\n(.*?)```").FindAllStringSubmatch(doc, -1)
	if len(blocks) < 5 {
		t.Errorf("%d blocks of code", len(blocks))
	}
	for _, block := range blocks {
		if !strings.Contains(code, flat(block[1])) {
			t.Errorf("this does not stand in sdk_test.go:\n%s", block[1])
		}
	}
}

// flat is code without indentation and empty lines.
func flat(code string) string {
	return strings.Join(strings.FieldsFunc(regexp.MustCompile(`(?m)^[\t ]+`).ReplaceAllString(code, ""), func(r rune) bool { return r == '\n' }), "\n")
}
