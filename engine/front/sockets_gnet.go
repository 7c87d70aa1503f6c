//go:build linux && !packagenet

package front

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"os"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/panjf2000/gnet/v2"
	gneterrors "github.com/panjf2000/gnet/v2/pkg/errors"

	"muster/internal/accept"
)

// gnetSockets are gnet's event loops. Each has its own listener, and the kernel spreads connections over them
// (SO_REUSEPORT). A loop accepts one connection per poll and admits or refuses it at once, so open files stay bounded.
type gnetSockets struct{}

func newSockets() sockets { return gnetSockets{} }

func (gnetSockets) serve(ctx context.Context, p *Port, address string) error {
	reserved, err := reservePort(address)
	if err != nil {
		return err
	}
	defer reserved.Close()
	addresses := addressesFor(reserved.Addr().(*net.TCPAddr))
	defer addresses.forget()
	var running sync.WaitGroup
	defer running.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	for _, address := range slices.Repeat(addresses, p.config.Loops) {
		e := &gnetEngine{port: p, address: address, ctx: ctx, started: make(chan error, 1), listener: noListener}
		running.Go(e.keepRunning)
		if err := <-e.started; err != nil {
			return err
		}
		if address == addresses[len(addresses)-1] {
			_ = reserved.Close() // the first loops hold the port now
		}
	}
	p.listens()
	<-ctx.Done()
	return nil
}

// gnetEngine runs one event loop as an engine of its own. gnet ends an engine at nearly every error of accept (v2.10.0,
// acceptor_unix.go). Then only this loop loses its connections, whose devices send again what was not answered.
//
// An engine has one address. If a second one can't be opened, gnet leaves the first listening (v2.10.0, createListeners),
// and the connections that the kernel gives to it would wait for ever.
type gnetEngine struct {
	gnet.BuiltinEventEngine
	port     *Port
	address  string
	ctx      context.Context // ends the engine for good
	started  chan error      // the result of the first start
	ran      bool            // that start has succeeded
	listener listener        // holds the port from one run to the next

	// Of one run.
	loop    *loop // nil until the first connection
	bootErr error
	unwatch func() bool // stops watching ctx
}

// keepRunning starts the engine, and starts it again whenever it ends by itself.
func (e *gnetEngine) keepRunning() {
	defer func() { e.listener.close() }()
	for pauses := (accept.Pauses{}); ; {
		served, err := e.run()
		if !e.ran {
			e.started <- cmp.Or(err, net.ErrClosed)
			return
		}
		if err != nil {
			e.port.notOpened(err)
		}
		if served {
			pauses = accept.Pauses{}
		}
		select {
		case <-time.After(pauses.Next()):
		case <-e.ctx.Done():
			return
		}
	}
}

// run runs the engine until it ends, and says whether it had a connection.
func (e *gnetEngine) run() (served bool, err error) {
	e.loop, e.bootErr, e.unwatch = nil, nil, nil
	err = gnet.Run(e, urlOf(e.address), gnet.WithNumEventLoop(1), gnet.WithReusePort(true), gnet.WithReuseAddr(true),
		gnet.WithTCPNoDelay(gnet.TCPNoDelay), gnet.WithTicker(!e.ran), gnet.WithLogger(gnetLog{e.port}))
	if e.unwatch != nil {
		e.unwatch()
	}
	if e.loop != nil {
		e.port.forgetLoop(e.loop)
	}
	return e.loop != nil, cmp.Or(err, e.bootErr)
}

// OnBoot implements gnet.EventHandler. The listener is open.
func (e *gnetEngine) OnBoot(engine gnet.Engine) gnet.Action {
	fd, err := engine.DupListener("tcp", e.address)
	if err != nil {
		e.bootErr = err
		return gnet.Shutdown
	}
	e.listener.close()
	e.listener = listener(fd)
	e.unwatch = context.AfterFunc(e.ctx, func() { _ = engine.Stop(e.ctx) }) // with an ended context, it does not wait
	return gnet.None
}

// OnTick implements gnet.EventHandler. Its first call is the only sign that the loop runs.
func (e *gnetEngine) OnTick() (time.Duration, gnet.Action) {
	if !e.ran {
		e.ran = true
		e.started <- nil
	}
	return time.Hour, gnet.None
}

// OnOpen implements gnet.EventHandler.
func (e *gnetEngine) OnOpen(g gnet.Conn) ([]byte, gnet.Action) {
	if e.loop == nil {
		e.loop = e.port.loopOf(gnetLoop{g.EventLoop(), e.port})
	}
	c := e.loop.opened(gnetWire{g, e.port}, g.RemoteAddr())
	g.SetContext(c)
	c.admitOrRefuse()
	e.loop.accepted(e.listener.hasBacklog())
	return nil, gnet.None
}

// OnClose implements gnet.EventHandler.
func (e *gnetEngine) OnClose(g gnet.Conn, _ error) gnet.Action {
	g.Context().(*conn).leave()
	return gnet.None
}

// OnTraffic implements gnet.EventHandler.
func (e *gnetEngine) OnTraffic(g gnet.Conn) gnet.Action {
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

// noteAsleep ends the port if the error says that a loop could not be woken. gnet tries that
// once (v2.10.0, Poller.Trigger): afterwards the loop runs no task any more, and the
// connections that it is given get no answer.
func (p *Port) noteAsleep(err error) {
	var call *os.SyscallError
	if errors.As(err, &call) && call.Syscall == "write" && !errors.Is(err, syscall.EBADF) { // EBADF: the engine ends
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

// gnetLog passes gnet's messages on.
type gnetLog struct{ port *Port }

func (l gnetLog) tell(level slog.Level, format string, a []any) {
	for _, v := range a {
		err, _ := v.(error)
		switch {
		case strings.HasPrefix(format, "Accept()"):
			l.port.notOpened(err)
			return
		case errors.Is(err, gneterrors.ErrAcceptSocket): // the same once more, without its cause
			return
		}
		l.port.noteAsleep(err) // a loop that could not wake itself reports that only here
	}
	l.port.service.Notices.Tell(level, level.String()+format, 1, "gnet: "+fmt.Sprintf(format, a...))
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
