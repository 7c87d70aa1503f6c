package admin

import (
	"context"
	"net/http"
	"net/url"

	"muster/admin/access"
	"muster/admin/objects"
	"muster/admin/signon"
	"muster/engine"
	"muster/engine/catalog"
	"muster/internal/accounts"
	"muster/internal/outbound"
	"muster/internal/web"
	"muster/internal/web/rest"
)

// signOnAPI is logging in by an OpenID Connect provider [PKG-5].
type signOnAPI struct {
	*alerting
	provided *objects.Kind[signon.Settings]
	provider *signon.Provider
}

func newSignOn(l *alerting, store *objects.Store) *signOnAPI {
	return &signOnAPI{l, objects.NewKind[signon.Settings](store, catalog.ObjectSignOn), &signon.Provider{Now: l.correctedNow, Reach: l.AlertReach}}
}

func (a *signOnAPI) routes() []route {
	return []route{
		{Method: "GET", Path: "/api/v1/sign-on", Needs: access.ScopeWrite, Handler: rest.Gives(a.show),
			Summary: "Show the single sign-on"},
		{Method: "PUT", Path: "/api/v1/sign-on", Needs: access.ScopeWrite, Handler: rest.JSON(a.set),
			Summary: "Set the single sign-on", Bulk: outbound.TrustLimit},
		{Method: "DELETE", Path: "/api/v1/sign-on", Needs: access.ScopeWrite, Handler: rest.Does(a.remove),
			Summary: "End the single sign-on"},
		{Method: "GET", Path: "/api/v1/sign-on/offer", Handler: rest.Gives(a.offer),
			Summary: "Show whether single sign-on is set up"},
		{Method: "POST", Path: "/api/v1/sign-on/begin", Handler: rest.Gives(a.begin), ReadOnly: true,
			Summary: "Get the provider's login address for single sign-on"},
		{Method: "POST", Path: "/api/v1/sign-on/finish", Status: 201,
			Handler: rest.JSON(accounts.WithCookies(a.access.Control, a.finish)),
			Summary: "Begin a session for a browser that returned from the provider"},
	}
}

// Claims that are read unless the settings name others.
const (
	SignOnNameClaim   = signon.NameClaim
	SignOnGroupsClaim = signon.GroupsClaim
)

// SignOn is the single sign-on, without its secret.
type SignOn struct {
	signon.Settings
	SecretSet bool   `json:"secretSet"`        // a client secret is stored
	Return    string `json:"return,omitempty"` // address to register with the provider
	// What was wrong with the provider's answer when the settings were saved.
	Problem string `json:"problem,omitempty"`
}

// NewSignOn sets it. Without a secret the one that is there stays, for the same provider.
type NewSignOn struct {
	signon.Settings
	// The client secret; default: the stored one, if the provider stays the same.
	Secret *string `json:"secret,omitempty"`
}

// SignOnOffer says whether people can log in by it.
type SignOnOffer struct {
	Offered bool `json:"offered"` // people can log in by single sign-on
}

// SignOnBegun is where to send a browser, and what it keeps meanwhile.
type SignOnBegun struct {
	To     string        `json:"to"`     // the provider's URL, to which the browser is sent
	Ticket signon.Ticket `json:"ticket"` // what the browser keeps until it comes back
}

// SignOnFinish is what it kept, and with which query it came back.
type SignOnFinish struct {
	Ticket signon.Ticket `json:"ticket"` // the ticket from the beginning of the login
	Query  string        `json:"query"`  // the query string with which the provider sent the browser back
}

func signOnView(s *signon.Settings) *SignOn {
	if s == nil {
		return nil
	}
	view := &SignOn{Settings: *s, SecretSet: s.ClientSecret != ""}
	view.ClientSecret = ""
	return view
}

// inForce are the settings, a refusal if there are none.
func (a *signOnAPI) inForce(r *http.Request) (*signon.Settings, error) {
	list, err := a.provided.All(r.Context())
	if err == nil && len(list) == 0 {
		err = web.NotFound("no single sign-on is set; see \"muster sign-on set --help\"")
	}
	if err != nil {
		return nil, err
	}
	return &list[0].V, nil
}

// warnOfMail logs that people may be refused by settings of an earlier version, which took every address.
func (a *signOnAPI) warnOfMail(ctx context.Context) error {
	list, err := a.provided.All(ctx)
	if err == nil && len(list) > 0 && list[0].V.GroupsClaim == signon.MailClaim {
		a.Log.Warn("single sign-on takes email addresses as groups, and refuses those that the provider has not verified: if people can't log in, have the provider send the claim email_verified, or take another claim with \"muster sign-on set --groups-claim\"",
			"provider", list[0].V.Issuer)
	}
	return err
}

func (a *signOnAPI) show(r *http.Request) (*SignOn, error) {
	s, err := a.inForce(r)
	if err != nil {
		return nil, err
	}
	return a.answer(r, s, nil)
}

// answer shows settings, with what the provider has to know.
func (a *signOnAPI) answer(r *http.Request, s *signon.Settings, problem error) (view *SignOn, err error) {
	view = signOnView(s)
	if problem != nil {
		view.Problem = problem.Error()
	}
	view.Return, err = a.returnAddress(r)
	return view, err
}

func (a *signOnAPI) returnAddress(r *http.Request) (string, error) {
	alerts, err := a.alertSettings(r.Context())
	return a.portalURL(&alerts) + ReturnPath, err
}

// ReturnPath is where the provider sends browsers back to, from the portal's root.
const ReturnPath = "login/return"

func (a *signOnAPI) offer(r *http.Request) (SignOnOffer, error) {
	list, err := a.provided.All(r.Context())
	if err != nil {
		return SignOnOffer{}, err
	}
	return SignOnOffer{len(list) > 0}, nil
}

func (a *signOnAPI) set(r *http.Request, in NewSignOn) (*SignOn, error) {
	if err := in.Trust.Check(); err != nil { // before the edit, during which devices wait
		return nil, err
	}
	after := in.Settings
	err := a.change(r, func(c *engine.Core, before *signon.Settings) (*signon.Settings, error) {
		if err := after.Check(); err != nil {
			return nil, err
		}
		if after.ClientSecret = ""; in.Secret != nil {
			after.ClientSecret = *in.Secret
		} else if before != nil && before.Issuer == after.Issuer && before.Trust.Same(after.Trust) {
			after.ClientSecret = before.ClientSecret
		}
		return &after, nil
	})
	if err != nil {
		return nil, err
	}
	// A provider may be set before it runs: then its settings stay, with a warning.
	return a.answer(r, &after, a.provider.Check(r.Context(), &after))
}

func (a *signOnAPI) remove(r *http.Request) error {
	return a.change(r, func(*engine.Core, *signon.Settings) (*signon.Settings, error) { return nil, nil })
}

// change replaces the settings, nil for none, and records that in the audit.
func (a *signOnAPI) change(r *http.Request, change func(*engine.Core, *signon.Settings) (*signon.Settings, error)) error {
	return a.provided.Edit(r.Context(), func(c *engine.Core, list []objects.Object[signon.Settings]) error {
		var before *signon.Settings
		if len(list) > 0 {
			before = &list[0].V
		}
		after, err := change(c, before)
		if err != nil {
			return err
		}
		if before != nil && before.ClientSecret != "" && (after == nil || after.ClientSecret != before.ClientSecret) {
			c.NoteErasure()
		}
		if after == nil {
			a.provided.Remove(c, 1)
		} else if err := a.provided.Put(c, 1, after); err != nil {
			return err
		}
		return a.record(c, r, "sign-on.set", "single sign-on", signOnView(before), signOnView(after))
	})
}

func (a *signOnAPI) begin(r *http.Request) (SignOnBegun, error) {
	s, err := a.inForce(r)
	if err != nil {
		return SignOnBegun{}, err
	}
	back, err := a.returnAddress(r)
	if err != nil {
		return SignOnBegun{}, err
	}
	to, ticket, err := a.provider.Begin(r.Context(), s, back)
	if err != nil {
		return SignOnBegun{}, signOnFailed(err)
	}
	return SignOnBegun{to, *ticket}, nil
}

func (a *signOnAPI) finish(r *http.Request, in SignOnFinish) (accounts.NewSession, error) {
	query, err := url.ParseQuery(in.Query)
	if err != nil {
		return accounts.NewSession{}, signOnFailed(signon.ErrAgain)
	}
	s, err := a.inForce(r)
	if err != nil {
		return accounts.NewSession{}, err
	}
	who, err := a.provider.Finish(r.Context(), s, &in.Ticket, query)
	if err != nil {
		return accounts.NewSession{}, signOnFailed(err)
	}
	return a.access.SignOn(r.Context(), access.SignedOn{
		Subject: who.Subject, Name: who.Name, Role: accounts.Role(s.Role(who.Groups)), Ungrouped: who.Ungrouped,
	})
}

// signOnFailed tells the person who logs in what went wrong; a local account still works.
func signOnFailed(err error) error {
	return web.Refuse(http.StatusBadGateway, "sign-on-failed", "%v", err)
}
