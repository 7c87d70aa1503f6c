package bench

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"muster/client"
	"muster/internal/freeport"
	"muster/internal/web"
	"muster/protocol"
)

// Cluster is several servers, each a child process, that are one [HA-1].
type Cluster struct {
	Servers []*Server // the first one began as a single server, and imported the license
	options ServerOptions
	places  []Place
}

// Place is where a node of a cluster runs, if not beside the others.
type Place struct {
	Under []string // see [ServerOptions]
	Host  string   // the same
	Lines string   // host:port for other nodes
}

// StartCluster starts a server, makes it a cluster, and has others join, by the same ways
// an operator goes. It returns when all of them vote.
func StartCluster(ctx context.Context, o ServerOptions, nodes int) (*Cluster, error) {
	return StartClusterAt(ctx, o, make([]Place, nodes))
}

// StartClusterAt is StartCluster with nodes at places of their own.
func StartClusterAt(ctx context.Context, o ServerOptions, places []Place) (*Cluster, error) {
	c := &Cluster{options: o, places: places}
	return c.start(ctx)
}

// ClusterAround is StartCluster with a first server that runs already.
func ClusterAround(ctx context.Context, first *Server, o ServerOptions, nodes int) (*Cluster, error) {
	c := &Cluster{Servers: []*Server{first}, options: o, places: make([]Place, nodes)}
	return c.start(ctx)
}

func (c *Cluster) start(ctx context.Context) (*Cluster, error) {
	nodes := len(c.places)
	for i := range nodes {
		if err := c.add(ctx, i); err != nil {
			c.Kill()
			return nil, fmt.Errorf("node %d: %w", i+1, err)
		}
	}
	err := c.Until(ctx, func(s *ClusterStatus) bool {
		voters := 0
		for _, n := range s.Nodes {
			if n.Role == "leader" || n.Role == "follower" {
				voters++
			}
		}
		return voters == nodes && (s.Survives == nil || *s.Survives >= (nodes-1)/2)
	})
	if err == nil {
		err = c.TakeKey(ctx)
	}
	if err != nil {
		c.Kill()
		return nil, err
	}
	return c, nil
}

// NodeName is how the cluster knows a server, by its place in Servers.
func NodeName(i int) string { return string(rune('a' + i)) }

// optionsOf are how a node is started in a directory.
func (c *Cluster) optionsOf(i int, dir string) ServerOptions {
	o := c.options
	o.Dir, o.Under, o.Host = dir, append(slices.Clone(o.Under), c.places[i].Under...), cmp.Or(c.places[i].Host, o.Host)
	return o
}

// Join adds a node, with flags of "muster cluster join" such as --standby, and starts it.
func (c *Cluster) Join(ctx context.Context, flags ...string) error {
	c.places = append(c.places, Place{})
	return c.add(ctx, len(c.Servers), flags...)
}

// RemoveLast removes the node that joined last, with its data.
func (c *Cluster) RemoveLast(ctx context.Context) error {
	i := len(c.Servers) - 1
	_, err := c.Servers[0].Call(ctx, "DELETE", "/api/v1/cluster/nodes/"+NodeName(i), nil)
	last := c.Servers[i]
	last.Kill()
	c.places, c.Servers = c.places[:i], c.Servers[:i]
	return errors.Join(err, os.RemoveAll(last.Dir))
}

func (c *Cluster) add(ctx context.Context, i int, flags ...string) error {
	o := c.optionsOf(i, filepath.Join(c.options.Dir, NodeName(i)))
	if err := os.MkdirAll(o.Dir, 0o700); err != nil {
		return err
	}
	address, err := c.places[i].Lines, error(nil)
	if address == "" {
		address, err = freeport.Address()
	}
	if err != nil {
		return err
	}
	if len(c.Servers) == 0 {
		first, err := StartServer(ctx, o)
		if err != nil {
			return err
		}
		c.Servers = append(c.Servers, first)
	}
	first := c.Servers[0]
	if i == 0 {
		self, err := json.Marshal(map[string]string{"name": NodeName(i), "address": address, "listen": address})
		if err != nil {
			return err
		}
		if _, err := first.Send(ctx, "POST", "/api/v1/cluster", "application/json", self); err != nil {
			return err
		}
		return c.Until(ctx, func(s *ClusterStatus) bool { return s.Leader != "" })
	}
	var invited struct{ Invitation string }
	if err := led(ctx, func() error { return first.api(ctx, "POST", "/api/v1/cluster/invitations", nil, &invited) }); err != nil {
		return err
	}
	s := &Server{Dir: o.Dir, ring: first.ring, vendor: first.vendor, UUID: first.UUID, Key: first.Key}
	pub, err := os.ReadFile(first.VendorKey())
	if err == nil {
		err = os.WriteFile(s.VendorKey(), pub, 0o600)
	}
	if err != nil {
		return err
	}
	args := append(slices.Clone(o.Under), o.Binary, "cluster", "join", "--data", s.DataDir(), "--name", NodeName(i), "--address", address, "--listen", address)
	args = append(append(args, flags...), invited.Invitation)
	err = led(ctx, func() error {
		out, err := exec.CommandContext(ctx, args[0], args[1:]...).CombinedOutput()
		if err != nil {
			return fmt.Errorf("%w: %s", err, bytes.TrimSpace(out))
		}
		return nil
	})
	if err != nil {
		return err
	}
	c.Servers = append(c.Servers, s)
	return s.Restart(o)
}

// led repeats f until there is a leader: a busy machine may cost one its place.
func led(ctx context.Context, f func() error) error {
	for {
		err := f()
		if err == nil || ctx.Err() != nil || !lacksLeader(err) {
			return err
		}
		time.Sleep(100 * time.Millisecond)
	}
}

// lacksLeader says whether the API, or "muster cluster join", was refused for want of a leader.
func lacksLeader(err error) bool {
	if problem, ok := errors.AsType[*web.Problem](err); ok {
		return problem.Kind() == "no-leader" || problem.Kind() == "not-ready" // the second from a leader that loses its place
	}
	return strings.Contains(err.Error(), "no leader")
}

// TakeKey waits until license keys have the addresses of all nodes.
func (c *Cluster) TakeKey(ctx context.Context) error {
	project := struct{ Projects []struct{ ID string } }{}
	for ctx.Err() == nil {
		key := struct {
			LicenseKey string
			Addresses  []string
		}{}
		err := c.Servers[0].api(ctx, "GET", "/api/v1/projects", nil, &project)
		if err == nil && len(project.Projects) > 0 {
			err = c.Servers[0].api(ctx, "GET", "/api/v1/projects/"+project.Projects[0].ID+"/key", nil, &key)
		}
		if err == nil && len(key.Addresses) == len(c.Servers) {
			for _, s := range c.Servers {
				s.Key = key.LicenseKey
			}
			return nil
		}
		time.Sleep(100 * time.Millisecond)
	}
	return errors.New("license keys don't get the addresses of all nodes")
}

// ClusterStatus is what a node says of its cluster.
type ClusterStatus struct {
	Leader string
	Nodes  []struct {
		Name, Role string
		Reachable  bool
		Behind     uint64
	}
	Problems []string
	Survives *int // nodes that may fail; nil: an older program does not say
}

// Status asks the first node that answers.
func (c *Cluster) Status(ctx context.Context) (status ClusterStatus, err error) {
	for _, s := range c.Servers {
		ctx, cancel := context.WithTimeout(ctx, 3*time.Second)
		err = s.api(ctx, "GET", "/api/v1/cluster", nil, &status)
		cancel()
		if err == nil {
			return status, nil
		}
	}
	return status, err
}

// Until waits until the status is as wanted.
func (c *Cluster) Until(ctx context.Context, wanted func(*ClusterStatus) bool) error {
	for {
		status, err := c.Status(ctx)
		if err == nil && wanted(&status) {
			return nil
		}
		if ctx.Err() != nil {
			return errors.Join(fmt.Errorf("the cluster did not come up: %s", strings.Join(status.Problems, "; ")), err, ctx.Err())
		}
		time.Sleep(50 * time.Millisecond)
	}
}

// Leader is the place in Servers of the node that leads, -1 if there is none.
func (c *Cluster) Leader(ctx context.Context) int {
	status, err := c.Status(ctx)
	for i := range c.Servers {
		if err == nil && status.Leader == NodeName(i) {
			return i
		}
	}
	return -1
}

// Upgrade sets the program for nodes that are started from now on.
func (c *Cluster) Upgrade(binary string) { c.options.Binary = binary }

// Restart starts the process of a node that has ended.
func (c *Cluster) Restart(i int) error {
	return c.Servers[i].Restart(c.optionsOf(i, c.Servers[i].Dir))
}

// Counts asks the node that leads what the cluster counts, and waits until one does: a node that
// has just started again may lag behind.
func (c *Cluster) Counts(ctx context.Context) (counted []Counted, err error) {
	for {
		if i := c.Leader(ctx); i >= 0 {
			if counted, err = c.Servers[i].Counts(ctx); err == nil {
				return counted, nil
			}
		}
		select {
		case <-ctx.Done():
			return nil, errors.Join(errors.New("no node leads the cluster"), err)
		case <-time.After(50 * time.Millisecond):
		}
	}
}

// Stop stops all nodes, one after the other.
func (c *Cluster) Stop(timeout time.Duration) (err error) {
	for _, s := range c.Servers {
		err = errors.Join(err, s.Stop(timeout))
	}
	return err
}

// Kill ends all processes that run.
func (c *Cluster) Kill() {
	for _, s := range c.Servers {
		if s.Child != nil {
			s.Kill()
		}
	}
}

// errMoved says that a node does not serve devices: another one does, or will.
var errMoved = errors.New("this node does not serve devices")

// Failover connects the fleet with the node that serves now, and waits until there is one.
// Requests that were not answered are sent again, with their numbers.
func (f *Fleet) Failover(ctx context.Context) error {
	for ctx.Err() == nil {
		for _, a := range f.key.Addresses {
			key := f.key
			key.Addresses = key.Addresses[:0:0]
			key.Addresses = append(key.Addresses, a)
			conn, err := dialShort(ctx, func(ctx context.Context) (*client.Conn, error) {
				return client.Dial(ctx, key, protocol.UUID{}, client.Ticket{})
			})
			if err != nil {
				continue // it is away, or does not serve
			}
			_ = conn.Close()
			if err := f.reconnect(ctx, key); err == nil {
				return nil
			}
		}
		time.Sleep(20 * time.Millisecond)
	}
	return ctx.Err()
}

func dialShort(ctx context.Context, dial func(context.Context) (*client.Conn, error)) (*client.Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	return dial(ctx)
}
