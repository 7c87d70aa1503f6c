//go:build guest

package guest

import (
	"bufio"
	"crypto/sha256"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"
)

// hangLimit is the time after which a boot or a command counts as hanging.
const hangLimit = 45 * time.Minute

// Without norandmaps, the emulator would translate the same libraries again for every process.
const kernelOptions = "root=/dev/nvme0n1 rootwait rw console=ttyS0 quiet " +
	"mitigations=off cryptomgr.notests no_timer_check nowatchdog norandmaps"

// machine is a running guest. It has no network card: commands go to the shell on its second serial port.
type machine struct {
	qemu   *exec.Cmd
	input  io.Writer
	output *bufio.Scanner
}

// kind is a sort of guest.
type kind struct {
	image string // the argument of image.sh
	files string // the script that writes its tar file
}

var (
	withPackages = kind{"packages", "testdata/files.sh"}
	withDocker   = kind{"docker", "testdata/dockerfiles.sh"}
)

// boot starts a machine that ends with the test, and unpacks its files. Its disks, /dev/nvme0n1 to /dev/nvme0n3, are
// the system, the tar file, and an empty file system.
func boot(t *testing.T, k kind) *machine {
	image, dir := cachedImage(t, k.image), t.TempDir()
	onHost(t, "cp", "--sparse=always", filepath.Join(image, "root.img"), filepath.Join(image, "vmlinuz"), dir)
	onHost(t, k.files, filepath.Join(dir, "files.tar"))
	onHost(t, "mke2fs", "-q", "-t", "ext4", filepath.Join(dir, "spare.img"), "4G")
	m := start(t, emulator(dir, "root.img", "files.tar", "spare.img"))
	m.awaitSuccess(t)
	m.run(t, "sudo tar -xf /dev/nvme0n2")
	return m
}

// cachedImage returns the directory that image.sh wrote. A change of that script leads to a new one.
func cachedImage(t *testing.T, name string) string {
	script, err := os.ReadFile("testdata/image.sh")
	must(t, err)
	cache, err := os.UserCacheDir()
	must(t, err)
	image := filepath.Join(cache, "muster-guest", fmt.Sprintf("%s-%.8x", name, sha256.Sum256(script)))
	if _, err := os.Stat(image); err != nil {
		onHost(t, "testdata/image.sh", image, name)
	}
	return image
}

// emulator returns the command for a machine. Its UUID and the disk's serial number are for hardware binding.
func emulator(dir string, disks ...string) *exec.Cmd {
	qemu := exec.Command("qemu-system-x86_64", "-accel", "tcg", "-m", "1536", "-nodefaults", "-nic", "none",
		"-display", "none", "-serial", "file:console.log", "-serial", "stdio",
		"-kernel", "vmlinuz", "-append", kernelOptions,
		"-uuid", "3c9a51e4-7d20-4b86-a1f3-58e6d0b2c947", "-device", "nvme,serial=guest-disk")
	for i, disk := range disks {
		qemu.Args = append(qemu.Args, "-drive", fmt.Sprintf("file=%s,id=%[1]s,format=raw,if=none,cache=unsafe", disk),
			"-device", fmt.Sprintf("nvme-ns,drive=%s,nsid=%d", disk, i+1))
	}
	qemu.Dir, qemu.Stderr = dir, os.Stderr
	qemu.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL} // a test that times out runs no cleanup
	return qemu
}

func start(t *testing.T, qemu *exec.Cmd) *machine {
	input, err := qemu.StdinPipe()
	must(t, err)
	output, err := qemu.StdoutPipe()
	must(t, err)
	must(t, qemu.Start())
	t.Cleanup(func() {
		_ = qemu.Process.Kill()
		_ = qemu.Wait()
	})
	return &machine{qemu, input, bufio.NewScanner(output)}
}

// run runs one line of bash, which must succeed, as a user with sudo.
func (m *machine) run(t *testing.T, command string) {
	t.Helper()
	_, err := fmt.Fprintln(m.input, command)
	must(t, err)
	m.awaitSuccess(t)
}

// reboot returns when the shell has started again. The command itself never ends, so the exit line is the new shell's.
func (m *machine) reboot(t *testing.T) {
	t.Helper()
	m.run(t, "sudo systemctl reboot; sleep infinity")
}

// awaitSuccess logs the shell's output up to the next exit line.
func (m *machine) awaitSuccess(t *testing.T) {
	t.Helper()
	watchdog := time.AfterFunc(hangLimit, func() { _ = m.qemu.Process.Kill() })
	defer watchdog.Stop()
	for m.output.Scan() {
		code, ended := strings.CutPrefix(m.output.Text(), "@@exit ")
		switch {
		case !ended:
			fmt.Fprintln(t.Output(), m.output.Text())
		case code == "0":
			return
		default:
			t.Fatalf("exit code %s, want 0", code)
		}
	}
	console, _ := os.ReadFile(filepath.Join(m.qemu.Dir, "console.log"))
	t.Fatalf("the guest ended, or hung for %v. Its console:\n%s", hangLimit, console)
}

func onHost(t *testing.T, command ...string) {
	t.Helper()
	t.Log(strings.Join(command, " "))
	out, err := exec.Command(command[0], command[1:]...).CombinedOutput()
	if err != nil {
		t.Fatalf("%v\n%s\ndocs/internals/RELEASING.md says what the guest needs", err, out)
	}
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
