package spool

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"muster/client"
	"muster/internal/sdkspec/sentences"
	"muster/internal/sdkspec/timing"
	"muster/license"
)

// StartOptions are what [Start] works with. It fills in the defaults before it applies the options.
type StartOptions struct {
	// Options are those of [Open]. Label is the host name; "" is none. An empty Dir is a directory of
	// the user for this product and project: below $XDG_STATE_HOME, or else below ~/.local/state,
	// ~/Library/Application Support or %LOCALAPPDATA%.
	Options
	// Problem receives the errors that no call returns: those of the background work, damaged files, a start in
	// the license's grace, and usage that stays on disk at the end. The default writes to the standard logger, each
	// kind of problem at most once an hour. nil drops them.
	Problem func(error)
	// Manual leaves the background work to the application, see [Spool.Run].
	Manual bool
	// Wait is how long Start tries to get a grant when it has none that is valid. 0: as long as one
	// exchange may take, Options.Timeout.
	Wait time.Duration
	// Seat is how Start waits for a seat, and for a server that is away, see [Spool.WaitForSeat].
	// With a time, the background work also queues for a seat that it loses. It reports the position as [Queued].
	Seat client.Wait
	// AtSignal is set by [WithCloseAtSignal].
	AtSignal bool
	// Context, if set, ends Start early. The application that Start returns does not depend on it.
	Context context.Context
	// Portal is set by [WithPortal].
	Portal string
	// KeepSeat is set by [WithKeepSeat].
	KeepSeat bool
}

// Option changes the defaults of [Start]. Any function of this type is one.
type Option func(*StartOptions)

// WithVersion sets the product's major version, for licenses that name versions.
func WithVersion(major uint32) Option { return func(o *StartOptions) { o.Use.Version = major } }

// WithModules asks for a license that has these modules.
func WithModules(names ...string) Option { return func(o *StartOptions) { o.Use.Modules = names } }

// WithWait sets how long Start tries to get a grant, such as 2 seconds for a command-line tool.
func WithWait(d time.Duration) Option { return func(o *StartOptions) { o.Wait = d } }

// WithReleased states the day of the application's release, such as "2027-03-01" [OWN-1].
func WithReleased(day string) Option { return func(o *StartOptions) { o.Use.Released = day } }

// WithWaitForSeat makes Start wait for a seat, for at most a time. position may be nil, see [client.Wait].
func WithWaitForSeat(d time.Duration, position func(int)) Option {
	return func(o *StartOptions) { o.Seat = client.Wait{For: d, Position: position} }
}

// App is a spool that [Start] has opened. It renews its grant and sends usage until it is closed.
type App struct {
	*Spool
	problem func(error)
	stop    context.CancelFunc
	running sync.WaitGroup
	closing sync.Once
}

// Start licenses an application in one call [SDK-9]. It opens the directory, checks in unless a stored
// grant is valid, and begins the background work. Defer [App.Close].
//
// licenseKey may be a device license, see [DeviceCode], or an activation code, see [WithPortal].
// vendorKey is what [VendorKeys] reads.
// Several starts for one product and project, in one process or in many, are one device.
func Start(licenseKey, vendorKey, product string, options ...Option) (*App, error) {
	o, err := startOptions(licenseKey, vendorKey, product, options)
	if err != nil {
		return nil, err
	}
	return o.startApp()
}

func (o *StartOptions) startApp() (*App, error) {
	start, wait := o.start, o.Wait
	if o.Portal != "" {
		start = o.startHosted
	}
	s, err := start()
	if err != nil {
		return nil, err
	}
	o.Wait = wait // startHosted has shortened it
	s.features.allow(*o)
	if g := s.Grant(); g != nil && g.Flags&license.GrantInGrace != 0 {
		o.Problem(graceNotice(graceText(g)))
	}
	ctx, stop := context.WithCancel(context.Background())
	a := &App{Spool: s, problem: o.Problem, stop: stop}
	s.problem = o.Problem
	s.queue.wanted.Store(o.Seat.For > 0)
	if !o.Manual {
		a.running.Go(func() { s.Run(ctx, o.Problem) })
	}
	if o.AtSignal {
		atSignal.add(a)
	}
	return a, nil
}

// graceNotice is the problem of a start in the grace. Programs that read no events would work until its last day
// without a warning.
type graceNotice string

func (n graceNotice) Error() string { return string(n) }

// start opens a spool that has a grant.
func (o *StartOptions) start() (*Spool, error) {
	if o.Dir != "" {
		return o.startIn(o.Dir)
	}
	dir, err := makeDefaultDir(o.LicenseKey, o.Use.Product)
	if err != nil {
		return nil, err
	}
	chosen := o.User != "" || o.UUID != (license.UUID{}) || o.Copied != CopyContinues // the identity, by the application
	if chosen || license.IsDeviceLicense(o.LicenseKey) {
		return o.startIn(dir)
	}
	return o.startInHome(dir)
}

func (o *StartOptions) startIn(dir string) (*Spool, error) {
	options := o.Options
	options.Dir = dir
	s, err := Open(options)
	if err != nil {
		return nil, err
	}
	if err := s.Damaged(); err != nil {
		o.Problem(err)
	}
	if err := s.getGrant(o); err != nil {
		return nil, errors.Join(err, s.Close())
	}
	return s, nil
}

var errNoProduct = errors.New("the product is missing: name it as the license does")

func startOptions(licenseKey, vendorKey, product string, options []Option) (*StartOptions, error) {
	if product == "" {
		return nil, errNoProduct
	}
	vendor, err := VendorKeys(vendorKey)
	if err != nil {
		return nil, err
	}
	o := &StartOptions{
		Options: Options{LicenseKey: licenseKey, Vendor: vendor, Use: client.Use{Product: product}, Label: hostLabel()},
		Problem: logProblems(),
	}
	for _, option := range options {
		option(o)
	}
	if o.Context == nil {
		o.Context = context.Background()
	}
	if o.Problem == nil {
		o.Problem = func(error) {}
	}
	return o, nil
}

// getGrant checks in if the application can't work without that, or if a renewal is due.
func (s *Spool) getGrant(o *StartOptions) error {
	if s.WorksOffline() {
		stored, wasValid := s.Grant(), s.Valid()
		ctx, cancel := context.WithTimeout(o.Context, timing.StartRenewal)
		defer cancel()
		err := s.renewBriefly(ctx)
		if o.hosted != nil && o.hosted.entered && s.Grant() == stored { // the buyer may have bought an upgrade
			s.refreshDue.Store(true)
			s.refresh(ctx)
		}
		if wasValid && s.Grant() != nil || s.Valid() {
			return nil // the background work tries again, and reports what fails
		}
		if (refused(err) || err != nil && wasValid) && o.Seat.For <= 0 {
			return err
		}
	}
	ctx, cancel := within(o.Context, o.Wait) // Options.Timeout ends each exchange
	defer cancel()
	if s.creditUsedUp() && s.Unsent() > 0 {
		if err := s.Send(ctx); err != nil && !refused(err) {
			return fmt.Errorf("%w, and %w", creditUsed(s.Grant()), err)
		}
		if s.Valid() { // the report has brought more
			return nil
		}
	}
	if o.Seat.For > 0 {
		_, err := s.WaitWithin(o.Context, o.Seat, o.Wait)
		s.events.forgetWait()
		return err
	}
	_, err := s.CheckIn(ctx)
	return err
}

// Close ends the background work, sends what waits for at most 5 seconds, and closes the spool and its features
// [SDK-7]. The device's last program also gives floating and server seats back, unless they are borrowed, or the
// options have KeepSeat, a UUID or a User [APP-11].
//
// If a run has waited in vain less than a slot ago, a server has only a moment for its first answer [APP-4].
// Usage that was not sent stays on disk for the next run: Close then returns [ErrUnsent]. Problem gets the
// error too, since a deferred Close drops it. Further calls do nothing.
func (a *App) Close() (err error) {
	a.closing.Do(func() {
		a.stopBackground()
		if err = errors.Join(a.sendLast(), a.Spool.Close()); err != nil {
			a.problem(err)
		}
		atSignal.remove(a)
	})
	return err
}

func (a *App) stopBackground() {
	a.stop()
	a.running.Wait()
}

// ErrUnsent means that the application ends with usage that no server has acknowledged.
var ErrUnsent = errors.New(sentences.Unsent)

func (a *App) sendLast() error {
	err := a.Briefly(context.Background(), a.End)
	if err != nil && a.Unsent() > 0 && !a.expected(err) {
		return fmt.Errorf("%w: %w", ErrUnsent, err)
	} else if refused(err) {
		return err
	}
	return nil
}
