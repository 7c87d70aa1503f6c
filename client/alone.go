package client

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"muster/internal/code"
	"muster/internal/machine"
	"muster/internal/sdkspec/sentences"
	"muster/license"
	"muster/protocol"
)

// Errors of a device license, which a machine without a server has in the place of a license key [ALONE-1].
var (
	// ErrOtherDevice means that the device license was issued for another device code.
	ErrOtherDevice = errors.New("the device license is for another device")
	// ErrLicenseOver means that the time of the device license is over.
	ErrLicenseOver = errors.New("the device license has ended")
	// ErrNoServer means that a call needs a license server, and the application has a device license.
	ErrNoServer = errors.New("the application has a device license, and so no license server")
)

// CheckKey returns why a text is neither a license key nor a device license, or nil.
func CheckKey(text string) error {
	_, _, err := parseKey(text)
	return err
}

// parseKey reads a license key, or a device license.
func parseKey(text string) (key license.LicenseKey, alone *license.DeviceLicense, err error) {
	if license.IsDeviceLicense(text) {
		device, err := license.ParseDeviceLicense(text)
		return key, &device, err
	}
	key, err = license.ParseLicenseKey(text)
	if err != nil && strings.TrimSpace(text) == "" {
		err = &license.Error{Kind: license.KindOf(err), Field: "license key",
			Text: "it is missing: give the license key of a server, or a device license"}
	}
	if err != nil && isCode(text) {
		err = &license.Error{Kind: license.KindOf(err), Field: "license key", Text: sentences.CodeNeedsPortal}
	}
	return key, nil, err
}

func isCode(text string) bool {
	_, err := code.Parse(text)
	return err == nil
}

// DeviceCode is what a device license for this client UUID and machine is issued for [ALONE-1].
// It is the same with any user.
func (c *Client) DeviceCode() license.DeviceCode {
	c.mu.Lock()
	defer c.mu.Unlock()
	device := c.state.device()
	return deviceCode(device, markOf(device, c.options.Machine))
}

// DeviceCode is the code of a client UUID on a machine with these facts; zero: they are read.
func DeviceCode(uuid license.UUID, facts machine.Facts) license.DeviceCode {
	if facts == (machine.Facts{}) {
		facts = machine.Application()
	}
	return deviceCode(uuid, markOf(uuid, facts))
}

func deviceCode(uuid license.UUID, mark uint64) license.DeviceCode {
	return license.DeviceCode{Client: uuid, Machine: protocol.MachineToBind(mark)}
}

// checkInAlone verifies the device license for a use, and goes by its grant. That also holds for one that has ended,
// so that the application can read it.
func (c *Client) checkInAlone(use *Use) (*license.Grant, error) {
	g, err := verifyAlone(c.alone, use, c.options.Vendor)
	if err == nil {
		c.mu.Lock()
		c.findParts(g)
		c.mu.Unlock()
		err = holdsFor(g, c.state.UUID, c.options.Machine)
	}
	if err == nil && g.Credit > 0 && c.options.Terms&protocol.TermCredit == 0 {
		err = fmt.Errorf("%w: this device license has a number of uses, which package client/spool counts", ErrUse)
	}
	if err != nil {
		return nil, err
	}
	c.time.atLeast(uint64(g.Issued) * 1000)
	c.mu.Lock()
	c.grant, c.renewAt, c.unkept = g, time.Unix(g.ActiveUntil, 0), true
	c.mu.Unlock()
	if err := errors.Join(lasts(g, c.Now(), c.DeviceCode()), c.store()); err != nil {
		return nil, err
	}
	return g, nil
}

// verifyAlone verifies a device license for the device that it names.
func verifyAlone(device *license.DeviceLicense, use *Use, ring *license.KeyRing) (*license.Grant, error) {
	named, err := device.Peek()
	if err != nil {
		return nil, err
	}
	g, err := verifyFor(device.Proof, device.Grant, named.Client, use, ring)
	if err == nil && g.Flags&license.GrantDeviceLicense == 0 {
		return nil, fmt.Errorf("%w: it is the grant of a check-in, and no device license", license.ErrGrant)
	}
	return g, err
}

// holdsFor returns an [ErrOtherDevice] unless a device license is for this client UUID and machine. Anybody can
// make a code without a mark, so a license for one holds only on a machine that has none.
func holdsFor(g *license.Grant, uuid license.UUID, facts machine.Facts) error {
	mark := markOf(uuid, facts)
	own := deviceCode(uuid, mark)
	sameMachine := protocol.SameMachine(g.Machine, mark) && (g.Machine != 0 || own.Machine == 0)
	if g.Client == uuid && sameMachine {
		return nil
	}
	if what := unreadable(g.Machine, mark); what != "" && g.Client == uuid {
		return unreadableError(what)
	}
	if g.Machine != 0 && protocol.SameMachine(g.Machine, markOf(g.Client, facts)) {
		return fmt.Errorf("%w (%s); restore the directory, or get a license for this device's code, %v",
			ErrOtherDevice, sentences.OtherDirectory, own)
	}
	return fmt.Errorf("%w; get one for this device's code, %v", otherDevice(g.Machine, mark), own)
}

var errOtherParts = fmt.Errorf("%w (the network address and the board or disk differ; "+
	"on Linux, only root can read the board's serial)", ErrOtherDevice)

// otherDevice is the [ErrOtherDevice] for the marks of two machines. If they agree in system id and processor, they
// may be one machine with a new network address, read by root and by another user.
func otherDevice(known, now uint64) error {
	same := func(i int) bool { return factOf(known, i) != 0 && factOf(known, i) == factOf(now, i) }
	if same(machine.MachineID) && same(machine.CPU) {
		return errOtherParts
	}
	return ErrOtherDevice
}

// unreadableError is an [ErrOtherDevice] on a machine that may be the right one.
type unreadableError string

func (e unreadableError) Error() string { return string(e) }
func (unreadableError) Unwrap() error   { return ErrOtherDevice }

// lasts returns an [ErrLicenseOver] when the time of a device license is over.
func lasts(g *license.Grant, now time.Time, code license.DeviceCode) error {
	if now.Unix() < g.ActiveUntil {
		return nil
	}
	return fmt.Errorf("%w on %s; get a new one for this device's code, %v", ErrLicenseOver, lastDay(g), code)
}

func lastDay(g *license.Grant) string {
	return time.Unix(g.ActiveUntil-1, 0).UTC().Format(time.DateOnly)
}
