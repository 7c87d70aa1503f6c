package server

import (
	"context"
	"log/slog"
	"net/netip"
	"sync"
	"time"

	"muster/engine"
	"muster/license"
	"muster/protocol"
)

// Limits of the lines about refusals [OBS-2]. A line has less than 700 bytes, so a flood adds less than 1 MB a minute.
const (
	logWindow     = 10 * time.Second
	refusalLines  = 200 // in a window
	deviceLines   = 10  // of one device in a window, so that its retries leave room for the others
	logQueueLines = 4096
)

// decisionLog logs each refusal, and at the level debug each check-in. The decider only queues the lines, so a slow
// reader of the log delays no device.
type decisionLog struct {
	log   *slog.Logger
	lines chan slog.Record
	stop  func() // writes the waiting lines

	mu       sync.Mutex
	byDevice map[loggedDevice]int // the refusals that were logged in this window
	logged   int                  // their sum
	leftOut  map[slog.Level]uint64
}

type loggedDevice struct {
	client  [16]byte
	address netip.Addr
}

func newDecisionLog(log *slog.Logger) *decisionLog {
	return &decisionLog{
		log: log, lines: make(chan slog.Record, logQueueLines), stop: func() {},
		byDevice: map[loggedDevice]int{}, leftOut: map[slog.Level]uint64{},
	}
}

// trace returns the functions for the levels that are switched on.
func (l *decisionLog) trace() (t engine.Trace) {
	if l.log.Enabled(context.Background(), slog.LevelInfo) {
		t.Refusal = l.refusal
	}
	if l.log.Enabled(context.Background(), slog.LevelDebug) {
		t.CheckIn = l.checkIn
	}
	return t
}

func (l *decisionLog) refusal(t engine.Traced) {
	l.mu.Lock()
	defer l.mu.Unlock()
	device := loggedDevice{t.Client, t.Address}
	if l.logged == refusalLines || l.byDevice[device] == deviceLines {
		l.leftOut[slog.LevelInfo]++
		return
	}
	l.logged++
	l.byDevice[device]++
	l.enqueue(lineOf(slog.LevelInfo, "device refused", &t))
}

func (l *decisionLog) checkIn(t engine.Traced) {
	line := lineOf(slog.LevelDebug, "check-in", &t)
	line.Add("granted", t.Granted)
	l.mu.Lock()
	defer l.mu.Unlock()
	l.enqueue(line)
}

func (l *decisionLog) enqueue(line slog.Record) {
	select {
	case l.lines <- line:
	default:
		l.leftOut[line.Level]++
	}
}

// lineOf leaves out the fields that a decision lacks.
func lineOf(level slog.Level, message string, t *engine.Traced) slog.Record {
	line := slog.NewRecord(time.Now(), level, message, 0)
	if t.Client != [16]byte{} {
		line.Add("client", license.UUID(t.Client).String())
	}
	line.Add("address", t.Address.Unmap().String())
	if t.Project != nil {
		line.Add("project", t.Project.ID)
	}
	if t.Item != nil {
		line.Add("item", t.Item.Name())
	}
	if t.Code != protocol.OK {
		line.Add(codeFields(t.Code)...)
	}
	if t.Cause != 0 {
		line.Add("cause", t.Cause.String())
	}
	if asked := t.Asked(); asked != "" {
		line.Add("asked", asked)
	}
	return line
}

// codeFields are the fields of a log line that name an error code.
func codeFields(code engine.Code) []any { return []any{"code", int(code), "reason", code.Text()} }

// start writes the lines until stop is called. uncounted returns how many refusals have never reached the decider.
func (l *decisionLog) start(uncounted func() uint64) {
	ctx, cancel := context.WithCancel(context.Background())
	var writer sync.WaitGroup
	writer.Go(func() { l.write(ctx, uncounted) })
	l.stop = func() {
		cancel()
		writer.Wait()
	}
}

func (l *decisionLog) write(ctx context.Context, uncounted func() uint64) {
	window := time.NewTicker(logWindow)
	defer window.Stop()
	reported := uint64(0)
	endWindow := func() {
		total := uncounted()
		l.endWindow(total - reported)
		reported = total
	}
	for {
		select {
		case line := <-l.lines:
			l.writeLine(line)
		case <-window.C:
			endWindow()
		case <-ctx.Done():
			for range len(l.lines) {
				l.writeLine(<-l.lines)
			}
			endWindow()
			return
		}
	}
}

func (l *decisionLog) writeLine(line slog.Record) {
	_ = l.log.Handler().Handle(context.Background(), line) // the server goes on without its log
}

// endWindow logs how many lines were left out, and allows new ones.
func (l *decisionLog) endWindow(uncounted uint64) {
	l.mu.Lock()
	refusals, checkIns := l.leftOut[slog.LevelInfo]+uncounted, l.leftOut[slog.LevelDebug]
	l.logged = 0
	clear(l.byDevice)
	clear(l.leftOut)
	l.mu.Unlock()
	if refusals > 0 {
		l.log.Info(`too many refusals for this log; "muster device refused" lists the devices`, "left_out", refusals)
	}
	if checkIns > 0 {
		l.log.Debug("too many check-ins for the reader of this log", "left_out", checkIns)
	}
}
