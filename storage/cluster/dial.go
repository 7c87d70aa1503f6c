package cluster

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"slices"
	"time"
)

const (
	dialTime    = 3 * time.Second  // to look a name up, connect and agree on TLS
	helloTime   = 2 * dialTime     // for an answer to a hello: the other end may look whether an old connection is alive
	connectTime = time.Second      // for one address to answer: a network that is back is noticed soon
	nextTime    = connectTime / 10 // after which the next address is tried too
)

// Dial connects to a node for a purpose, also at the host that it has connected from.
func (l *Connections) Dial(ctx context.Context, to Peer, purpose string) (net.Conn, error) {
	return dial(ctx, to, l.placesOf(to), l.cert, purpose)
}

// Dial connects to a node for a purpose, as the node whose key a seed makes.
func Dial(ctx context.Context, to Peer, purpose string, seed []byte) (net.Conn, error) {
	cert, _, err := certificate(seed)
	if err != nil {
		return nil, err
	}
	return dial(ctx, to, nil, cert, purpose)
}

// dial looks the name of a node up and tries all its addresses, and then those in also, each a moment after the one
// before. The first one where the node answers is taken: its machine may have left the others. [HA-9]
// It agrees on one of the purposes: on the one that the node likes best.
func dial(ctx context.Context, to Peer, also []string, cert tls.Certificate, purposes ...string) (*tls.Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, dialTime)
	defer cancel()
	places, err := resolve(ctx, to.Address)
	for _, place := range also {
		if !slices.Contains(places, place) {
			places = append(places, place)
		}
	}
	if len(places) == 0 {
		return nil, err
	}
	type outcome struct {
		*tls.Conn
		err error
	}
	tried := make(chan outcome, len(places))
	for i, place := range places {
		go func() {
			select {
			case <-time.After(time.Duration(i) * nextTime):
			case <-ctx.Done():
			}
			c, err := connect(ctx, place, to.Key, cert, purposes)
			tried <- outcome{c, err}
		}()
	}
	for left := len(places) - 1; left >= 0; left-- {
		o := <-tried
		if err = o.err; err != nil {
			continue
		}
		go func() {
			for range left {
				if late := <-tried; late.err == nil {
					_ = late.Close()
				}
			}
		}()
		return o.Conn, nil
	}
	return nil, err
}

// resolve looks the addresses of a name up.
func resolve(ctx context.Context, address string) (places []string, err error) {
	host, port, err := net.SplitHostPort(address)
	if err != nil {
		return nil, err
	}
	found, err := net.DefaultResolver.LookupHost(ctx, host)
	for _, ip := range found {
		places = append(places, net.JoinHostPort(ip, port))
	}
	return places, err
}

// connect agrees on TLS with the node that has a key, at an address.
func connect(ctx context.Context, address string, key Key, cert tls.Certificate, purposes []string) (*tls.Conn, error) {
	raw, err := (&net.Dialer{Timeout: connectTime}).DialContext(ctx, "tcp", address)
	if err != nil {
		return nil, err
	}
	limitSilence(raw)
	c := tls.Client(raw, &tls.Config{
		MinVersion: tls.VersionTLS13, Certificates: []tls.Certificate{cert}, NextProtos: purposes,
		InsecureSkipVerify: true, // the key is compared instead of names and signatures
		VerifyConnection: func(s tls.ConnectionState) error {
			if k, err := peerKey(s); err != nil || k != key {
				return errors.Join(err, fmt.Errorf("another key than that of this node answers at %s", address))
			}
			return nil
		},
	})
	if _, err = raw.Write(preamble(key)); err == nil {
		err = c.HandshakeContext(ctx)
	}
	if err != nil {
		_ = raw.Close()
		return nil, err
	}
	return c, nil
}
