package e2e

import (
	"fmt"
	"log/slog"
	"net"
	"regexp"
	"strings"
	"testing"

	"muster/client"
	"muster/cmd/muster/program"
	"muster/internal/testing/proof"
	"muster/license"
	"muster/protocol"
)

// logged waits until the server's log has a line, and returns it. It must be there
// once.
func (w *world) logged(expression string) string {
	w.t.Helper()
	line := regexp.MustCompile("(?m)^.*" + expression + ".*$")
	var found []string
	if !proof.Eventually(w.t.Context(), func() bool { found = line.FindAllString(w.log.String(), -1); return found != nil }) {
		w.t.Errorf("no line like %q in\n%s", expression, w.log.String())
		return ""
	}
	if len(found) > 1 {
		w.t.Errorf("%d lines like %q: %q", len(found), expression, found)
	}
	return found[0]
}

// Who is refused at the device port is in the log, each cause once, with what to
// do about it.
func TestRefusalsAreLogged(t *testing.T) {
	proof.Long(t)
	w := newWorldN(t, 1)
	w.stop()
	w.config.ConnectionsMax = 30
	w.start()
	key := w.importItems(item("seats", "device-yearly", "1"))
	project := w.p.Store.Core.Catalog().Projects[1].ID
	addr := w.p.Port.Addr().String()

	exchangeRaw(t, addr, []byte("GET / HTTP/1.1\r\n\r\n"))
	exchangeRaw(t, addr, []byte("GET / HTTP/1.1\r\n\r\n"))
	parsed, err := license.ParseLicenseKey(key)
	if err != nil {
		t.Fatal(err)
	}
	wrong := parsed
	wrong.Password = "guess"
	other := parsed
	other.ProjectID = "2001-999"
	checkIn := func(key license.LicenseKey) error {
		_, err := w.client(key.String(), client.State{}).CheckIn(t.Context(), client.Use{Product: "DBR", Version: 11})
		return err
	}
	if err := checkIn(other); err == nil {
		t.Error("a project that is not there is served")
	}
	for i := range 3 { // one seat, and one row in the device table
		if err := checkIn(parsed); (err == nil) != (i < 1) {
			t.Errorf("device %d: %v", i, err)
		}
	}
	for i := range 21 { // the last one is not looked at any more
		wrong.Password = fmt.Sprint("guess ", i)
		c, err := client.Dial(t.Context(), wrong, protocol.UUID{}, client.Ticket{})
		if err == nil {
			c.Close()
			t.Fatal("a wrong password is good")
		}
	}
	for range 31 {
		c, err := net.Dial("tcp", addr)
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close()
	}
	w.p.Service.Stats.Busy.Add(3) // to bring that about would take a load that the test machine can't bear
	w.p.Port.UDP.Limited.Add(4)

	for expression, wanted := range map[string]string{
		"level=WARN msg=\"some connections sent data that can't be read.*license key of another server":            "times=2",
		"level=WARN msg=\"a source address was turned away.*source-handshakes":                                     "times=1",
		"level=WARN msg=\"device connections were turned away.*raise connections-max":                              "",
		"level=WARN msg=\"devices were answered busy.*see CPU":                                                     "",
		"level=WARN msg=\"datagrams of devices were dropped":                                                       "times=4",
		"level=ERROR msg=\"the device table is full.*a larger devices-max":                                         "devices-max=1",
		"level=WARN msg=\"devices were refused.*records PROJECT denials.* project=none code=101 reason=\"no such":  "times=1",
		fmt.Sprintf("level=WARN msg=\"devices were refused.* project=%s code=102 reason=\"wrong session", project): "times=20",
		fmt.Sprintf("level=WARN msg=\"devices were refused.* project=%s code=120 reason=\"limit", project):         "times=2",
	} {
		if line := w.logged(expression); !strings.Contains(line, wanted) {
			t.Errorf("no %q in %q", wanted, line)
		}
	}
}

// An operator gets from a device's address to the cause, and from its UUID to the same. [OBS-2]
func TestComplaintLeadsToItsCause(t *testing.T) {
	c := newCLI(t)
	c.logged(`msg="server started" version=\S+ uuid=` + c.p.Identity.Public.UUID().String())
	c.ok([]string{"import", c.file, "--new-project", "Lab"})
	c.logged(`msg="license imported" license=1001 revision=1 vendor="Acme Inc" items=2 project=2001-100001 by=local`)
	c.ok(words("project edit Lab --items 1001/seats --cap 1001/seats=1"))
	key := strings.TrimSpace(c.ok(words("key Lab")).stdout)
	checkIn := func(key string, uuid license.UUID) {
		_, _ = c.client(key, client.State{UUID: protocol.UUID(uuid)}).CheckIn(t.Context(), client.Use{Product: "DBR"})
	}
	served, capped, outdated := license.UUID{1}, license.UUID{2}, license.UUID{3}
	checkIn(key, served)
	checkIn(key, capped)
	c.ok([]string{"project", "edit", "Lab", "--password", secretFile(t, "another")})
	checkIn(key, outdated)

	const refused = `level=INFO msg="device refused" client=%s address=127.0.0.1 project=2001-100001 `
	c.logged(fmt.Sprintf(refused, capped) + `item=1001/seats code=120 reason="limit exceeded" cause=cap asked=DBR`)
	c.logged(fmt.Sprintf(refused, outdated) + `code=102 reason="wrong session password"`)
	if strings.Contains(c.log.String(), served.String()) {
		t.Errorf("the level info names a device that was served:\n%s", c.log.String())
	}
	for _, command := range []string{"show", "history"} {
		c.ok([]string{"device", command, capped.String()}, "120 limit exceeded (Lab has reached its cap of 1)")
		c.ok([]string{"device", command, outdated.String()}, "102 wrong session password")
		c.fails(program.ExitFailed, "was ever served here", "device", command, license.UUID{4}.String())
	}

	c.stop()
	c.config.Log = slog.New(slog.NewTextHandler(&c.log, &slog.HandlerOptions{Level: slog.LevelDebug}))
	c.start()
	checkIn(strings.TrimSpace(c.ok(words("key Lab")).stdout), license.UUID{5})
	c.logged(`level=DEBUG msg=check-in client=` + license.UUID{5}.String() + ` address=127.0.0.1 .* granted=false`)
}
