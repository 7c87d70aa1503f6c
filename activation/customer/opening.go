package customer

import (
	"errors"
	"net/http"

	"muster/activation/api"
	"muster/internal/web"
	"muster/internal/web/pages"
)

// startPage is where customers type in their code, beside the licenses that are open.
type startPage struct{ Licenses []api.License }

func showStart(x *pageRequest) error {
	var open api.LicenseList
	err := x.api.Get("licenses", &open)
	if p := (*web.Problem)(nil); errors.As(err, &p) && p.Status == http.StatusUnauthorized {
		err = nil
	}
	if err != nil {
		return err
	}
	return x.Show("start", "Activate your license", startPage{open.Licenses})
}

func openLicense(x *pageRequest) error {
	return x.Submit("open", func() error { return showStart(x) }, func() error { return x.open(x.R.PostForm.Get("code")) })
}

// loseCode mails the codes to somebody who has lost them.
func loseCode(x *pageRequest) error {
	return x.Submit("lost", func() error { return showStart(x) }, func() error {
		if err := x.api.Change(http.MethodPost, "lost-code", api.LostCode{Mail: x.R.PostForm.Get("mail")}, nil); err != nil {
			return err
		}
		return x.Done("", "If your vendor has this address, the codes are on their way to it.")
	})
}

// open opens the license of a code, and goes to its page.
func (x *pageRequest) open(code string) error {
	var opened api.License
	if err := x.api.Change(http.MethodPost, "visit", api.Opening{Code: code}, &opened); err != nil {
		return err
	}
	return x.Redirect(pages.At("licenses", opened.License))
}

// followLink opens the license of a link that was mailed.
func followLink(x *pageRequest) error {
	if x.FromElsewhere() {
		return x.Again()
	}
	err := x.open(x.R.PathValue("code"))
	if x.Refuse("open", err) { // as if it had been typed in
		return showStart(x)
	}
	return err
}

func closeLicenses(x *pageRequest) error {
	if err := x.api.Change(http.MethodDelete, "visit", nil, nil); err != nil {
		return err
	}
	return x.Done("", "Your licenses are closed in this browser.")
}
