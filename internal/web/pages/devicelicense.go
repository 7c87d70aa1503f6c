package pages

import (
	"html/template"

	"muster/internal/web"
)

// deviceLicensePage is one device license of the activation server, to take to its machine.
type deviceLicensePage struct {
	Serial, Uses                      uint32
	Device, Label, Lasts, Grace, Text string

	License string
	QR      template.URL
}

// deviceLicense reads the one that the path names. resource is "licenses" for customers, and "entitlements" for the staff.
func (x *Request) deviceLicense(api *API, resource string) (*deviceLicensePage, error) {
	l := &deviceLicensePage{License: x.R.PathValue("license")}
	return l, api.Get(At(resource, l.License, "device-licenses", x.R.PathValue("serial")), l)
}

// ShowDeviceLicense shows a device license as text and as a QR code, with the portal's template "device-license".
func (x *Request) ShowDeviceLicense(api *API, resource, title string) error {
	l, err := x.deviceLicense(api, resource)
	if err != nil {
		return err
	}
	l.QR = WordQR(l.Text)
	return x.Show("device-license", title, l)
}

// DownloadDeviceLicense answers with a device license as a file.
func (x *Request) DownloadDeviceLicense(api *API, resource string) error {
	l, err := x.deviceLicense(api, resource)
	if err != nil {
		return err
	}
	return web.WriteDeviceLicense(x.W, l.Serial, l.Text)
}
