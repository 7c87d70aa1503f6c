package released

import (
	"fmt"
	"net/http"
	"net/http/cookiejar"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/pquerna/otp/totp"

	"muster/internal/testing/proof"
)

// A script that sets a password on the activation server leaves the second factor in place. [VEND-6]
func TestPasswordKeepsSecondFactor(t *testing.T) {
	p, dir := todays(t), t.TempDir()
	staff, _ := startActivation(t, p, dir)
	set := func(password, flags string) (stderr string) {
		write(t, filepath.Join(dir, "pw"), []byte(password))
		return p.stderrOf(t, dir, "muster-vendor account set anna --role owner --password-file pw --data vendor "+flags)
	}
	jar, _ := cookiejar.New(nil) // never fails
	anna := apiCaller{url: staff.url, client: &http.Client{Jar: jar}}
	const login = `{"name": "anna", "password": %q}`
	set("the first password", "")
	anna.must(t, "POST", "session", fmt.Sprintf(login, "the first password"), nil)
	anna.addApp(t)

	for _, password := range []string{"the first password", "another password"} {
		if got := set(password, ""); !strings.Contains(got, "--reset") {
			t.Errorf("setting %s says %q, want a note about --reset", password, got)
		}
		status, answer := anna.try(t, "POST", "session", fmt.Sprintf(login, password))
		if !strings.Contains(string(answer), "code-needed") {
			t.Errorf("%s alone gets %d %s, want code-needed", password, status, answer)
		}
	}
	set("another password", "--reset")
	anna.must(t, "POST", "session", fmt.Sprintf(login, "another password"), nil)
}

// addApp gives the account that is logged in an authenticator app.
func (c apiCaller) addApp(t *testing.T) {
	t.Helper()
	var app struct{ Secret string }
	c.must(t, "POST", "session/app", "", &app)
	code, err := totp.GenerateCode(app.Secret, time.Now())
	if err != nil {
		t.Fatal(err)
	}
	c.must(t, "PUT", "session/app", fmt.Sprintf(`{"secret": %q, "code": %q}`, app.Secret, code), nil)
}

// A build job makes a token for each run, and never revokes one.
func TestTokenForEachRun(t *testing.T) {
	proof.Long(t)
	staff, _ := startActivation(t, todays(t), t.TempDir())
	job := staff.asMachine(t)
	for range 1001 {
		job.must(t, "POST", "tokens", `{"name": "build", "role": "issuer", "expiresIn": "1s"}`, nil)
	}
}
