package terminal

import (
	"fmt"
	"io"
	"strings"
	"sync"
	"time"
)

// redraw is how often the line of a [Progress] changes. Work that ends sooner shows none.
const redraw = 500 * time.Millisecond

// Progress is one line at a terminal that says what a command is doing, and for how long.
type Progress struct {
	out     io.Writer
	columns int
	began   time.Time

	mu    sync.Mutex
	timer *time.Timer // nil after Stop, and without a terminal
	step  string
	shown int // columns of the line on the screen
}

// StartProgress shows the first step until [Progress.Stop], if out is a terminal.
func StartProgress(out io.Writer, step string) *Progress {
	p := &Progress{out: out, columns: Width(out), began: time.Now(), step: step}
	if p.columns > 0 {
		p.mu.Lock()
		defer p.mu.Unlock()
		p.timer = time.AfterFunc(redraw, p.draw)
	}
	return p
}

// Step says what the command does now, such as "reading the backup: 40 %".
func (p *Progress) Step(step string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.step = step
}

func (p *Progress) draw() {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.timer == nil {
		return
	}
	line := fmt.Sprintf("%s (%v)", p.step, time.Since(p.began).Round(time.Second))
	p.show(line[:min(len(line), p.columns-1)])
	p.timer.Reset(redraw)
}

// show overwrites the line with spaces, since the old console of Windows knows no escape sequences.
func (p *Progress) show(line string) {
	fmt.Fprint(p.out, "\r", strings.Repeat(" ", p.shown), "\r", line)
	p.shown = len(line)
}

// Stop removes the line. It may be called twice.
func (p *Progress) Stop() {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.timer != nil {
		p.timer.Stop()
		p.timer = nil
	}
	if p.shown > 0 {
		p.show("")
	}
}
