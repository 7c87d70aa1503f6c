package demo

import (
	"strings"
	"testing"
	"time"

	"muster/bench"
)

// On a terminal, the status neither begins a new line nor wraps, and it covers a longer one before it.
func TestStatusStaysOnItsLine(t *testing.T) {
	var out strings.Builder
	s := &screen{out: &out, width: func() int { return 20 }}
	s.status(time.Second, "a text that is much too long")
	s.status(2*time.Second, "short")
	s.endStatus()
	if want := "\r   1s  a text that \r   2s  short       \n"; out.String() != want {
		t.Errorf("got %q, want %q", &out, want)
	}
}

func TestStatusInPipeIsRare(t *testing.T) {
	var out strings.Builder
	s := newScreen(&out, nil)
	for second := range 150 {
		s.status(time.Duration(second+1)*time.Second, "")
	}
	s.endStatus()
	if got, want := strings.Join(strings.Fields(out.String()), " "), "1s 4s 16s 64s 124s"; got != want {
		t.Errorf("got lines at %s, want %s", got, want)
	}
}

func TestClosingTableNamesItems(t *testing.T) {
	var out strings.Builder
	d := &demo{screen: newScreen(&out, nil)}
	d.compare(nil, 0, []bench.Counted{{Name: seatsItem}, {Name: "7/imported"}})
	for _, want := range []string{"\nHandheld scanners  check-ins", "\n7/imported         check-ins"} {
		if !strings.Contains(out.String(), want) {
			t.Errorf("got %q, want %q in it", &out, want)
		}
	}
}
