package portal

import (
	"math"
	"net/http"
	"strconv"

	"muster/activation/api"
	"muster/internal/itemwords"
	"muster/internal/web/pages"
	"muster/license"
)

// licenseDevice issues a device license for a customer [ALONE-2].
func licenseDevice(x *pageRequest) error {
	return x.submit("device", showEntitlement, func() error {
		form, path := x.R.PostForm, pages.At("entitlements", x.R.PathValue("license"), "device-licenses")
		in := api.NewDeviceLicense{
			Code: form.Get("code"), Item: form.Get("item"), Label: form.Get("label"), Reason: form.Get("reason"),
			LastDay: form.Get("lastDay"), Reissue: form.Has("reissue"),
		}
		for name, to := range map[string]*uint32{"uses": &in.Uses, "replaces": &in.Replaces} {
			n, _, err := pages.WholeIn(form, name)
			if err != nil {
				return err
			}
			*to = uint32(min(uint64(n), math.MaxUint32))
		}
		if code, err := license.ParseDeviceCode(in.Code); err == nil && code.Machine == 0 && !form.Has("anyMachine") {
			return invalidField("anyMachine", pages.Sentence(itemwords.UnknownMachine)+" Nothing is issued yet.")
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
	return x.ShowDeviceLicense(&x.api, "entitlements", "Device license")
}

func downloadDeviceLicense(x *pageRequest) error {
	return x.DownloadDeviceLicense(&x.api, "entitlements")
}
