package issue

import (
	"strings"
	"testing"
)

func TestServerVersion(t *testing.T) { // [FILE-6]
	for text, want := range map[string]string{
		"1.3.0": "1.3.0", "v1.3.0": "1.3.0", "1.3.0 (9a15a4c)": "1.3.0", " Muster 99.1.0 ": "99.1.0", "1.10.0": "1.10.0",
		"muster 1.4.0-dev+235858ce.dirty\ncommit 235858ce\ngo1.26.8 linux/amd64\n": "1.4.0-dev+235858ce.dirty",
	} {
		if got, err := ServerVersion(text); got != want || err != nil {
			t.Errorf("%q: got %q, %v; want %q", text, got, err, want)
		}
	}
	for text, want := range map[string]string{
		"1.2.0": "too old", "muster 0.3.0-pre2": "too old", "0.2.0 (ec3f8f0)": "too old",
		"": "is no version", "ee6f649": "is no version", "latest": "is no version",
	} {
		if _, err := ServerVersion(text); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got %v, want %q", text, err, want)
		}
	}
}
