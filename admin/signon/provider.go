// Package signon lets people log in by an OpenID Connect provider: the one with which they
// log in everywhere else. [PKG-5]
//
// It speaks the code flow with PKCE. [Provider.Begin] says where to send the browser, and what
// the browser has to keep meanwhile; [Provider.Finish] takes what it comes back with and says
// who that is. What the person may do follows from the groups that the provider names.
package signon

import (
	"context"
	"crypto/subtle"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"reflect"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/coreos/go-oidc/v3/oidc"
	"golang.org/x/oauth2"

	"muster/internal/accounts"
	"muster/internal/outbound"
	"muster/internal/pasted"
)

// Time is how long somebody may take at the provider.
const Time = 10 * time.Minute

// askTime bounds what is asked of the provider while a browser waits.
const askTime = 15 * time.Second

// clockLeeway is how far the provider's clock may be off.
const clockLeeway = time.Minute

// Provider asks the provider of the settings in force.
type Provider struct {
	Now   func() int64 // unix nanoseconds
	Reach outbound.Reach

	mu    sync.Mutex
	known *known // of the last settings
}

// againAfter is when a provider that did not answer is asked again: logins in the meantime
// fail at once, and don't wait in a row.
const againAfter = 5 * time.Second

// known is what a provider says of itself.
type known struct {
	settings Settings
	provider *oidc.Provider
	client   *http.Client
	fault    error     // it did not answer
	asked    time.Time // then
}

// Ticket is what a browser keeps while it is at the provider. Nobody else can finish what it
// began.
type Ticket struct {
	State    string `json:"state"`    // the random state parameter of OAuth 2.0
	Nonce    string `json:"nonce"`    // the random value that the ID token has to contain
	Verifier string `json:"verifier"` // the code verifier of PKCE
	Back     string `json:"back"`     // the URL to which the provider sends the browser back
	Until    int64  `json:"until"`    // when the ticket ends, in unix seconds
}

// Person is the user who came back from the provider.
type Person struct {
	Subject string // that never changes: issuer and id
	Name    string
	Groups  []string
	// Ungrouped says why the provider named no groups, "" if it did.
	Ungrouped string
}

// ErrAgain is for a browser that comes back without a ticket, too late, or twice.
var ErrAgain = errors.New("this login is over: begin again")

// Begin returns where to send a browser that is to come back to an address.
func (p *Provider) Begin(ctx context.Context, s *Settings, back string) (to string, t *Ticket, err error) {
	k, err := p.ask(ctx, s)
	if err != nil {
		return "", nil, err
	}
	t = &Ticket{State: accounts.NewSecret(""), Nonce: accounts.NewSecret(""), Verifier: oauth2.GenerateVerifier(), Back: back, Until: p.Now()/1e9 + int64(Time/time.Second)}
	return k.config(back).AuthCodeURL(t.State, oidc.Nonce(t.Nonce), oauth2.S256ChallengeOption(t.Verifier)), t, nil
}

// Check asks the provider of new settings what it says of itself.
func (p *Provider) Check(ctx context.Context, s *Settings) error {
	_, err := p.ask(ctx, s)
	return err
}

// Finish says who it is that came back with a query.
func (p *Provider) Finish(ctx context.Context, s *Settings, t *Ticket, query url.Values) (who Person, err error) {
	switch {
	case t.State == "" || subtle.ConstantTimeCompare([]byte(t.State), []byte(query.Get("state"))) != 1 || p.Now()/1e9 > t.Until:
		return who, ErrAgain
	case query.Get("error") != "":
		return who, fmt.Errorf("the provider says %q: %s", query.Get("error"), query.Get("error_description"))
	}
	k, err := p.ask(ctx, s)
	if err != nil {
		return who, err
	}
	ctx, cancel := context.WithTimeout(oidc.ClientContext(ctx, k.client), askTime)
	defer cancel()
	token, err := k.config(t.Back).Exchange(ctx, query.Get("code"), oauth2.VerifierOption(t.Verifier))
	if refused := (*oauth2.RetrieveError)(nil); errors.As(err, &refused) {
		return who, fmt.Errorf("the provider refused the login: %s %s", refused.ErrorCode, refused.ErrorDescription)
	}
	if err != nil {
		return who, err
	}
	text, _ := token.Extra("id_token").(string)
	id, err := k.provider.Verifier(&oidc.Config{ClientID: s.ClientID, Now: func() time.Time { return time.Unix(0, p.Now()).Add(-clockLeeway) }}).Verify(ctx, text)
	if err != nil {
		return who, fmt.Errorf("what the provider answered is not to be trusted: %w", err)
	}
	if subtle.ConstantTimeCompare([]byte(id.Nonce), []byte(t.Nonce)) != 1 {
		return who, ErrAgain
	}
	claims := map[string]any{}
	if err := id.Claims(&claims); err != nil {
		return who, err
	}
	if claims[s.GroupsClaim] == nil || claims[s.NameClaim] == nil { // some providers tell them here alone
		info, err := k.provider.UserInfo(ctx, oauth2.StaticTokenSource(token))
		if err == nil && info.Subject == id.Subject {
			err = info.Claims(&claims)
		}
		if err != nil {
			return who, fmt.Errorf("the provider does not tell who that is: %w", err)
		}
	}
	who = Person{Subject: id.Issuer + " " + id.Subject}
	who.Groups, who.Ungrouped = groups(claims, s.GroupsClaim)
	if who.Name, _ = claims[s.NameClaim].(string); who.Name == "" {
		return who, fmt.Errorf("the provider does not tell the %q of this person: have it do so, or choose another claim", s.NameClaim)
	}
	return who, nil
}

// groups reads the groups of a person; why says what a provider has that names none.
func groups(claims map[string]any, claim string) (list []string, why string) {
	elsewhere, _ := claims["_claim_names"].(map[string]any)
	switch {
	case elsewhere[claim] != nil: // OpenID Connect Core, 5.6.2: Entra ID has them in an API that takes other rights
		return nil, "the provider leaves groups out because this person is in too many. Have it send only groups that are assigned to this application"
	case claims[claim] == nil:
		return nil, fmt.Sprintf("the provider sends no claim %q. Add the claim there; some providers, such as Okta, send it only if muster asks for the scope groups", claim)
	case claim == MailClaim && claims["email_verified"] != true && claims["email_verified"] != "true": // some send text, and some leave false out
		return nil, "the provider has not verified the email address of this person"
	}
	return texts(claims[claim]), ""
}

// texts are the strings of a claim: one, or a list of them.
func texts(claim any) (list []string) {
	if one, ok := claim.(string); ok {
		return []string{one}
	}
	many, _ := claim.([]any)
	for _, v := range many {
		if text, ok := v.(string); ok {
			list = append(list, text)
		}
	}
	return list
}

func (k *known) config(back string) *oauth2.Config {
	return &oauth2.Config{
		ClientID: k.settings.ClientID, ClientSecret: k.settings.ClientSecret, RedirectURL: back,
		Endpoint: k.provider.Endpoint(), Scopes: append([]string{oidc.ScopeOpenID, "profile", "email"}, k.settings.Scopes...),
	}
}

// ask reads what the provider says of itself, once for the same settings.
func (p *Provider) ask(ctx context.Context, s *Settings) (*known, error) {
	if err := p.Reach.Hold.Check(ctx); err != nil { // no fault of the provider, so it is not remembered
		return nil, err
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if k := p.known; k == nil || !reflect.DeepEqual(k.settings, *s) || k.fault != nil && time.Since(k.asked) > againAfter {
		p.known = &known{settings: *s}
		p.known.fault = p.known.learn(ctx, p.Reach)
		p.known.asked = time.Now()
	}
	return p.known, p.known.fault
}

func (k *known) learn(ctx context.Context, reach outbound.Reach) error {
	u, err := url.Parse(k.settings.Issuer)
	if err != nil {
		return err
	}
	if k.client, err = outbound.Client(u, &k.settings.Trust, reach); err != nil {
		return err
	}
	k.client.Timeout = askTime
	// Keys that the provider changes are read later, when this request is over.
	if k.provider, err = oidc.NewProvider(oidc.ClientContext(context.WithoutCancel(ctx), k.client), k.settings.Issuer); err != nil {
		return fmt.Errorf("the provider %s does not answer as expected: %w", k.settings.Issuer, err)
	}
	return nil
}

// Claims that are read unless the settings name others.
const (
	NameClaim   = "preferred_username"
	GroupsClaim = "groups"
)

// MailClaim has the mail address of a person. As a group it counts only if the provider has verified it.
const MailClaim = "email"

// Settings say which provider is asked, and what its groups may do.
type Settings struct {
	Issuer   string `json:"issuer"`   // the URL of the OpenID Connect provider
	ClientID string `json:"clientId"` // the id under which the provider knows this server
	// The stored secret, which is in no answer; a request sets it with the field secret.
	ClientSecret string         `json:"clientSecret,omitempty"`
	Trust        outbound.Trust `json:"trust,omitzero"` // which TLS certificate of the other side is accepted
	// The claim with a person's name; default: preferred_username.
	NameClaim   string   `json:"nameClaim" api:"optional"`
	GroupsClaim string   `json:"groupsClaim" api:"optional"` // the claim with a person's groups; default: groups
	Scopes      []string `json:"scopes,omitempty"`           // scopes to ask for, besides openid, profile and email
	// The groups that may change things; give at least one group here or in viewers.
	Admins  []string `json:"admins" api:"optional"`
	Viewers []string `json:"viewers" api:"optional"` // the groups that may only read
}

// Check completes what may be left out and says what is wrong, as an [outbound.Fault].
func (s *Settings) Check() error {
	if s.NameClaim == "" {
		s.NameClaim = NameClaim
	}
	if s.GroupsClaim == "" {
		s.GroupsClaim = GroupsClaim
	}
	u, err := url.Parse(s.Issuer)
	switch {
	case err != nil || u.Scheme != "https" && u.Scheme != "http" || u.Host == "":
		return outbound.NewFault("issuer", "expected the address of the provider, such as https://login.example.com/realms/acme")
	case s.ClientID == "":
		return outbound.NewFault("clientId", "expected the id under which the provider knows this server")
	case len(s.Admins)+len(s.Viewers) == 0 || slices.Contains(slices.Concat(s.Admins, s.Viewers), ""):
		return outbound.NewFault("admins", "name at least one group that may log in, as admins or viewers")
	}
	if err := s.Trust.CheckSecret("issuer", s.Issuer, "client's secret"); err != nil {
		return err
	}
	return s.Trust.Check()
}

// Role is the role of a member of these groups: "admin", "viewer", or "" for none.
func (s *Settings) Role(groups []string) string {
	in := func(allowed []string) bool {
		return slices.ContainsFunc(groups, func(g string) bool { return listsGroup(allowed, strings.TrimPrefix(g, "/")) })
	}
	switch {
	case in(s.Admins):
		return "admin"
	case in(s.Viewers):
		return "viewer"
	}
	return ""
}

// listsGroup ignores invisible characters in the operator's list. The provider's name must be exact, so that a group
// with a similar name gets no role.
func listsGroup(list []string, group string) bool {
	fits := func(entry string) bool { return entry == group || pasted.Visible(entry) == group }
	return group != "" && slices.ContainsFunc(list, fits)
}
