package deviceqr

import (
	"fmt"
	"regexp"
	"strings"
	"testing"

	"muster/license"
)

var code = license.DeviceCode{Client: license.UUID{1, 2, 3}, Machine: 0x1111222233334444}

func TestContent(t *testing.T) {
	for portal, want := range map[string]string{
		"":                          code.String(),
		"https://acme.example/lic/": "https://acme.example/lic/device?code=" + code.String(),
	} {
		if p, err := New(code, portal); err != nil || p.Content != want {
			t.Errorf("%q: %+v, %v", portal, p, err)
		}
	}
	for _, portal := range []string{"acme.example", "ftp://acme.example", "https://acme.example/?a=b", longest + "a"} {
		if _, err := New(code, portal); err == nil {
			t.Errorf("%q is taken for a portal", portal)
		}
	}
}

var longest = "https://" + strings.Repeat("a", PortalMax-len("https://"))

// TestPictures: both forms show the same modules, and fit muster_device_code of muster.h.
func TestPictures(t *testing.T) {
	p, err := New(code, longest)
	if err != nil {
		t.Fatal(err)
	}
	svg, terminal := p.SVG(), p.Terminal()
	if len(svg) >= 32768 || len(terminal) >= 12288 {
		t.Errorf("%d and %d bytes", len(svg), len(terminal))
	}
	drawn := map[[2]int]bool{}
	for _, run := range regexp.MustCompile(`M\d+ \d+\.5h\d+`).FindAllString(svg, -1) {
		var x, y, length int
		fmt.Sscanf(run, "M%d %d.5h%d", &x, &y, &length)
		for i := range length {
			drawn[[2]int{x + i, y}] = true
		}
	}
	if !drawn[[2]int{margin, margin}] || drawn[[2]int{margin + 1, margin + 1}] || drawn[[2]int{margin - 1, margin}] {
		t.Error("the corner has no dark ring within a light margin")
	}
	for row, line := range strings.Split(terminal, "\n") {
		for x, block := range []rune(line) {
			upper, lower := strings.ContainsRune(" ▄", block), strings.ContainsRune(" ▀", block)
			if drawn[[2]int{x, 2 * row}] != upper || drawn[[2]int{x, 2*row + 1}] != lower {
				t.Fatalf("the forms differ in line %d, column %d", row, x)
			}
		}
	}
}
