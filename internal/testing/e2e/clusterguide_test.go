package e2e

import (
	"context"
	"encoding/json"
	"fmt"
	"html"
	"io"
	"net/http"
	"net/http/cookiejar"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"muster/admin"
	"muster/bench"
	"muster/cmd/muster/program"
	"muster/internal/testing/proof"
)

// guideRow is a row of the table in docs/operate/high-availability.md.
type guideRow struct {
	happened string
	says     []string // texts of the status, in this order
	alarm    string   // "": none
}

func guideRows(t *testing.T) (rows []guideRow) {
	t.Helper()
	text, err := os.ReadFile("../../../docs/operate/high-availability.md")
	if err != nil {
		t.Fatal(err)
	}
	_, table, found := strings.Cut(string(text), "| what happened |")
	if !found {
		t.Fatal("the guide has no table of what can happen")
	}
	table, _, _ = strings.Cut(table, "\n\n")
	quoted := regexp.MustCompile("`([^`]+)`")
	for _, line := range strings.Split(table, "\n")[2:] {
		cells := strings.Split(line, " | ")
		r := guideRow{happened: strings.TrimPrefix(cells[0], "| ")}
		for _, m := range quoted.FindAllStringSubmatch(cells[1], -1) {
			r.says = append(r.says, m[1])
		}
		if m := quoted.FindStringSubmatch(cells[2]); m != nil {
			r.alarm = m[1]
		}
		rows = append(rows, r)
	}
	return rows
}

// says says whether texts stand in another one, in this order. A portal begins a sentence with a capital.
func says(text string, parts []string) bool {
	text = strings.ToLower(text)
	for _, part := range parts {
		_, rest, found := strings.Cut(text, strings.ToLower(part))
		if !found {
			return false
		}
		text = rest
	}
	return true
}

// clusterStory is a cluster to which the things of the guide's table happen, one after the other.
type clusterStory struct {
	*testing.T
	ctx     context.Context
	options bench.ServerOptions
	c       *bench.Cluster
	pair    *bench.Cluster
	forked  *bench.Cluster
}

const storyPassword = "a password of an operator"

// with are the options of a server of its own, with more flags.
func (s *clusterStory) with(server *bench.Server, flags ...string) bench.ServerOptions {
	o := s.options
	o.Dir, o.Args = server.Dir, flags
	return o
}

func (s *clusterStory) do(err error) {
	s.Helper()
	if err != nil {
		s.Fatal(err)
	}
}

// steps are what happens, and where the operator looks then. nil: the step has looked itself.
func (s *clusterStory) steps(r guideRow) map[string]func() *bench.Server {
	return map[string]func() *bench.Server{
		"a node's machine was cloned, and both run": func() *bench.Server {
			clone := filepath.Join(s.TempDir(), "clone")
			s.do(os.CopyFS(clone, os.DirFS(s.c.Servers[2].DataDir())))
			start := exec.CommandContext(s.ctx, s.options.Binary, "serve", "--data", clone, "--listen", "127.0.0.1:0", "--admin", "127.0.0.1:0")
			if out, err := start.CombinedOutput(); err == nil || !strings.Contains(string(out), "is a copy of its data directory") {
				s.Errorf("%s: it ends with %v and says %s", r.happened, err, out)
			}
			return s.c.Servers[0]
		},
		"one of three nodes is down": func() *bench.Server {
			s.c.Servers[2].Kill()
			return s.c.Servers[0]
		},
		"two of three are down, or this node is cut off": func() *bench.Server {
			s.c.Servers[1].Kill()
			return s.c.Servers[0]
		},
		"one node was recovered without the others": func() *bench.Server {
			recoverNode(s.T, s.c, 0)
			return s.c.Servers[0]
		},
		"a lost node gets power again": func() *bench.Server {
			s.do(s.c.Restart(1))
			return s.c.Servers[1]
		},
		"a removed node is started": func() *bench.Server {
			s.do(s.c.Join(s.ctx))
			removed := s.c.Servers[3]
			s.do(removed.Stop(30 * time.Second))
			s.do(apiOf(s.T, s.c.Servers[0]).call(s.ctx, http.MethodDelete, "cluster/nodes/d", nil, nil))
			start := exec.CommandContext(s.ctx, s.options.Binary, "serve", "--data", removed.DataDir(), "--vendor-key", removed.VendorKey(), "--listen", "127.0.0.1:0", "--admin", "127.0.0.1:0")
			out, _ := start.CombinedOutput()
			if code := start.ProcessState.ExitCode(); code != program.ExitRemoved || !says(string(out), r.says) {
				s.Errorf("%s: it ends with %d and says %s", r.happened, code, out)
			}
			return nil
		},
		"a node's disk is full": func() *bench.Server {
			s.do(s.c.Join(s.ctx))
			full := s.c.Servers[4]
			s.do(full.Stop(30 * time.Second))
			s.do(full.Restart(s.with(full, "--disk-floor", "1000000000000000000")))
			return s.c.Servers[0]
		},
		"a node can't read its certificate or the key": func() *bench.Server {
			s.do(s.c.Servers[4].Stop(30 * time.Second))
			s.do(s.c.Servers[4].Restart(s.with(s.c.Servers[4], "--http", "127.0.0.1:0", "--http-cert", "none.crt", "--http-key", "none.key")))
			return s.c.Servers[0]
		},
		"a node joined, or has another device port": func() *bench.Server {
			s.do(s.c.Servers[4].Stop(30 * time.Second))
			s.do(s.c.Servers[4].Restart(s.with(s.c.Servers[4], "--listen", "127.0.0.1:0")))
			return s.c.Servers[0]
		},
		"a node was restored while others were off": func() *bench.Server {
			s.forked, _ = s.fork(func(*bench.Cluster, ...*bench.Server) {})
			return s.forked.Servers[1]
		},
		"a backup was restored, and the old nodes still run": func() *bench.Server {
			node, backup := s.forked.Servers[1], filepath.Join(s.TempDir(), "backup.tar.zst")
			mustMuster(s.T, "backup", backup, "--data", node.DataDir())
			address := linesOf(s.T, node)
			s.do(node.Stop(30 * time.Second))
			mustMuster(s.T, "restore", backup, "--data", node.DataDir(), "--replace", "--yes",
				"--vendor-key", node.VendorKey())
			said := s.cluster(node, "recover", "--yes", "--name", "b", "--address", address, "--listen", address)
			if !strings.Contains(said, "Stop them and empty their data directories") || strings.Contains(said, "stop serving") {
				s.Errorf("%s: the recovery says %q, want that the others have to be stopped", r.happened, said)
			}
			s.do(s.forked.Restart(1))
			return node
		},
		"the standby is lost": func() *bench.Server {
			var err error
			o := s.options
			o.Dir = s.TempDir()
			s.pair, err = bench.StartCluster(s.ctx, o, 1)
			s.do(err)
			s.Cleanup(s.pair.Kill)
			s.withAccount(s.pair.Servers[0])
			s.do(s.pair.Join(s.ctx, "--standby"))
			s.do(apiOf(s.T, s.pair.Servers[0]).call(s.ctx, http.MethodPut, "cluster/wait", admin.Wait{Seconds: 1}, nil))
			s.until("the standby is in step", s.pair.Servers[0], inStep)
			s.pair.Servers[1].Kill()
			return s.pair.Servers[0]
		},
		"the main is lost": func() *bench.Server {
			s.do(s.pair.Restart(1))
			s.until("the standby is in step again", s.pair.Servers[0], inStep)
			s.pair.Servers[0].Kill()
			return s.pair.Servers[1]
		},
	}
}

// inStep says that a main has its standby. There may be problems of another kind, such as
// license keys that are older than the standby.
func inStep(v *admin.ClusterStatus) bool {
	return !v.Alone && len(v.Nodes) == 2 && !slices.ContainsFunc(v.Nodes, func(n admin.NodeStatus) bool { return !n.Reachable || n.Behind > 0 })
}

// until waits until the status of a node is as wanted.
func (s *clusterStory) until(what string, node *bench.Server, wanted func(*admin.ClusterStatus) bool) {
	s.Helper()
	var v admin.ClusterStatus
	isWanted := func() bool {
		v = admin.ClusterStatus{}
		return apiOf(s.T, node).call(s.ctx, http.MethodGet, "cluster", nil, &v) == nil && wanted(&v)
	}
	if !proof.Eventually(s.ctx, isWanted) {
		text, _ := json.MarshalIndent(v, "", " ")
		s.Fatalf("%s: not in time: %s", what, text)
	}
}

// untilSays waits until the problems that a node names have these texts.
func (s *clusterStory) untilSays(node *bench.Server, texts ...string) {
	s.Helper()
	s.until(fmt.Sprintf("the status says %q", texts), node, func(v *admin.ClusterStatus) bool {
		return says(strings.Join(v.Problems, "\n"), texts)
	})
}

// withAccount makes the account of the operator.
func (s *clusterStory) withAccount(node *bench.Server) {
	s.Helper()
	account := map[string]string{"role": "admin", "password": storyPassword}
	s.do(apiOf(s.T, node).led(s.ctx, http.MethodPut, "accounts/ops", account, nil))
}

// portal is the page of the cluster as somebody sees it who logs in now.
func (s *clusterStory) portal(node *bench.Server) string {
	s.Helper()
	jar, err := cookiejar.New(nil)
	s.do(err)
	browser := &http.Client{Jar: jar, Timeout: 30 * time.Second}
	answer, err := browser.Post(node.URL+"/api/v1/session", "application/json", strings.NewReader(`{"name": "ops", "password": "`+storyPassword+`"}`))
	s.do(err)
	text, _ := io.ReadAll(answer.Body)
	if _ = answer.Body.Close(); answer.StatusCode != http.StatusCreated { // as for a second after a leader was lost
		return "nobody can log in: " + string(text)
	}
	answer, err = browser.Get(node.URL + "/cluster")
	s.do(err)
	defer answer.Body.Close()
	text, err = io.ReadAll(answer.Body)
	s.do(err)
	return html.UnescapeString(string(text))
}

// untilPortalSays waits until the page of the cluster has the texts. It may be a moment behind, since nodes ask each
// other when a page is shown, and a session that began without a leader ends when there is one.
func (s *clusterStory) untilPortalSays(what string, node *bench.Server, parts []string) {
	s.Helper()
	text := ""
	if !proof.Eventually(s.Context(), func() bool { text = s.portal(node); return says(text, parts) }) {
		s.Errorf("%s: the portal does not say %q: %s", what, parts, text)
	}
}

// What the guide's table says happens to real nodes: status and portal have its words, and there is a rule for
// each alarm. TestRules has the alarms fire. [HA-11]
func TestClusterGuide(t *testing.T) {
	proof.Long(t)
	ctx, cancel := context.WithTimeout(t.Context(), 5*time.Minute)
	defer cancel()
	s := &clusterStory{T: t, ctx: ctx, options: crashServer(t, t.TempDir())}
	var err error
	s.c, err = bench.StartCluster(ctx, s.options, 3)
	s.do(err)
	t.Cleanup(s.c.Kill)
	s.withAccount(s.c.Servers[0])
	rules, err := os.ReadFile("../../../deploy/prometheus/rules.yml")
	s.do(err)
	for _, r := range guideRows(t) {
		if r.alarm != "" && !strings.Contains(string(rules), "alert: "+r.alarm+"\n") {
			t.Errorf("%s: there is no alert %s", r.happened, r.alarm)
		}
		step := s.steps(r)[r.happened]
		if step == nil {
			t.Errorf("nobody tries what the guide says about: %s", r.happened)
			continue
		}
		look := step()
		if look == nil {
			continue
		}
		s.until(r.happened, look, func(v *admin.ClusterStatus) bool {
			return says(strings.Join(slices.Concat(v.Problems, v.Notes), "\n"), r.says)
		})
		s.untilPortalSays(r.happened, look, r.says)
	}
}
