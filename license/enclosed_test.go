package license

import (
	"bytes"
	"slices"
	"strings"
	"testing"
)

// The key in a file is found after all that mail does to it, whatever the vendor's name is. [LINK-0]
func TestEnclosedKeySurvivesMail(t *testing.T) {
	for _, vendor := range []string{"Acme Inc", "Müller & Söhne C#", strings.Repeat("Very Long Name ", 4) + "GmbH"} {
		key := keyFromSeed(vendor, bytes.Repeat([]byte{9}, 32))
		signed, err := mailedFile(t).Sign(key)
		if err != nil {
			t.Fatal(err)
		}
		for _, m := range mangles {
			got, err := EnclosedKey([]byte(m.do(string(signed))))
			if err != nil || got.Vendor != vendor || got.ID != key.ID || !got.Key.Equal(key.Public().Key) {
				t.Errorf("%s, %s: %v, %v", vendor, m.name, got, err)
			}
		}
	}
}

// Only a key that has signed the file, with its name, is offered. [LINK-0]
func TestEnclosedKeyHasSigned(t *testing.T) {
	f, other := exampleFile(t), keyFromSeed("Bolt AG", bytes.Repeat([]byte{8}, 32))
	signed := func(comments string) []byte {
		text, err := f.signText(acmeKey(), append(f.unsignedText(), comments...))
		if err != nil {
			t.Fatal(err)
		}
		return text
	}
	for name, c := range map[string]struct {
		text []byte
		want ErrorKind
	}{
		"no key":       {signed(""), UnknownKey},
		"another key":  {signed(enclosed(other.Public())), UnknownKey},
		"another name": {bytes.Replace(mustSign(t, f), []byte("Acme Inc"), []byte("Bolt AG"), 1), BadSignature},
		"more quota":   {bytes.Replace(mustSign(t, f), []byte("Quota: 4"), []byte("Quota: 40"), 1), BadSignature},
	} {
		if key, err := EnclosedKey(c.text); KindOf(err) != c.want || key.Key != nil {
			t.Errorf("%s: %v, %v; want %v", name, key, err, c.want)
		}
	}
	if _, err := Parse(mustSign(t, f), nil); KindOf(err) != UnknownKey {
		t.Errorf("an enclosed key was trusted by itself: %v", err)
	}
}

func TestLicenseFileAsVendorKey(t *testing.T) {
	_, err := ParsePublicKey(mustSign(t, exampleFile(t)))
	if err == nil || !strings.Contains(err.Error(), `a license file, which servers take with "muster import"`) {
		t.Error(err)
	}
}

// [LINK-3]
func TestExtends(t *testing.T) {
	for name, c := range map[string]struct {
		change func(*File, *Item)
		want   bool
	}{
		"renewed":          {func(_ *File, it *Item) { it.Expiry += day }, true},
		"more quota":       {func(_ *File, it *Item) { it.Quota++ }, true},
		"another module":   {func(_ *File, it *Item) { it.Modules = []string{"QR", "1D", "PDF417"} }, true},
		"all versions":     {func(_ *File, it *Item) { it.Versions = nil }, true},
		"another item":     {func(f *File, _ *Item) { f.Items = append(f.Items, Item{ID: "more"}) }, true},
		"another server":   {func(f *File, _ *Item) { f.ServerUUIDs = append(f.ServerUUIDs, UUID{1}) }, true},
		"longer, but less": {func(_ *File, it *Item) { it.Expiry, it.Quota = it.Expiry+day, it.Quota-1 }, false},
		"starts later":     {func(_ *File, it *Item) { it.Start += day }, false},
		"less grace":       {func(_ *File, it *Item) { it.Grace-- }, false},
		"revoked":          {func(_ *File, it *Item) { it.Revoked = true }, false},
		"a module less":    {func(_ *File, it *Item) { it.Modules = []string{"QR"} }, false},
		"modules named":    {func(f *File, _ *Item) { f.Items[1].Modules = []string{"QR"} }, false},
		"another term":     {func(_ *File, it *Item) { it.MachineBound = true }, false},
		"an item less":     {func(f *File, _ *Item) { f.Items = f.Items[:1] }, false},
		"a server less":    {func(f *File, _ *Item) { f.ServerUUIDs = f.ServerUUIDs[:1] }, false},
		"a binding less":   {func(f *File, _ *Item) { f.Bindings = slices.Delete(f.Bindings, 0, 1) }, false},
	} {
		next := exampleFile(t)
		c.change(next, &next.Items[0])
		if got := next.Extends(exampleFile(t)); got != c.want {
			t.Errorf("%s: %v", name, got)
		}
	}
}

func TestFileWithoutAWholeKeyAsksForTheKeyFile(t *testing.T) {
	f := exampleFile(t)
	_, nameless, _ := strings.Cut(enclosed(acmeKey().Public()), "\n")
	for name, comments := range map[string]string{"no key": "", "a key without its vendor": nameless} {
		_, err := EnclosedKey([]byte(signAsWritten(t, f, string(f.unsignedText())+comments)))
		wantError(t, name, err, "does not contain that key; ask the vendor for its public key file")
	}
}
