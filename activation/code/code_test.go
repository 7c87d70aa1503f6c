package code

import (
	"strings"
	"testing"

	"muster/internal/testing/mailed"
)

// Every wrong sign and every two that changed places are found. [VEND-3]
func TestTypingFaults(t *testing.T) {
	made := New()
	if read, err := Parse(" " + strings.ToLower(strings.ReplaceAll(made, "-", " ")) + "\n"); err != nil || read != made {
		t.Fatalf("%s reads as %s, %v", made, read, err)
	}
	plain := strings.ReplaceAll(made, "-", "")
	for i := range plain {
		for _, sign := range signs {
			if wrong := plain[:i] + string(sign) + plain[i+1:]; wrong != plain {
				refused(t, wrong)
			}
		}
		for j := i + 1; j < len(plain); j++ {
			swapped := []byte(plain)
			swapped[i], swapped[j] = swapped[j], swapped[i]
			if string(swapped) != plain {
				refused(t, string(swapped))
			}
		}
	}
	for _, wrong := range []string{"", "-", plain[1:], plain + "2", "O" + plain[1:], "é" + plain[1:]} {
		refused(t, wrong)
	}
}

func refused(t *testing.T, wrong string) {
	t.Helper()
	if read, err := Parse(wrong); err == nil {
		t.Errorf("%s is read as %s", wrong, read)
	}
}

func TestCodeIsFoundInTexts(t *testing.T) {
	one, other := grouped(withCheck("7KQ2MX4DPAHN9WETRC6V83ZJ")), grouped(withCheck("23456789ABCDEFGHJKMNPQRS"))
	forms := mailed.Forms(one)
	forms["blanks"] = "Enter " + strings.ReplaceAll(one, "-", " ") + " there"
	forms["en dashes"] = "Code – " + strings.ReplaceAll(one, "-", "–")
	forms["link"] = "https://licenses.example/c/" + one + "/8070aabbccddeeff"
	forms["beside a device code"] = one + " for 00000-" + other + "-11111-00000-11111"
	for name, text := range forms {
		if got, err := Parse(text); got != one || err != nil {
			t.Errorf("%s: %q, %v", name, got, err)
		}
	}
	for text, want := range map[string]string{
		one + " replaces " + other:        "two different ones",
		"Your code: 8" + one[1:] + ". :)": "typing fault",
	} {
		if _, err := Parse(text); err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), one[6:17]) {
			t.Errorf("%q: %v; want %q", text, err, want)
		}
	}
}

func withCheck(text string) string { return text + string(check(text)) }
