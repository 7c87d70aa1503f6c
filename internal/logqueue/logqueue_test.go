package logqueue

import (
	"bytes"
	"io"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
)

func init() { catchSIGPIPE() } // its channel must not belong to a bubble

// A crash right after a line does not lose it.
func TestLineIsWrittenAtOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var out bytes.Buffer
		io.WriteString(New(&out), "one\n")
		if out.String() != "one\n" {
			t.Errorf("the output has %q, want the line", &out)
		}
	})
}

func TestStalledReader(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		reader, pipe := io.Pipe()
		w := New(pipe)
		w.ReportDrops(slog.New(slog.NewTextHandler(w, nil)))
		line := strings.Repeat("x", 1023) + "\n"
		for range QueueBytes/len(line) + 5 {
			io.WriteString(w, line)
		}
		w.Close() // it gives up

		var out bytes.Buffer
		go io.Copy(&out, reader)
		synctest.Wait()
		io.WriteString(w, "later\n")
		pipe.Close()
		synctest.Wait()
		kept, rest, _ := strings.Cut(out.String(), "time=")
		if len(kept) != QueueBytes || !strings.HasSuffix(rest, "lines=5\nlater\n") {
			t.Errorf("%d bytes, then %q; want %d bytes, the number of dropped lines, and the later one", len(kept), rest, QueueBytes)
		}
	})
}
