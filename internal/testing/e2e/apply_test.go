package e2e

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"muster/admin"
	"muster/client"
	"muster/cmd/muster/program"
	"muster/internal/chain"
	"muster/internal/input"
	"muster/protocol"
)

// applyFile saves a file for "muster apply".
func applyFile(t testing.TB, text string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "projects.yaml")
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

func (c *cli) decode(out any, args ...string) {
	c.t.Helper()
	if err := json.Unmarshal([]byte(c.ok(append(args, "--json")).stdout), out); err != nil {
		c.t.Fatal(err)
	}
}

// The file of the reference applies as it is printed there, and applications get what it says.
func TestApplyOfTheReference(t *testing.T) { // [CFG-1]
	c := newCLI(t)
	c.ok([]string{"import", c.file, "--new-project", "Production"})
	page, err := os.ReadFile("../../../docs/reference/apply.md")
	if err != nil {
		t.Fatal(err)
	}
	file := applyFile(t, regexp.MustCompile("(?s)```yaml\n(.*?)```").FindStringSubmatch(string(page))[1])
	c.fails(program.ExitFailed, "line 7: password: {env: PRODUCTION_PASSWORD} is empty", "apply", file)
	t.Setenv("PRODUCTION_PASSWORD", "from a variable")
	t.Setenv("WEBHOOK_URL", "http://127.0.0.1:1/token")
	t.Setenv("WEBHOOK_SECRET", "at least sixteen letters")
	if err := os.WriteFile(filepath.Join(filepath.Dir(file), "smtp-password"), []byte("hush\r\n"), 0o600); err != nil {
		t.Fatal(err)
	}

	before := c.ok(words("export")).stdout
	r := runAPI(t, "", "apply", file, "--dry-run")
	for _, line := range []string{"~ project Production", "+ project Lab", `allow: + "anna@*"`, "password: changed"} {
		if r.code != program.ExitDiffers || !strings.Contains(r.stdout, line) {
			t.Errorf("the dry run ended with %d, want %d and %q:\n%s", r.code, program.ExitDiffers, line, r.stdout)
		}
	}
	c.fails(program.ExitUsage, "within 7 days.\nApply "+file+"?\nTo agree, add --yes", "apply", file)
	if now := c.ok(words("export")).stdout; now != before {
		t.Errorf("the server changed before the consent:\n%s", now)
	}
	c.ok([]string{"apply", file}, "5 changes made")
	c.ok([]string{"apply", file, "--dry-run"}, "no changes")
	c.ok(words("audit list"), "configuration.apply", "project.create", "alerts.webhook")

	key := strings.TrimSpace(c.ok(words("key Production")).stdout)
	for process, want := range map[string]protocol.Code{"reader": protocol.OK, "other": protocol.ValidationMismatch} {
		_, err := c.client(key, client.State{}).CheckIn(t.Context(), client.Use{Product: "DBR", Validation: process})
		if client.CodeOf(err) != want || want == protocol.OK && err != nil {
			t.Errorf("the process %s: %v, want %v", process, err, want)
		}
	}
}

func TestApplyNamesTheLine(t *testing.T) { // [CFG-1]
	c := newCLI(t)
	c.ok([]string{"import", c.file})
	const head = "projects:\n  - name: A\n  - name: B\n"
	for rest, want := range map[string]string{
		"    items:\n      - 1001/seats\n      - nope\n":    `line 6: no item "nope"`,
		"    item: [1001/seats]\n":                          `line 4: unknown field "item"; did you mean "items"?`,
		"    items: 1001/seats\n":                           "line 4: items takes a list",
		"    allow:\n":                                      "line 4: allow has no value",
		"    allow: [*@build]\n":                            "line 4: did not find expected alphabetic or numeric character; put",
		"    name: C\n":                                     "line 4: name appears twice",
		"  - name: b\n":                                     `line 4: project "b" is in the list twice`,
		"  - name: Customer #12\n":                          "line 4: name: \"Customer\" goes on with",
		"    password: hush\n":                              "line 4: a secret is not written into this file",
		"    password: {file: missing}\n":                   "missing: there is no such file",
		"    disabled: perhaps\n":                           `line 4: disabled: "perhaps" is neither true nor false`,
		"    idleSeconds: 10m\n":                            `line 4: idleSeconds: "10m" is not a whole number`,
		"    idleSeconds: 18446744073709551615\n":           "line 4: idleSeconds:",
		"    idleSeconds: 5\n":                              "line 4: the time for idle seats",
		"    validation:\n      domains:\n        - a b/\n": "line 6: domains:",
		"  - &loop\n    <<: *loop\n":                        "line 5: a mapping is merged into itself",
		"alerts:\n  mail:\n    host: a\n    from: b\n":      "line 7: ",
		"    items: [1001/seats, 1001/scans]\n    shares:\n      - item: 1001/scans\n      - item: 1001/seats\n" +
			"        reserve: 51\n": "line 7: item 1001/seats: 51 would be reserved",
	} {
		c.fails(program.ExitFailed, want, "apply", applyFile(t, head+rest))
	}
	c.fails(program.ExitFailed, "the file is empty", "apply", applyFile(t, "# nothing\n"), "--prune")
	c.fails(program.ExitFailed, `no project "A"`, "project", "show", "A")
}

// Editors and Windows save files in other forms, and people share fields by anchors.
func TestApplyReadsFilesAsSaved(t *testing.T) {
	c := newCLI(t)
	c.ok([]string{"import", c.file})
	c.ok([]string{"apply", applyFile(t, "projects:\n"+
		`  - {name: "007", items: [1001/seats], newDevicesMax: 1000, deviceLabels: true}`+"\n"+
		`  - {name: Büro, items: [1001/seats], newDevicesMax: 1000, deviceLabels: false}`+"\n")}, "2 changes")
	saved := "\ufeff---\r\nprojects:\r\n- &usual\r\n  name: 007\r\n  items:\u00a0[1001/seats]\r\n" +
		"  newDevicesMax: 1,000\r\n  deviceLabels: yes\r\n- <<: *usual\r\n  name: Büro\r\n  deviceLabels: Off"
	c.okWith(saved, words("apply - --dry-run"), "no changes")
}

// oddNames need quotes in YAML, or are easily read as something else.
var oddNames = []string{
	"null", "true", "010", "1e3", "2027-01-01", "a: b", "#1", "R&D *", "'", `"x" \`, "- x", "Büro ☃", " padded ", "\u00a0x",
	"x\u0085y\u007f", "{a}", "<<", "~",
}

func someOf[T any](r *rand.Rand, list ...T) []T {
	r.Shuffle(len(list), func(i, j int) { list[i], list[j] = list[j], list[i] })
	return list[:r.IntN(len(list)+1)]
}

// randomProjects returns the projects that a server should show. The first one is the default.
func randomProjects(r *rand.Rand) []admin.Project {
	var projects []admin.Project
	reserves := map[string]uint64{"1001/seats": 50, "1001/scans": 1000}
	for i, name := range append([]string{fmt.Sprint("main ", r.IntN(3))}, someOf(r, slices.Clone(oddNames)...)...) {
		p := admin.Project{
			Name: name, Default: i == 0, Items: someOf(r, "1001/seats", "1001/scans"), Disabled: r.IntN(4) == 0,
			DeviceLabels: r.IntN(2) == 0, Borrowing: r.IntN(2) == 0, ShowHolders: r.IntN(2) == 0,
			NewDevicesMax: r.Uint64() >> r.IntN(65), IdleSeconds: int64(r.IntN(3)) * 600,
			Validation: admin.Validation{Domains: someOf(r, "*.example.com", "a.example"), Processes: someOf(r, "no", "a, b")},
		}
		if p.DeviceLabels {
			p.Allow = someOf(r, "anna@*", "*@build-*", "123")
		}
		for _, item := range p.Items[:r.IntN(len(p.Items)+1)] {
			reserve := r.Uint64N(reserves[item] + 1)
			reserves[item] -= reserve
			p.Shares = append(p.Shares, admin.Share{Item: item, Reserve: reserve, Cap: new(reserve + r.Uint64N(3))})
		}
		projects = append(projects, p)
	}
	return projects
}

func yamlOf(t testing.TB, projects []admin.Project, seats []uint64) string {
	t.Helper()
	in := admin.Configuration{Alerts: &admin.AlertSpec{}}
	in.Alerts.Thresholds.Seats = seats
	for _, p := range projects {
		in.Projects = append(in.Projects, admin.ProjectSpec{ProjectChange: admin.ProjectChange{
			Name: &p.Name, Default: &p.Default, Items: &p.Items, Shares: &p.Shares, Allow: &p.Allow, Disabled: &p.Disabled,
			Validation: &p.Validation, DeviceLabels: &p.DeviceLabels, Borrowing: &p.Borrowing, ShowHolders: &p.ShowHolders,
			NewDevicesMax: &p.NewDevicesMax, IdleSeconds: &p.IdleSeconds,
		}})
	}
	text, err := json.Marshal(in)
	if err == nil {
		text, err = input.JSONToYAML(text)
	}
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func TestApplyRandomFiles(t *testing.T) { // [CFG-1]
	c := newCLI(t)
	c.ok([]string{"import", c.file})
	declared := cmp.Options{
		cmpopts.EquateEmpty(), cmpopts.SortSlices(func(a, b admin.Project) bool { return a.Name < b.Name }),
		cmpopts.IgnoreFields(admin.Project{}, "ID", "OrganizationID", "DefaultOrder", "PasswordSet", "Password", "Created"),
	}
	for seed := range uint64(40) {
		r := rand.New(rand.NewPCG(seed, 140))
		want, seats := randomProjects(r), someOf[uint64](r, 50, 80, 100)
		file := applyFile(t, yamlOf(t, want, seats))
		c.ok([]string{"apply", file, "--prune", "--yes"})

		var list admin.ProjectList
		var alerts admin.Alerts
		c.decode(&list, "project", "list")
		c.decode(&alerts, "alerts", "show")
		slices.Sort(seats)
		if diff := cmp.Diff(want, list.Projects, declared); diff != "" || !slices.Equal(alerts.Thresholds.Seats, seats) {
			t.Fatalf("seed %d: the thresholds are %v, want %v; the projects differ by\n%s", seed, alerts.Thresholds.Seats, seats, diff)
		}
		c.ok([]string{"apply", file, "--prune", "--dry-run"}, "no changes")
		c.okWith(c.ok(words("export")).stdout, words("apply - --prune"), "no changes")
	}
	if _, err := chain.Verify([]byte(c.ok(words("audit export")).stdout)); err != nil {
		t.Errorf("the audit log: %v", err)
	}
}
