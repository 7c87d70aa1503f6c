package hostedtest

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"path/filepath"
	"slices"
	"time"

	"muster/activation/api"
	"muster/admin"
	"muster/engine/decider"
	"muster/internal/freeport"
	"muster/internal/machine"
	"muster/internal/remote"
	"muster/server"
	"muster/server/replica"
)

// Cluster is a host of several nodes. One goroutine at a time may call its methods.
type Cluster struct{ nodes []*node }

// node is a server that opens itself again when its cluster demands that, as "muster serve" does.
type node struct {
	name   string
	config server.Config
	admin  *remote.Client
	stop   context.CancelCauseFunc // nil while it is down
	ended  chan error
}

var errCrash = errors.New("the node was made to crash")

// AddCluster starts a cluster, and connects it as a host. tune changes the configuration of each node. The caller closes
// the cluster, also after an error.
func (v *Vendor) AddCluster(name string, nodes int, tune func(*server.Config)) (*Cluster, error) {
	c := &Cluster{}
	var host api.NewHost
	for i := range nodes {
		config, err := v.serverConfig(fmt.Sprint(name, "-", i+1))
		if err != nil {
			return c, err
		}
		tune(&config)
		if err := c.add(&node{name: filepath.Base(config.Data), config: config}); err != nil {
			return c, err
		}
		host.URLs = append(host.URLs, "http://"+config.Admin)
	}
	if err := c.awaitAll(); err != nil {
		return c, err
	}
	var err error
	if host.Token, err = (&Server{admin: c.nodes[0].admin}).NewToken(); err != nil {
		return c, err
	}
	// The other nodes know the token a moment later.
	return c, patiently(func() error { return v.Call(http.MethodPut, "hosts/"+name, host, nil) })
}

func (c *Cluster) add(n *node) error {
	port, err := addresses(1)
	if err != nil {
		return err
	}
	self := replica.Self{Name: n.name, Address: port[0], Listen: port[0]}
	c.nodes = append(c.nodes, n)
	if len(c.nodes) == 1 {
		if err := n.start(); err != nil {
			return err
		}
		in := map[string]string{"name": self.Name, "address": self.Address, "listen": self.Listen}
		return call(*n.admin, http.MethodPost, "cluster", in, nil)
	}
	var invited struct{ Invitation string }
	err = patiently(func() error { return call(*c.nodes[0].admin, http.MethodPost, "cluster/invitations", nil, &invited) })
	if err != nil {
		return err
	}
	if err := replica.Join(context.Background(), n.config.Data, self, invited.Invitation, machine.Facts{}); err != nil {
		return err
	}
	return n.start()
}

// patiently repeats f until it succeeds, for at most a minute.
func patiently(f func() error) error {
	for began := time.Now(); ; time.Sleep(20 * time.Millisecond) {
		if err := f(); err == nil || time.Since(began) > time.Minute {
			return err
		}
	}
}

type clusterStatus struct {
	Leader   string
	Survives int
}

func (c *Cluster) status() (s clusterStatus, err error) {
	running := slices.IndexFunc(c.nodes, func(n *node) bool { return n.stop != nil })
	err = call(*c.nodes[running].admin, http.MethodGet, "cluster", nil, &s)
	return s, err
}

// awaitAll waits until all nodes take part.
func (c *Cluster) awaitAll() error {
	return patiently(func() error {
		s, err := c.status()
		if err == nil && (s.Leader == "" || s.Survives < (len(c.nodes)-1)/2) {
			err = fmt.Errorf("the cluster is not complete: %+v", s)
		}
		return err
	})
}

// Call makes a request of the admin API of the first node. path is below /api/v1/.
func (c *Cluster) Call(method, path string, in, out any) error {
	return call(*c.nodes[0].admin, method, path, in, out)
}

// CrashLeader ends the leading node without a handover or a last checkpoint. The port of its portal stays open and is
// silent, as that of a machine without power.
func (c *Cluster) CrashLeader() error {
	s, err := c.status()
	at := slices.IndexFunc(c.nodes, func(n *node) bool { return n.name == s.Leader })
	if at < 0 {
		return errors.Join(errors.New("no node leads"), err)
	}
	if err := c.nodes[at].end(errCrash); !errors.Is(err, errCrash) {
		return fmt.Errorf("node %s has not crashed: %v", s.Leader, err)
	}
	return nil
}

// Mend starts the nodes that are down, and waits until they take part.
func (c *Cluster) Mend() error {
	for _, n := range c.nodes {
		if n.stop != nil {
			continue
		}
		if err := n.start(); err != nil {
			return err
		}
	}
	return c.awaitAll()
}

// Close stops all nodes.
func (c *Cluster) Close() (err error) {
	for _, n := range c.nodes {
		err = errors.Join(err, n.end(nil))
	}
	return err
}

func (n *node) start() error {
	s, err := freeport.Retry(server.Open, n.config)
	if err != nil {
		return err
	}
	ctx, stop := context.WithCancelCause(context.Background())
	n.stop, n.ended = stop, make(chan error, 1)
	n.admin, err = remote.Local("muster", "http://"+n.config.Admin, filepath.Join(n.config.Data, admin.TokenFile))
	go func() { n.ended <- n.serve(ctx, s) }()
	return err
}

func (n *node) end(cause error) error {
	if n.stop == nil {
		return nil
	}
	n.stop(cause)
	n.stop = nil
	return <-n.ended
}

func (n *node) serve(ctx context.Context, s *server.Server) error {
	for {
		err := s.Run(ctx)
		switch {
		case err == nil && context.Cause(ctx) == errCrash:
			s.Decider.Between(func(*decider.Cycle) error { return errCrash })
			err = s.Run(context.Background())
			if errors.As(err, new(server.RestartError)) {
				n.config = s.Again()
			}
			return err
		case err == nil:
			return s.Close()
		case !errors.As(err, new(server.RestartError)):
			return err
		}
		if s, err = freeport.Retry(server.Open, s.Again()); err != nil {
			return err
		}
	}
}
