package demo

import (
	"fmt"
	"io"
	"os"
	"time"

	"golang.org/x/term"

	"muster/internal/input"
)

// screen is the demo's output. Its links stay in sight: a terminal gets one status line that is written over, and
// anything else gets status lines less and less often.
type screen struct {
	out   io.Writer
	end   func()        // ends the demo
	width func() int    // of the terminal, 0 if it is not known; nil if out is no terminal
	shown int           // length of the status line on the terminal
	next  time.Duration // when the next status line is due, if out is no terminal
}

// statusPauseMax is the longest time between two status lines.
const statusPauseMax = time.Minute

func newScreen(out io.Writer, end func()) *screen {
	s := &screen{out: out, end: end}
	if input.IsTerminal(out) {
		s.width = func() int {
			width, _, _ := term.GetSize(int(out.(*os.File).Fd()))
			return width
		}
	}
	return s
}

// printf ends the demo, with its servers, when the reader has stopped, as in "muster demo | head".
// The signal SIGPIPE can't tell: it also comes from the connection to a node that was killed.
func (s *screen) printf(format string, args ...any) {
	if _, err := fmt.Fprintf(s.out, format, args...); err != nil {
		s.end()
	}
}

// starting says on a terminal that the start takes a moment. The first fact is written over it.
func (s *screen) starting() {
	if s.width != nil {
		s.printf("making three months of history ...\r")
	}
}

// fact prints a line with a name and a value.
func (s *screen) fact(name string, value any) { s.printf("%-13s %v\n", name, value) }

// status shows how things stand after some time.
func (s *screen) status(elapsed time.Duration, text string) {
	line := fmt.Sprintf("%4.0fs  %s", elapsed.Seconds(), text)
	if s.width == nil {
		if elapsed >= s.next {
			s.next = elapsed + min(3*elapsed, statusPauseMax)
			s.printf("%s\n", line)
		}
		return
	}
	length := len(line)
	line = fmt.Sprintf("%-*s", s.shown, line)
	if width := s.width(); width > 0 {
		line = line[:min(len(line), width-1)] // a line that wraps would push the links up
	}
	s.shown = length
	s.printf("\r%s", line)
}

// endStatus goes on below the status line.
func (s *screen) endStatus() {
	if s.shown > 0 {
		s.printf("\n")
		s.shown = 0
	}
}
