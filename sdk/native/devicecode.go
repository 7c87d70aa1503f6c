package native

import (
	"muster/client/deviceqr"
	"muster/client/spool"
	"muster/license"
)

// DeviceCode is what a person enters or scans to get a device license [ALONE-1].
type DeviceCode struct {
	Text     string
	Content  string // of the QR code
	SVG      string
	Terminal string
}

// MakeDeviceCode is [spool.DeviceCode]. Of the options it reads product, directory, UUID and the choice for copies.
// portal is the address of the vendor's portal, or empty.
func MakeDeviceCode(o Options, portal string) (DeviceCode, *Fault) {
	if bad := o.checkTexts("product"); bad != nil {
		return DeviceCode{}, bad
	}
	id, bad := uuid(o.UUID)
	if bad == nil {
		bad = o.checkCopied()
	}
	if bad != nil {
		return DeviceCode{}, bad
	}
	code, err := spool.DeviceCode(o.Product, func(so *spool.StartOptions) {
		so.Dir, so.UUID, so.Copied = o.Directory, id, spool.CopyChoice(o.Copied)
	})
	if err != nil {
		return DeviceCode{}, startFault(err)
	}
	return draw(code, portal)
}

// DeviceCode is the code of this client's device.
func (c *Client) DeviceCode(portal string) (DeviceCode, *Fault) {
	return draw(c.spool.DeviceCode(), portal)
}

func draw(code license.DeviceCode, portal string) (DeviceCode, *Fault) {
	picture, err := deviceqr.New(code, portal)
	if err != nil {
		return DeviceCode{}, fault(BadOption, plain(err))
	}
	return DeviceCode{code.String(), picture.Content, picture.SVG(), picture.Terminal()}, nil
}
