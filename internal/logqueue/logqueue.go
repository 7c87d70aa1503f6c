// Package logqueue keeps the reader of a server's output from stopping or stalling the server.
//
// The caller wraps each output with [New], and calls [Writer.Close] before the process ends. While the reader keeps up,
// a line is written when Write returns, so a crash loses none. Otherwise lines wait in memory, and beyond a limit they
// are dropped.
package logqueue

import (
	"bytes"
	"io"
	"log/slog"
	"os"
	"os/signal"
	"sync"
	"syscall"
	"time"
)

const (
	// QueueBytes is how much waits for a stalled reader.
	QueueBytes = 1 << 20
	// writeWait is how long Write waits before it takes the reader as stalled.
	writeWait = 20 * time.Millisecond
	// closeWait is how long Close waits for the lines that are left.
	closeWait = 2 * time.Second
)

// Writer passes lines on to an output. Any goroutine may use it.
type Writer struct {
	out io.Writer

	mu      sync.Mutex
	queue   [][]byte
	bytes   int           // of the queue, and of the line that is being written
	drained chan struct{} // closed when the queue has been written; nil while nothing is being written
	stalled bool          // Write does not wait until then
	dropped int           // lines since the queue was last empty
	log     *slog.Logger  // see ReportDrops
}

// New wraps an output. From now on, the end of a pipe's reader no longer ends the process.
func New(out io.Writer) *Writer {
	catchSIGPIPE()
	return &Writer{out: out}
}

var catchSIGPIPE = sync.OnceFunc(func() { signal.Notify(make(chan os.Signal, 1), syscall.SIGPIPE) })

// ReportDrops names the log that gets the number of dropped lines, once the reader has caught up.
func (w *Writer) ReportDrops(log *slog.Logger) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.log = log
}

// Write implements [io.Writer]. It never fails.
func (w *Writer) Write(line []byte) (int, error) {
	if drained := w.enqueue(line); drained != nil {
		w.await(drained, writeWait)
	}
	return len(line), nil
}

// enqueue returns what the caller should wait for, or nil.
func (w *Writer) enqueue(line []byte) (drained chan struct{}) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.bytes >= QueueBytes {
		w.dropped++
		return nil
	}
	w.queue = append(w.queue, bytes.Clone(line))
	w.bytes += len(line)
	if w.drained == nil {
		w.drained = make(chan struct{})
		go w.drain()
	}
	if w.stalled {
		return nil
	}
	return w.drained
}

func (w *Writer) await(drained chan struct{}, limit time.Duration) {
	select {
	case <-drained:
	case <-time.After(limit):
		w.mu.Lock()
		defer w.mu.Unlock()
		w.stalled = w.drained != nil
	}
}

// drain writes each line by itself, so that a pipe does not mix it with those of other writers.
func (w *Writer) drain() {
	w.mu.Lock()
	for len(w.queue) > 0 {
		line := w.queue[0]
		w.queue = w.queue[1:]
		w.mu.Unlock()
		_, _ = w.out.Write(line) // the server goes on without its log
		w.mu.Lock()
		w.bytes -= len(line)
	}
	close(w.drained)
	dropped, log := w.dropped, w.log
	w.queue, w.drained, w.stalled, w.dropped = nil, nil, false, 0
	w.mu.Unlock()
	if dropped > 0 && log != nil {
		log.Warn("lines of this log were dropped, since its reader was too slow; check that program", "lines", dropped)
	}
}

// Close waits a short time for the lines that are left.
func (w *Writer) Close() {
	w.mu.Lock()
	drained := w.drained
	w.mu.Unlock()
	if drained != nil {
		w.await(drained, closeWait)
	}
}
