package command

import (
	"strings"
	"testing"

	"muster/internal/terminal"
)

// An object in a list takes one line, so a key file in it has to stay out.
func TestObjectsInLists(t *testing.T) {
	var out strings.Builder
	w := terminal.NewTable(&out)
	if err := printObject(w, "", []byte(`{"keys": [{"id": "ab", "public": "muster vendor key\nVendor: Acme\n"}, {"id": "cd"}]}`)); err != nil {
		t.Fatal(err)
	}
	if err := w.Flush(); err != nil {
		t.Fatal(err)
	}
	if want := "keys  id ab\n      id cd\n"; out.String() != want {
		t.Errorf("%q, want %q", out.String(), want)
	}
}

func TestUseShowsIdleSeats(t *testing.T) {
	var out strings.Builder
	answer := `{"items": [{"id": "cad", "seats": {"holders": [
		{"label": "old PC", "lastSeen": "2026-11-23T09:00:00Z", "idleSeconds": 180},
		{"label": "new PC", "lastSeen": "2026-11-23T09:00:00Z"}]}}]}`
	if err := (&verb{table: printUse}).print(terminal.NewTable(&out), []byte(answer)); err != nil {
		t.Fatal(err)
	}
	got := out.String()
	if !strings.Contains(got, "2026-11-23  old PC  idle for 3 minutes\n") || strings.Count(got, "idle") != 1 {
		t.Errorf("got\n%s\nwant the idle time after the label of the old PC alone", got)
	}
}
