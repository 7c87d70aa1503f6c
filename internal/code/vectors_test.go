package code

import (
	"bytes"
	"encoding/json"
	"flag"
	"os"
	"strings"
	"testing"

	"muster/internal/testing/mailed"
)

var update = flag.Bool("update", false, "write the vectors again")

// The SDKs in Java and TypeScript read this file.
const vectorsPath = "../../protocol/testdata/vectors/activation_code.json"

// vectors are texts by name.
type vectors struct {
	Code     string            `json:"code"`
	WithCode map[string]string `json:"with_code"`
	// Refused have no intact code, or two different ones.
	Refused map[string]string `json:"refused"`
}

func exampleVectors() vectors {
	one, other := grouped(withCheck("7KQ2MX4DPAHN9WETRC6V83ZJ")), grouped(withCheck("23456789ABCDEFGHJKMNPQRS"))
	plain := strings.ReplaceAll(one, "-", "")
	forms := mailed.Forms(one)
	forms["alone"] = one
	forms["lower case"] = " " + strings.ToLower(one) + "\n"
	forms["without dashes"] = plain
	forms["blanks"] = "Enter " + strings.ReplaceAll(one, "-", " ") + " there"
	forms["en dashes"] = "Code – " + strings.ReplaceAll(one, "-", "–")
	forms["link"] = "https://licenses.example/c/" + one + "/8070aabbccddeeff"
	forms["beside a device code"] = one + " for 00000-" + other + "-11111-00000-11111"
	forms["beside a mistyped one"] = "8" + one[1:] + " or " + one
	forms["typed in other groups"] = plain[:3] + " " + plain[3:14] + "." + plain[14:]
	forms["typed in both cases"] = strings.ToLower(one[:9]) + one[9:]
	forms["both cases in a sentence"] = "Enter " + strings.ToLower(one[:9]) + one[9:] + " there"
	return vectors{Code: one, WithCode: forms, Refused: map[string]string{
		"a wrong sign":               "8" + one[1:],
		"a wrong sign in a sentence": "Your code: 8" + one[1:] + ". :)",
		"two signs swapped":          one[1:2] + one[:1] + one[2:],
		"a sign that no code has":    "O" + one[1:],
		"a letter beyond ASCII":      "é" + one[1:],
		"too short":                  one[1:],
		"too long":                   one + "2",
		"a part of a device code":    "00000-" + one + "-11111-00000-11111",
		"two different ones":         one + " replaces " + other,
		"a sentence":                 "Thank you for your order",
		"a dash":                     "-",
	}}
}

func TestCodeIsFoundInTexts(t *testing.T) {
	v := exampleVectors()
	for name, text := range v.WithCode {
		if got, err := Parse(text); got != v.Code || err != nil {
			t.Errorf("%s: %q, %v", name, got, err)
		}
	}
	for _, text := range v.Refused {
		refused(t, text)
	}
	for name, want := range map[string]string{"two different ones": "two different ones", "a wrong sign in a sentence": "typing fault"} {
		if _, err := Parse(v.Refused[name]); err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), v.Code[6:17]) {
			t.Errorf("%s: %v; want %q", name, err, want)
		}
	}
}

func TestVectors(t *testing.T) {
	want, err := json.MarshalIndent(exampleVectors(), "", "  ")
	if err != nil {
		t.Fatal(err)
	}
	want = append(want, '\n')
	if *update {
		if err := os.WriteFile(vectorsPath, want, 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if got, err := os.ReadFile(vectorsPath); err != nil || !bytes.Equal(got, want) {
		t.Errorf("%s is out of date (%v); run go test ./internal/code -update", vectorsPath, err)
	}
}

func withCheck(text string) string { return text + string(check(text)) }
