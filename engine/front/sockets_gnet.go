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
	"syscall"
	"time"

	"github.com/panjf2000/gnet/v2"
	"github.com/panjf2000/gnet/v2/pkg/logging"
)

// gnetSockets are those of gnet's event loops. accept_gnet.go says how connections get there.
type gnetSockets struct {
	gnet.BuiltinEventEngine
	port     *Port
	listener net.Listener
	engine   gnet.Engine
	unused   string          // see unusedSocket
	open     func()          // begins to accept, once
	accepted chan struct{}   // closed when the last connection has reached its loop
	ending   context.Context // ends with the loops
	end      context.CancelFunc
}

func newSockets() sockets { return &gnetSockets{accepted: make(chan struct{})} }

func (s *gnetSockets) serve(p *Port, address string) error {
	s.port = p
	var err error
	if s.listener, err = listenTCP(address, nil); err != nil {
		return err
	}
	defer s.listener.Close()
	socket, err := s.listener.(*net.TCPListener).SyscallConn()
	if err != nil {
		return err
	}
	s.open = sync.OnceFunc(func() {
		go s.acceptAll(socket)
		p.listens()
	})
	s.ending, s.end = context.WithCancel(context.Background())
	defer s.end()
	s.unused = unusedSocket()
	unused := "unix://" + s.unused
	// gnet keeps every engine until this is called, and an engine has all of its server (v2.10.0).
	defer func() { _ = gnet.Stop(context.Background(), unused) }() //lint:ignore SA1019 nothing else forgets an engine
	return gnet.Run(s, unused,
		gnet.WithNumEventLoop(p.config.Loops), gnet.WithTicker(true),
		gnet.WithLoadBalancing(gnet.LeastConnections),
		gnet.WithLogger(gnetLog{p}), gnet.WithLogLevel(logging.WarnLevel))
}

const unusedName = "muster-"

// unusedSocket is an address for the listener that gnet insists on. Linux has names for
// sockets that are no files.
func unusedSocket() string {
	name := unusedName + rand.Text()
	if runtime.GOOS == "linux" {
		return "./@" + name // gnet takes the text before an @ for a user, and cleans the path
	}
	return filepath.Join(os.TempDir(), name)
}

// blockUnused keeps other processes from connecting to gnet's listener, which would accept until no file is left.
// Linux refuses connections to a listener that is shut down for reading (unix_stream_connect in af_unix.c).
func (s *gnetSockets) blockUnused() error {
	if runtime.GOOS != "linux" {
		return os.Remove(s.unused)
	}
	fd, err := s.engine.Dup()
	if err != nil {
		return err
	}
	defer syscall.Close(fd)
	return syscall.Shutdown(fd, syscall.SHUT_RD)
}

// registeringTime bounds how long a stop waits for connections that are on their way to a loop.
const registeringTime = time.Second

func (s *gnetSockets) stop(ctx context.Context) {
	_ = s.listener.Close()
	select { // gnet never closes a connection that it registers while it stops
	case <-s.accepted:
	case <-time.After(registeringTime): // a loop sleeps, see noteAsleep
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
	if err := s.blockUnused(); err != nil {
		s.port.log.Debug("gnet's unused socket stays open to this machine", "error", err)
	}
	return gnet.None
}

// OnShutdown implements gnet.EventHandler.
func (s *gnetSockets) OnShutdown(gnet.Engine) { s.end() }

// OnTick implements gnet.EventHandler; it runs beside the loops. They are all there at the
// first call, and not before.
func (s *gnetSockets) OnTick() (time.Duration, gnet.Action) {
	s.open()
	return s.port.tick(), gnet.None
}

// OnOpen implements gnet.EventHandler.
func (s *gnetSockets) OnOpen(g gnet.Conn) ([]byte, gnet.Action) {
	r, ok := g.Context().(*registration)
	if !ok { // something on this machine has found the unused socket before it was blocked
		return nil, gnet.Close
	}
	r.opened = true
	c := s.port.opened(gnetWire{g, s.port}, gnetLoop{g.EventLoop(), s.port}, g.RemoteAddr())
	g.SetContext(c)
	c.admitOrRefuse()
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
	used, closing := g.Context().(*conn).traffic(data)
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
	text := fmt.Sprintf(format, a...)
	if strings.Contains(text, "@"+unusedName) { // gnet removes it like a file, which fails in a read-only folder
		level = slog.LevelDebug
	}
	l.port.service.Notices.Tell(level, level.String()+format, 1, "gnet: "+text)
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
