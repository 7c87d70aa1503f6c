package license

import (
	"bytes"
	"crypto/rand"
	"fmt"
	"slices"
	"strings"
	"testing"

	"muster/internal/testing/proof"

	"github.com/google/go-cmp/cmp"
)

// Each thing that mail and editors do to a text, and any two of them, are undone: the file is the one that was signed, to
// the byte. [FILE-1]
func TestLicenseFileIsRestored(t *testing.T) {
	proof.Slow(t)
	f := mailedFile(t)
	signed := mustSign(t, f)
	ring := ringOf(t, acmeKey())
	for i, first := range mangles {
		for j, second := range mangles {
			if i == j && first.most == 1 || first.name == "quoted-printable" && linesLost(second.name) {
				continue // where quoted-printable broke a line can't be known after that
			}
			encoding := encodings[(i+j)%len(encodings)]
			name := first.name + ", " + second.name + ", " + encoding.name
			text := second.do(first.do(string(signed)))
			got, err := Parse(encoding.do(text), ring)
			if err != nil {
				t.Fatalf("%s: %v\n%s", name, err, text)
			}
			again, err := got.MarshalText()
			if diff := cmp.Diff(f, got, comparers); err != nil || diff != "" || !bytes.Equal(again, signed) {
				t.Fatalf("%s: another file: %v %s", name, err, diff)
			}
		}
	}
}

// Quotation marks, dashes and dots that a program improved become those of a keyboard again. A file that was signed with
// others keeps them. [FILE-1]
func TestTypographyIsUndone(t *testing.T) {
	f := exampleFile(t)
	f.Items[0].Description = `Reader "L" - it's for 10...20 sites`
	improved := strings.Replace(string(mustSign(t, f)), f.Items[0].Description, "Reader “L” – it’s for 10…20 sites", 1)
	f.Items[0].Description = "Prüfstand – „Nord“"
	for _, text := range []string{improved, strings.ReplaceAll(string(mustSign(t, f)), "\n", " ")} {
		if _, err := Parse([]byte(text), ringOf(t, acmeKey())); err != nil {
			t.Errorf("%v\n%s", err, text)
		}
	}
}

// wantRestored expects that a mailed text is read as the file that was signed.
func wantRestored(t *testing.T, what, mailed, signed string) {
	t.Helper()
	f, err := Parse([]byte(mailed), ringOf(t, acmeKey()))
	if err != nil {
		t.Errorf("%s: got %v, want the signed file", what, err)
		return
	}
	got, err := f.MarshalText()
	if diff := cmp.Diff(signed, string(got)); err != nil || diff != "" {
		t.Errorf("%s: %v (-signed +restored):\n%s", what, err, diff)
	}
}

// [FILE-1]
func TestLicenseIDBelowTheFileIsNotItsBeginning(t *testing.T) {
	signed := string(mustSign(t, exampleFile(t)))
	wantRestored(t, "a footer", signed+"\nPlease quote this in your reply:\nLicenseId: ACME-2026-001\n", signed)
}

var signedNote = SignedText{What: "note", First: "Note", Begin: "-----BEGIN-----", End: "-----END-----", SizeMax: 100}

func TestRestorationsComeLikeliestFirst(t *testing.T) {
	const block = "-----BEGIN-----\n-----END-----"
	mailed := []byte("Hello,\nNote: 1\nAlias: R&amp;D\nLab\n" + block)
	all := []string{
		"Note: 1\nAlias: R&amp;D\nLab\n" + block,
		"Note: 1\nAlias: R&amp;D Lab\n" + block,
		"Note: 1\nAlias: R&D\nLab\n" + block,
		"Note: 1\nAlias: R&D Lab\n" + block,
	}
	for taken := 1; taken <= len(all)+1; taken++ { // a reader stops at the text whose signature is right
		var got []string
		for text, err := range signedNote.Restorations(mailed) {
			wantError(t, "a restoration", err, "")
			got = append(got, strings.TrimSpace(text))
			if len(got) == taken {
				break
			}
		}
		if diff := cmp.Diff(all[:min(taken, len(all))], got); diff != "" {
			t.Errorf("the first %d (-want +got):\n%s", taken, diff)
		}
	}
}

func TestSignedTextAboveItsSizeIsRefused(t *testing.T) {
	var got []ErrorKind
	for _, err := range signedNote.Restorations(bytes.Repeat([]byte("x"), signedNote.SizeMax+1)) {
		got = append(got, KindOf(err))
	}
	if want := []ErrorKind{TooLarge}; !slices.Equal(got, want) {
		t.Errorf("got the errors %v, want %v", got, want)
	}
}

func linesLost(name string) bool { return name == "in one line" || name == "some line breaks lost" }

// A file whose last line is joined to another is not called cut short.
func TestJoinedLastLineIsNamed(t *testing.T) {
	text := strings.Replace(string(mustSign(t, mailedFile(t))), "\n"+endLine, " "+endLine, 1)
	if _, bad := licenseFrame.cut(text); bad == nil || !strings.Contains(bad.Error(), "is damaged") {
		t.Errorf("%v, want that the line is damaged", bad)
	}
}

// A file with comments is restored too: they are signed. [FILE-1]
func TestCommentedFileIsRestored(t *testing.T) {
	f := exampleFile(t)
	text := bytes.Replace(f.unsignedText(), []byte("  Quota: 100000\n"), []byte("  # enough for a year\n  Quota: 100000\n"), 1)
	signed, err := f.signText(acmeKey(), append([]byte("# our first license\n"), text...))
	if err != nil {
		t.Fatal(err)
	}
	for _, m := range mangles {
		if strings.Contains(m.name, "indentation") || strings.Contains(m.name, "bullets") || slices.Contains([]string{"double spaced", "a page break"}, m.name) || linesLost(m.name) {
			continue // how a comment stood can't be known
		}
		got, err := Parse([]byte(m.do(string(signed))), ringOf(t, acmeKey()))
		if err != nil {
			t.Errorf("%s: %v", m.name, err)
		} else if again, err := got.MarshalText(); err != nil || !bytes.Equal(again, signed) {
			t.Errorf("%s: another text: %v\n%s", m.name, err, again)
		}
	}
}

// Damage that can't be repaired is named, also behind damage that can. [FILE-1]
func TestDamageIsNamed(t *testing.T) {
	signed := string(mustSign(t, mailedFile(t)))
	for _, damage := range damages[1:] {
		for _, m := range mangles {
			text := m.do(damage.do(signed))
			if _, err := Parse([]byte(text), ringOf(t, acmeKey())); err == nil || !strings.Contains(err.Error(), damage.told) {
				t.Errorf("%s, %s: %v; want %q", damage.name, m.name, err, damage.told)
			}
		}
	}
}

// For another kind of file, the error says which kind it is.
func TestForeignFiles(t *testing.T) {
	mail := "From: acme@example.com\nContent-Type: text/plain\nContent-Transfer-Encoding: base64\n\nTGljZW5zZUlkOiAxCg==\n"
	for data, told := range map[string]string{
		"PK\x03\x04 and more":                 "an archive",
		"%PDF-1.7\n":                          "a PDF",
		"{\\rtf1 text}":                       "word processor",
		"\xd0\xcf\x11\xe0\x00\x00":            "Outlook",
		"\n <!DOCTYPE html><p>LicenseId: 1\n": "web page",
		mail:                                  "a saved email",
		"\x7fELF\x02\x01":                     "no text",
		"LicenseId: 1\x00":                    "no text",
		"":                                    "is empty",
		"muster vendor private key\nVendor:":  "nobody but the vendor",
		"\nmuster1aagtembqgaydcl\n":           "a license key",
	} {
		if _, err := Parse([]byte(data), nil); err == nil || !strings.Contains(err.Error(), told) {
			t.Errorf("%.20q: %v; want %q", data, err, told)
		}
		if _, err := ParsePublicKey([]byte(data)); err == nil || !strings.Contains(err.Error(), told) {
			t.Errorf("as a key, %.20q: %v; want %q", data, err, told)
		}
	}
	if _, err := Parse([]byte("muster vendor key\nVendor: Acme Inc\n"), nil); err == nil || !strings.Contains(err.Error(), "a vendor's public key") {
		t.Errorf("a vendor key as a license: %v", err)
	}
}

// A fault of a restored file names the line that the person sees. [FILE-1]
func TestFaultsOfRestoredFilesNameTheLine(t *testing.T) {
	text := "Hello,\n\n" + string(edited(t, "Quota: 100000", "Quota: many"))
	quota := 1 + strings.Count(text[:strings.Index(text, "Quota: many")], "\n")
	for _, m := range []func(string) string{mangles[0].do, eachLine(func(l string) string { return "> " + l })} {
		_, err := Parse([]byte(m(text)), ringOf(t, acmeKey()))
		if e, ok := err.(*Error); !ok || e.Line != quota || e.Field != "Quota" {
			t.Errorf("%v, want line %d", err, quota)
		}
	}
	wrapped := eachLine(func(l string) string { return wrap(l, 40) })("Hello,\n\n" + string(edited(t, "Tolerance: 25", "Tolerance: 250")))
	tolerance := 1 + strings.Count(wrapped[:strings.Index(wrapped, "Tolerance")], "\n")
	if _, err := Parse([]byte(wrapped), ringOf(t, acmeKey())); err == nil || err.(*Error).Line != tolerance {
		t.Errorf("%v, want line %d", err, tolerance)
	}
}

// Key files are restored by the same means, encrypted ones too. [FILE-4] [FILE-5]
func TestKeyFilesAreRestored(t *testing.T) {
	defer func(cost argonCost) { defaultCost = cost }(defaultCost)
	defaultCost = argonCost{time: 1, memoryKiB: 8 << 10, threads: 1} // the key is opened for each kind of damage
	key := keyFromSeed("Müller & Söhne <Lesegeräte>", bytes.Repeat([]byte{7}, 32))
	public, err := key.Public().MarshalText()
	if err != nil {
		t.Fatal(err)
	}
	sealed, err := key.Marshal([]byte("open"), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	plain, err := key.Marshal(nil, nil)
	if err != nil {
		t.Fatal(err)
	}
	for i, m := range mangles {
		encode := encodings[i%len(encodings)].do
		if got, err := ParsePublicKey(encode(m.do(string(public)))); err != nil || !cmp.Equal(got, key.Public()) {
			t.Errorf("%s: public key: %v %v", m.name, got, err)
		}
		for _, private := range [][]byte{sealed, plain} {
			if got, err := ParsePrivateKey(encode(m.do(string(private))), []byte("open")); err != nil || !cmp.Equal(got, key) {
				t.Errorf("%s: private key: %v", m.name, err)
			}
		}
	}
	if _, err := ParsePublicKey(append(public, public...)); err == nil || !strings.Contains(err.Error(), "more than one key") {
		t.Errorf("%v: two keys in one file", err)
	}
	for _, damaged := range []string{"muster vendor key Vendor: Acme", strings.Replace(string(public), "Vendor", "Ven\x00dor", 1)} {
		if _, err := ParsePublicKey([]byte(damaged)); err == nil || !strings.Contains(err.Error(), "is damaged; get the file again") {
			t.Errorf("%q: %v", damaged, err)
		}
	}
	if _, err := GenerateKey("R&amp;D", rand.Reader); KindOf(err) != BadValue {
		t.Errorf("%v: a name that email turns into another", err)
	}
}

// Whatever a chain of changes makes of a file, it is accepted as the same license, or refused with the name of the
// damage; never is another accepted. [FILE-1]
func FuzzMail(f *testing.F) {
	for i := range mangles {
		f.Add([]byte{byte(i)}, byte(i), byte(i))
		f.Add([]byte{byte(i), byte(i + 1), byte(i + 5)}, byte(i), byte(0))
	}
	f.Add([]byte{14, 7, 11}, byte(0), byte(4))         // in one line, with spaces of another kind
	f.Add([]byte("9yX"), byte(7), byte(7))             // damaged, quoted, in one line, and broken again
	f.Add([]byte("\x13)\xdf"), byte(0x60), byte(0x95)) // damaged, and the last line is joined to another
	f.Add([]byte("a!9"), byte(6), byte(0))             // that line again, quoted-printable and quoted
	file := mailedFile(f)
	signed := mustSign(f, file)
	ring := ringOf(f, acmeKey())
	f.Fuzz(func(t *testing.T, chain []byte, encoding, damage byte) {
		d, e := damages[int(damage)%len(damages)], encodings[int(encoding)%len(encodings)]
		text, name, undoable := mangled(d.do(string(signed)), chain)
		got, err := Parse(e.do(text), ring)
		if err != nil {
			if KindOf(err) == 0 {
				t.Fatalf("%s: %v is not an *Error", name, err)
			}
			named := d.told != "" && strings.Contains(err.Error(), d.told)
			lost := strings.HasPrefix(e.name, "UTF-16") && strings.Contains(err.Error(), "damaged UTF-16") ||
				d.name == "one letter in another encoding" && strings.HasPrefix(e.name, "UTF-16")
			// Lost line ends are guessed, and only a right signature confirms the guess.
			guessed := strings.Contains(name, "in one line") || strings.Contains(name, "breaks lost")
			unconfirmed := d.told != "" && len(chain) > 1 && guessed
			if undoable && !named && !lost && !unconfirmed {
				t.Fatalf("%s, then %s: %v; want %q\n%s", d.name, name, err, d.told, text)
			}
			return
		}
		if again, err := got.MarshalText(); err != nil || !bytes.Equal(again, signed) {
			t.Fatalf("%s, then %s: another text was accepted: %v\n%s", d.name, name, err, again)
		}
		if diff := cmp.Diff(file, got, comparers); diff != "" {
			t.Fatalf("%s, then %s: another license was accepted: %s", d.name, name, diff)
		}
	})
}

// mangled does what a chain says, and tells whether all of it can be undone.
func mangled(text string, chain []byte) (out, name string, undoable bool) {
	undoable = len(chain) <= 6
	times := map[string]int{}
	for _, b := range chain[:min(len(chain), 12)] {
		m := mangles[int(b)%len(mangles)]
		times[m.name]++
		if m.most > 0 && times[m.name] > m.most {
			undoable = false
		}
		if m.name == "broken lines" && times["quoted"]*times["HTML escapes"] > 0 {
			undoable = false // a quotation mark may be broken off its line
		}
		if linesLost(m.name) && len(chain) > 2 {
			undoable = false // lost line ends are guessed, and several other changes can mislead the guess
		}
		if times["quoted-printable"] > 0 {
			undoable = undoable && afterQuotedPrintable(m.name, times)
		}
		if len(text) < FileSizeMax/8 {
			text, name = m.do(text), name+m.name+", "
		}
	}
	return text, fmt.Sprintf("%d changes: %s", len(chain), name), undoable
}

// afterQuotedPrintable reports whether a change of a quoted-printable text can be undone: a space at the end of a line must
// be left, and the lines by which the file is found must be recognized.
func afterQuotedPrintable(name string, times map[string]int) bool {
	switch name {
	case "indentation lost", "broken lines", "tabs for indentation", "HTML escapes", "in one line", "some line breaks lost":
		return false
	case "quoted", "indented":
		return times["long dashes"]+times["spaces of another kind"]+times["characters without a width"] == 0
	}
	return true
}
