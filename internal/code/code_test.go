package code

import (
	"strings"
	"testing"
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
