// Package peer holds the bare servers that muster is measured against: the ceiling
// that the event loop, the disk and the kernel set, with nothing decided in between.
//
// An [Echo] answers requests over TCP, if wanted after a journal entry of the same
// size is on disk; a [UDPEcho] answers datagrams. Both are run as processes of their
// own, by hidden commands of muster-bench, and say on their output when they are
// ready and where.
package peer

import (
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"runtime"
	"strconv"
	"time"

	"github.com/panjf2000/gnet/v2"
	"golang.org/x/net/ipv4"

	"muster/internal/datagram"
	"muster/storage/journal"
)

// Echo answers every request of Request bytes with Reply bytes: what muster's
// records are on the wire, without a record in them.
type Echo struct {
	gnet.BuiltinEventEngine
	Request, Reply int
	Host           string    // where it listens
	Up             io.Writer // told "ready ADDR" once it listens
	// Journal is a directory for a journal; "": none. With one a request is answered
	// when Entry bytes for it are on disk.
	Journal string
	Entry   int
	addr    string
	reply   []byte
}

// Run listens on a free port of Host and serves until the process ends.
func (e *Echo) Run() error {
	l, err := net.Listen("tcp", net.JoinHostPort(e.Host, "0")) // gnet does not tell its port
	if err != nil {
		return err
	}
	e.addr = l.Addr().String()
	if err := l.Close(); err != nil {
		return err
	}
	e.reply = make([]byte, 64<<10/e.Reply*e.Reply)
	if e.Journal != "" {
		return e.runDurable()
	}
	return e.serve(e)
}

func (e *Echo) serve(handler gnet.EventHandler) error {
	return gnet.Run(handler, "tcp://"+e.addr, gnet.WithNumEventLoop(1), gnet.WithReuseAddr(true), gnet.WithTCPNoDelay(gnet.TCPNoDelay))
}

// OnBoot implements gnet.EventHandler.
func (e *Echo) OnBoot(gnet.Engine) gnet.Action {
	fmt.Fprintln(e.Up, "ready", e.addr)
	return gnet.None
}

// OnTraffic implements gnet.EventHandler.
func (e *Echo) OnTraffic(c gnet.Conn) gnet.Action {
	requests, err := e.take(c)
	if err == nil {
		err = e.answer(c, requests)
	}
	if err != nil {
		return gnet.Close
	}
	return gnet.None
}

// take reads the requests that have come.
func (e *Echo) take(c gnet.Conn) (requests int, err error) {
	requests = c.InboundBuffered() / e.Request
	if requests == 0 {
		return 0, nil
	}
	if _, err := c.Peek(requests * e.Request); err != nil {
		return 0, err
	}
	_, err = c.Discard(requests * e.Request)
	return requests, err
}

// answer writes the replies to so many requests.
func (e *Echo) answer(c gnet.Conn, requests int) error {
	for left := requests * e.Reply; left > 0; {
		n := min(left, len(e.reply))
		if _, err := c.Write(e.reply[:n]); err != nil {
			return err
		}
		left -= n
	}
	return nil
}

// HTTPEcho answers every POST with its body, by package net/http and nothing else, on a
// free port of host; it writes "ready ADDR" to up. It serves until the process ends.
func HTTPEcho(host string, up io.Writer) error {
	l, err := net.Listen("tcp", net.JoinHostPort(host, "0"))
	if err != nil {
		return err
	}
	fmt.Fprintln(up, "ready", l.Addr())
	server := http.Server{Protocols: new(http.Protocols), ReadHeaderTimeout: time.Minute}
	server.Protocols.SetHTTP1(true)
	server.Protocols.SetUnencryptedHTTP2(true)
	server.Handler = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, err := io.ReadAll(r.Body)
		if err != nil {
			return
		}
		w.Header().Set("Content-Type", "application/octet-stream")
		w.Header().Set("Content-Length", strconv.Itoa(len(body)))
		_, _ = w.Write(body)
	})
	return server.Serve(l)
}

// UDPEcho answers every datagram with Reply bytes: recvmmsg and sendmmsg and
// nothing in between.
type UDPEcho struct {
	Reply   int
	Library bool      // with golang.org/x/net instead of muster's own socket
	Up      io.Writer // told "ready ADDR" once it listens
	// Journal and Entry are as of an [Echo], on muster's own socket.
	Journal string
	Entry   int
}

// Run listens on a free port of 127.0.0.1 and serves until the process ends.
func (e *UDPEcho) Run() error {
	if e.Library {
		return e.runLibrary()
	}
	socket, err := datagram.Listen("127.0.0.1:0", false)
	if err != nil {
		return err
	}
	fmt.Fprintln(e.Up, "ready", socket.Addr())
	reply := make([]byte, e.Reply)
	if e.Journal != "" {
		return e.runDurable(socket, reply)
	}
	for {
		packets, err := socket.Read()
		if err != nil {
			return err
		}
		for i := range packets {
			packets[i].Data = reply
		}
		if err := socket.Write(packets); err != nil {
			return err
		}
	}
}

// runDurable reads all that has come, writes one entry for it, and answers.
func (e *UDPEcho) runDurable(socket *datagram.Socket, reply []byte) error {
	j, err := journal.Open(journal.Options{Disk: journal.Dir(e.Journal)}, 0, nil)
	if err != nil {
		return err
	}
	defer j.Close()
	var replies []datagram.Packet
	for read := socket.Read; ; {
		packets, err := read()
		if err != nil {
			return err
		}
		for i := range packets {
			replies = append(replies, datagram.Packet{Data: reply, Peer: packets[i].Peer})
		}
		if len(packets) == datagram.Max {
			read = socket.ReadNow
			continue
		}
		body := append(j.Buffer(), make([]byte, len(replies)*e.Entry)...)
		if _, err := j.Append(1, 0, time.Now().UnixNano(), body); err != nil {
			return err
		}
		if err := socket.Write(replies); err != nil {
			return err
		}
		read, replies = socket.Read, replies[:0]
	}
}

func (e *UDPEcho) runLibrary() error {
	conn, err := net.ListenPacket("udp4", "127.0.0.1:0")
	if err != nil {
		return err
	}
	fmt.Fprintln(e.Up, "ready", conn.LocalAddr())
	socket, reply := ipv4.NewPacketConn(conn), [][]byte{make([]byte, e.Reply)}
	in, out := make([]ipv4.Message, datagram.Max), make([]ipv4.Message, datagram.Max)
	for i := range in {
		in[i].Buffers, out[i].Buffers = [][]byte{make([]byte, datagram.Size)}, reply
	}
	for {
		n, err := socket.ReadBatch(in, 0)
		if err != nil {
			return err
		}
		for i := range n {
			out[i].Addr = in[i].Addr
		}
		for left := out[:n]; len(left) > 0; left = left[n:] {
			if n, err = socket.WriteBatch(left, 0); err != nil {
				return err
			}
		}
	}
}

// durableEcho is an [Echo] with muster's journal and muster's order: what came
// while the last batch was written is the next one, and is answered when it is on
// disk. So it is the floor of a durable server: nothing is opened, decided or sealed.
type durableEcho struct {
	*Echo
	journal *journal.Journal
	engine  gnet.Engine
	err     error // of the journal

	// Of the event loop.
	loop           gnet.EventLoop
	filling, spare []share // nil: on its way to the disk
	inFlight       bool
	posted         bool // an end-of-cycle task is on its way

	commits, committed chan []share
}

// share is the requests of one connection in a batch.
type share struct {
	conn     gnet.Conn
	requests int
}

func (e *Echo) runDurable() error {
	runtime.GOMAXPROCS(3) // as muster does on one CPU: a sync would hold the only one
	d := &durableEcho{Echo: e, commits: make(chan []share, 1), committed: make(chan []share, 1)}
	var err error
	if d.journal, err = journal.Open(journal.Options{Disk: journal.Dir(e.Journal)}, 0, nil); err != nil {
		return err
	}
	defer d.journal.Close()
	defer close(d.commits)
	go d.commit()
	if err := e.serve(d); err != nil {
		return err
	}
	return d.err
}

// commit makes one batch after the other durable.
func (d *durableEcho) commit() {
	for batch := range d.commits {
		requests := 0
		for _, s := range batch {
			requests += s.requests
		}
		body := append(d.journal.Buffer(), make([]byte, requests*d.Entry)...)
		if _, d.err = d.journal.Append(1, 0, time.Now().UnixNano(), body); d.err != nil {
			_ = d.engine.Stop(context.Background())
			return
		}
		d.committed <- batch
		_ = d.loop.Execute(context.Background(), (*durableAnswer)(d)) // an error: the engine is stopping
	}
}

// OnBoot implements gnet.EventHandler.
func (d *durableEcho) OnBoot(engine gnet.Engine) gnet.Action {
	d.engine = engine
	return d.Echo.OnBoot(engine)
}

// OnTraffic implements gnet.EventHandler.
func (d *durableEcho) OnTraffic(c gnet.Conn) gnet.Action {
	requests, err := d.take(c)
	if err != nil {
		return gnet.Close
	}
	if requests == 0 {
		return gnet.None
	}
	d.filling = append(d.filling, share{c, requests})
	if !d.inFlight && !d.posted {
		d.posted, d.loop = true, c.EventLoop()
		_ = d.loop.Execute(context.Background(), (*durableCycle)(d))
	}
	return gnet.None
}

// handOver passes the filled batch on to be written.
func (d *durableEcho) handOver() {
	d.inFlight = len(d.filling) > 0
	if d.inFlight {
		d.commits <- d.filling
		d.filling, d.spare = d.spare[:0], nil
	}
}

// durableCycle ends a poll cycle in which nothing was in flight.
type durableCycle durableEcho

// Run implements gnet.Runnable.
func (t *durableCycle) Run(context.Context) error {
	t.posted = false
	(*durableEcho)(t).handOver()
	return nil
}

// durableAnswer answers the batch that is on disk.
type durableAnswer durableEcho

// Run implements gnet.Runnable.
func (t *durableAnswer) Run(context.Context) error {
	d := (*durableEcho)(t)
	batch := <-d.committed
	d.spare = batch
	d.handOver()
	for _, s := range batch {
		_ = d.answer(s.conn, s.requests) // an error: it is gone
	}
	return nil
}
