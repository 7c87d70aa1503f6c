package api

import (
	"context"
	"encoding/base64"
	"encoding/json"
	"log/slog"
	"net/http"
	netmail "net/mail"
	"slices"
	"strings"

	"muster/activation/hosts"
	"muster/activation/outbox"
	"muster/activation/sale"
	"muster/activation/signer"
	"muster/activation/store"
	"muster/internal/outbound"
	"muster/internal/problems"
	"muster/internal/web"
	"muster/internal/web/rest"
)

// A visitor asks for a trial, gets a ticket by mail, and starts the trial with it [SALE-6]. The ticket carries the
// address, and its mail bypasses the outbox. So nothing stores an unconfirmed address, and no buyer's mail waits for it.

// TrialOfferList is the answer to GET trials.
type TrialOfferList struct {
	Offers []TrialOffer `json:"offers"` // the trials that anybody can start; empty if the vendor offers none
}

// NewTrial asks for a trial.
type NewTrial struct {
	Template string `json:"template"` // the field template of one of the offers
	Mail     string `json:"mail"`     // the address that gets the link
}

// TrialConfirmation shows that the mail has arrived.
type TrialConfirmation struct {
	Ticket string `json:"ticket"` // the end of the emailed link; it is valid for 24 hours
}

// StartedTrial is the answer to a [TrialConfirmation].
type StartedTrial struct {
	Code     string `json:"code"`               // the activation code, to paste into the program
	Mail     string `json:"mail"`               // a purchase with this address keeps the code
	Repeated bool   `json:"repeated,omitempty"` // the address had this license before; it may have ended
}

func trialRoutes() []route {
	return []route{
		{Method: "GET", Path: "/api/v1/trials", Handler: view(listTrialOffers),
			Summary: "List the trials that visitors can start"},
		{Method: "POST", Path: "/api/v1/trial-requests", Handler: rest.Takes(requestTrial),
			Summary: "Email a link that starts a trial"},
		{Method: "POST", Path: "/api/v1/trials", Handler: rest.JSON(startTrial),
			Summary: "Start a trial with the ticket from the emailed link; an address gets one trial per product"},
	}
}

func listTrialOffers(_ *apiRequest, tx *store.Tx) (TrialOfferList, error) {
	offers, err := sale.TrialOffers(tx)
	return TrialOfferList{offers}, err
}

// trialRequested names the text of the mail with the ticket. Webhooks get no such event.
const trialRequested outbox.Type = "trial.requested"

const (
	// trialSendersMax bounds the requests that write to the store or talk to the mail server at one time.
	trialSendersMax = 4
	// trialAddressMax is in bytes. The address becomes the customer's name.
	trialAddressMax = 200
)

// requestTrial answers in the same way whether or not the address had a trial. A refusal only reads the store, so a
// flood does not compete with sales for its one writer.
func requestTrial(r *http.Request, in NewTrial) error {
	x := requestOf(r)
	asked := &sale.TrialRequest{Address: strings.TrimSpace(in.Mail), Source: web.SourceOf(r).String()}
	parsed, err := netmail.ParseAddress(asked.Address)
	if err != nil || parsed.Address != asked.Address || len(asked.Address) > trialAddressMax {
		return web.Invalid("mail", "this is no email address; give one such as maria@example.org")
	}
	if err := x.mayContact(); err != nil {
		return err
	}
	select {
	case x.trialSenders <- struct{}{}:
		defer func() { <-x.trialSenders }()
	default:
		return web.RefuseFor(5, http.StatusTooManyRequests, "too-many-attempts",
			"many visitors are asking for a trial; try again in a few seconds")
	}
	var letter *outbound.Letter
	err = x.Store.Read(r.Context(), func(tx *store.Tx) (err error) {
		letter, err = x.prepareTrial(tx, in.Template, asked)
		return err
	})
	if err != nil {
		return err
	}
	err = x.Store.Write(r.Context(), func(tx *store.Tx) error { return x.office.CountTrialRequest(tx, asked) })
	if err != nil {
		return err
	}
	return x.sendTicket(letter)
}

// prepareTrial completes and checks a request, and returns its mail.
func (s *Server) prepareTrial(tx *store.Tx, template string, r *sale.TrialRequest) (_ *outbound.Letter, err error) {
	if r.Offer, err = sale.TrialOfferOf(tx, template); err != nil {
		return nil, err
	}
	if _, err := r.Room(tx, s.unix()); err != nil {
		return nil, err
	}
	if err := s.checkRoomForTrial(tx); err != nil {
		return nil, err
	}
	return s.ticketLetter(tx, r)
}

// checkRoomForTrial keeps half of the signer's stock and the last fifth of each host for buyers.
func (s *Server) checkRoomForTrial(tx *store.Tx) error {
	stock, err := signer.LimitOf(tx, signer.General, s.unix())
	if err != nil {
		return err
	}
	links, err := s.keeper.Links.All(tx)
	if err != nil {
		return err
	}
	hasRoom := slices.ContainsFunc(links, func(link *hosts.Link) bool {
		status := link.Status()
		return !link.Closed && len(status.Full()) == 0
	})
	if !hasRoom || stock.Stopped || stock.Left-1 < float64(stock.Hourly)/2 {
		return web.Conflict("no trial can be started at the moment; try again in an hour, or ask the vendor")
	}
	return nil
}

func (s *Server) ticketLetter(tx *store.Tx, r *sale.TrialRequest) (*outbound.Letter, error) {
	own, err := mailTextsOf(tx)
	if err != nil {
		return nil, err
	}
	brand, err := showBrand(nil, tx)
	if err != nil {
		return nil, err
	}
	data := letterData{License: License{Name: r.Offer.Name, Vendor: brand.Vendor}, Links: brand.Links}
	data.KeyLink = s.CustomerURL() + "trial/" + s.sealTicket(trialTicket{r.Offer.Template, r.Address, s.unix() + day})
	text, _ := own.of(trialRequested, ForTrials)
	letter := data.fill(&text)
	letter.To = r.Address
	return letter, nil
}

var trialMailsFail = problems.Lasting{
	Kind: problems.Alerts, Subject: "trials", Urgent: true, Text: "the last visitor who asked for a trial got no email",
	Advice: `check the mail server with "muster-vendor test-messages", and ask for a trial yourself`,
}

func (x *apiRequest) sendTicket(letter *outbound.Letter) error {
	err := x.outbox.SendNow(context.WithoutCancel(x.r.Context()), letter)
	if err == nil {
		x.Problems.Remove(trialMailsFail)
		return nil
	}
	x.notices.Tell(slog.LevelWarn, "trial email", 1, "the email that starts a trial was not sent", "error", err)
	if outbound.ConcernsRecipient(err) {
		return web.Conflict("the email could not be sent; check the address, or try again in an hour")
	}
	x.Problems.Add(trialMailsFail)
	return web.Conflict("the email could not be sent: the vendor's mail server does not work; try again in an hour")
}

// trialTicket is the sealed part of the mailed link. Nothing else in the vault has its fields.
type trialTicket struct {
	Template string `json:"t"`
	Address  string `json:"a"`
	Until    int64  `json:"u"` // unix seconds
}

func (s *Server) sealTicket(t trialTicket) string {
	text, _ := json.Marshal(t) // texts and a number can't fail
	return base64.RawURLEncoding.EncodeToString(s.Store.Seal(text))
}

func (s *Server) openTicket(text string) (t trialTicket, err error) {
	sealed, _ := base64.RawURLEncoding.DecodeString(text) // the vault refuses a part
	plain, err := s.Store.Vault.Open(sealed)
	if err != nil || json.Unmarshal(plain, &t) != nil || t.Until <= s.unix() {
		return t, web.Invalid("ticket", "this link is incomplete, or older than 24 hours; ask for the trial again")
	}
	return t, nil
}

func startTrial(r *http.Request, in TrialConfirmation) (StartedTrial, error) {
	x := requestOf(r)
	ticket, err := x.openTicket(in.Ticket)
	if err != nil {
		return StartedTrial{}, err
	}
	if err := x.codes.Enter(ticket.Address, x.Now()); err != nil { // each use of a ticket writes
		return StartedTrial{}, err
	}
	var e Entitlement
	err = x.Store.Write(r.Context(), func(tx *store.Tx) (err error) {
		e, err = x.trialOf(tx, ticket)
		return err
	})
	return StartedTrial{e.Code, ticket.Address, e.Repeated}, err
}

// trialOf finds or starts the trial of a ticket.
func (s *Server) trialOf(tx *store.Tx, t trialTicket) (Entitlement, error) {
	clerk := sale.Clerk{Office: s.office, Who: "customer"}
	offer, err := sale.TrialOfferOf(tx, t.Template)
	if err != nil {
		return Entitlement{}, err
	}
	switch earlier, err := clerk.EarlierTrial(tx, offer, t.Address); {
	case err != nil:
		return Entitlement{}, err
	case earlier != nil:
		return *earlier, nil
	}
	if err := s.checkRoomForTrial(tx); err != nil {
		return Entitlement{}, err
	}
	return clerk.StartTrial(tx, offer, t.Address)
}
