package spool

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"time"

	"muster/client"
	"muster/internal/sdkspec/sentences"
	"muster/internal/words"
	"muster/license"
)

// Under a device license a process needs no folder: it has no stream, and keeps no usage for a server. Its client is
// in memory, and all processes share the file of tally.go [ALONE-3].

// aloneKey stands for the project in the name of the default directory.
var aloneKey = license.LicenseKey{ProjectID: "device license"}

// DeviceCode is what a person enters to get a device license for this machine [ALONE-1]. It needs no key and no
// network. It makes the directory and its client UUID if they are missing. Of the options it reads Dir, UUID and
// Copied: give those that [Start] gets. Package client/deviceqr draws the code.
func DeviceCode(product string, options ...Option) (code license.DeviceCode, err error) {
	o := &StartOptions{}
	for _, option := range options {
		option(o)
	}
	if o.Dir == "" && product == "" {
		return code, errNoProduct
	}
	if o.Dir == "" {
		if o.Dir, err = makeProjectDir(aloneKey, product); err != nil {
			return code, err
		}
	}
	o.LicenseKey, o.User = "", ""
	if _, err := o.prepare(); err != nil {
		return code, err
	}
	return client.DeviceCode(o.UUID, o.machine), nil
}

// DeviceCode is the code of this spool's client UUID, on this machine.
func (s *Spool) DeviceCode() license.DeviceCode { return s.own().client.DeviceCode() }

// makeAloneDir makes the default directory for a device license. The code may have come from a client with a
// license key: then it is the product's directory that has this client UUID.
func makeAloneDir(text, product string) (string, error) {
	dir, err := makeProjectDir(aloneKey, product)
	g := grantIn(text)
	if err != nil || g == nil {
		return dir, err
	}
	for _, other := range defaultDevices(product) {
		if uuidIn(other) == g.Client {
			return inHome(other).origin().path, nil
		}
	}
	return dir, nil
}

// grantIn reads the grant of a device license without verifying it; nil if the text has none.
func grantIn(text string) *license.Grant {
	parsed, _ := license.ParseDeviceLicense(text)
	return peek(parsed.Grant)
}

// defaultDevices lists the default directories of a product, and their parts for machines.
func defaultDevices(product string) (all []string) {
	home, _ := stateHome() // without one, there is nothing to find
	alone := filepath.Join(home, "muster", dirName(product, aloneKey))
	for _, dir := range append(besides(alone), alone) {
		all = slices.Concat(all, sharedParts(dir), entries(dir, boundPrefix))
	}
	return all
}

// enterAlone makes the client of a device license, and verifies it. The caller holds the gate.
func (s *Spool) enterAlone(o *Options) error {
	s.alone, s.events.alone = &tally{dir: o.dir(), drawn: o.drawn}, true
	counts, damage := s.alone.read()
	if damage != nil && !errors.Is(damage, ErrDamaged) {
		return damage
	}
	s.damaged(damage)
	if g := grantIn(o.LicenseKey); g != nil {
		counts.adopt(g) // the file changes only after the license is verified
	}
	state := client.State{UUID: o.UUID, Times: counts.Times}
	own, err := newStream(o, &folder{inMemory: true, disk: o.Disk, lock: free{}, sending: free{}, kept: kept{State: state}})
	if err != nil {
		return err
	}
	s.working.Store(own)
	if _, err := own.client.CheckIn(context.Background(), o.Use); own.client.Grant() == nil {
		own.unfit = err
		return nil
	}
	s.alone.begin(own.client)
	return nil
}

// checkInAlone returns the grant of the device license, or why it does not hold.
func (s *Spool) checkInAlone() (*license.Grant, error) {
	if s.closed.Load() {
		return nil, ErrClosed
	}
	if reason := s.Reason(); reason != nil {
		return nil, reason
	}
	return s.Grant(), nil
}

const getLicense = "give that code to the vendor or the operator, and enter the new device license"

// reasonAlone is [Spool.reason] under a device license.
func (s *Spool) reasonAlone() *NotValid {
	g, unfit := s.Grant(), s.own().unfit
	switch {
	case errors.Is(unfit, client.ErrOtherDevice) && s.own().client.Unreadable() != "":
		return &NotValid{"", unfit.Error(), sentences.FactsUnreadableRemedy, ErrElsewhere}
	case errors.Is(unfit, client.ErrOtherDevice):
		return &NotValid{"", unfit.Error(), getLicense, ErrElsewhere}
	case unfit != nil:
		return &NotValid{"", unfit.Error(), "get a device license for this application", unfit}
	}
	left, _ := s.Left()
	return spent(g, s.Now(), left, s.DeviceCode())
}

// spent says why a device license for this device is over, at the device's time and with so many uses left; or it is nil.
func spent(g *license.Grant, now time.Time, left uint64, code license.DeviceCode) *NotValid {
	switch {
	case now.Unix() >= g.ActiveUntil:
		return ended(g, now, code)
	case g.Credit > 0 && left == 0:
		return needsNew(g, code, sentences.DeviceLicenseUsedUp, client.ErrCredit)
	}
	return nil
}

// ended names the clock if that is before the license's end.
func ended(g *license.Grant, now time.Time, code license.DeviceCode) *NotValid {
	what, wall := fmt.Sprintf(sentences.DeviceLicenseEnded, lastDay(g.ActiveUntil)), time.Now()
	if wall.Unix() >= g.ActiveUntil {
		return needsNew(g, code, what, ErrGrantOver)
	}
	clock := fmt.Sprintf(sentences.ClockWasAhead, now.UTC().Format(time.DateOnly), wall.UTC().Format(time.DateOnly))
	what = fmt.Sprintf("%s; %s; its code is %v", what, clock, code)
	return &NotValid{itemName(g), what, sentences.ClockWasAheadRemedy, ErrGrantOver}
}

func needsNew(g *license.Grant, code license.DeviceCode, what string, cause error) *NotValid {
	what = fmt.Sprintf("%s; get a new one for this device's code, %v", what, code)
	return &NotValid{itemName(g), what, getLicense, cause}
}

// countAlone is [Spool.Add] under a device license. Only one with a number of uses counts.
func (s *Spool) countAlone(module string, count uint32) error {
	g := s.Grant()
	if g == nil {
		return s.reasonAlone()
	}
	switch _, err := checkCount(g, module, count); {
	case s.closed.Load():
		return ErrClosed
	case err != nil || count == 0 || g.Credit == 0:
		return err
	}
	defer s.noteCredit()
	err := s.alone.add(count)
	if errors.Is(err, client.ErrCredit) {
		left, _ := s.Left()
		what := fmt.Sprintf("the device license has %s left, too few for %d", words.Plural(left, "use", "uses"), count)
		return needsNew(g, s.DeviceCode(), what, err)
	}
	return err
}

// runAlone is [Spool.Run] under a device license, beside the watch for events.
func (s *Spool) runAlone(ctx context.Context, failed func(error)) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-s.life.Done():
			return
		case err := <-s.problems:
			failed(err)
		}
	}
}
