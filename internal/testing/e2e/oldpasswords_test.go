package e2e

import (
	"fmt"
	"strings"
	"testing"

	"muster/admin"
	"muster/client"
	"muster/cmd/muster/program"
	"muster/protocol"
)

// The old passwords have ends and last uses of their own, which survive a restart.
func TestEndOneOldPassword(t *testing.T) { // [PRJ-3]
	c := newCLI(t)
	c.ok([]string{"import", c.file, "--new-project", "Lab"})
	var keys []string
	for _, grace := range []string{"30d", "1d"} {
		keys = append(keys, strings.TrimSpace(c.ok(words("key Lab")).stdout))
		c.ok([]string{"project", "edit", "Lab", "--password", secretFile(t, grace), "--password-grace", grace})
	}
	checkIn := func(key string) error {
		_, err := c.client(key, client.State{}).CheckIn(t.Context(), client.Use{Product: "DBR"})
		return err
	}
	if err := checkIn(keys[0]); err != nil {
		t.Fatal(err)
	}
	c.stop()
	c.start()

	var p admin.Project
	c.decode(&p, "project", "show", "Lab")
	if len(p.OldPasswords) != 2 {
		t.Fatalf("old passwords: %+v", p.OldPasswords)
	}
	newer, older := p.OldPasswords[0], p.OldPasswords[1]
	if !newer.Until.Before(older.Until) || !p.OldPasswordUntil.Equal(newer.Until) ||
		!newer.LastUsed.IsZero() || older.LastUsed.IsZero() {
		t.Errorf("old passwords: %+v, and the newest ends at %v", p.OldPasswords, p.OldPasswordUntil)
	}
	c.ok(words("project show Lab"), "not used since it was replaced", "last used")
	if r := runAPI(t, "", "project", "edit", "Lab", "--end-password", fmt.Sprint(older.Number)); !strings.Contains(r.stderr, "last used on") {
		t.Errorf("the question does not name the last use: %s", r.stderr)
	}
	c.ok([]string{"project", "edit", "Lab", "--end-password", fmt.Sprint(newer.Number)})
	c.fails(program.ExitFailed, "no valid old password", "project", "edit", "Lab", "--end-password", fmt.Sprint(newer.Number))
	if used, ended := checkIn(keys[0]), checkIn(keys[1]); used != nil || client.CodeOf(ended) != protocol.WrongPassword {
		t.Errorf("the key in use: %v; the ended key: %v", used, ended)
	}
}
