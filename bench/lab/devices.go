package lab

import (
	"context"
	"crypto/ecdh"
	"crypto/rand"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"slices"
	"time"

	"muster/bench"
	"muster/client"
	"muster/engine/decider"
	"muster/protocol"
)

// Names of the measurements with devices that behave as the SDKs do [FLEET-1].
const (
	byDatagram      = "device: report by datagram"
	datagramEcho    = "device: bare recvmmsg echo"
	datagramJournal = "device: recvmmsg echo with muster's journal"
	byConnection    = "device: report on a new connection"
	connectionEcho  = "device: bare echo on a new connection"
	byPost          = "device: report by HTTP on a new connection"
	firstContact    = "device: first contact and check-in"
	contactEcho     = "device: bare echo at the rate of first contacts"
	twoX25519       = "device: two X25519 of the standard library"
	redisConnection = "device: Redis, a connection for each report"
)

const (
	// separateDevices times the lab's devices report on each way, so that no ticket is in a cache.
	separateDevices = 20
	// datagramRate and connectionRate are requests a second for each of the lab's devices. With 10,000,
	// they are the traffic of ten million devices and of 720,000.
	datagramRate, connectionRate = 1000.0 / protocol.SlotSeconds, 0.4
	// contactRate is that of first contacts: at connectionRate, they would fill the server. They have an echo of
	// their own, because a connection costs more where fewer arrive together.
	contactRate = connectionRate / 4
	// floatingRate is that of floating seats: with 10,000, two million of them.
	floatingRate = datagramRate / 5
)

// Ways measures what a report costs on each way that the SDKs take, beside bare echoes and Redis.
func (l *Lab) Ways(ctx context.Context) (*Report, error) {
	r := l.report("ways")
	return r, l.ways(ctx, r, step{twoX25519, x25519s}, step{redisConnection, l.redisByConnection})
}

// ways adds these measurements to a report. The server has its default limits.
func (l *Lab) ways(ctx context.Context, r *Report, more ...step) error {
	site := l.Site
	var err error
	if site.Dir, err = os.MkdirTemp(site.Dir, "ways-"); err != nil { // the standard run has a second server
		return err
	}
	defer os.RemoveAll(site.Dir)
	server, err := site.startDefault(ctx, l.Out, append(profileFlag(l.Profile), "--http", "127.0.0.1:0")...)
	if err != nil {
		return err
	}
	defer server.Kill()
	_, reply := recordSizes(1)
	err = l.run(ctx, r, append([]step{
		l.way(byDatagram, server, bench.Datagram, datagramRate),
		l.echoWay(datagramEcho, server, bench.Datagram, datagramRate, "udp-echo", fmt.Sprint(reply)),
		l.journalWay(server, datagramRate),
		l.way(byConnection, server, bench.Connection, connectionRate),
		l.connectionEcho(connectionEcho, server, connectionRate),
		l.way(byPost, server, bench.HTTP, connectionRate),
		{firstContact, func(ctx context.Context) (Figures, error) { return l.firstContacts(ctx, server) }},
		l.connectionEcho(contactEcho, server, contactRate),
	}, more...))
	if err != nil {
		return err
	}
	r.compare(byDatagram, datagramEcho)
	r.compare(byDatagram, datagramJournal)
	r.compare(byConnection, connectionEcho)
	r.compare(byConnection, redisConnection)
	r.compareFirstContact()
	r.noteCapacity(byDatagram, byConnection, byPost, redisConnection)
	return server.Stop(20 * time.Second)
}

// noteCapacity calculates the fleet of each measurement, with one request for each device and slot.
func (r *Report) noteCapacity(names ...string) {
	for _, name := range names {
		if m := r.measure(name); m != nil && m.Median((*Figures).PerRequest) > 0 {
			r.note("%s: %.1f million devices fill one CPU", name, protocol.SlotSeconds/m.Median((*Figures).PerRequest))
		}
	}
}

// compareFirstContact notes what a first contact costs beside a bare connection and two key agreements.
func (r *Report) compareFirstContact() {
	contact, echo, keys := r.measure(firstContact), r.measure(contactEcho), r.measure(twoX25519)
	if contact == nil || echo == nil || keys == nil {
		return
	}
	cpu := (*Figures).PerRequest
	r.note("%s against the echo at that rate plus two X25519: %.2f × the CPU of each",
		firstContact, contact.Median(cpu)/(echo.Median(cpu)+keys.Median(cpu)))
}

// separateLoad is devices that report on a way.
func (l *Lab) separateLoad(server *bench.Server, way bench.Way) (load bench.Load, err error) {
	load = bench.Load{
		Way: way, Devices: separateDevices * l.Devices, Conns: SeparateSenders, PerRecord: 1,
		Uses: []client.Use{benchUse}, Module: benchModule,
	}
	load.NewTicket, err = server.TicketMaker()
	return load, err
}

func (l *Lab) way(name string, server *bench.Server, way bench.Way, rate float64) step {
	return step{name, func(ctx context.Context) (Figures, error) {
		load, err := l.separateLoad(server, way)
		if err != nil {
			return Figures{}, err
		}
		return l.onFleet(ctx, server, load, func(ctx context.Context, c *course) (Figures, error) {
			return l.atRate(ctx, c, rate*float64(l.Devices))
		})
	}}
}

// journalWay sends datagrams to the echo that writes a journal.
func (l *Lab) journalWay(server *bench.Server, rate float64) step {
	_, reply := recordSizes(1)
	command := []string{"udp-echo", fmt.Sprint(reply), "--entry", fmt.Sprint(reportBytes)}
	return l.echoWay(datagramJournal, server, bench.Datagram, rate, command...)
}

// connectionEcho sends reports on new connections to the bare echo.
func (l *Lab) connectionEcho(name string, server *bench.Server, rate float64) step {
	request, reply := recordSizes(1)
	shortest := request * 3 / 4 // the echo counts requests by their bytes, and these vary
	return l.echoWay(name, server, bench.Connection, rate, "echo", fmt.Sprint(shortest), fmt.Sprint(reply))
}

// echoWay sends the same traffic to a bare echo with the server's beat. The echo is a command of this program.
func (l *Lab) echoWay(name string, server *bench.Server, way bench.Way, rate float64, command ...string) step {
	return step{name, func(ctx context.Context) (f Figures, err error) {
		dir, err := os.MkdirTemp(l.Site.Dir, "echo-")
		if err != nil {
			return f, err
		}
		defer os.RemoveAll(dir)
		words := slices.Concat([]string{l.Self}, command, beat(decider.FleetBeat))
		if name == datagramJournal {
			words = append(words, "--journal", dir)
		}
		echo, address, err := bench.StartReady(serverCPU, words...)
		if err != nil {
			return f, err
		}
		defer echo.Kill()
		load, err := l.separateLoad(server, way)
		if err != nil {
			return f, err
		}
		if load.Echo, err = netip.ParseAddrPort(address); err != nil {
			return f, err
		}
		fleet, err := bench.NewFleet(ctx, server.Key, load)
		if err != nil {
			return f, err
		}
		defer fleet.Close()
		if err := fleet.CheckIn(ctx); err != nil {
			return f, err
		}
		return l.atRate(ctx, newCourse(fleet, echo, nil), rate*float64(l.Devices))
	}}
}

// firstContacts lets new devices connect, make a handshake and check in.
func (l *Lab) firstContacts(ctx context.Context, server *bench.Server) (Figures, error) {
	load, err := l.separateLoad(server, bench.Connection)
	if err != nil {
		return Figures{}, err
	}
	load.Devices, load.Mix = l.Devices, bench.Mix{New: 1}
	return l.onFleet(ctx, server, load, func(ctx context.Context, c *course) (Figures, error) {
		return l.atRate(ctx, c, contactRate*float64(l.Devices))
	})
}

// x25519s measures two key agreements in this process.
func x25519s(context.Context) (f Figures, err error) {
	key, err := ecdh.X25519().GenerateKey(rand.Reader)
	h := bench.NewHistogram()
	for ; err == nil && f.Requests < 2000; f.Requests++ {
		began := time.Now()
		_, first := key.ECDH(key.PublicKey())
		_, second := key.ECDH(key.PublicKey())
		took := time.Since(began)
		h.Observe(took, 1)
		f.Seconds, err = f.Seconds+took.Seconds(), errors.Join(first, second)
	}
	f.CPUSeconds, f.Latency = f.Seconds, latencyOf(h)
	return f, err
}
