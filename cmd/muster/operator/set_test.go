package operator

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"reflect"
	"strings"
	"testing"

	"muster/admin"
	"muster/admin/signon"
	"muster/internal/outbound"
)

// The set commands keep the values of flags that are not given, and print them. An empty value clears one.
func TestSetKeepsOthers(t *testing.T) {
	pinned := outbound.Trust{Mode: outbound.TrustPinned, Pin: "00"}
	mail := admin.AlertMail{Host: "old", Port: 2525, TLS: outbound.TLS, Trust: pinned, From: "a@example.com", To: "b@example.com", CC: "c@example.com", User: "u", OAuth: outbound.OAuth{ClientID: "id"}}
	hook := admin.AlertWebhook{URL: "https://siem.example.com/…", Trust: pinned, Audit: true}
	signOn := admin.SignOn{Settings: signon.Settings{
		Issuer: "https://old", ClientID: "muster", Trust: pinned, NameClaim: "email", GroupsClaim: "roles", Scopes: []string{"groups"}, Admins: []string{"it"}, Viewers: []string{"Sales, EMEA"},
	}}
	var set []byte
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodPut {
			set = nil
			_ = json.NewDecoder(r.Body).Decode((*json.RawMessage)(&set))
			_, _ = w.Write([]byte("{}"))
			return
		}
		var now any = &signOn
		if r.URL.Path == "/api/v1/alerts" {
			now = &admin.Alerts{Mail: &mail, Webhook: &hook}
		}
		_ = json.NewEncoder(w).Encode(now)
	}))
	defer s.Close()
	var beside string
	check := func(got, want any, args ...string) {
		t.Helper()
		var err error
		if _, beside, err = runBoth(t, append(args, "--url", s.URL, "--token", "testdata/token")...); err != nil {
			t.Errorf("%q: %v", args, err)
			return
		}
		if err := json.Unmarshal(set, got); err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("%q sets\n%+v, want\n%+v, %v", args, got, want, err)
		}
	}
	kept := admin.NewAlertMail{Host: "new", Port: 2525, TLS: mail.TLS, Trust: pinned, From: mail.From, To: mail.To, User: mail.User, OAuth: mail.OAuth}
	check(&admin.NewAlertMail{}, &kept, "alerts", "mail", "set", "--host", "new", "--clear", "cc")
	says := func(want ...string) {
		t.Helper()
		if want := strings.Join(want, "\n") + "\n"; beside != want {
			t.Errorf("it says\n%swant\n%s", beside, want)
		}
	}
	says("oauth-client-id: id, as before; --clear oauth-client-id removes it", "port: 2525, as before; --port 0 removes it",
		"tls: tls, as before; --tls starttls sets the default", "user: u, as before; --clear user removes it",
		"trust-sha256: 00, as before; --clear trust-sha256 removes it")
	other := kept
	other.Host, other.CC, other.Port, other.TLS, other.Trust = "old", mail.CC, 0, outbound.StartTLS, outbound.Trust{Mode: outbound.TrustAny}
	check(&admin.NewAlertMail{}, &other, "alerts", "mail", "set", "--tls", "starttls", "--trust-any")

	check(&admin.NewAlertWebhook{}, &admin.NewAlertWebhook{URL: "https://new", Trust: pinned, Audit: true}, "alerts", "webhook", "set", "https://new")
	says("audit: true, as before; --audit=false turns it off", "trust-sha256: 00, as before; --clear trust-sha256 removes it")
	check(&admin.NewAlertWebhook{}, &admin.NewAlertWebhook{URL: "https://new", Trust: pinned}, "alerts", "webhook", "set", "https://new", "--audit=false")

	want := admin.NewSignOn{Settings: signOn.Settings}
	want.Issuer, want.Admins = "https://new", []string{"it", "ops"}
	check(&admin.NewSignOn{}, &want, "sign-on", "set", "https://new", "--admins", "it,ops")
	says("groups-claim: roles, as before; --clear groups-claim removes it", "name-claim: email, as before; --clear name-claim removes it",
		"scopes: groups, as before; --clear scopes removes it", "viewers: Sales, EMEA, as before; --clear viewers removes it",
		"trust-sha256: 00, as before; --clear trust-sha256 removes it")
	want.Admins, want.Scopes, want.NameClaim = signOn.Admins, nil, ""
	check(&admin.NewSignOn{}, &want, "sign-on", "set", "https://new", "--clear", "scopes", "--clear", "name-claim")

	want.GroupsClaim, want.Viewers, want.Trust = "", nil, outbound.Trust{}
	signOn.Settings = want.Settings
	signOn.NameClaim, signOn.GroupsClaim = signon.NameClaim, signon.GroupsClaim // the usual ones need no word
	want.NameClaim, want.GroupsClaim, want.Admins = signon.NameClaim, signon.GroupsClaim, []string{"Sales, EMEA"}
	check(&admin.NewSignOn{}, &want, "sign-on", "set", "https://new", "--admins", `"Sales, EMEA"`)
	says(`warning: "Sales, EMEA" is one name; for several, write no blank behind the comma`)
}
