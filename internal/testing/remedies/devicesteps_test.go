package remedies

import (
	"context"
	"errors"
	"fmt"
	"os"
	"sync"
	"time"

	"muster/activation/hostedtest"
	"muster/client"
	"muster/client/spool"
	"muster/internal/machine"
	"muster/internal/testing/proof"
	"muster/license"
	"muster/protocol"
)

// What applications and their users do.

func (s *scene) open(o spool.Options) *spool.Spool {
	app, err := spool.Open(o)
	s.must(err)
	s.t.Cleanup(func() { app.Close() })
	return app
}

// restart starts the application in its directory.
func restart(s *scene) error {
	if s.app != nil {
		s.must(s.app.Close())
	}
	s.app = s.open(s.options)
	return nil
}

func restartWith(change func(*spool.Options)) step {
	return func(s *scene) error {
		change(&s.options)
		return restart(s)
	}
}

func askFor(use client.Use) step {
	use.Product = hostedtest.Product
	return restartWith(func(o *spool.Options) { o.Use = use })
}

func checkIn(s *scene) error {
	_, err := s.app.CheckIn(s.t.Context())
	return err
}

// checkInBriefly returns the first answer of the server. After busy or 100, the SDK tries again as long as it may.
func checkInBriefly(s *scene) (err error) {
	proof.Until(s.t, "an answer of the server", func() bool {
		ctx, cancel := context.WithTimeout(s.t.Context(), time.Second)
		defer cancel()
		_, err = s.app.CheckIn(ctx)
		return err == nil || client.CodeOf(err) != protocol.OK || errors.Is(err, client.ErrServerBusy)
	})
	return err
}

// works demands a new grant, under which the application may work and count.
func works(s *scene) error {
	return all(checkIn, reason, report(1))(s)
}

func report(uses uint32) step {
	return func(s *scene) error { return errors.Join(s.app.Add("", uses), s.app.Send(s.t.Context())) }
}

func borrow(d time.Duration) step {
	return func(s *scene) error {
		_, err := s.app.Borrow(s.t.Context(), s.vendor.Now().Add(d))
		return err
	}
}

func release(s *scene) error {
	if err := s.app.Release(s.t.Context()); err != nil {
		return err
	}
	return s.app.SeatKept()
}

// reason is why the application may not work, with the remedy.
func reason(s *scene) error {
	var invalid *spool.NotValid
	if !errors.As(s.app.Reason(), &invalid) {
		return nil
	}
	return fmt.Errorf("%w: %s", invalid, invalid.Remedy)
}

// another lets a new device take steps. Command lines then know it as OTHER.
func another(steps ...step) step {
	return func(s *scene) error {
		s.other = device{options: s.options}
		s.other.options.Dir = s.t.TempDir()
		if !s.hosted {
			s.other.app = s.open(s.other.options)
		}
		return theOther(steps...)(s)
	}
}

// theOther lets the device of the last call of another take steps.
func theOther(steps ...step) step {
	return func(s *scene) error {
		s.device, s.other = s.other, s.device
		defer func() { s.device, s.other = s.other, s.device }()
		return all(steps...)(s)
	}
}

// laptopChecksIn uses package client, since a spool always runs on this machine.
func laptopChecksIn(s *scene) (err error) {
	o := s.options
	s.laptop, err = client.New(client.Options{
		LicenseKey: o.LicenseKey, Vendor: o.Vendor, User: o.User, Machine: machine.Facts{{1}, {2}, {3}, {4}},
	})
	s.must(err)
	s.t.Cleanup(func() { s.laptop.Close() })
	_, err = s.laptop.CheckIn(s.t.Context(), o.Use)
	return err
}

func laptopReleases(s *scene) error { return s.laptop.Release(s.t.Context()) }

// copyDevice makes the other device a copy of the application's directory, as a disk image does.
func copyDevice(s *scene) error {
	s.must(s.app.Close())
	s.other = device{options: s.options}
	s.other.options.Dir = s.t.TempDir()
	s.must(os.CopyFS(s.other.options.Dir, os.DirFS(s.options.Dir)))
	return all(restart, theOther(restart))(s)
}

func deleteDirectory(s *scene) error {
	s.must(s.app.Close())
	s.must(os.RemoveAll(s.options.Dir))
	return restart(s)
}

func onceQueued(do func()) client.Wait {
	var once sync.Once
	return client.Wait{For: time.Minute, Position: func(int) { once.Do(do) }}
}

// waitForSeat joins the queue, and takes a step while it is there.
func waitForSeat(meanwhile step) step {
	return func(s *scene) error {
		wait := onceQueued(func() { s.take("during the wait", meanwhile) })
		_, err := s.app.WaitForSeat(s.t.Context(), wait)
		return err
	}
}

// waiterComes puts a new device into the queue, where it stays until waiterLeaves.
func waiterComes(instances uint32) step {
	return func(s *scene) error {
		o := s.options
		o.Dir, o.Use.Instances = s.t.TempDir(), instances
		s.waiter = s.open(o)
		result := make(chan error, 2)
		wait := onceQueued(func() { result <- nil })
		go func() {
			_, err := s.waiter.WaitForSeat(s.t.Context(), wait)
			result <- errors.Join(errors.New("the device was not queued"), err)
		}()
		return <-result
	}
}

func waiterLeaves(s *scene) error { return s.waiter.Close() }

func (s *scene) keyFor(project, organization string) license.LicenseKey {
	key, err := license.ParseLicenseKey(s.options.LicenseKey)
	s.must(err)
	key.ProjectID, key.OrganizationID = project, organization
	return key
}

func useKeyFor(project, organization string) step {
	return func(s *scene) error {
		s.options.LicenseKey = s.keyFor(project, organization).String()
		return restart(s)
	}
}

// dial connects with ids that the SDK would not accept in the text of a license key.
func dial(project, organization string) step {
	return func(s *scene) error {
		c, err := client.Dial(s.t.Context(), s.keyFor(project, organization), protocol.UUID{}, client.Ticket{})
		if err != nil {
			return err
		}
		return c.Close()
	}
}
