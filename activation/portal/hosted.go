package portal

import (
	"errors"
	"net/http"
	"net/url"

	"muster/activation/access"
	"muster/activation/api"
	"muster/internal/web"
	"muster/internal/web/pages"
	"muster/license"
)

// hostedUse is what the host of a license counts, on the license's page.
type hostedUse struct {
	api.HostedUse
	Away string // why there is nothing to show
}

func (x *pageRequest) hostedUse(e *api.Entitlement) (*hostedUse, error) {
	if !e.Hosted || e.State == api.Draft || !access.Role(x.Who.Role).Holds(access.Support) {
		return nil, nil
	}
	use := new(hostedUse)
	err := x.api.Get(pages.At("entitlements", e.License, "use"), &use.HostedUse)
	if p := (*web.Problem)(nil); errors.As(err, &p) {
		use.Away, err = p.Detail, nil
	}
	return use, err
}

func freeSeat(x *pageRequest) error {
	return x.submit("free", showEntitlement, func() error {
		path := pages.At("entitlements", x.R.PathValue("license"))
		device, _ := license.ParseUUID(x.R.PostForm.Get("device")) // from a list; the zero one has no seat
		in := api.SeatToFree{Item: x.R.PostForm.Get("item"), Device: device}
		if err := x.api.Change(http.MethodPost, path+"/free-seat", in, nil); err != nil {
			return err
		}
		return x.Done(path, "The seat is free.")
	})
}

func moveToHost(x *pageRequest) error {
	return x.submit("hosting", showEntitlement, func() error {
		path, in := pages.At("entitlements", x.R.PathValue("license")), api.MoveToHost{Reason: x.R.PostForm.Get("reason")}
		if err := x.api.Change(http.MethodPost, path+"/hosting", in, nil); err != nil {
			return err
		}
		return x.Done(path, "The license moves to a host. Its last license file ends it on the customer’s server.")
	})
}

func overwriteHost(x *pageRequest) error {
	return x.submit("overwrite", showEntitlement, func() error {
		path := pages.At("entitlements", x.R.PathValue("license"))
		if err := x.api.Change(http.MethodPatch, path, api.Amendment{OverwriteHost: true}, nil); err != nil {
			return err
		}
		return x.Done(path, "The host gets the license as this page shows it.")
	})
}

// deliveryIn reads the field of the template "delivery".
func deliveryIn(form url.Values) (devices, hosted bool) {
	chosen := api.Delivery(form.Get("for"))
	return chosen == api.ForDevices, chosen == api.Hosted
}
