package portal

import (
	"encoding/base64"
	"encoding/json"
	"errors"
	"net/http"
	"strings"
	"time"

	"muster/admin"
	"muster/admin/signon"
	"muster/internal/accounts"
	"muster/internal/web"
	"muster/internal/web/pages"
)

// signOnCookie is what a browser keeps while it is at the provider.
const signOnCookie = "muster_sign_on"

// away is that: the ticket, and where the person wanted to go.
type away struct {
	Ticket signon.Ticket
	Next   string
}

// offersSignOn says whether there is a single sign-on; a server that starts has none yet.
func (x *pageRequest) offersSignOn() bool {
	var offer admin.SignOnOffer
	return x.api.Get("sign-on/offer", &offer) == nil && offer.Offered
}

// beginSignOn sends the browser to the provider.
func beginSignOn(x *pageRequest) error {
	var begun admin.SignOnBegun
	err := x.api.Change(http.MethodPost, "sign-on/begin", nil, &begun)
	if err != nil {
		return x.signOnFailed(err)
	}
	kept, err := json.Marshal(away{begun.Ticket, x.R.URL.Query().Get("next")})
	if err != nil {
		return err
	}
	x.keepAway(base64.RawURLEncoding.EncodeToString(kept), signon.Time)
	x.W.Header().Set("Location", begun.To)
	x.W.WriteHeader(http.StatusSeeOther)
	return nil
}

// finishSignOn lets in who comes back from there.
func finishSignOn(x *pageRequest) error {
	var kept away
	if cookie, err := x.R.Cookie(signOnCookie); err == nil {
		if text, err := base64.RawURLEncoding.DecodeString(cookie.Value); err == nil {
			_ = json.Unmarshal(text, &kept) // then there is no ticket, which is refused
		}
	}
	x.keepAway("", -time.Second)
	in := admin.SignOnFinish{Ticket: kept.Ticket, Query: x.R.URL.RawQuery}
	if err := x.api.Change(http.MethodPost, "sign-on/finish", in, nil); err != nil {
		return x.signOnFailed(err)
	}
	return x.Redirect(pages.NextPage(kept.Next))
}

// setSignOn sets which provider people log in with.
func setSignOn(x *pageRequest) error {
	return x.submit("sign-on", showAccounts, func() error {
		form := x.R.PostForm
		in := admin.NewSignOn{Secret: given(form.Get("secret")), Settings: signon.Settings{
			Issuer: strings.TrimSpace(form.Get("issuer")), ClientID: strings.TrimSpace(form.Get("client")), Trust: pages.TrustIn(x.R.PostForm),
			Admins: partsOf(form.Get("admins"), ";"), Viewers: partsOf(form.Get("viewers"), ";"), NameClaim: strings.TrimSpace(form.Get("name-claim")),
			GroupsClaim: strings.TrimSpace(form.Get("groups-claim")), Scopes: strings.Fields(form.Get("scopes")),
		}}
		var before, set admin.SignOn
		_ = x.api.Get("sign-on", &before) // there may be none
		if err := x.api.Change(http.MethodPut, "sign-on", &in, &set); err != nil {
			return err
		}
		if set.Problem != "" {
			return x.Done(accountsPath, "The single sign-on is set.", "Nobody can log in by it yet: "+set.Problem)
		}
		if before.SecretSet && !set.SecretSet {
			return x.Done(accountsPath, "The single sign-on is set.", "No client secret is set any more. The one that was set is for its provider and certificate: type it again.")
		}
		return x.Done(accountsPath, "The single sign-on is set. Try it in another browser before you log out here.")
	})
}

func removeSignOn(x *pageRequest) error {
	return x.submit("sign-on", showAccounts, func() error {
		if err := x.api.Change(http.MethodDelete, "sign-on", nil, nil); err != nil {
			return err
		}
		return x.Done(accountsPath, "The single sign-on is removed. People log in with accounts of this server.")
	})
}

// keepAway sets the cookie. It has to come along when another site sends the browser back.
func (x *pageRequest) keepAway(value string, life time.Duration) {
	cookie := accounts.Cookie(x.R, signOnCookie, value, life)
	cookie.Name, cookie.SameSite = web.CookieName(x.R, signOnCookie), http.SameSiteLaxMode
	http.SetCookie(x.W, cookie)
}

// signOnFailed shows the login with what went wrong.
func (x *pageRequest) signOnFailed(err error) error {
	var p *web.Problem
	if !errors.As(err, &p) {
		return err
	}
	return x.ShowStatus(p.Status, "login", "Log in", loginPage{SignOn: x.offersSignOn(), Problem: p.Detail})
}
