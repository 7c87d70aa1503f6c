package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"muster/engine"
	"muster/engine/catalog"
	"muster/internal/testing/proof"
	"muster/license"
	"muster/sdk/testserver"
)

func isStopped(pid int) bool {
	status, _ := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid))
	return strings.Contains(string(status), "T (stopped)")
}

func TestRunPausesAtTheEndOfItsGrant(t *testing.T) { // [TOOL-1]
	proof.Slow(t)
	t.Parallel()
	r := rehearse(t, "--model=floating", "--grant=3s")
	h := newJobHost(t, r.key)
	j := h.start(`muster run --wait 30m sh -c 'echo $$; ` + strings.ReplaceAll(waitingProgram, "'", `'\''`) + `; true'`)
	ended := h.start("muster run --wait 30m " + waitingProgram)
	program, child, other := j.pid(), j.pid(), ended.pid()
	r.step("away")
	proof.Until(t, "the jobs are paused", func() bool { return isStopped(program) && isStopped(child) && isStopped(other) })

	_ = syscall.Kill(child, syscall.SIGCONT)
	proof.Until(t, "a continued process is paused again", func() bool { return isStopped(child) })
	_ = ended.Process.Signal(syscall.SIGTERM)
	ended.wantEnd(t, "signal: terminated")

	r.step("renew")
	j.in.Close()
	j.wantEnd(t, "exit status 0")
}

// hostWithItem is a machine with the key of a project that has one item, named "cad".
func hostWithItem(t *testing.T, way, quota string, terms ...license.Field) (*jobHost, *testserver.Server, license.LicenseKey) {
	t.Helper()
	s, err := testserver.Start()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { s.Close() })
	terms = append(terms, license.Field{Name: "Tolerance", Value: "0"}, license.Field{Name: "Versions", Value: "0, 4"})
	key, err := s.License(testserver.Item("cad", "Cad", way, quota, terms...))
	if err != nil {
		t.Fatal(err)
	}
	return newJobHost(t, key.String()), s, key
}

func TestCommandsAreAllowedByName(t *testing.T) { // [PRJ-5]
	t.Parallel()
	h, s, key := hostWithItem(t, "concurrent-device", "5")
	allow := func(name string) {
		err := s.Edit(func(c *engine.Core) error {
			_, err := c.EditProject(key.ProjectID, catalog.ProjectEdit{Validation: &catalog.Validation{Processes: []string{name}}})
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	const check = "muster check $MUSTER_LICENSE_KEY"
	h.ends(0, "no step failed.\n", check)
	allow("sh")
	h.ends(0, "", "muster run /bin/sh -c 'muster use'")
	h.ends(125, `process name "true"`, "muster run true")
	h.ends(125, `process name "muster"`, "muster use")
	h.ends(0, "Not tested: only some process names", check)
	h.ends(0, "no step failed.\n", check+" --validation sh")
	h.ends(1, "error 114", check+" --validation true")
	allow("muster")
	h.ends(0, "", "muster run true && muster use")
}

func TestCommandsKeepTheirSeatAndGrant(t *testing.T) { // [APP-2] [APP-3]
	t.Parallel()
	h, s, key := hostWithItem(t, "device-yearly", "1")
	h.ends(0, "keeps its seat of 3001/cad after the job, for 365 days", "muster use") // [ACT-7]
	h.ends(0, "", "muster use")
	var err error
	if key.ProjectID, err = s.AddProject("Team", "cad"); err != nil {
		t.Fatal(err)
	}
	h.key = key.String()
	h.ends(0, "keeps its seat", "muster use && muster run true")

	for i := range key.Addresses {
		key.Addresses[i].HostPort = "127.0.0.1:1"
	}
	h.key = key.String()
	h.ends(0, "no license server answered", "muster use --product-version 4")
	h.ends(0, "it runs", "muster run --edition pro echo it runs")
}

func TestFailedCommandsTakeNoSeatLater(t *testing.T) { // [APP-12]
	proof.Slow(t)
	t.Parallel()
	h, s, _ := hostWithItem(t, "device-yearly", "1")
	s.Suspend()
	h.ends(125, "not serving", "muster run --product Cad --wait 0s true & muster use --product Cad; wait $!")
	s.Resume()
	h.ends(125, "error 107", "muster use --product Cad --product-version 9")
	h.wantUsed(0)
}

func needRoot(t *testing.T) {
	t.Helper()
	if os.Geteuid() != 0 {
		t.Skip("it needs root")
	}
}

func TestCommandsAfterRoot(t *testing.T) { // [APP-6]
	needRoot(t)
	t.Parallel()
	h, _, _ := hostWithItem(t, "device-yearly", "1")
	const asUser = "setpriv --reuid=22001 --regid=22001 --clear-groups ./copy "
	h.ends(0, "", "cp $(command -v muster) copy && chown -R 22001:22001 . && chmod o+x "+filepath.Dir(h.state))
	h.ends(0, "", "muster use 2>/dev/null && muster run true && find . ! -uid 22001")
	h.ends(0, "", asUser+"use && "+asUser+"run true")

	h.ends(0, "sudo chown -R", "chown 0 muster/Cad-*/1/state && "+asUser+"use") // as release 1.1.0 left it
	h.ends(125, "sudo chown -R", "chown 0 muster/Cad-*/device && "+asUser+"use")
	h.ends(0, "", "chown -R 22001 muster/Cad-* && "+asUser+"use")

	h.ends(0, "", "mv muster dotfiles && ln -s dotfiles muster && chown -h 22001 muster && muster use")
	h.ends(125, "another user's link", "chown 0 dotfiles && muster use")
	h.ends(0, "", "chown -h 0 muster && muster use")
}

func TestRunWithAFullHome(t *testing.T) { // [APP-6]
	needRoot(t)
	proof.Slow(t)
	t.Parallel()
	h, _, _ := hostWithItem(t, "concurrent-device", "1")
	h.ends(0, "it runs", `mkdir muster && unshare --mount sh -c 'mount -t tmpfs -o size=256k none muster &&
		muster run true && ! cat /dev/zero >muster/filler && muster run echo it runs'`)
}

func TestCommandsInASharedHome(t *testing.T) { // [APP-1]
	needRoot(t)
	proof.Slow(t)
	t.Parallel()
	h, s, _ := hostWithItem(t, "device-yearly", "5", license.Field{Name: "Machine", Value: "bound"})
	const onMachine = `unshare --mount sh -ec 'mount -t tmpfs none /sys/class; mount -t tmpfs none /sys/block
		mkdir /sys/block/sda; echo disk-of-$0 >/sys/block/sda/serial
		echo $0 | md5sum | cut -c-32 >$0.id; mount --bind $0.id /etc/machine-id; muster use 2>/dev/null; muster run true' `
	for _, name := range []string{"desk", "lab", "desk", "lab"} {
		h.ends(0, "", onMachine+name)
	}
	if seats, err := s.Seats("cad"); seats != 2 {
		t.Errorf("two machines take %d seats (%v)", seats, err)
	}
}
