package textfile_test

import (
	"errors"
	"strings"
	"testing"

	"muster/internal/testing/saved"
	"muster/internal/textfile"
)

func TestDecode(t *testing.T) {
	saved.Check(t, "Käse\nGroß €\n", func(data []byte) (any, error) {
		text, err := textfile.Decode(data)
		return strings.Fields(text), err
	})
	for data, want := range map[string]string{
		"": "", "y": "y", "\ufeff": "", "\xff\xfe": "", "a\ufffd": "a\ufffd", "\xff\xfe\x42\xd8\xb7\xdf": "𠮷",
	} {
		if got, err := textfile.Decode([]byte(data)); got != want || err != nil {
			t.Errorf("%q: got %q, %v; want %q", data, got, err, want)
		}
	}
}

func TestDecodeNamesTheCause(t *testing.T) {
	for name, c := range map[string]struct{ data, want string }{
		"Windows-1252":               {"a\r\nK\xe4se\r\n", "line 2 is not in UTF-8"},
		"Windows-1252 behind a mark": {"\ufeffK\xe4se", "line 1 is not in UTF-8"},
		"UTF-16 that is valid UTF-8": {"a\x00b\x00", "UTF-16 without a byte order mark"},
		"half a surrogate pair":      {"\xff\xfe\n\x00\x42\xd8a\x00", "line 2 has a damaged UTF-16 character"},
		"UTF-32":                     {"\xff\xfe\x00\x00a\x00\x00\x00", "no text"},
	} {
		_, err := textfile.Decode([]byte(c.data))
		if !errors.Is(err, textfile.ErrEncoding) || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: got %v, want %q", name, err, c.want)
		}
	}
}
