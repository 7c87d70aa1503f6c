package customer

import (
	"net/http"

	"muster/activation/api"
	"muster/internal/web/pages"
)

// trialPage is one of the steps to a trial [SALE-6]: the offers, the mail, its link, and the code.
type trialPage struct {
	api.TrialOfferList
	Chosen  string // the template in the link that led here
	SentTo  string
	Ticket  string
	Started api.StartedTrial
	License api.License
}

const trialTitle = "Free trial"

func showTrialOffers(x *pageRequest) error {
	p := &trialPage{Chosen: x.R.FormValue("template")}
	if err := x.api.Get("trials", &p.TrialOfferList); err != nil {
		return err
	}
	return x.Show("trial", trialTitle, p)
}

func requestTrial(x *pageRequest) error {
	return x.Submit("trial", func() error { return showTrialOffers(x) }, func() error {
		in := api.NewTrial{Template: x.R.PostForm.Get("template"), Mail: x.R.PostForm.Get("mail")}
		if err := x.api.Change(http.MethodPost, "trial-requests", in, nil); err != nil {
			return err
		}
		return x.Show("trial", trialTitle, &trialPage{SentTo: in.Mail})
	})
}

// showTicket starts nothing, because mail filters open links too.
func showTicket(x *pageRequest) error {
	return x.Show("trial", trialTitle, &trialPage{Ticket: x.R.PathValue("ticket")})
}

func startTrial(x *pageRequest) error {
	return x.Submit("start", func() error { return showTicket(x) }, func() error {
		p, in := &trialPage{}, api.TrialConfirmation{Ticket: x.R.PathValue("ticket")}
		if err := x.api.Change(http.MethodPost, "trials", in, &p.Started); err != nil {
			return err
		}
		if err := x.api.Change(http.MethodPost, "visit", api.Opening{Code: p.Started.Code}, &p.License); err != nil {
			return err
		}
		if p.License.Trial == "" || !(&licensePage{License: p.License}).Usable() {
			return x.Done(pages.At("licenses", p.License.License), "This address has had its trial.")
		}
		return x.Show("trial", trialTitle, p)
	})
}
