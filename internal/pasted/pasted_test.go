package pasted

import (
	"errors"
	"strings"
	"testing"

	"muster/internal/testing/mailed"
)

func TestFingerprints(t *testing.T) {
	const want = "8070aabbccdd01ff"
	texts := []string{
		"8070AABBCCDD01FF", "80:70:aa:bb:cc:dd:01:ff", "80-70-AA-BB-CC-DD-01-FF", "8070 aabb ccdd 01ff", "0x8070aabbccdd01ff",
		"\u200e80 70 aa bb cc dd 01 ff", "Signed by Acme Inc, fingerprint 8070aabbccdd01ff.", "KeyId:8070aabbccdd01ff",
		"sha256 Fingerprint=80:70:AA:BB:CC:DD:01:FF", "SHA-256:80:70:AA:BB:\n    CC:DD:01:FF",
	}
	for _, text := range mailed.Forms(want) {
		texts = append(texts, text)
	}
	for _, text := range texts {
		if got, err := Hex(text, 8); got != want || err != nil {
			t.Errorf("%q: %q, %v", text, got, err)
		}
	}
	for text, want := range map[string]error{
		"":                                  ErrNone,
		"8070aabbccdd01f":                   ErrNone,
		"8070aabbccdd01ff00":                ErrNone,
		"80:70:aa:bb:cc:dd:01:ff:00":        ErrNone,
		"8070aabbccdd01fg":                  ErrNone,
		"8070aabbccdd01ff 8070aabbccdd01fe": ErrSeveral,
		strings.Repeat("a", TextMax+1):      ErrTooLong,
	} {
		if got, err := Hex(text, 8); !errors.Is(err, want) {
			t.Errorf("%.40q: %q, %v; want %v", text, got, err, want)
		}
	}
}
