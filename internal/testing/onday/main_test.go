package main

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"muster/internal/testing/proof"
)

func TestParseDay(t *testing.T) {
	now := time.Date(2026, 12, 31, 10, 0, 0, 0, time.UTC)
	for text, want := range map[string]string{
		"+20": "2027-01-20T10:00:00Z", "2028-02-29": "2028-02-29T00:00:00Z", "2028-02-29T23:59:00Z": "2028-02-29T23:59:00Z",
		"2027-02-29": "", "2028": "", "": "",
	} {
		got, err := parseDay(text, now)
		if (err == nil) != (want != "") || err == nil && got.Format(time.RFC3339) != want {
			t.Errorf("%q is %v, %v; want %q", text, got, err, want)
		}
	}
}

func TestProgramSeesTheDay(t *testing.T) {
	proof.Long(t)
	const source = `package main; import ("os"; "time")
		func main() { os.WriteFile(os.Args[1], []byte(time.Now().UTC().Format(time.DateOnly)), 0o600) }`
	dir := t.TempDir()
	program, seen := filepath.Join(dir, "main.go"), filepath.Join(dir, "seen")
	if err := os.WriteFile(program, []byte(source), 0o600); err != nil {
		t.Fatal(err)
	}
	for day, flag := range map[string]string{"2020-02-29": "-exec=env -i", "2101-01-01": "-ldflags=-s"} {
		if err := run([]string{day, "go", "run", flag, program, seen}); err != nil {
			t.Fatal(err)
		}
		if got, err := os.ReadFile(seen); string(got) != day {
			t.Errorf("the program sees %q, %v; want %s", got, err, day)
		}
	}
}
