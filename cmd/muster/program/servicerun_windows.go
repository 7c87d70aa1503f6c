package program

import (
	"bytes"
	"context"
	"io"
	"log/slog"
	"os"
	"sync"
	"time"

	"github.com/spf13/cobra"
	"golang.org/x/sys/windows/svc"
	"golang.org/x/sys/windows/svc/eventlog"

	"muster/internal/remote"
)

// runServiceCommand is what Windows starts.
func runServiceCommand() *cobra.Command {
	var config serveConfig
	cmd := &cobra.Command{
		Use: "run", Hidden: true, Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			log, err := eventlog.Open(serviceName)
			if err != nil {
				return err
			}
			defer log.Close()
			return svc.Run(serviceName, &service{
				events: log, complete: func() error { return config.complete(cmd.LocalNonPersistentFlags()) }, config: &config,
			})
		},
	}
	config.flags(cmd.Flags())
	return cmd
}

// service is a server under the service manager of Windows.
type service struct {
	events   *eventlog.Log
	config   *serveConfig
	complete func() error // reads the settings
}

// pendingTime is within which the service manager expects news of a start or a stop.
const pendingTime = 20 * time.Second

// Execute implements [svc.Handler].
func (s *service) Execute(_ []string, requests <-chan svc.ChangeRequest, status chan<- svc.Status) (specific bool, code uint32) {
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	serving, ended := make(chan struct{}), make(chan error, 1)
	go func() { ended <- s.serve(ctx, &readiness{events: s.events, ready: serving}) }()

	now := svc.Status{State: svc.StartPending, WaitHint: uint32(pendingTime / time.Millisecond)}
	status <- now
	pending := time.NewTicker(pendingTime / 4)
	defer pending.Stop()
	for {
		select {
		case <-serving:
			serving = nil
			if now.State == svc.StartPending {
				now = svc.Status{State: svc.Running, Accepts: svc.AcceptStop | svc.AcceptPreShutdown}
				status <- now
			}
		case <-pending.C:
			if now.State != svc.Running {
				now.CheckPoint++
				status <- now
			}
		case request := <-requests:
			switch request.Cmd {
			case svc.Interrogate:
				status <- now
			case svc.Stop, svc.PreShutdown:
				cancel()
				now = svc.Status{State: svc.StopPending, WaitHint: uint32(pendingTime / time.Millisecond)}
				status <- now
			}
		case err := <-ended:
			return s.end(err)
		}
	}
}

func (s *service) serve(ctx context.Context, out io.Writer) error {
	if err := s.complete(); err != nil {
		return remote.UsageError{Err: err}
	}
	level, _ := s.config.level() // checked
	s.config.LogTo = newEventHandler(s.events, level)
	return serve(ctx, *s.config, out, io.Discard)
}

// end tells why the service ended. Windows starts it again unless it says that it stopped,
// which helps neither wrong settings nor a node that was removed from its cluster.
func (s *service) end(err error) (specific bool, code uint32) {
	if err == nil {
		return false, 0
	}
	_ = s.events.Error(eventID, err.Error())
	if code := ExitCode(err); code != ExitUsage && code != ExitRemoved {
		os.Exit(code)
	}
	return true, uint32(ExitCode(err))
}

// eventID is that of all events: their texts tell them apart.
const eventID = 1

// readiness waits for the last line that a server prints when it serves.
type readiness struct {
	events *eventlog.Log
	ready  chan struct{}
	text   bytes.Buffer
}

func (r *readiness) Write(p []byte) (int, error) {
	r.text.Write(p)
	if bytes.HasSuffix(p, []byte("ready\n")) {
		_ = r.events.Info(eventID, r.text.String())
		r.text.Reset()
		if r.ready != nil { // a node of a cluster begins again at times
			close(r.ready)
			r.ready = nil
		}
	}
	return len(p), nil
}

// eventHandler writes the log into the event log of Windows.
type eventHandler struct {
	slog.Handler // formats into text
	events       *eventlog.Log
	mu           *sync.Mutex
	text         *bytes.Buffer
}

func newEventHandler(events *eventlog.Log, level slog.Level) slog.Handler {
	text := &bytes.Buffer{}
	plain := func(_ []string, a slog.Attr) slog.Attr {
		if a.Key == slog.TimeKey || a.Key == slog.LevelKey { // the event has them
			return slog.Attr{}
		}
		return a
	}
	return &eventHandler{
		Handler: slog.NewTextHandler(text, &slog.HandlerOptions{Level: level, ReplaceAttr: plain}),
		events:  events, mu: &sync.Mutex{}, text: text,
	}
}

// Handle implements [slog.Handler].
func (h *eventHandler) Handle(ctx context.Context, r slog.Record) error {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.text.Reset()
	if err := h.Handler.Handle(ctx, r); err != nil {
		return err
	}
	switch text := h.text.String(); {
	case r.Level >= slog.LevelError:
		return h.events.Error(eventID, text)
	case r.Level >= slog.LevelWarn:
		return h.events.Warning(eventID, text)
	default:
		return h.events.Info(eventID, text)
	}
}

// WithAttrs implements [slog.Handler].
func (h *eventHandler) WithAttrs(attrs []slog.Attr) slog.Handler {
	with := *h
	with.Handler = h.Handler.WithAttrs(attrs)
	return &with
}

// WithGroup implements [slog.Handler].
func (h *eventHandler) WithGroup(name string) slog.Handler {
	with := *h
	with.Handler = h.Handler.WithGroup(name)
	return &with
}
