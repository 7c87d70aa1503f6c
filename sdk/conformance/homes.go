package main

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"time"

	"muster/license"
	"muster/sdk/testserver"
)

// An application with default options names no directory. It has a home and a machine instead.

var errNoHome = errors.New("the driver is older than version 7, and uses no home folder")

// seventh is a case for drivers of version 7.
func seventh(run func(*world)) func(*world) {
	return func(w *world) {
		if w.sdk.version < 7 {
			panic(cannot{errNoHome})
		}
		run(w)
	}
}

// computer has the facts that a process sees. The zero value is the real machine.
type computer struct {
	id, cpu, disk, boot string
	uptime              time.Duration // more than that of the real machine
}

var (
	here = computer{}
	desk = computer{"desk", "usual", "desk", "desk", 0}
	lab  = computer{"lab", "usual", "lab", "lab", 0}
)

const pretend = `mount -t tmpfs none /sys/class/net; mount -t tmpfs none /sys/block; d=/sys/block/sda; mkdir $d
echo "$1" >$d/id; printf 'processor\t: 0\nmodel name\t: %s\n' "$2" >$d/cpu
echo "disk-of-$3" >$d/serial; echo "$4" >$d/boot
[ ! -d /sys/class/dmi ] || mount -t tmpfs none /sys/class/dmi
mount --bind $d/id /etc/machine-id; mount --bind $d/cpu /proc/cpuinfo
mount --bind $d/boot /proc/sys/kernel/random/boot_id; shift 4; exec "$@"`

// prefix runs a command on the computer.
func (c computer) prefix() []string {
	if c == here {
		return nil
	}
	prefix := []string{"unshare", "--mount"}
	if c.uptime > 0 {
		prefix = append(prefix, "--time", "--boottime", fmt.Sprint(int64(c.uptime.Seconds())))
	}
	return tested("another machine", append(prefix, "sh", "-ec", pretend, "sh", idOf(c.id), c.cpu, c.disk, idOf(c.boot))...)
}

func idOf(name string) string {
	if name == "" {
		return ""
	}
	return fmt.Sprintf("%.16x", sha256.Sum256([]byte(name)))
}

// tested returns the prefix of a command, or ends the case if this machine can't run it.
func tested(what string, prefix ...string) []string {
	if err := exec.Command(prefix[0], slices.Concat(prefix[1:], []string{"true"})...).Run(); err != nil {
		panic(cannot{fmt.Errorf("%s needs root and Linux: %s: %w", what, prefix[0], err)})
	}
	return prefix
}

// home is that of a user, on any number of machines.
type home struct {
	w    *world
	path string
}

func (w *world) newHome() home {
	path, err := os.MkdirTemp(w.home, "home-")
	must(err)
	return home{w, path}
}

// process starts a driver that has not launched the SDK yet.
func (h home) process(prefix []string, p project, more ...any) *device {
	prefix = slices.Concat(prefix, []string{"env", "XDG_STATE_HOME=" + h.path})
	options := []any{"directory", "", "licenseKey", p.key, "vendorKey", p.w.server.VendorKey, "product", "Cad"}
	return h.w.deviceBy(prefix, "", slices.Concat(options, []any{"modules", ""}, more)...)
}

func (h home) launch(on computer, p project, more ...any) *device {
	d := h.process(on.prefix(), p, more...)
	d.do("launch")
	return d
}

// run is a short program that makes some calls. It keeps its seat, so that the number of seats shows the devices.
func (h home) run(on computer, p project, calls ...string) {
	d := h.launch(on, p, "keepSeat", 1)
	for _, call := range calls {
		d.do(call)
	}
	d.reason("")
	d.exit()
}

// scan is a short program that counts one use.
func (h home) scan(p project) {
	d := h.launch(here, p)
	d.count(1)
	d.exit()
}

// leaveUsage runs a program that counts without a server, and is killed.
func (h home) leaveUsage(on computer, p project, count int) {
	d := h.launch(on, p)
	p.w.network.set(0, true)
	d.count(count)
	d.kill()
	d.wait()
	p.w.network.set(0, false)
}

// directories lists the default directories.
func (h home) directories() []string {
	all, err := filepath.Glob(filepath.Join(h.path, "muster", "Cad-*"))
	must(err)
	return all
}

func (d *device) count(n int) { d.do("add", "module", "", "count", n) }

// exit ends the program as an application does.
func (d *device) exit() {
	if err := d.quit(); err != nil {
		fail("%v", err)
	}
}

// project has one item of the product Cad.
type project struct {
	w             *world
	id, key, item string
}

var strict = field("OveruseBudget", "0")

// buyBound buys seats that are bound to their machines. One may move to another machine.
func (w *world) buyBound(quota string) project {
	return w.buy("device-yearly", quota, field("Machine", "bound"), field("FreeCap", "1"))
}

// buy imports a license into a new project.
func (w *world) buy(way, quota string, terms ...license.Field) project {
	w.bought++
	item := fmt.Sprint("cad", w.bought)
	id, err := w.server.Import(item, cadItem(item, way, quota, terms...))
	must(err)
	return w.project(id, item)
}

func cadItem(id, way, quota string, terms ...license.Field) []license.Field {
	return testserver.Item(id, "Cad", way, quota, append(terms, field("Tolerance", "0"))...)
}

func (w *world) project(id, item string) project {
	return project{w, id, w.key(func(k *license.LicenseKey) { k.ProjectID = id }), item}
}

// sibling is a new project with the same item.
func (p project) sibling() project {
	id, err := p.w.server.AddProject("Team of "+p.id, p.item)
	must(err)
	return p.w.project(id, p.item)
}

func (p project) wantSeats(want uint64, situation string) {
	got, err := p.w.server.Seats(p.item)
	if err != nil || got != want {
		fail("%s: %d seats are taken, want %d; %v", situation, got, want, err)
	}
}

func (p project) wantCharged(want uint64, situation string) {
	got, err := p.w.server.Charged(p.id, p.item)
	if err != nil || got != want {
		fail("%s: project %s is charged %d, want %d; %v", situation, p.id, got, want, err)
	}
}

// secondServer has the same ids of projects as the first. Close it.
func (w *world) secondServer() *world {
	other, err := newWorld(w.sdk, 2)
	must(err)
	return other
}
