package license

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"log/slog"
	"regexp"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"muster/internal/pasted"
)

func exampleKey() LicenseKey {
	main, standby := [32]byte{1}, [32]byte{2}
	return LicenseKey{
		ProjectID: "100200300-1", OrganizationID: "100200300", Password: "pä sswörd",
		Addresses: []Address{
			{Transport: "tcp", HostPort: "license.example:8443", HandshakeKey: main},
			{Transport: "udp", HostPort: "license.example:8443", HandshakeKey: main},
			{Transport: "https", HostPort: "[2001:db8::1]:443", Standby: true, HandshakeKey: standby},
		},
	}
}

// [PRJ-3] One word that a double click selects, and that says all there is to say.
func TestLicenseKey(t *testing.T) {
	bare := exampleKey()
	bare.ProjectID, bare.Password, bare.Addresses = "", "", bare.Addresses[:1]
	for _, k := range []LicenseKey{exampleKey(), bare} {
		s := k.String()
		if !regexp.MustCompile(`^muster1[a-z2-7]+$`).MatchString(s) {
			t.Errorf("%q is not one word", s)
		}
		for _, form := range []string{s, "  " + s + "\r\n", strings.ToUpper(s)} {
			got, err := ParseLicenseKey(form)
			if diff := cmp.Diff(k, got); err != nil || diff != "" {
				t.Errorf("%v %s", err, diff)
			}
		}
	}
	golden(t, "licensekey.txt", []byte(exampleKey().String()+"\n"))
}

// [PRJ-3] A key is the same one however it was copied.
func TestCopiedLicenseKeys(t *testing.T) {
	s := exampleKey().String()
	middle := func(between string) string { return s[:40] + between + s[40:] }
	for name, form := range map[string]string{
		"byte order mark": "\ufeff" + s + "\r\n", "quotation marks": `"` + s + `"`, "typographic quotation marks": "„" + s + "“",
		"backticks": "`" + s + "`", "line break": middle("\r\n"), "indented line break": middle("\n    "), "quoted mail": "> " + middle("\n> "),
		"soft break of quoted-printable": middle("=\n"), "shell": middle("\\\n"), "zero-width space": middle("\u200b"), "soft hyphen": middle("\u00ad"),
		"no-break space": s + "\u00a0", "hyphenated": middle("-\n"), "UTF-16": string(utf16Of(byteOrder+s, binary.LittleEndian)),
		"two full stops": s + "..", "in capitals": strings.ToUpper(s), "page break": middle("\f"), "tab": middle("\t"), "bullet": "•\t" + s, "HTML": "<code>" + strings.ToUpper(s) + "</code>",
	} {
		got, err := ParseLicenseKey(form)
		if diff := cmp.Diff(exampleKey(), got); err != nil || diff != "" {
			t.Errorf("%s: %v %s", name, err, diff)
		}
	}
}

// The error for a damaged key says what it holds. [PRJ-3]
func TestDamagedLicenseKeysAreNamed(t *testing.T) {
	s := exampleKey().String()
	for form, told := range map[string]string{
		strings.Replace(s, "a", "а", 1):        "a а at place", // Cyrillic
		s[:20] + "0" + s[21:]:                  "a 0 at place 21",
		s[:len(s)-1]:                           "wrong or missing",
		s[1:]:                                  "no word that begins with",
		s[:20] + "\u0661" + s[21:]:             "a \u0661 at place 21",
		s[:20] + strings.ToUpper("a") + s[21:]: "wrong or missing",
	} {
		if _, err := ParseLicenseKey(form); err == nil || !strings.Contains(err.Error(), told) {
			t.Errorf("%.30q: %v; want %q", form, err, told)
		}
	}
}

// [PRJ-3] Any typing error leads to an error that says so.
func TestLicenseKeyTypingErrors(t *testing.T) {
	s := exampleKey().String()
	for i := len(licenseKeyHead); i < len(s); i++ {
		for _, c := range []string{"a", "7", "z", "0", "", " ", "\n"} {
			typed := s[:i] + c + s[i+1:]
			if typed == s || strings.TrimSpace(typed) == s {
				continue
			}
			if k, err := ParseLicenseKey(typed); KindOf(err) != BadChecksum && k.String() != s { // the last digit has spare bits
				t.Fatalf("character %d as %q: %v, want a bad checksum", i, c, err)
			}
		}
		if _, err := ParseLicenseKey(s[:i]); KindOf(err) != BadChecksum {
			t.Fatalf("cut after %d: %v, want a bad checksum", i, err)
		}
	}
}

func summed(body []byte) string {
	return licenseKeyHead + keyEncoding.EncodeToString(binary.BigEndian.AppendUint32(body, crc32.ChecksumIEEE(body)))
}

func TestLicenseKeyFaults(t *testing.T) {
	body := exampleKey().appendBinary(nil)
	body = body[:len(body)-4]
	flags := append([]byte{0x81}, body[1:]...)
	// No password, organization "a", two handshake keys of which one is in use, one address.
	unused := append([]byte{0, 0, 1, 'a', 2}, make([]byte, 64)...)
	unused = append(unused, 1, 1, 0, 3, 'h', ':', '1')
	for name, test := range map[string]struct {
		key  string
		kind ErrorKind
	}{
		"empty":             {"", Syntax},
		"another string":    {"https://license.example", Syntax},
		"newer prefix":      {"muster2" + exampleKey().String()[7:], UnsupportedVersion},
		"newer flag":        {summed(flags), UnsupportedVersion},
		"cut, sum right":    {summed(bytes.Clone(body[:20])), Syntax},
		"more, sum right":   {summed(append(bytes.Clone(body), 0)), Syntax},
		"keys without use":  {summed(unused), Syntax},
		"too large":         {licenseKeyHead + strings.Repeat("a", pasted.TextMax), TooLarge},
		"nothing but a sum": {summed(nil), BadChecksum},
	} {
		if _, err := ParseLicenseKey(test.key); KindOf(err) != test.kind {
			t.Errorf("%s: %v, want %s", name, err, test.kind)
		}
	}
}

// What no key can say has no string, and the reason does not hold the password. [CLI-8]
func TestLicenseKeyCheck(t *testing.T) {
	tests := map[string]func(*LicenseKey){
		"project of another organization": func(k *LicenseKey) { k.ProjectID = "9-1" }, // 122
		"project without suffix":          func(k *LicenseKey) { k.ProjectID = "100200300-" },
		"no organization":                 func(k *LicenseKey) { k.OrganizationID = "" },
		"long password":                   func(k *LicenseKey) { k.Password = strings.Repeat("secret", 30) },
		"password that is not text":       func(k *LicenseKey) { k.Password = "secret\xff" },
		"no address":                      func(k *LicenseKey) { k.Addresses = nil },
		"17 addresses":                    func(k *LicenseKey) { k.Addresses = make([]Address, 17) },
		"transport":                       func(k *LicenseKey) { k.Addresses[0].Transport = "quic" },
		"empty transport":                 func(k *LicenseKey) { k.Addresses[0].Transport = "" },
		"no port":                         func(k *LicenseKey) { k.Addresses[0].HostPort = "license.example" },
		"port 0":                          func(k *LicenseKey) { k.Addresses[0].HostPort = "license.example:0" },
		"named port":                      func(k *LicenseKey) { k.Addresses[0].HostPort = "license.example:https" },
		"path of a tcp address":           func(k *LicenseKey) { k.Addresses[0].Path = "/licenses" },
		"no host":                         func(k *LicenseKey) { k.Addresses[0].HostPort = ":443" },
	}
	for name, change := range tests {
		k := exampleKey()
		change(&k)
		err := k.Check()
		if KindOf(err) != BadValue || k.String() != "" {
			t.Errorf("%s: %v, string %q", name, err, k.String())
		}
		if strings.Contains(err.Error(), "secret") || strings.Contains(err.Error(), "sswörd") {
			t.Errorf("%s: the password is in %q", name, err)
		}
	}
}

// [CLI-8] Logs carry no session password and no key.
func TestLicenseKeyLog(t *testing.T) {
	var log bytes.Buffer
	slog.New(slog.NewJSONHandler(&log, nil)).Info("made", "key", exampleKey())
	for _, secret := range []string{"sswörd", "muster1", fmt.Sprint(exampleKey().Addresses[0].HandshakeKey)} {
		if strings.Contains(log.String(), secret) {
			t.Errorf("%s holds %q", log.String(), secret)
		}
	}
	if !strings.Contains(log.String(), "100200300-1") {
		t.Errorf("%s does not say which project", log.String())
	}
}

func TestParseAddress(t *testing.T) {
	for text, want := range map[string]string{
		"tcp://license.example:4808":          "tcp://license.example:4808",
		"https://license.example":             "https://license.example:443",
		"http://[2001:db8::1]/":               "http://[2001:db8::1]:80",
		"https://license.example:8443/a/b-c/": "https://license.example:8443/a/b-c",
	} {
		if got, err := ParseAddress(text); err != nil || got.String() != want {
			t.Errorf("%s: got %s, %v; want %s", text, got, err, want)
		}
	}
	for text, want := range map[string]string{
		"license.example:4808":        "is not a transport",
		"tcp://license.example":       "is not host:port",
		"https://license.example/a?b": "is not a path",

		"https://license.example/" + strings.Repeat("a", hostPortMax): "is not a path",
	} {
		_, err := ParseAddress(text)
		wantError(t, text, err, want)
	}
}

func TestLicenseKeyKeepsThePathOfAnAddress(t *testing.T) {
	want := exampleKey()
	want.Addresses[2].Path = "/licenses"
	got, err := ParseLicenseKey(want.String())
	if diff := cmp.Diff(want, got); err != nil || diff != "" {
		t.Errorf("%v (-written +read):\n%s", err, diff)
	}
}

func TestAddressOfALicenseKeyNeedsAKnownTransportAndKey(t *testing.T) {
	oneKey := append([]byte{0, 0, 1, 'a', 1}, make([]byte, 32)...) // no password, organization "a"
	for name, c := range map[string]struct{ transport, key byte }{
		"transport 0": {0, 0}, "transport 5": {5, 0}, "the second of one key": {1, 1},
	} {
		_, err := ParseLicenseKey(summed(append(bytes.Clone(oneKey), 1, c.transport, c.key, 3, 'h', ':', '1')))
		wantError(t, name, err, "a transport or a handshake key that is not there")
	}
}
