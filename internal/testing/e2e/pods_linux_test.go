//go:build !quick

package e2e

import (
	"bufio"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	apps "k8s.io/api/apps/v1"
	core "k8s.io/api/core/v1"
	kubernetes "sigs.k8s.io/yaml"

	"muster/internal/testing/proof"
)

// pod is one of the StatefulSet, as processes in a network of their own.
type pod struct {
	t       *testing.T
	name    string
	network string
	env     []string
	set     *apps.StatefulSet
	dir     string            // of this pod
	fields  *strings.Replacer // variables of the manifest -> what Kubernetes has for them
	places  *strings.Replacer // of the manifest -> of the test
}

// place is a text of the manifest as it holds in the test.
func (p *pod) place(text string) string { return p.places.Replace(p.fields.Replace(text)) }

// statefulSet is the one of deploy/kubernetes.
func statefulSet(t *testing.T) (set *apps.StatefulSet) {
	t.Helper()
	for document := range strings.SplitSeq(readFile(t, "../../../deploy/kubernetes/muster.yaml"), "\n---\n") {
		if !strings.Contains(document, "\nkind: StatefulSet\n") {
			continue
		}
		if err := kubernetes.UnmarshalStrict([]byte(document), &set); err != nil {
			t.Fatal(err)
		}
		return set
	}
	t.Fatal("the manifests have no StatefulSet")
	return nil
}

// imageVariables are the settings in the license server's image.
func imageVariables(t *testing.T) string {
	line := regexp.MustCompile(`(?m)^ENV (MUSTER_.*)`).FindStringSubmatch(readFile(t, "../../../deploy/Dockerfile"))
	if line == nil {
		t.Fatal("the Dockerfile has no settings")
	}
	return line[1]
}

// newPods makes a network with so many pods.
func newPods(t *testing.T, n int) (pods []*pod) {
	t.Helper()
	proof.Long(t)
	w := newNetworks(t, n)
	set, dir := statefulSet(t), t.TempDir()
	names := []string{"/invitations/", dir + "/invitations/", "/tls/", dir + "/"}
	for i := range n {
		address := fmt.Sprintf("muster-%d.muster-nodes.default.svc:4809", i)
		names = append(names, address, fmt.Sprintf("10.99.0.1%d:4809", i))
	}
	for i := range n {
		p := &pod{t: t, name: fmt.Sprintf("muster-%d", i), set: set}
		p.network, p.dir = w.nodes[i], filepath.Join(dir, p.name)
		p.fields = strings.NewReplacer("$(POD_NAME)", p.name, "$(POD_NAMESPACE)", "default")
		p.places = strings.NewReplacer(append(names, "/data/", p.dir+"/data/", "/etc/muster/", dir+"/", "/license-files/", dir+"/licenses/")...)
		p.env = strings.Fields(p.place(imageVariables(t)))
		pods = append(pods, p)
	}
	public, err := newWorld(t).vendor.Public().MarshalText()
	if err == nil {
		err = os.WriteFile(filepath.Join(dir, "vendor.pub"), public, 0o600)
	}
	if err == nil {
		err = errors.Join(os.Mkdir(filepath.Join(dir, "invitations"), 0o700), os.Mkdir(filepath.Join(dir, "licenses"), 0o700))
	}
	if err != nil {
		t.Fatal(err)
	}
	return pods
}

// command runs the program in the pod, with the environment of its containers.
func (p *pod) command(args ...string) *exec.Cmd {
	cmd := exec.Command("ip", append([]string{"netns", "exec", p.network, built(p.t)}, args...)...)
	cmd.Env = append([]string{"PATH=" + os.Getenv("PATH")}, p.env...)
	for _, e := range p.set.Spec.Template.Spec.Containers[0].Env {
		if e.Value != "" {
			cmd.Env = append(cmd.Env, e.Name+"="+p.place(e.Value))
		}
	}
	return cmd
}

// join runs the first container.
func (p *pod) join() (string, error) {
	var args []string
	for _, a := range p.set.Spec.Template.Spec.InitContainers[0].Args {
		args = append(args, p.place(a))
	}
	out, err := p.command(args...).CombinedOutput()
	return string(out), err
}

// serve runs the server until the test ends.
func (p *pod) serve() {
	p.t.Helper()
	cmd := p.command(append(p.set.Spec.Template.Spec.Containers[0].Args, "serve")...)
	cmd.Stderr = os.Stderr
	out, err := cmd.StdoutPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		p.t.Fatal(err)
	}
	lines := bufio.NewScanner(out)
	for lines.Scan() && lines.Text() != "ready" {
	}
	ended := make(chan struct{})
	go func() {
		for lines.Scan() {
		}
		close(ended)
	}()
	p.t.Cleanup(func() {
		_ = cmd.Process.Signal(syscall.SIGTERM)
		<-ended
		_ = cmd.Wait()
	})
}

// muster runs a command that must succeed, as "kubectl exec" does.
func (p *pod) muster(args ...string) string {
	p.t.Helper()
	cmd := p.command(args...)
	cmd.Stderr = os.Stderr
	out, err := cmd.Output()
	if err != nil {
		p.t.Fatalf("%s: muster %v: %v", p.name, args, err)
	}
	return string(out)
}

func (p *pod) adminPort() adminPort {
	return adminPort{p.t, "/run/netns/" + p.network, p.place("/data/muster"), p.place("/data/muster/admin.crt")}
}

// answersByName asks the pod by the names that the two Services give it.
func (p *pod) answersByName() {
	for _, domain := range []string{"", ".default", ".default.svc", ".default.svc.cluster.local"} {
		p.adminPort().answersAs("muster"+domain, p.name+".muster-nodes"+domain)
	}
}

// A variable of the manifest overrides the ConfigMap muster-settings, so it has to include the names from there.
func TestPodKeepsOperatorsHostNames(t *testing.T) {
	p := newPods(t, 1)[0]
	p.fields = strings.NewReplacer("$(POD_NAME)", p.name, "$(POD_NAMESPACE)", "default",
		"$(MUSTER_ADMIN_HOST)", "licenses.test,portal.test")
	p.serve()
	p.adminPort().answersAs("muster.default.svc", "licenses.test", "portal.test")
}

// inGuide returns the group of a pattern in the pages on containers.
func inGuide(t *testing.T, pattern string) string {
	match := regexp.MustCompile(pattern).FindStringSubmatch(
		readFile(t, "../../../docs/install/containers.md") + readFile(t, "../../../docs/reference/containers.md"))
	if match == nil {
		t.Fatalf("the guide has nothing like %s", pattern)
	}
	return match[1]
}

// With the guide's TLS secret, a client of the Service trusts one certificate, whichever pod answers.
func TestPodsShareACertificate(t *testing.T) {
	pods := newPods(t, 2)
	skipWithout(t, "openssl")
	cert, key := pods[0].place(inGuide(t, "MUSTER_ADMIN_CERT=([^`]+)")), pods[0].place(inGuide(t, "MUSTER_ADMIN_KEY=([^`]+)"))
	outputOf(t, exec.Command("openssl", "req", "-x509", "-newkey", "ed25519", "-nodes", "-subj", "/CN=muster",
		"-addext", "subjectAltName=DNS:muster.default.svc", "-keyout", key, "-out", cert))
	for _, p := range pods {
		p.env = append(p.env, "MUSTER_ADMIN_CERT="+cert, "MUSTER_ADMIN_KEY="+key)
		p.serve()
		p.muster("status")
		port := p.adminPort()
		port.cert = cert
		port.answersAs("muster.default.svc")
	}
}

// TestPods follows docs/install/containers.md with the containers of the StatefulSet [PKG-3].
func TestPods(t *testing.T) {
	pods := newPods(t, 3)
	for _, c := range []core.Container{pods[0].set.Spec.Template.Spec.Containers[0], pods[0].set.Spec.Template.Spec.InitContainers[0]} {
		if len(c.Command) > 0 {
			t.Fatalf("container %s has a command of its own: %v", c.Name, c.Command)
		}
	}
	for _, p := range pods { // also muster-0, which may have lost its volume
		if out, err := p.join(); err == nil || !strings.Contains(out, "there is no invitation for node "+p.name) {
			t.Errorf("without an invitation: %v: %s", err, out)
		}
	}
	if err := os.WriteFile(pods[0].place("/invitations/muster-0"), []byte(inGuide(t, `muster-0=(\w+)`)), 0o600); err != nil {
		t.Fatal(err)
	}
	if out, err := pods[0].join(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	pods[0].serve()
	pods[0].muster("cluster", "init", "--name", "muster-0", "--address", pods[0].place("muster-0.muster-nodes.default.svc:4809"))
	for _, p := range pods[1:] {
		invitation := pods[0].muster("cluster", "invite")
		if err := os.WriteFile(p.place("/invitations/")+p.name, []byte(invitation), 0o600); err != nil {
			t.Fatal(err)
		}
		if out, err := p.join(); err != nil {
			t.Fatalf("%v: %s", err, out)
		}
		p.serve()
	}
	status, follows := "", regexp.MustCompile(`(?m)^muster-[0-2] +(leader|follower) `)
	for end := time.Now().Add(time.Minute); len(follows.FindAllString(status, -1)) < 3; status = pods[0].muster("cluster", "status") {
		if time.Now().After(end) {
			t.Fatalf("the cluster is not complete:\n%s", status)
		}
	}
	for _, p := range pods {
		p.answersByName()
	}
	if out, err := pods[2].join(); err != nil || !strings.Contains(out, "belongs to a node already") {
		t.Errorf("a node that starts again: %v: %s", err, out)
	}
}
