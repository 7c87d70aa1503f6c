package released

import (
	"crypto/hmac"
	"crypto/sha1"
	"encoding/base32"
	"encoding/binary"
	"fmt"
	"net/http"
	"net/http/cookiejar"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"muster/internal/testing/proof"
)

// A new password on the activation server removes the second factor, which may be a thief's. [VEND-6]
func TestPasswordRemovesSecondFactor(t *testing.T) {
	p, dir := todays(t), t.TempDir()
	staff, _ := startActivation(t, p, dir)
	set := func(password string) {
		write(t, filepath.Join(dir, "pw"), []byte(password))
		p.stderrOf(t, dir, "muster-vendor account set anna --role owner --password-file pw --data vendor")
	}
	anna := staff.asPerson()
	const login = `{"name": "anna", "password": %q}`
	set("the first password")
	anna.must(t, "POST", "session", fmt.Sprintf(login, "the first password"), nil)
	anna.addApp(t)

	status, answer := anna.try(t, "POST", "session", fmt.Sprintf(login, "the first password"))
	if !strings.Contains(string(answer), "code-needed") {
		t.Errorf("the password alone gets %d %s, want code-needed", status, answer)
	}
	set("another password")
	anna.must(t, "POST", "session", fmt.Sprintf(login, "another password"), nil)
}

// On the license server a password removes the second factor, as in all releases, and the command warns of it.
func TestRemovedSecondFactorIsNamed(t *testing.T) {
	s := scanServer(t, todays(t))
	reset := func(wantWarning bool) {
		cmd := exec.CommandContext(t.Context(), s.path("muster"), "reset-admin", "--data", s.DataDir())
		cmd.Stdin = strings.NewReader("the first password\n")
		got, err := cmd.CombinedOutput()
		if err != nil || strings.Contains(string(got), "removed the authenticator app") != wantWarning {
			t.Fatalf("got %q, %v; want a warning: %v", got, err, wantWarning)
		}
	}
	reset(false)
	admin := s.port(t).asPerson()
	admin.must(t, "POST", "session", `{"name": "admin", "password": "the first password"}`, nil)
	admin.addApp(t)
	reset(true)
	reset(false)
}

// asPerson calls an API with the session of its last login.
func (p port) asPerson() apiCaller {
	jar, _ := cookiejar.New(nil) // never fails
	return apiCaller{url: p.url, client: &http.Client{Jar: jar}}
}

// addApp gives the account that is logged in an authenticator app.
func (c apiCaller) addApp(t *testing.T) {
	t.Helper()
	var app struct{ Secret string }
	c.must(t, "POST", "session/app", "", &app)
	secret, err := base32.StdEncoding.DecodeString(app.Secret)
	if err != nil {
		t.Fatal(err)
	}
	c.must(t, "PUT", "session/app", fmt.Sprintf(`{"secret": %q, "code": %q}`, app.Secret, appCode(secret)), nil)
}

// appCode is what an authenticator app shows now (RFC 6238).
func appCode(secret []byte) string {
	mac := hmac.New(sha1.New, secret)
	mac.Write(binary.BigEndian.AppendUint64(nil, uint64(time.Now().Unix()/30)))
	sum := mac.Sum(nil)
	number := binary.BigEndian.Uint32(sum[sum[len(sum)-1]&0xf:]) & 0x7fff_ffff
	return fmt.Sprintf("%06d", number%1_000_000)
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
