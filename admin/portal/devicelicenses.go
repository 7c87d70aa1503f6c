package portal

import (
	"html/template"
	"net/http"
	"slices"
	"strconv"

	"muster/admin"
	"muster/internal/web"
	"muster/internal/web/pages"
)

func (p *Portal) deviceLicenseRoutes() []route {
	return []route{
		{pattern: "GET /device-licenses", handle: showDeviceLicenses},
		{pattern: "POST /device-licenses", handle: previewDeviceLicense},
		{pattern: "POST /device-licenses/issue", handle: issueDeviceLicense},
		{pattern: "GET /device-licenses/{serial}", handle: showDeviceLicense},
		{pattern: "GET /device-licenses/{serial}/file", handle: downloadDeviceLicense},
	}
}

// deviceLicensesPage is the form for a device license, and those that were issued.
type deviceLicensesPage struct {
	admin.DeviceLicenseList
	Items   []itemRow            // that can have one
	Preview *admin.DeviceLicense // what the form would issue
	Asked   admin.NewDeviceLicense
}

// Metered says whether the form needs a number of uses.
func (p *deviceLicensesPage) Metered() bool {
	return slices.ContainsFunc(p.Items, func(r itemRow) bool { return r.Way().Metered() })
}

func showDeviceLicenses(x *pageRequest) error { return x.deviceLicenses(&deviceLicensesPage{}) }

func (x *pageRequest) deviceLicenses(data *deviceLicensesPage) error {
	items, err := x.items()
	if err != nil {
		return err
	}
	data.Items = slices.DeleteFunc(items, func(r itemRow) bool { return !r.DeviceLicenses })
	path := "device-licenses" + pages.Query("before", x.R.URL.Query().Get("before"))
	if err := x.api.Get(path, &data.DeviceLicenseList); err != nil {
		return err
	}
	x.Place = "devices"
	return x.Show("device-licenses", "Add an offline device", data)
}

func (x *pageRequest) newDeviceLicense() (admin.NewDeviceLicense, error) {
	form := x.R.PostForm
	uses, _, err := pages.WholeIn(form, "uses")
	return admin.NewDeviceLicense{
		Code: form.Get("code"), Item: form.Get("item"), LastDay: form.Get("lastDay"), Label: form.Get("label"), Uses: uint64(uses),
	}, err
}

// previewDeviceLicense shows what would be issued: that can't be taken back [ALONE-4].
func previewDeviceLicense(x *pageRequest) error {
	return x.submit("device-license", showDeviceLicenses, func() (err error) {
		data := &deviceLicensesPage{}
		if data.Asked, err = x.newDeviceLicense(); err != nil {
			return err
		}
		if err := x.api.Change(http.MethodPost, "device-license-preview", data.Asked, &data.Preview); err != nil {
			return err
		}
		l := data.Preview
		x.Previews(l.Item, l.Uses, l.Instances, lastDay(l.Until), l.CountsFrom)
		return x.deviceLicenses(data)
	})
}

func issueDeviceLicense(x *pageRequest) error {
	preview := func() error { return previewDeviceLicense(x) }
	return x.submit("device-license", showDeviceLicenses, x.Confirmed(preview, func() error {
		in, err := x.newDeviceLicense()
		if err != nil {
			return err
		}
		var issued admin.DeviceLicense
		if err := x.api.Change(http.MethodPost, "device-licenses", in, &issued); err != nil {
			return err
		}
		done := "The device license is ready."
		if issued.IssuedBefore {
			done = "This license was issued before for the same order, so it takes nothing more."
		}
		return x.Done(pages.At("device-licenses", strconv.Itoa(int(issued.Serial))), done)
	}))
}

// deviceLicensePage is one device license, to take to its machine.
type deviceLicensePage struct {
	admin.DeviceLicense
	QR template.URL
}

func showDeviceLicense(x *pageRequest) error {
	var data deviceLicensePage
	if err := x.api.Get(pages.At("device-licenses", x.R.PathValue("serial")), &data.DeviceLicense); err != nil {
		return err
	}
	data.QR = pages.WordQR(data.Text)
	x.Place = "devices"
	return x.Show("device-license", "Device license", &data)
}

func downloadDeviceLicense(x *pageRequest) error {
	var l admin.DeviceLicense
	if err := x.api.Get(pages.At("device-licenses", x.R.PathValue("serial")), &l); err != nil {
		return err
	}
	return web.WriteDeviceLicense(x.W, l.Serial, l.Text)
}
