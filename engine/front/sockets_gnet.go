//go:build !windows && !packagenet

package front

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/panjf2000/gnet/v2"
	"github.com/panjf2000/gnet/v2/pkg/logging"
)

// gnetSockets are those of gnet's event loops. Connections are accepted here and handed
// over: gnet ends the whole engine for nearly every error of accept (v2.10.0,
// acceptor_unix.go).
type gnetSockets struct {
	gnet.BuiltinEventEngine
	port     *Port
	listener net.Listener
	engine   gnet.Engine
	// accepting begins when the loops can take connections.
	accepting sync.Once
	taking    sync.WaitGroup // connections that gnet takes over
	turns     chan struct{}  // has an element for each of them
}

// takingMax bounds the connections that gnet takes over at the same time. Each has two open files until then, and does
// not count against the limit of connections yet. Further ones wait in the kernel, so that the journal has free files.
const takingMax = 64

func newSockets() sockets { return &gnetSockets{turns: make(chan struct{}, takingMax)} }

func (s *gnetSockets) serve(p *Port, address string) error {
	s.port = p
	var err error
	if s.listener, err = listenTCP(address); err != nil {
		return err
	}
	defer s.listener.Close()
	unused := "unix://" + unusedSocket()
	// gnet keeps every engine until this is called, and an engine has all of its server (v2.10.0).
	defer func() { _ = gnet.Stop(context.Background(), unused) }() //lint:ignore SA1019 nothing else forgets an engine
	return gnet.Run(s, unused,
		gnet.WithNumEventLoop(p.config.Loops), gnet.WithTicker(true),
		gnet.WithLoadBalancing(gnet.LeastConnections),
		gnet.WithLogger(gnetLog{p}), gnet.WithLogLevel(logging.WarnLevel))
}

// unusedSocket is an address for the listener that gnet insists on. Linux has names for
// sockets that are no files.
func unusedSocket() string {
	name := "muster-" + rand.Text()
	if runtime.GOOS == "linux" {
		return "./@" + name // gnet takes the text before an @ for a user, and cleans the path
	}
	return filepath.Join(os.TempDir(), name)
}

// take hands a connection over to the event loop that has the fewest, once it has a turn.
func (s *gnetSockets) take(c net.Conn) {
	select {
	case s.turns <- struct{}{}:
	case <-s.port.gone: // the engine has ended
		_ = c.Close()
		return
	}
	opened := new(atomic.Bool) // by OnOpen
	taken, err := s.engine.Register(gnet.NewContext(gnet.NewNetConnContext(context.Background(), c), opened))
	if err != nil {
		_ = c.Close() // the engine stops, or is out of goroutines
		<-s.turns
		return
	}
	s.taking.Go(func() {
		t := <-taken
		<-taken // closed by gnet after the first of the two files
		<-s.turns
		if t.Err == nil && !opened.Load() {
			t.Err = errNotWatched
		}
		if t.Err != nil {
			s.port.notOpened(t.Err)
			s.port.noteAsleep(t.Err)
		}
	})
}

// errNotWatched is why gnet gives a connection up without an error of its own (v2.10.0,
// eventloop.register0).
var errNotWatched = errors.New("the system could not watch the connection (epoll_ctl, kevent)")

// takingTime bounds how long a stop waits for connections that gnet takes over.
const takingTime = time.Second

func (s *gnetSockets) stop(ctx context.Context) {
	_ = s.listener.Close()
	taken, late := make(chan struct{}), time.NewTimer(takingTime)
	defer late.Stop()
	go func() {
		s.taking.Wait()
		close(taken)
	}()
	select {
	case <-taken: // gnet never closes a connection that it takes over while it stops
	case <-late.C: // a loop sleeps, see noteAsleep, or the engine has ended by itself
	case <-ctx.Done():
	}
	told, cancel := context.WithCancel(context.Background())
	cancel()
	_ = s.engine.Stop(told) // only tells it: what waits there looks twice a second
}

// noteAsleep ends the port if the error says that a loop could not be woken. gnet tries that
// once (v2.10.0, Poller.Trigger): afterwards the loop runs no task any more, and the
// connections that it is given get no answer.
func (p *Port) noteAsleep(err error) {
	var call *os.SyscallError
	if errors.As(err, &call) && strings.HasSuffix(call.Syscall, "write") && // "kevent | write" on BSD and macOS
		!errors.Is(err, syscall.EBADF) { // the engine ends
		p.failed(fmt.Errorf("an event loop of the device port can't be woken: %w", err))
	}
}

// gnetLoop is an event loop of gnet.
type gnetLoop struct {
	gnet.EventLoop
	port *Port
}

// Execute implements executor.
func (l gnetLoop) Execute(t task) error {
	err := l.EventLoop.Execute(context.Background(), t)
	if err != nil {
		l.port.noteAsleep(err)
	}
	return err
}

// gnetWire is a connection of gnet.
type gnetWire struct {
	gnet.Conn
	port *Port
}

// Close implements wire. gnet wakes the loop for it.
func (w gnetWire) Close() error {
	err := w.Conn.Close()
	if err != nil {
		w.port.noteAsleep(err)
	}
	return err
}

// OnBoot implements gnet.EventHandler.
func (s *gnetSockets) OnBoot(e gnet.Engine) gnet.Action {
	s.engine = e
	return gnet.None
}

// OnTick implements gnet.EventHandler; it runs beside the loops. They are all there at the
// first call, and not before.
func (s *gnetSockets) OnTick() (time.Duration, gnet.Action) {
	s.accepting.Do(func() {
		s.taking.Go(func() { s.port.accept(s.listener, s.take) })
		s.port.listens()
	})
	return s.port.tick(), gnet.None
}

// OnOpen implements gnet.EventHandler.
func (s *gnetSockets) OnOpen(g gnet.Conn) ([]byte, gnet.Action) {
	if _, device := g.RemoteAddr().(*net.TCPAddr); !device { // something on this machine has found the unused socket
		return nil, gnet.Close
	}
	if opened, ok := g.Context().(*atomic.Bool); ok {
		opened.Store(true)
	}
	c, refusal := s.port.opened(gnetWire{g, s.port}, gnetLoop{g.EventLoop(), s.port}, g.RemoteAddr())
	g.SetContext(c)
	if refusal != nil {
		return refusal, gnet.Close
	}
	return nil, gnet.None
}

// OnClose implements gnet.EventHandler.
func (s *gnetSockets) OnClose(g gnet.Conn, _ error) gnet.Action {
	if c, ok := g.Context().(*conn); ok {
		c.leave()
	}
	return gnet.None
}

// OnTraffic implements gnet.EventHandler.
func (s *gnetSockets) OnTraffic(g gnet.Conn) gnet.Action {
	data, err := g.Peek(-1)
	if err != nil {
		return gnet.Close
	}
	c := g.Context().(*conn)
	used, closing := c.traffic(data)
	if used > 0 && c.open {
		_, _ = g.Discard(used)
	}
	if closing {
		return gnet.Close
	}
	return gnet.None
}

// gnetLog passes gnet's messages on.
type gnetLog struct{ port *Port }

func (l gnetLog) tell(level slog.Level, format string, a []any) {
	l.port.service.Notices.Tell(level, format, 1, "gnet: "+fmt.Sprintf(format, a...))
	for _, v := range a {
		if err, ok := v.(error); ok { // a loop that could not wake itself reports that only here
			l.port.noteAsleep(err)
		}
	}
}

func (l gnetLog) Debugf(format string, a ...any) {
	l.port.log.Debug("gnet: " + fmt.Sprintf(format, a...))
}
func (l gnetLog) Infof(format string, a ...any) {
	l.port.log.Debug("gnet: " + fmt.Sprintf(format, a...))
}
func (l gnetLog) Warnf(format string, a ...any)  { l.tell(slog.LevelWarn, format, a) }
func (l gnetLog) Errorf(format string, a ...any) { l.tell(slog.LevelError, format, a) }
func (l gnetLog) Fatalf(format string, a ...any) { l.tell(slog.LevelError, format, a) }
