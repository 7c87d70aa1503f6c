package license

import (
	"strings"
	"testing"
)

func inOneLine(text string) string { return strings.ReplaceAll(text, "\n", " ") }

// [FILE-1]
func TestFileWithoutItsLayoutIsRebuiltFromItsFields(t *testing.T) {
	f := exampleFile(t)
	withoutKey := signAsWritten(t, f, string(f.unsignedText()))
	wantRestored(t, "a file without an enclosed key", inOneLine(withoutKey), withoutKey)

	swap := strings.NewReplacer(
		"  ChargeWay: scan\n", "  Quota: 100000\n", "  Quota: 100000\n", "  ChargeWay: scan\n")
	reordered := signAsWritten(t, f, swap.Replace(string(f.unsignedText())))
	wantRestored(t, "fields in another order", eachLine(strings.TrimSpace)(reordered), reordered)

	f.Items[0].Description = "Reader with Quota: unlimited"
	described := string(mustSign(t, f))
	wantRestored(t, "the name of a field in a description", inOneLine(described), described)
}

// [FILE-4]
func TestKeyInOneLineEndsWithItsPadding(t *testing.T) {
	text, err := acmeKey().Marshal(nil, nil)
	if err != nil {
		t.Fatal(err)
	}
	got, err := ParsePrivateKey([]byte(inOneLine(string(text))+"Kind regards"), nil)
	if err != nil || got.ID != acmeKey().ID {
		t.Errorf("got %v, %v; want %v", got, err, acmeKey())
	}
}
