//go:build unix && !quick

package reference

import (
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"muster/internal/examples"
	"muster/internal/testing/proof"
)

// Every example works as it is printed. The test needs curl.
func TestExamples(t *testing.T) {
	programs, s := buildPrograms(t), startServers(t)
	sh := shell{s.dir, []string{
		"PATH=" + programs + ":" + os.Getenv("PATH"), "HOME=" + s.dir,
		"MUSTER_URL=" + s.admin.url, "MUSTER_TOKEN=" + s.admin.token,
		"MUSTER_VENDOR_URL=" + s.staff.url, "MUSTER_VENDOR_TOKEN=" + s.staff.token, "CUSTOMERS_URL=" + s.customers.url,
	}}
	sh.env = slices.Concat(sh.env, payment("PAID", 1), payment("NEXT_PAID", 2))
	for _, e := range examples.All() {
		sh.run(t, e)
		page, _, _ := strings.Cut(e.Subject, " ")
		if !strings.Contains(readText(t, moduleRoot(t), "docs/reference", page+".md"), e.Script) {
			t.Errorf(`the reference lacks the example of %q; check that name, and run "make reference"`, e.Subject)
		}
	}
}

// payment is what a shop knows of a payment for some years.
func payment(prefix string, years int) []string {
	now := time.Now().UTC()
	paidDay := now.AddDate(years, 0, 0).Format(time.DateOnly)
	return []string{prefix + "_AT=" + now.Format(time.RFC3339), prefix + "_DAY=" + paidDay}
}

func buildPrograms(t *testing.T) (dir string) {
	dir = t.TempDir()
	build := exec.Command("go", "build", "-o", dir, "muster/cmd/muster", "muster/cmd/muster-vendor", "muster/cmd/muster-bench")
	build.Env = proof.BuildEnv()
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	return dir
}

type shell struct {
	dir string
	env []string
}

func (sh *shell) run(t *testing.T, e examples.Example) {
	script := exec.CommandContext(t.Context(), "sh", "-eu", "-c", e.Script)
	script.Dir, script.Env = sh.dir, sh.env
	out, err := script.CombinedOutput()
	if err != nil {
		t.Fatalf("%s%s%v", e.Script, out, err)
	}
	for _, pattern := range e.Patterns {
		if !sh.match(regexp.MustCompile(pattern), string(out)) {
			t.Fatalf("%s%swant output that matches %s", e.Script, out, pattern)
		}
	}
}

// match sets a variable for each named group.
func (sh *shell) match(pattern *regexp.Regexp, out string) bool {
	groups := pattern.FindStringSubmatch(out)
	for i, value := range groups {
		if name := pattern.SubexpNames()[i]; name != "" {
			sh.env = append(sh.env, name+"="+value)
		}
	}
	return groups != nil
}
