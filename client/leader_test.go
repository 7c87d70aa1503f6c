package client_test

import (
	"context"
	"net"
	"sync/atomic"
	"testing"
	"time"

	"muster/client"
	"muster/license"
	"muster/protocol"
)

// clusterNode is a node that serves devices until another one does.
type clusterNode struct {
	license.Address
	asked  atomic.Int32           // connections
	leader atomic.Pointer[string] // who serves instead, nil: this node
}

func startNode(t *testing.T) *clusterNode {
	n := &clusterNode{}
	n.Address = stubPort(t, counted(&n.asked, answering(func(*protocol.Request) protocol.Answer {
		if leader := n.leader.Load(); leader != nil {
			return protocol.Answer{Kind: protocol.KindRefused, Code: protocol.NotServing, ItemName: []byte(*leader)}
		}
		return protocol.Answer{Kind: protocol.KindPong}
	})))
	return n
}

func (n *clusterNode) follow(leader license.Address) { n.leader.Store(&leader.HostPort) }

func mustPing(t *testing.T, c *client.Client) {
	t.Helper()
	if _, err := c.Ping(t.Context()); err != nil {
		t.Fatal(err)
	}
}

// A node leads that joined after the license key was made. Devices that have a ticket of the cluster are served there,
// and stay there. [HA-4]
func TestLeaderThatTheKeyLacks(t *testing.T) {
	known, joined := startNode(t), startNode(t)
	joined.HandshakeKey = [32]byte{} // the device has none
	c := clientFor(t, noServer(), known.Address)
	neverWaits(t, c)
	mustPing(t, c)
	known.follow(joined.Address)
	mustPing(t, c)
	before := known.asked.Load()
	c.HangUp()
	mustPing(t, c)
	if c.Address() != joined.HostPort || known.asked.Load() != before {
		t.Errorf("served at %s, want %s; %d further connections to the other node", c.Address(), joined.HostPort, known.asked.Load()-before)
	}
	joined.follow(known.Address)
	known.leader.Store(nil)
	mustPing(t, c)
	if c.Address() != known.HostPort {
		t.Errorf("served at %s, want %s, which leads again", c.Address(), known.HostPort)
	}
}

// Behind a proxy, devices can't reach the address that a node names. They are served as soon as the proxy has found
// the leader, and leave that address alone. [HA-4]
func TestLeaderBehindProxy(t *testing.T) {
	proxy := startNode(t)
	var asked atomic.Int32
	hidden := stubPort(t, counted(&asked, func(n net.Conn) { _, _ = record(n); _, _ = record(n) }))
	c := clientFor(t, noServer(), proxy.Address)
	mustPing(t, c)
	for range 2 {
		proxy.follow(hidden)
		c.SetSleep(func(context.Context, time.Duration) error {
			proxy.leader.Store(nil)
			return nil
		})
		mustPing(t, c)
	}
	if asked.Load() != 1 {
		t.Errorf("the hidden address was asked %d times", asked.Load())
	}
}
