package front

import (
	"net"
	"net/netip"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"muster/engine"
	"muster/internal/datagram"
	"muster/internal/testing/proof"
	"muster/protocol"
)

// backlog is a listener with waiting connections.
type backlog struct {
	net.Listener
	accepted atomic.Int32
}

func (b *backlog) Accept() (net.Conn, error) {
	b.accepted.Add(1)
	return nil, nil
}

func TestConnectionsYieldToLargeBatchesOfDatagrams(t *testing.T) {
	const waiting = 1000
	for devices, want := range map[int]int32{priorityDevices - 1: waiting, priorityDevices: priorityAccepts} {
		synctest.Test(t, func(t *testing.T) {
			l, b := &udpLoop{port: new(Port)}, new(backlog)
			l.batch.Occasional = devices
			l.claimPriority()
			go func() {
				for range waiting {
					_, _ = l.port.accepting(b).Accept()
				}
			}()
			synctest.Wait()
			if got := b.accepted.Load(); got != want {
				t.Errorf("%d connections were accepted during a batch of %d devices, want %d", got, devices, want)
			}
			l.releasePriority()
			synctest.Wait()
			if got := b.accepted.Load(); got != waiting {
				t.Errorf("%d connections were accepted after the batch, want %d", got, waiting)
			}
		})
	}
}

func TestPriorityLastsUntilTheAnswers(t *testing.T) {
	service, log := newService(t)
	d := attachDecider(t, service, log)
	p := New(service, Config{UDPLoops: 1, Log: log})
	p.addr = &net.UDPAddr{IP: net.IPv4(127, 0, 0, 1)}
	if err := p.openUDP(); err != nil {
		t.Fatal(err)
	}
	defer p.closeUDP()
	l := p.udp[0]
	l.batch.Decisions = []engine.Decision{{Request: protocol.Request{Kind: protocol.KindReport}}}
	l.batch.Occasional = priorityDevices
	p.runUDP()
	_ = l.socket.Write([]datagram.Packet{{Data: []byte("wake up"), Peer: datagram.NewPeer(l.socket.Addr(), netip.Addr{})}})
	proof.Until(t, "the batch has priority", func() bool { return p.priority.Load() != nil })
	released := func() bool {
		select {
		case <-p.priority.Load().answered:
			return true
		default:
			return false
		}
	}
	if released() {
		t.Error("the priority has ended before the batch was decided")
	}
	go d.Run()
	defer d.Stop()
	proof.Until(t, "the priority has ended", released)
}
