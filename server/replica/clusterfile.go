package replica

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"slices"

	"muster/license"
	"muster/storage"
	"muster/storage/cluster"
)

// File holds this node's identity in its cluster, in the data directory. It is no part of
// backups: a restored backup begins a new cluster.
const File = "cluster.json"

// clusterFile is its content.
type clusterFile struct {
	ID      uint64       `json:"id"`
	Name    string       `json:"name"`
	Address string       `json:"address"` // host:port where the other nodes reach this one
	Listen  string       `json:"listen"`  // host:port
	Seed    []byte       `json:"seed"`    // of its key, secret
	Kind    cluster.Kind `json:"kind,omitempty"`
	// Over names the part that goes on without this node, in a later epoch: it no longer serves devices.
	Over *replacement `json:"over,omitempty"`
	// Removed says that the node is no member of its cluster any more.
	Removed bool `json:"removed,omitempty"`
	// Outdated says that another state of the data directory has taken part: see [cluster.Raft.Outdate].
	Outdated bool `json:"outdated,omitempty"`
	// Diverged says that the node has confirmed changes that its cluster lacks: see [cluster.Raft.Diverge].
	Diverged bool `json:"diverged,omitempty"`
	// Starts are those of the data directory.
	Starts cluster.Starts `json:"starts,omitempty"`
	// Above is an epoch that the next one has to be above, since devices carry it.
	Above uint64 `json:"above,omitempty"`
	// Alone says that the node goes on with what it has, as a cluster of one: it is new, or
	// the operator has given the others up.
	Alone bool `json:"alone,omitempty"`
	// NewKey says that the nodes which were given up don't know this one's key.
	NewKey bool `json:"newKey,omitempty"`
	// By names the caller who asked for that, for the audit log.
	By string `json:"by,omitempty"`
	others
}

// others are the nodes that this node knows and has connections to.
type others struct {
	Peers []cluster.Peer `json:"peers,omitempty"`
	// At is the log index that Peers is from. Older lists are ignored: a node that catches up
	// reads them again, and would close its line to the leader.
	At uint64 `json:"at,omitempty"`
}

// without are the others from a node's view.
func (o others) without(id uint64) others {
	o.Peers = slices.DeleteFunc(slices.Clone(o.Peers), func(p cluster.Peer) bool { return p.ID == id })
	return o
}

func readClusterFile(data string) (f clusterFile, err error) {
	path := filepath.Join(data, File)
	text, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return f, fmt.Errorf("%s holds the state of a cluster's node, and not which node it is: it is a copy, or was "+
			"restored. If that cluster still serves, empty this directory and join it again. Otherwise stop its other "+
			"nodes for good, and run \"muster cluster recover --data %[1]s\" to go on as a cluster of one", data)
	}
	if err == nil {
		err = json.Unmarshal(text, &f)
	}
	if err != nil {
		return f, fmt.Errorf("%s: %w", path, err)
	}
	if f.Removed {
		return f, EndedError{fmt.Errorf("node %s was removed from its cluster, and no longer serves devices; to use the machine again, remove %s and join it again", f.Name, data)}
	}
	return f, nil
}

func (f clusterFile) write(data string) error {
	text, err := json.MarshalIndent(f, "", " ")
	if err != nil {
		return err
	}
	return storage.WriteFile(filepath.Join(data, File), append(text, '\n'))
}

// devicesAt is the address at which devices reach a node. Its host is that of listen, the address for
// devices. If that is a wildcard or loopback, it is the host of nodes, the address for other nodes.
func devicesAt(listen, nodes string, port net.Addr) string {
	host, _, _ := net.SplitHostPort(listen) // both were checked
	if ip := net.ParseIP(host); host == "" || ip != nil && (ip.IsUnspecified() || ip.IsLoopback()) {
		host, _, _ = net.SplitHostPort(nodes)
	}
	_, number, _ := net.SplitHostPort(port.String())
	return net.JoinHostPort(host, number)
}

// DeviceAddresses are where devices reach the nodes, the one that leads first; none for a single server,
// whose replica is nil.
func (r *Replica) DeviceAddresses() (list []license.Address) {
	if r == nil {
		return nil
	}
	nodes := r.members.Load().Nodes
	for _, node := range nodes {
		if node.Devices != "" {
			list = append(list, license.Address{Transport: "tcp", HostPort: node.Devices, HandshakeKey: node.Handshake})
		}
	}
	for _, node := range nodes {
		if posts, err := license.ParseAddress(node.Posts); err == nil {
			posts.HandshakeKey = node.Handshake
			list = append(list, posts)
		}
	}
	return list
}
