package e2e

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"muster/bench"
	"muster/internal/testing/proof"
)

// insideNetworks tells a test that it runs in the hub of new networks, and names them.
const insideNetworks = "MUSTER_TEST_NETWORKS"

// inNetworks has a test run again as a process in the hub of new networks, where all nodes can be
// reached, and returns their names in that process. Nodes reach each other by the names node-0,
// node-1 and so on, which lead to the interface eth1. In the first process it returns nil when the other
// one has ended.
func inNetworks(t *testing.T, n int) (nodes []string) {
	t.Helper()
	if nodes := os.Getenv(insideNetworks); nodes != "" {
		return strings.Fields(nodes)
	}
	proof.Long(t)
	w := newNetworks(t, n)
	w.connect("eth1", "10.99.1")
	for i, network := range append(w.nodes, w.hub) {
		dir := "/etc/netns/" + network // "ip netns exec" puts what is there in the place of /etc
		if err := os.MkdirAll(dir, 0o755); err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = os.RemoveAll(dir) })
		if i == 0 {
			continue
		}
		if err := os.Symlink("/etc/netns/"+w.nodes[0]+"/hosts", filepath.Join(dir, "hosts")); err != nil {
			t.Fatal(err)
		}
	}
	names := ""
	for i := range n {
		names += fmt.Sprintf("10.99.1.1%d node-%d\n", i, i)
	}
	if err := os.WriteFile(hostsOf(w.nodes), []byte(names), 0o644); err != nil {
		t.Fatal(err)
	}
	again := exec.Command("ip", "netns", "exec", w.hub, os.Args[0], "-test.run=^"+t.Name()+"$", "-test.v", fmt.Sprint("-cycles=", *crashCycles))
	again.Env = append(os.Environ(), insideNetworks+"="+strings.Join(w.nodes, " "))
	out, err := again.CombinedOutput()
	if t.Logf("%s", out); err != nil {
		t.Fatal(err)
	}
	return nil
}

// hostsOf is the file with the names of all nodes.
func hostsOf(nodes []string) string { return "/etc/netns/" + nodes[0] + "/hosts" }

// placesOf are where a cluster runs in networks.
func placesOf(nodes []string) (places []bench.Place) {
	for i, node := range nodes {
		places = append(places, bench.Place{Under: []string{"ip", "netns", "exec", node}, Host: fmt.Sprintf("10.99.0.1%d", i), Lines: fmt.Sprintf("node-%d:4809", i)})
	}
	return places
}

// networks are network namespaces that a bridge in a further one connects.
type networks struct {
	t     *testing.T
	hub   string
	nodes []string
}

// ip runs a command of iproute2.
func ip(t *testing.T, format string, args ...any) {
	t.Helper()
	command := strings.Fields(fmt.Sprintf(format, args...))
	if out, err := exec.Command("ip", command...).CombinedOutput(); err != nil {
		t.Fatalf("ip %v: %v: %s", command, err, out)
	}
}

// newNetworks makes so many. Each has the address 10.99.0.1N on its interface eth0.
func newNetworks(t *testing.T, n int) *networks {
	t.Helper()
	if os.Geteuid() != 0 {
		t.Skip("only root may make networks")
	}
	if _, err := exec.LookPath("ip"); err != nil {
		t.Skip("ip (iproute2) is not installed")
	}
	network := func(name string) string {
		name = fmt.Sprintf("muster-%d-%s", os.Getpid(), name)
		ip(t, "netns add %s", name)
		t.Cleanup(func() { _ = exec.Command("ip", "netns", "del", name).Run() })
		ip(t, "-n %s link set lo up", name)
		return name
	}
	w := &networks{t: t, hub: network("hub")}
	for i := range n {
		w.nodes = append(w.nodes, network(fmt.Sprint(i)))
	}
	w.connect("eth0", "10.99.0")
	return w
}

// connect gives each network a further interface, with the address PREFIX.1N.
func (w *networks) connect(name, prefix string) {
	w.t.Helper()
	ip(w.t, "-n %s link add b-%s type bridge", w.hub, name)
	ip(w.t, "-n %s link set b-%s up", w.hub, name)
	ip(w.t, "-n %s address add %s.1/24 dev b-%s", w.hub, prefix, name)
	for i, node := range w.nodes {
		ip(w.t, "-n %s link add %s-%d type veth peer name %s netns %s", w.hub, name, i, name, node)
		ip(w.t, "-n %s link set %s-%d master b-%s up", w.hub, name, i, name)
		ip(w.t, "-n %s address add %s.1%d/24 dev %s", node, prefix, i, name)
		ip(w.t, "-n %s link set %s up", node, name)
	}
}
