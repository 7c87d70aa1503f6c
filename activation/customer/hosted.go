package customer

import (
	"errors"
	"net/http"
	"strings"

	"muster/activation/api"
	"muster/internal/web"
	"muster/internal/web/pages"
	"muster/license"
)

// hostedPage is the page of a buyer whose license the vendor hosts [HOST-5].
type hostedPage struct {
	*licensePage
	Uses   []api.ItemUse
	Away   string // why there is no use to show
	Search string
	Key    string // once it was asked for
}

// searchFrom is the number of devices from which the page has a search.
const searchFrom = 10

// Searchable reports whether the page has a search for devices.
func (p *hostedPage) Searchable() bool {
	for _, u := range p.Uses {
		if u.Seats != nil && u.Used >= searchFrom {
			return true
		}
	}
	return p.Search != ""
}

func (x *pageRequest) showHosted(l *licensePage, key string) error {
	p := &hostedPage{licensePage: l, Search: strings.TrimSpace(x.R.URL.Query().Get("search")), Key: key}
	if l.Usable() {
		var use api.HostedUse
		err := x.api.Get(pages.At("licenses", l.License.License, "use")+pages.Query("search", p.Search), &use)
		if problem := (*web.Problem)(nil); errors.As(err, &problem) {
			p.Away = problem.Detail
		} else if err != nil {
			return err
		}
		p.Uses = use.Items
	}
	return x.Show("hosted", p.Name, p)
}

func freeSeat(x *pageRequest) error {
	path := pages.At("licenses", x.R.PathValue("license"))
	return x.Submit("free", func() error { return showLicense(x) }, func() error {
		device, _ := license.ParseUUID(x.R.PostForm.Get("device")) // from a list; the zero one has no seat
		in := api.SeatToFree{Item: x.R.PostForm.Get("item"), Device: device}
		if err := x.api.Change(http.MethodPost, path+"/free-seat", in, nil); err != nil {
			return shownInPlace(err)
		}
		return x.Done(path, "The device is freed. Start the program on your new device now.")
	})
}

// shownInPlace makes a host that is away the problem of a form. The page for a server that starts would reload
// the form's address.
func shownInPlace(err error) error {
	var p *web.Problem
	if !errors.As(err, &p) || p.Status != http.StatusServiceUnavailable {
		return err
	}
	return pages.Problem(http.StatusConflict, p.Kind(), "", p.Detail)
}

func showKey(x *pageRequest) error {
	return x.Submit("key", func() error { return showLicense(x) }, func() error {
		l, err := x.license()
		if err != nil {
			return err
		}
		var key api.HostedKey
		if err := x.api.Get(pages.At("licenses", l.License.License, "key"), &key); err != nil {
			return shownInPlace(err)
		}
		return x.showHosted(l, key.LicenseKey)
	})
}

func moveToHost(x *pageRequest) error {
	path := pages.At("licenses", x.R.PathValue("license"))
	return x.Submit("hosting", func() error { return showLicense(x) }, func() error {
		in := api.MoveToHost{Reason: x.R.PostForm.Get("reason")}
		if err := x.api.Change(http.MethodPost, path+"/hosting", in, nil); err != nil {
			return err
		}
		return x.Done(path, "Your license is hosted again. Paste its activation code into your programs.")
	})
}
