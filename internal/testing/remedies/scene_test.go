package remedies

import (
	"cmp"
	"crypto/rand"
	"errors"
	"log/slog"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"muster/activation/hostedtest"
	"muster/client"
	"muster/client/spool"
	"muster/internal/hashcost"
	"muster/license"
)

func init() { hashcost.Lower() }

const day = 24 * time.Hour

// scene is a vendor, a license server with one license, and an application that has not checked in yet.
type scene struct {
	t       *testing.T
	vendor  *hostedtest.Vendor
	server  *hostedtest.Server
	ahead   atomic.Int64      // of the servers' clock
	jumped  atomic.Int64      // of their wall clock alone
	file    *license.File     // the newest revision, unless the license is hosted
	names   map[string]string // the values of PROJECT, ITEM and the like in command lines
	refusal string

	hosted bool

	hosts map[byte]*host // with installed services, by the last letter of their names
	host  *host          // where commands run

	device // of the application
	other  device
	waiter *spool.Spool   // in the queue
	laptop *client.Client // the second machine of the application's user
}

type device struct {
	options spool.Options // of the next start
	app     *spool.Spool
}

// step is something that a person or a program does.
type step func(*scene) error

func emptyScene(t *testing.T) *scene {
	return &scene{t: t, names: map[string]string{"ITEM": "1001/app"}, hosts: map[byte]*host{}}
}

func newScene(t *testing.T, r row) *scene {
	s := emptyScene(t)
	if r.installed {
		s.take("the installation", inUse)
		return s
	}
	s.hosted = r.hosted
	s.options = spool.Options{Dir: t.TempDir(), Use: r.use, Label: "anna@pc"}
	s.options.Use.Product = hostedtest.Product
	if r.hosted {
		s.sellHosted(r.terms)
	} else {
		s.startServer()
		if r.problem != "" {
			s.take("the binding", bindToHardware)
		}
		s.take("the first import", all(buy(r.terms), currentKey))
	}
	return s
}

// config has a clock that begins at noon, so that no row meets the end of a day or of a slot by chance.
func (s *scene) config() hostedtest.Config {
	began := time.Now()
	noon := began.UTC().Truncate(day).Add(day + 12*time.Hour)
	elapsed := func() time.Duration { return time.Since(began) + time.Duration(s.ahead.Load()) }
	return hostedtest.Config{
		Dir: s.t.TempDir(), SigningKey: s.newSigningKey(), Log: slog.New(slog.DiscardHandler),
		Now: func() time.Time { return noon.Add(elapsed() + time.Duration(s.jumped.Load())) }, Boot: elapsed,
	}
}

// newSigningKey makes a key that the application trusts.
func (s *scene) newSigningKey() license.PrivateKey {
	key, err := license.GenerateKey(hostedtest.VendorName, rand.Reader)
	s.must(err)
	if s.options.Vendor == nil {
		s.options.Vendor = &license.KeyRing{}
	}
	s.must(s.options.Vendor.Add(key.Public()))
	return key
}

// startServer starts a customer's own server. Its vendor needs no activation server.
func (s *scene) startServer() {
	var err error
	s.vendor = &hostedtest.Vendor{Config: s.config()}
	s.server, err = s.vendor.StartServer("server")
	s.must(err)
	s.t.Cleanup(func() { s.must(s.server.Stop()) })
}

func (s *scene) must(err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
}

func (s *scene) take(what string, do step) {
	s.t.Helper()
	if err := do(s); err != nil {
		s.t.Fatalf("%s: %v", what, err)
	}
}

var placeholder = regexp.MustCompile(`DAY[+-]\d+|\b[A-Z]{3,}\b`)

// expand splits a line into words, and fills in their placeholders.
func (s *scene) expand(line string) []string {
	words := strings.Fields(line)
	for i, word := range words {
		words[i] = placeholder.ReplaceAllStringFunc(word, s.valueOf)
	}
	return words
}

func (s *scene) valueOf(name string) string {
	days, err := strconv.Atoi(strings.TrimPrefix(name, "DAY"))
	switch {
	case err == nil: // DAY+1 is tomorrow
		return s.vendor.Now().AddDate(0, 0, days).Format(time.DateOnly)
	case name == "UUID":
		return s.app.UUID().String()
	case name == "CODE":
		return s.app.DeviceCode().String()
	case name == "OTHER":
		return s.other.app.UUID().String()
	}
	return cmp.Or(s.names[name], name)
}

func all(steps ...step) step {
	return func(s *scene) error {
		for _, do := range steps {
			if err := do(s); err != nil {
				return err
			}
		}
		return nil
	}
}

// refused is a step that has to fail.
func refused(do step) step {
	return func(s *scene) error {
		if do(s) == nil {
			return errors.New("a step succeeded; want a refusal")
		}
		return nil
	}
}

func times(n int, steps ...step) step { return all(slices.Repeat(steps, n)...) }

func wait(d time.Duration) step {
	return func(s *scene) error {
		s.ahead.Add(int64(d))
		return nil
	}
}

// waitAsTold moves the clock to the moment that the refusal names, or to the start of its day.
func waitAsTold(s *scene) error {
	named := regexp.MustCompile(`\d{4}-\d\d-\d\d( \d\d:\d\d:\d\d)?`).FindString(s.refusal)
	if named == "" {
		return errors.New("the refusal names no day")
	}
	until, err := time.Parse(time.DateTime[:len(named)], named)
	s.must(err)
	return wait(until.Sub(s.vendor.Now()))(s)
}
