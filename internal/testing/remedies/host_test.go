package remedies

import (
	"bufio"
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"sync"
	"testing"
	"time"

	"muster/internal/testing/proof"
)

// host is a copy of this system in namespaces of its own, with a user op who may use sudo. See testdata/boot.sh.
type host struct {
	t   *testing.T
	pid int // of the process that holds the namespaces
}

func newHost(t *testing.T, name string) *host {
	_, err := exec.LookPath("sudo")
	if err != nil || runtime.GOOS != "linux" || os.Geteuid() != 0 {
		t.Skip("an installed service needs Linux, root and sudo")
	}
	boot := exec.Command("unshare", "--mount", "--net", "--uts", "--pid", "--kill-child", "testdata/boot.sh", name, programs)
	boot.Stderr = t.Output()
	hold, _ := boot.StdinPipe()
	out, _ := boot.StdoutPipe()
	if err := boot.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		hold.Close()
		boot.Wait()
	})
	if line, err := bufio.NewReader(out).ReadString('\n'); line != "ready\n" {
		t.Fatalf("%s did not start: %v", name, err)
	}
	return &host{t, boot.Process.Pid}
}

// run runs a command as the user op. Its error has the output.
func (h *host) run(command ...string) (string, error) {
	ctx, cancel := context.WithTimeout(h.t.Context(), 15*time.Minute)
	defer cancel()
	cmd := exec.CommandContext(ctx, "nsenter", "--target", fmt.Sprint(h.pid), "--mount", "--net", "--uts",
		fmt.Sprintf("--pid=/proc/%d/ns/pid_for_children", h.pid), "chroot", "--userspec", "op", "/mnt/root",
		"env", "--chdir", "/home/op")
	cmd.Args, cmd.WaitDelay = append(cmd.Args, command...), time.Minute
	cmd.Env = []string{"HOME=/home/op", "PATH=/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"}
	out, err := cmd.CombinedOutput()
	if err != nil {
		err = fmt.Errorf("%s: %w\n%s", command[len(command)-1], err, out)
	}
	return strings.TrimSpace(string(out)), err
}

func (h *host) sudo(script string) (string, error) { return h.run("sudo", "bash", "-ec", script) }

// path is a file of the host as the test reaches it.
func (h *host) path(name string) string { return fmt.Sprintf("/proc/%d/root/mnt/root%s", h.pid, name) }

// plug gives the host the address 192.0.2.N, on a bridge of the first host.
func (h *host) plug(first *host, n int) error {
	const script = `at() { nsenter --net --target "$1" ip "${@:2}"; }
		at $0 link show lan || at $0 link add lan up type bridge
		at $0 link add port$2 up master lan type veth peer name eth0 netns $1
		at $1 address add 192.0.2.$2/24 dev eth0
		at $1 link set eth0 up`
	out, err := exec.Command("bash", "-ec", script, fmt.Sprint(first.pid), fmt.Sprint(h.pid), fmt.Sprint(n)).CombinedOutput()
	if err != nil {
		return fmt.Errorf("%w: %s", err, out)
	}
	return nil
}

// programs has a folder with the programs of each version that was built. Hosts see it in op's home.
var programs string

func TestMain(m *testing.M) {
	var err error
	if programs, err = os.MkdirTemp("", "muster-programs"); err != nil {
		panic(err)
	}
	defer os.RemoveAll(programs)
	m.Run()
}

const today = "today"

var builds sync.Map // of func() error, by version

// build builds the programs of today or of a commit, once.
func build(version string) error {
	const script = `if [ "$0" != today ]; then mkdir "$1.src"; git archive "$0" | tar -x -C "$1.src"; cd "$1.src"; old=1; fi
		go build -buildvcs=false ${old:+"$2"} -o "$1/" ./cmd/muster ./cmd/muster-vendor`
	once, _ := builds.LoadOrStore(version, sync.OnceValue(func() error {
		cmd := exec.Command("sh", "-ec", script, version, filepath.Join(programs, version), proof.Unoptimized)
		cmd.Dir, cmd.Env = "../../..", proof.BuildEnv()
		if out, err := cmd.CombinedOutput(); err != nil {
			return fmt.Errorf("the programs of %s: %w\n%s", version, err, out)
		}
		return nil
	}))
	return once.(func() error)()
}
