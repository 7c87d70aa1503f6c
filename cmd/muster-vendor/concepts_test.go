package main

import (
	"os"
	"regexp"
	"strings"
	"testing"
)

// The license file on the page Concepts is what the tools write today, and the page explains each of its lines.
func TestExplainedLicenseFile(t *testing.T) {
	page, err := os.ReadFile("../../docs/start/concepts.md")
	if err != nil {
		t.Fatal(err)
	}
	parts := regexp.MustCompile("(?s)```text\n(LicenseId.*?)```(.*)").FindStringSubmatch(string(page))
	if parts == nil {
		t.Fatal("the page has no license file")
	}
	shown, explanation, written := parts[1], parts[2], issueExample(t)
	ofKey := regexp.MustCompile(`(SigningKey|KeyId|Signature|Root): .*`)
	if ofKey.ReplaceAllString(shown, "$1") != ofKey.ReplaceAllString(written, "$1") {
		t.Errorf("the page shows\n%s\nbut the tools write\n%s", shown, written)
	}
	for _, field := range regexp.MustCompile(`(?m)^[-# ]*(\w+):`).FindAllStringSubmatch(shown, -1) {
		if !strings.Contains(explanation, "`"+field[1]+"`") {
			t.Errorf("the page does not explain %s", field[1])
		}
	}
}

func issueExample(t *testing.T) string {
	t.Chdir(t.TempDir())
	const signed = " --key acme.key --at 2027-01-01T09:00:00Z"
	var out, said strings.Builder
	for _, args := range [][]string{
		{"keygen", "--vendor", "Acme Inc", "--out", "acme.key"},
		strings.Fields("draft --license-id 5001 --organization 200001 --product DBR --modules 1D,QR" +
			" --model subscription --quota 500 --expiry 2027-12-31 -o draft.lic" + signed),
		strings.Fields("activate draft.lic --uuid 1124F01D-61BD-9F64-7FA6-477D77F24A7D" + signed),
	} {
		out.Reset()
		if code := Run(args, nil, &out, &said); code != exitOK {
			t.Fatalf("%s: exit code %d: %s", args, code, &said)
		}
	}
	return out.String()
}
