package e2e

import (
	"context"
	"html"
	"io"
	"net/http"
	"net/http/cookiejar"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"muster/internal/testing/proof"

	"github.com/zitadel/oidc/v3/example/server/storage"
	"github.com/zitadel/oidc/v3/pkg/oidc"
	"github.com/zitadel/oidc/v3/pkg/op"
)

// directory is the people and groups of a real OpenID provider.
type directory struct {
	*storage.Storage
	groups map[string][]string // by the id of a person
	claims map[string]any      // others, of all people
	scope  string              // without which it names no groups
	asked  string              // the scopes of the last login
	typed  bool                // mail addresses were typed in and are not verified
}

// SetUserinfoFromToken adds the groups.
func (d *directory) SetUserinfoFromToken(ctx context.Context, info *oidc.UserInfo, token, subject, origin string) error {
	if groups := d.groups[subject]; groups != nil && strings.Contains(d.asked, d.scope) {
		info.AppendClaims("groups", groups)
	}
	for name, value := range d.claims {
		info.AppendClaims(name, value)
	}
	err := d.Storage.SetUserinfoFromToken(ctx, info, token, subject, origin)
	info.EmailVerified = info.EmailVerified && oidc.Bool(!d.typed)
	return err
}

// people are those of the provider; "id1" and "id2" have the same password.
type people struct{ storage.UserStore }

const samplePassword = "verysecure" // of the provider's people

// newDirectory starts a provider that knows a client by its return address.
func newDirectory(t *testing.T, back string) (*directory, *httptest.Server) {
	server := httptest.NewUnstartedServer(nil)
	issuer := "http://" + server.Listener.Addr().String()
	d := &directory{storage.NewStorageWithClients(people{storage.NewUserStore(issuer)}, map[string]*storage.Client{"muster": storage.WebClient("muster", "client secret", back)}), map[string][]string{}, map[string]any{}, "", "", false}
	provider, err := op.NewProvider(&op.Config{CryptoKey: [32]byte{1}, CodeMethodS256: true}, d, op.StaticIssuer(issuer), op.WithAllowInsecure())
	if err != nil {
		t.Fatal(err)
	}
	mux := http.NewServeMux()
	mux.HandleFunc("/", func(w http.ResponseWriter, r *http.Request) {
		if scope := r.FormValue("scope"); scope != "" {
			d.asked = scope
		}
		provider.ServeHTTP(w, r)
	})
	mux.Handle("/login/username", op.NewIssuerInterceptor(provider.IssuerFromRequest).HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		id := r.FormValue("authRequestID")
		if err := d.CheckUsernamePassword(r.FormValue("username"), samplePassword, id); err != nil {
			http.Error(w, "log in first", http.StatusForbidden)
			return
		}
		http.Redirect(w, r, op.AuthCallbackURL(provider)(r.Context(), id), http.StatusFound)
	}))
	server.Config.Handler = mux
	server.Start()
	t.Cleanup(server.Close)
	return d, server
}

// person is a browser of somebody.
type person struct {
	t      *testing.T
	client *http.Client
	name   string // with the provider
	back   string // the last address that the provider sent the browser to
}

func (w *world) person(name string) *person {
	jar, err := cookiejar.New(nil)
	if err != nil {
		w.t.Fatal(err)
	}
	p := &person{t: w.t, name: name}
	p.client = &http.Client{Jar: jar, CheckRedirect: func(r *http.Request, _ []*http.Request) error {
		if strings.HasSuffix(r.URL.Path, "/login/username") { // the person types the name
			q := r.URL.Query()
			q.Set("username", p.name)
			r.URL.RawQuery = q.Encode()
		}
		if strings.HasSuffix(r.URL.Path, "/login/return") {
			p.back = r.URL.String()
		}
		return nil
	}}
	return p
}

// opens is the page on which the browser ends.
func (p *person) opens(address string) (status int, text string) {
	p.t.Helper()
	answer, err := p.client.Get(address)
	if err != nil {
		p.t.Fatal(err)
	}
	defer answer.Body.Close()
	body, err := io.ReadAll(answer.Body)
	if err != nil {
		p.t.Fatal(err)
	}
	return answer.StatusCode, string(body)
}

// People log in by the provider that they log in with everywhere; its groups say what they may
// do, each time again. [PKG-5]
func TestSingleSignOn(t *testing.T) {
	c := newCLI(t)
	portal := c.p.Plane.URL + "/"
	d, provider := newDirectory(t, portal+"login/return")
	set := []string{"sign-on", "set", provider.URL, "--client-id", "muster", "--secret-file", "-", "--admins", "license admins", "--viewers", "staff"}
	c.okWith("client secret\n", set, provider.URL, "login/return")
	signOn := portal + "login/sign-on"
	logsIn := func(p *person, want string) {
		t.Helper()
		if status, text := p.opens(signOn); !strings.Contains(text, want) {
			t.Errorf("%s: %d, no %q in %s", p.name, status, want, text)
		}
	}

	ann := c.person("test-user2")
	if _, text := ann.opens(portal + "login"); !strings.Contains(text, "Single sign-on") {
		t.Error("the login does not offer it")
	}
	logsIn(ann, "in none of the groups")
	d.groups["id2"] = []string{"staff", "others"}
	logsIn(ann, "test-user2")
	accounts := func() string { return c.ok(words("account list")).stdout }
	if text := accounts(); !strings.Contains(text, "test-user2") || !strings.Contains(text, "viewer") {
		t.Error(text)
	}

	// What the provider sent back is good once, and for this browser alone.
	for name, p := range map[string]*person{"again": ann, "another browser": c.person("test-user2")} {
		if status, text := p.opens(ann.back); status < 400 || !strings.Contains(text, "begin again") {
			t.Errorf("%s: %d %s", name, status, text)
		}
	}

	d.groups["id2"] = []string{"license admins"}
	logsIn(ann, "test-user2")
	if text := accounts(); strings.Contains(text, "viewer") {
		t.Errorf("promoted: %s", text)
	}
	delete(d.groups, "id2")
	logsIn(ann, "in none of the groups")
	if text := accounts(); strings.Contains(text, "test-user2") {
		t.Errorf("gone from the groups: %s", text)
	}

	// Nobody takes over an account that was made here.
	for _, account := range []string{"admin --role admin", "test-user2 --role viewer"} {
		c.okWith("a long password\n", words("account set "+account))
	}
	d.groups["id2"] = []string{"staff"}
	logsIn(ann, "Another account here is called")
	c.ok(words("account remove test-user2"))

	// A clock that is a little off does no harm, one that is far off does.
	for _, clock := range []struct {
		off  time.Duration
		want string
	}{{30 * time.Second, "test-user2"}, {48 * time.Hour, "not to be trusted"}} {
		c.stop()
		c.config.Now = func() int64 { return time.Now().Add(clock.off).UnixNano() }
		c.start()
		signOn = c.p.Plane.URL + "/login/sign-on"
		d, provider = newDirectory(t, c.p.Plane.URL+"/login/return")
		d.groups["id2"] = []string{"staff"}
		set[2] = provider.URL
		c.okWith("client secret\n", set)
		logsIn(c.person("test-user2"), clock.want)
	}

	provider.Close()
	set[2] = "http://127.0.0.1:1"
	if r := c.okWith("client secret\n", set); !strings.Contains(r.stderr, "does not answer as expected") {
		t.Errorf("a wrong address is no warning: %s", r.stderr)
	}
	if status, text := ann.opens(signOn); status != http.StatusBadGateway || !strings.Contains(text, "does not answer") || !strings.Contains(text, "Password") {
		t.Errorf("without the provider: %d %s", status, text)
	}
	c.ok(words("sign-on remove"))
	if _, text := ann.opens(c.p.Plane.URL + "/login"); strings.Contains(text, "Single sign-on") {
		t.Error("it is still offered")
	}
}

// Providers differ in how they name groups. Each is set here as the guide says, and a refusal names
// what is missing.
func TestSignOnByProvider(t *testing.T) {
	proof.Slow(t)
	for _, provider := range []struct {
		name, options string
		flaw, why     string // what is left out of the options or the account, and what the refusal says
		set           func(d *directory, mended bool)
	}{
		{
			// https://developer.okta.com/docs/guides/customize-tokens-groups-claim/: the scope groups is asked for
			name: "Okta", options: "--viewers staff --scopes groups", flaw: "--viewers staff", why: "scope groups",
			set: func(d *directory, _ bool) { d.scope, d.groups["id2"] = "groups", []string{"staff"} },
		},
		{
			// https://learn.microsoft.com/en-us/entra/identity-platform/id-token-claims-reference: groups overage
			name: "Entra ID", options: "--viewers 0760b6cf-170e-4a14-91b3-4b78e0739963", why: "is in too many",
			set: func(d *directory, mended bool) {
				d.claims = map[string]any{"_claim_names": map[string]string{"groups": "src1"}}
				if mended {
					d.claims, d.groups["id2"] = nil, []string{"0760b6cf-170e-4a14-91b3-4b78e0739963"}
				}
			},
		},
		{
			// https://developers.google.com/identity/openid-connect/openid-connect: hd is the domain of an organisation
			name: "Google", options: "--name-claim email --groups-claim hd --viewers example.com", why: `sends no claim "hd"`,
			set: func(d *directory, mended bool) {
				if mended {
					d.claims["hd"] = "example.com"
				}
			},
		},
		{
			name: "Google, single people", options: "--name-claim email --groups-claim email --viewers test-user2@zitadel.ch", why: "has not verified the email address",
			set: func(d *directory, mended bool) { d.typed = !mended },
		},
	} {
		t.Run(provider.name, func(t *testing.T) {
			c := newCLI(t)
			d, server := newDirectory(t, c.p.Plane.URL+"/login/return")
			for _, mended := range []bool{false, true} {
				provider.set(d, mended)
				options := provider.options
				if !mended && provider.flaw != "" {
					options = provider.flaw
				}
				c.okWith("client secret\n", append(words("sign-on set "+server.URL+" --client-id muster --secret-file -"), words(options)...))
				want := provider.why
				if mended {
					want = "test-user2"
				}
				status, text := c.person("test-user2").opens(c.p.Plane.URL + "/login/sign-on")
				if text = html.UnescapeString(text); !strings.Contains(text, want) || mended != (status == http.StatusOK) {
					t.Errorf("mended %v: %d, no %q in %s", mended, status, want, text)
				}
			}
		})
	}
}
