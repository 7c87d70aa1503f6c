package customer

import (
	"math"
	"net/http"
	"slices"
	"strconv"

	"muster/activation/api"
	"muster/internal/web/pages"
	"muster/license"
)

// devicePage asks whether a machine is to be licensed [ALONE-2]. The QR code that the machine shows leads here.
type devicePage struct {
	Code    license.DeviceCode
	Open    bool // a license is open in this browser
	Choices []deviceChoice
}

// deviceChoice is an item of an open license.
type deviceChoice struct {
	api.DeviceItem
	License api.License
	Holders []api.DeviceLicense // that the machine could replace
}

// Full says that the machine needs the seat of another one.
func (c deviceChoice) Full() bool { return !c.Metered && !c.Holds && c.Left == 0 }

func showDevice(x *pageRequest) error {
	if x.FromElsewhere() {
		return x.Again()
	}
	return x.device(x.R.URL.Query().Get("code"))
}

// takeDeviceCode is for a code that was typed on the page of a license.
func takeDeviceCode(x *pageRequest) error {
	return x.Submit("device-code", func() error { return showLicense(x) }, func() error {
		code, err := deviceCode(x.R.PostForm.Get("code"))
		if err != nil {
			return err
		}
		return x.Redirect("device" + pages.Query("code", code.String()))
	})
}

func deviceCode(text string) (license.DeviceCode, error) {
	code, err := license.ParseDeviceCode(text)
	if err != nil {
		return code, pages.Problem(http.StatusUnprocessableEntity, "invalid", "code", err.Error())
	}
	return code, nil
}

func (x *pageRequest) device(text string) (err error) {
	var data devicePage
	if data.Code, err = deviceCode(text); err != nil {
		return err
	}
	open, err := x.openLicenses()
	if err != nil {
		return err
	}
	data.Open = len(open) > 0
	for _, l := range open {
		if !l.Devices || l.State != api.Active {
			continue
		}
		choices, err := x.choicesOf(l, data.Code)
		if err != nil {
			return err
		}
		data.Choices = append(data.Choices, choices...)
	}
	return x.Show("device", "License a device", &data)
}

func (x *pageRequest) choicesOf(l api.License, code license.DeviceCode) (choices []deviceChoice, err error) {
	var page api.DeviceLicenseList
	read := func(before string) error {
		page = api.DeviceLicenseList{}
		return x.api.Get(pages.At("licenses", l.License, "device-licenses")+pages.Query("code", code.String(), "limit", "1000", "before", before), &page)
	}
	err = read("")
	for _, item := range page.Items {
		choices = append(choices, deviceChoice{DeviceItem: item, License: l})
	}
	for err == nil && slices.ContainsFunc(choices, deviceChoice.Full) {
		for i := range choices {
			choices[i].takeHolders(page.Licenses)
		}
		if page.Next == 0 {
			break
		}
		err = read(strconv.Itoa(int(page.Next)))
	}
	return choices, err
}

func (c *deviceChoice) takeHolders(list []api.DeviceLicense) {
	for _, l := range list {
		if l.Holds && l.Item == c.ID {
			c.Holders = append(c.Holders, l)
		}
	}
}

// openForDevice opens a license, and goes on with the device.
func openForDevice(x *pageRequest) error {
	again := func() error { return x.device(x.R.PostForm.Get("device")) }
	return x.Submit("open", again, func() error {
		if err := x.api.Change(http.MethodPost, "visit", api.Opening{Code: x.R.PostForm.Get("code")}, nil); err != nil {
			return err
		}
		return x.Redirect("device" + pages.Query("code", x.R.PostForm.Get("device")))
	})
}

func licenseDevice(x *pageRequest) error {
	if err := x.Parse(); err != nil {
		return err
	}
	form, path := x.R.PostForm, pages.At("licenses", x.R.PathValue("license"), "device-licenses")
	again := func() error { return x.device(form.Get("code")) }
	return x.Submit(x.R.PathValue("license")+"-"+form.Get("item"), again, func() error {
		uses, _, err := pages.WholeIn(form, "uses")
		if err != nil {
			return err
		}
		replaces, _ := strconv.ParseUint(form.Get("replaces"), 10, 32) // from a list; 0: none
		in := api.NewDeviceLicense{
			Code: form.Get("code"), Item: form.Get("item"), Label: form.Get("label"), Reason: form.Get("reason"), LastDay: form.Get("lastDay"),
			Uses: uint32(min(uint64(uses), math.MaxUint32)), Replaces: uint32(replaces), Reissue: form.Has("reissue"),
		}
		var issued api.DeviceLicense
		if err := x.api.Change(http.MethodPost, path, in, &issued); err != nil {
			return err
		}
		path += "/" + strconv.Itoa(int(issued.Serial))
		if issued.IssuedBefore {
			return x.Done(path, "This license was issued before, so it takes nothing more.")
		}
		return x.Redirect(path)
	})
}

func showDeviceLicense(x *pageRequest) error {
	return x.ShowDeviceLicense(&x.api, "licenses", "Your device license")
}

func downloadDeviceLicense(x *pageRequest) error { return x.DownloadDeviceLicense(&x.api, "licenses") }
