package license

import (
	"strings"
	"testing"

	"muster/internal/pasted"
	"muster/internal/testing/mailed"
)

// reader has two different codes of a kind, and gives the code that it finds in its own form.
type reader struct {
	one, other string
	read       func(string) (string, error)
}

func readers() map[string]reader {
	otherKey := exampleKey()
	otherKey.Password = "another secret"
	return map[string]reader{
		"license key": {exampleKey().String(), otherKey.String(), func(text string) (string, error) {
			k, err := ParseLicenseKey(text)
			return k.String(), err
		}},
		"device license": {exampleAlone("one"), exampleAlone("other"), func(text string) (string, error) {
			l, err := ParseDeviceLicense(text)
			return l.String(), err
		}},
		"device code": {DeviceCode{Client: UUID{0x10}}.String(), DeviceCode{Client: UUID{2}}.String(), func(text string) (string, error) {
			c, err := ParseDeviceCode(text)
			return c.String(), err
		}},
	}
}

func exampleAlone(grant string) string {
	return DeviceLicense{[]byte(strings.Repeat("proof ", 20)), []byte(grant)}.String()
}

func TestCodesAreFoundInTexts(t *testing.T) {
	for kind, r := range readers() {
		for name, text := range mailed.Forms(r.one) {
			if got, err := r.read(text); err != nil || got != r.one {
				t.Errorf("%s, %s: %.40q, %v", kind, name, got, err)
			}
			if IsDeviceLicense(text) != (kind == "device license") {
				t.Errorf("%s, %s: IsDeviceLicense is %v", kind, name, IsDeviceLicense(text))
			}
		}
	}
}

func TestTextsWithoutOneCodeAreRefused(t *testing.T) {
	for kind, r := range readers() {
		mistyped := r.one[:20] + map[bool]string{true: "b", false: "a"}[r.one[20] == 'a'] + r.one[21:]
		for text, want := range map[string]string{
			"New: " + r.one + "\n> Old: " + r.other:     "two different ones",
			"Hello,\n" + mistyped + "\nKind regards":    "wrong",
			r.one + strings.Repeat(" ", pasted.TextMax): "longer than 256 KiB",
		} {
			if _, err := r.read(text); err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), r.one[14:26]) {
				t.Errorf("%s, %.30q: %v; want %q", kind, text, err, want)
			}
		}
	}
	both := exampleKey().String() + " or " + exampleAlone("one")
	if _, err := ParseLicenseKey(both); err == nil || !strings.Contains(err.Error(), "two different ones") {
		t.Errorf("a key and a device license: %v", err)
	}
	if _, err := ParseDeviceCode(exampleAlone("one")); err == nil || !strings.Contains(err.Error(), "is for the application") {
		t.Errorf("a device license as a device code: %v", err)
	}
}

// The other SDKs find the same.
func TestPastedVectors(t *testing.T) {
	key, alone := exampleKey().String(), exampleAlone("one")
	goldenVectors(t, "pasted", object{
		"license_key": key, "with_license_key": mailed.Forms(key),
		"device_license": alone, "with_device_license": mailed.Forms(alone),
		"with_two": []string{key + "\n" + readers()["license key"].other, key + " " + alone, alone + exampleAlone("other")},
	})
}

// Time grows with the text, also where it is full of beginnings and escapes.
func BenchmarkFindInText(b *testing.B) {
	for kind, r := range readers() {
		for size, times := range map[string]int{"25kB": 1000, "250kB": 10_000} {
			text := strings.Repeat("muster1abc%25250Adefghijk", times) + " " + r.one
			b.Run(kind+"/"+size, func(b *testing.B) {
				for b.Loop() {
					if _, err := r.read(text); err != nil {
						b.Fatal(err)
					}
				}
			})
		}
	}
}
