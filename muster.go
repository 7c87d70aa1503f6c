// Package muster licenses a Go application. It checks in at a license server, verifies the grant offline, and counts
// usage exactly once, also across crashes and power cuts.
//
//	app, err := muster.Start(licenseKey, vendorKey, "Reader")
//	if err != nil {
//		return err // says what is wrong and what to do
//	}
//	defer app.Close()
//	if err := app.Reason(); err != nil { // nil while the license is valid
//		return err
//	}
//	return app.Add("QR", 1)
//
// Its names are aliases for the common part of [muster/client/spool], which documents the methods of [App] and has the
// rarer calls. Both packages can be used together. docs/develop/go.md has more examples.
package muster

import (
	"time"

	"muster/client"
	"muster/client/spool"
	"muster/license"
	"muster/protocol"
)

type (
	// App is a licensed application. It renews its grant and sends usage until it is closed.
	App = spool.App
	// Feature holds the seat or the tokens of one module. App.Feature makes one.
	Feature = spool.Feature
	// Option changes how [Start] works. A function literal can set any field of [StartOptions].
	Option = spool.Option
	// StartOptions are all settings of [Start].
	StartOptions = spool.StartOptions
	// Wait says how long App.WaitForSeat stays in the queue, and receives the position.
	Wait = client.Wait
	// Event is a change of the license that an application may want to show.
	Event = spool.Event
)

// LimitExceeded is the code of a refusal because the quota is used up. Package muster/protocol has the other codes.
const LimitExceeded = protocol.LimitExceeded

var (
	// ErrBadCode means that the activation code is missing or mistyped, or that the portal has no license key for it.
	ErrBadCode = spool.ErrBadCode
	// ErrCopied means that the license directory was used on another machine.
	ErrCopied = spool.ErrCopied
)

// Start licenses an application. It opens the license directory, checks in unless a stored grant is valid, and starts
// the background work. Defer App.Close.
//
// licenseKey is a license key, a device license, or with [WithPortal] an activation code. vendorKey is the text of the
// vendor's .key.pub file.
func Start(licenseKey, vendorKey, product string, options ...Option) (*App, error) {
	return spool.Start(licenseKey, vendorKey, product, options...)
}

// DeviceCode returns the code that a person enters to get a device license for this machine. It needs no network.
// Give it the options that [Start] gets.
func DeviceCode(product string, options ...Option) (license.DeviceCode, error) {
	return spool.DeviceCode(product, options...)
}

// CodeOf returns the error code of a server's refusal, or 0 for any other error.
func CodeOf(err error) protocol.Code { return client.CodeOf(err) }

// WithVersion sets the application's major version, for licenses that are limited to some versions.
func WithVersion(major uint32) Option { return spool.WithVersion(major) }

// WithReleased sets the application's release date, such as "2026-03-01", for licenses whose updates end.
func WithReleased(day string) Option { return spool.WithReleased(day) }

// WithModules names the modules that the application needs.
func WithModules(names ...string) Option { return spool.WithModules(names...) }

// WithUser takes the seat for a named user instead of the device.
func WithUser(name string) Option { return spool.WithUser(name) }

// WithPortal lets [Start] take an activation code, and sets the address of the vendor's customer portal.
func WithPortal(address string) Option { return spool.WithPortal(address) }

// WithWait sets how long [Start] tries to get a grant if none is stored.
func WithWait(d time.Duration) Option { return spool.WithWait(d) }

// WithWaitForSeat makes [Start] queue for up to d if all seats are taken. position may be nil.
func WithWaitForSeat(d time.Duration, position func(int)) Option {
	return spool.WithWaitForSeat(d, position)
}

// WithKeepSeat keeps floating and server seats after App.Close, until their grants end.
func WithKeepSeat() Option { return spool.WithKeepSeat() }

// WithCloseAtSignal calls App.Close at SIGTERM, SIGHUP and Ctrl-C. It is for programs that don't handle these signals.
func WithCloseAtSignal() Option { return spool.WithCloseAtSignal() }
