package portal

import (
	"html/template"
	"math"
	"net/http"
	"strconv"

	"muster/activation/api"
	"muster/internal/web"
	"muster/internal/web/pages"
)

// licenseDevice issues a device license for a customer [ALONE-2].
func licenseDevice(x *pageRequest) error {
	return x.submit("device", showEntitlement, func() error {
		form, path := x.R.PostForm, pages.At("entitlements", x.R.PathValue("license"), "device-licenses")
		in := api.NewDeviceLicense{
			Code: form.Get("code"), Item: form.Get("item"), Label: form.Get("label"), Reason: form.Get("reason"),
			LastDay: form.Get("lastDay"),
		}
		for name, to := range map[string]*uint32{"uses": &in.Uses, "replaces": &in.Replaces} {
			n, _, err := pages.WholeIn(form, name)
			if err != nil {
				return err
			}
			*to = uint32(min(uint64(n), math.MaxUint32))
		}
		var issued api.DeviceLicense
		if err := x.api.Change(http.MethodPost, path, in, &issued); err != nil {
			return err
		}
		return x.Redirect(path + "/" + strconv.Itoa(int(issued.Serial)))
	})
}

// deviceLicensePage is one device license, for the customer.
type deviceLicensePage struct {
	api.DeviceLicense
	License string
	QR      template.URL
}

func (x *pageRequest) deviceLicense() (l api.DeviceLicense, err error) {
	err = x.api.Get(pages.At("entitlements", x.R.PathValue("license"), "device-licenses", x.R.PathValue("serial")), &l)
	return l, err
}

func showDeviceLicense(x *pageRequest) error {
	l, err := x.deviceLicense()
	if err != nil {
		return err
	}
	return x.Show("device-license", "Device license", &deviceLicensePage{l, x.R.PathValue("license"), pages.WordQR(l.Text)})
}

func downloadDeviceLicense(x *pageRequest) error {
	l, err := x.deviceLicense()
	if err != nil {
		return err
	}
	return web.WriteDeviceLicense(x.W, l.Serial, l.Text)
}
