package portal

import (
	"cmp"
	"net/http"
	"strconv"
	"strings"
	"time"

	"muster/activation/api"
	"muster/internal/words"
)

var renewalRoutes = map[string]handler{"GET /renewals": showRenewals, "POST /renewals": renew}

// renewalPage is a renewal, and what it would do.
type renewalPage struct {
	Renewed  *api.Renewed
	Sent     api.Renewal
	Customer string // as it was typed
	api.TemplateList
}

// lasting is the number of months or days in the form for renewals: what was sent, or else 12.
func lasting(r api.Renewal) string { return strconv.Itoa(cmp.Or(r.Months, r.Days, 12)) }

// renewalDays is how far the page looks ahead at first.
const renewalDays = 60

func showRenewals(x *pageRequest) error {
	until := x.Now().AddDate(0, 0, renewalDays).Format(time.DateOnly)
	return x.renewals(api.Renewal{Until: until, Months: 12})
}

// renewals shows what a renewal would do, to those who may renew.
func (x *pageRequest) renewals(in api.Renewal) error {
	in.Preview, in.Licenses = true, nil
	data := renewalPage{Sent: in, Customer: x.R.PostForm.Get("customer")}
	if err := x.api.Get("templates", &data.TemplateList); err != nil {
		return err
	}
	if x.Admin && in.Until != "" {
		err := x.api.Change(http.MethodPost, "renewals", in, &data.Renewed)
		if err != nil && !x.Refuse("renewal", err) {
			return err
		}
	}
	if data.Renewed != nil {
		x.Previews(data.Renewed.Entitlements)
	}
	return x.Show("renewals", "Renewals", &data)
}

func (x *pageRequest) renewal() (in api.Renewal, err error) {
	form := x.R.PostForm
	in = api.Renewal{
		Until: form.Get("until"), Template: api.Filter(form.Get("template")),
		Reason: form.Get("reason"), Licenses: append([]string{}, form["license"]...),
	}
	organization := form.Get("organization")
	if in.Months, in.Days, err = x.lasting(); err == nil && strings.TrimSpace(form.Get("customer")) != "" {
		organization, err = x.knownCustomer(form)
	}
	in.Organization = api.Filter(organization)
	return in, err
}

// renew shows the licenses that a form asks for, or renews those that were chosen among them.
func renew(x *pageRequest) error {
	return x.submit("renewal", func(x *pageRequest) error { return x.renewals(api.Renewal{}) }, func() error {
		in, err := x.renewal()
		if err != nil {
			return err
		}
		preview := func() error { return x.renewals(in) }
		if !x.R.PostForm.Has("seen") {
			return preview()
		}
		return x.Submit("chosen", preview, x.Confirmed(preview, func() error {
			var done api.Renewed
			if err := x.api.Change(http.MethodPost, "renewals", in, &done); err != nil {
				return err
			}
			return x.Done("renewals", words.Plural(len(done.Entitlements), "license is", "licenses are")+" renewed.")
		}))
	})
}
