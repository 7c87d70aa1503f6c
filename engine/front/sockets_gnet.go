//go:build !windows && !packagenet

package front

import (
	"cmp"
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

	"muster/engine/session"
)

// gnetSockets are those of gnet's event loops. Connections are accepted by the entrance and handed
// over: gnet ends the whole engine for nearly every error of accept (v2.10.0, acceptor_unix.go).
type gnetSockets struct {
	gnet.BuiltinEventEngine
	port     *Port
	listener net.Listener
	entrance entrance
	engine   gnet.Engine
	// opening begins when the loops can take connections.
	opening sync.Once
	openErr error
	turns   chan struct{} // has an element for each connection on its way to a loop
	// closing ends when no more connections are accepted, and ending when the loops end.
	closing, ending context.Context
	close, end      context.CancelFunc
}

// takingMax bounds the connections that are on their way to a loop. Each has up to two open files that do not count
// against the limit of connections. Further ones wait in the kernel, so that the journal has free files.
const takingMax = 64

func newSockets() sockets { return &gnetSockets{turns: make(chan struct{}, takingMax)} }

func (s *gnetSockets) serve(p *Port, address string) error {
	s.port = p
	var err error
	if s.listener, err = listenTCP(address); err != nil {
		return err
	}
	defer s.listener.Close()
	s.ending, s.end = context.WithCancel(context.Background())
	s.closing, s.close = context.WithCancel(s.ending)
	unused := "unix://" + unusedSocket()
	// gnet keeps every engine until this is called, and an engine has all of its server (v2.10.0).
	defer func() { _ = gnet.Stop(context.Background(), unused) }() //lint:ignore SA1019 nothing else forgets an engine
	err = gnet.Run(s, unused,
		gnet.WithNumEventLoop(p.config.Loops), gnet.WithTicker(true),
		gnet.WithLoadBalancing(gnet.LeastConnections),
		gnet.WithLogger(gnetLog{p}), gnet.WithLogLevel(logging.WarnLevel))
	s.end()
	s.entrance.close()
	return cmp.Or(s.openErr, err)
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

// takeTurn waits until another connection may be on its way to a loop. False means that the port closes.
func (s *gnetSockets) takeTurn() bool {
	if s.closing.Err() != nil {
		return false
	}
	select {
	case s.turns <- struct{}{}:
		return true
	case <-s.closing.Done():
		return false
	}
}

// opener runs on the event loop that has got a connection, in the place of gnet's OnOpen. It makes a [reader] the
// context of the connection.
type opener func(gnet.Conn) ([]byte, gnet.Action)

// reader takes what comes on a connection of gnet.
type reader interface {
	traffic(data []byte) (used int, closing bool)
	leave()
}

// give hands a connection over to an event loop, or with nil to the one that has the fewest, and waits until it is
// there.
func (s *gnetSockets) give(c net.Conn, to gnet.EventLoop, opened opener) (err error) {
	var arrived atomic.Bool
	ctx := gnet.NewContext(context.Background(), opener(func(g gnet.Conn) ([]byte, gnet.Action) {
		arrived.Store(true)
		return opened(g)
	}))
	var taken <-chan gnet.RegisteredResult
	if to == nil {
		taken, err = s.engine.Register(gnet.NewNetConnContext(ctx, c))
	} else {
		taken, err = to.Enroll(ctx, c)
	}
	if err != nil { // the engine stops, or is out of goroutines
		_ = c.Close()
		return err
	}
	select {
	case result := <-taken:
		<-taken // closed by gnet after the first of the two files
		if result.Err == nil && !arrived.Load() {
			return errNotWatched
		}
		s.port.noteAsleep(result.Err)
		return result.Err
	case <-s.ending.Done():
		_ = c.Close()
		return net.ErrClosed
	}
}

func (s *gnetSockets) loopOf(g gnet.Conn) gnetLoop { return gnetLoop{g.EventLoop(), s.port} }

// errNotWatched is why gnet gives a connection up without an error of its own (v2.10.0,
// eventloop.register0).
var errNotWatched = errors.New("the system could not watch the connection (epoll_ctl, kevent)")

// takingTime bounds how long a stop waits for connections that gnet takes over.
const takingTime = time.Second

func (s *gnetSockets) stop(ctx context.Context) {
	s.close()
	s.entrance.shut()
	// gnet never closes a connection that it takes over while it stops. With all turns taken, none is on its way.
	taking, late := context.WithTimeout(ctx, takingTime)
	defer late()
	for range takingMax {
		select {
		case s.turns <- struct{}{}:
		case <-taking.Done(): // a loop sleeps, see noteAsleep, or the engine has ended by itself
		}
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

// OnShutdown implements gnet.EventHandler.
func (s *gnetSockets) OnShutdown(gnet.Engine) { s.end() }

// OnTick implements gnet.EventHandler; it runs beside the loops. They are all there at the
// first call, and not before.
func (s *gnetSockets) OnTick() (time.Duration, gnet.Action) {
	s.opening.Do(func() {
		if s.openErr = s.entrance.open(s); s.openErr == nil {
			s.port.listens()
		}
	})
	if s.openErr != nil {
		return session.ClockTick, gnet.Shutdown
	}
	return s.port.tick(), gnet.None
}

// OnOpen implements gnet.EventHandler.
func (s *gnetSockets) OnOpen(g gnet.Conn) ([]byte, gnet.Action) {
	opened, ok := g.Context().(opener)
	if !ok { // something on this machine has found the unused socket
		return nil, gnet.Close
	}
	return opened(g)
}

// OnClose implements gnet.EventHandler.
func (s *gnetSockets) OnClose(g gnet.Conn, _ error) gnet.Action {
	if r, ok := g.Context().(reader); ok {
		r.leave()
	}
	return gnet.None
}

// OnTraffic implements gnet.EventHandler.
func (s *gnetSockets) OnTraffic(g gnet.Conn) gnet.Action {
	data, err := g.Peek(-1)
	if err != nil {
		return gnet.Close
	}
	used, closing := g.Context().(reader).traffic(data)
	if closing {
		return gnet.Close
	}
	if used > 0 {
		_, _ = g.Discard(used)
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
