package e2e

import (
	"fmt"
	"math/rand/v2"
	"net/http"
	"os/exec"
	"strings"
	"testing"
	"time"

	"muster/admin"
	"muster/bench"
	"muster/internal/testing/proof"
	"muster/license"
)

// teams is a file with many projects. Its number shows in each project, and in the alert settings.
func teams(t *testing.T, projects, number int, item string) string {
	var text strings.Builder
	fmt.Fprintf(&text, "alerts:\n  portal: https://example.com/%d\nprojects:\n", number)
	for i := range projects {
		fmt.Fprintf(&text, `  - name: Team %d
    items: [%s]
    shares: [{item: %[2]s, reserve: 1, cap: %d}]
    deviceLabels: true
    allow: ["*@team-%[1]d", "anna@*"]
    validation: {processes: [reader]}
`, i, item, number)
	}
	return applyFile(t, text.String())
}

// serverForTeams starts a real server, and returns it with the name of its item.
func serverForTeams(t *testing.T) (*bench.Server, string) {
	server, err := bench.StartServer(t.Context(), bench.ServerOptions{
		Binary: built(t), Dir: t.TempDir(), CPU: -1,
		Items: [][]license.Field{terms("scans", "DBR", "scan", "1000000", 20)},
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { server.Kill() })
	return server, (*exportOf(t, server).Projects[0].Items)[0]
}

func exportOf(t *testing.T, server *bench.Server) (out admin.Configuration) {
	t.Helper()
	if err := apiOf(t, server).call(t.Context(), http.MethodGet, "configuration", nil, &out); err != nil {
		t.Fatal(err)
	}
	return out
}

func applyCommand(t *testing.T, server *bench.Server, args ...string) *exec.Cmd {
	return exec.CommandContext(t.Context(), built(t), append([]string{"apply", "--data", server.DataDir()}, args...)...)
}

func TestKillDuringApply(t *testing.T) { // [CFG-1]
	proof.Long(t)
	const projects = 300
	server, item := serverForTeams(t)
	began := time.Now()
	outputOf(t, applyCommand(t, server, "--yes", teams(t, projects, 1, item)))
	took, stored, outcomes := time.Since(began), 1, map[bool]int{}
	r := rand.New(rand.NewPCG(140, 0))
	for number := 2; number < 2+proof.Size(60, 8); number++ {
		apply := applyCommand(t, server, "--yes", teams(t, projects, number, item))
		if err := apply.Start(); err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Duration(r.Int64N(int64(took * 3 / 2))))
		server.Kill()
		confirmed := apply.Wait() == nil
		if err := server.Restart(server.Options()); err != nil {
			t.Fatal(err)
		}
		state := exportOf(t, server)
		isNew := state.Alerts.Portal == fmt.Sprint("https://example.com/", number)
		if isNew || confirmed {
			stored = number
		}
		outcomes[isNew]++
		for _, p := range state.Projects[1:] {
			if limit := *(*p.Shares)[0].Cap; limit != uint64(stored) || len(state.Projects) != 1+projects {
				t.Fatalf("file %d: %s has the cap %d, want %d; the alerts have %s", number, *p.Name, limit, stored, state.Alerts.Portal)
			}
		}
	}
	t.Logf("%d kills left the old state, and %d the new one", outcomes[false], outcomes[true])
}

// With -v, this prints the CPU time of the command and the server together.
func TestApplyManyProjects(t *testing.T) {
	proof.Long(t)
	for _, projects := range proof.Size([]int{1000, 8000}, []int{1000}) {
		server, item := serverForTeams(t)
		for _, step := range []struct {
			name            string
			number, changes int
		}{{"create", 1, projects + 1}, {"repeat", 1, 0}, {"edit", 2, projects + 1}} {
			apply := applyCommand(t, server, teams(t, projects, step.number, item))
			before := cpuOf(t, server)
			out := outputOf(t, apply)
			cpu := cpuOf(t, server) - before + (apply.ProcessState.UserTime() + apply.ProcessState.SystemTime()).Seconds()
			t.Logf("%s %d projects: %.2f s of CPU", step.name, projects, cpu)
			if changes := strings.Count("\n"+out, "\n+ ") + strings.Count("\n"+out, "\n~ "); changes != step.changes {
				t.Errorf("%s %d projects: %d changes, want %d", step.name, projects, changes, step.changes)
			}
		}
	}
}

func cpuOf(t *testing.T, server *bench.Server) float64 {
	metrics, err := server.Metrics(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	return metrics["process_cpu_seconds_total"]
}

// A follower passes a file on to the leader, and each node then has all of it.
func TestApplyInACluster(t *testing.T) { // [CFG-1]
	proof.Long(t)
	cluster, err := bench.StartCluster(t.Context(), crashServer(t, t.TempDir()), 3)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(cluster.Kill)
	for i, server := range cluster.Servers {
		name := fmt.Sprint("by node ", i)
		in := admin.Configuration{
			Projects: []admin.ProjectSpec{{ProjectChange: admin.ProjectChange{Name: &name}}},
			Alerts:   &admin.AlertSpec{Portal: fmt.Sprintf("https://node%d.example/", i)},
		}
		var preview, result admin.ConfigurationResult
		node := apiOf(t, server)
		if err := node.led(t.Context(), http.MethodPost, "configuration/preview", in, &preview); err != nil {
			t.Fatal(err)
		}
		err := node.led(t.Context(), http.MethodPut, "configuration", in, &result)
		if err != nil || len(preview.Changes) != 2 || len(result.Changes) != 2 {
			t.Fatalf("node %d: %v, after the preview %+v: %+v", i, err, preview, result)
		}
		for _, other := range cluster.Servers {
			proof.Until(t, "each node has the file", func() bool {
				var out admin.Configuration
				err := apiOf(t, other).call(t.Context(), http.MethodGet, "configuration", nil, &out)
				return err == nil && out.Alerts.Portal == in.Alerts.Portal && *out.Projects[len(out.Projects)-1].Name == name
			})
		}
	}
}
