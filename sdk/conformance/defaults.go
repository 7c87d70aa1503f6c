package main

import (
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"time"

	"muster/engine/catalog"
	"muster/license"
)

// The cases of this file put an application with default options into a bad network or a bad home.

// coveringGrant: offline, a grant that was given for another version or more modules serves. [APP-3]
func coveringGrant(w *world) {
	h := w.newHome()
	p := w.buy("concurrent-device", "5",
		field("Versions", "3, 4"), field("Modules", "Draw, Mesh"), field("Borrow", "14d"))
	d := h.launch(here, p, "modules", "Draw,Mesh")
	d.do("borrow", "until", time.Now().Add(week).Unix())
	d.exit()
	must(w.server.Revise(p.item, 2, cadItem(p.item, "concurrent-device", "5",
		field("Versions", "3, 4"), field("Modules", "Draw, Mesh"), field("Borrow", "14d")),
		cadItem("other", "scan", "5", field("Modules", "Plot"))))
	h.launch(here, p, "modules", "Plot").exit() // the newest grant is not the one that serves

	w.network.set(0, true)
	for range 2 {
		d = h.launch(here, p, "version", 4, "modules", "Draw")
		d.count(1)
		d.exit()
	}
	h.process(nil, p, "version", 5).refused("UNREACHABLE", "launch")
	w.network.set(0, false)
	h.run(here, p, "send")
	w.countedOf(p.item, 2)
	checkInOfAnotherVersion(w, p)
}

// checkInOfAnotherVersion: the failed check-in of a version that is not licensed does not fail another one's send.
func checkInOfAnotherVersion(w *world, p project) {
	open := func(version int) *device {
		d := w.device("versions", "licenseKey", p.key, "product", "Cad", "modules", "", "version", version)
		d.do("open")
		return d
	}
	covered := open(3)
	covered.do("checkIn")
	w.network.set(0, true)
	newer := open(5)
	newer.refused("UNREACHABLE", "checkIn")
	newer.end()
	w.network.set(0, false)
	covered.count(1)
	covered.do("send")
	w.countedOf(p.item, 3)
}

// missingServer: after one run has waited for a silent server, the next ones do not. [APP-4]
func missingServer(w *world) {
	const lateBy = 2 * time.Second // only a run that waits gets the answer
	h, p := w.newHome(), w.buy("scan", "500")
	p.key = w.key(func(k *license.LicenseKey) { k.ProjectID, k.Addresses = p.id, k.Addresses[len(k.Addresses)-1:] })
	h.scan(p)
	w.network.setLag(time.Minute, time.Minute)
	h.scan(p)
	w.network.setLag(lateBy, lateBy)
	h.scan(p)
	p.wantCharged(1, "a run after one that has waited")
	w.network.setLag(lateBy/4, lateBy/4)
	h.run(here, p, "send")
	p.wantCharged(3, "an explicit send")
	h.scan(p)
	p.wantCharged(4, "a run after the server has answered")

	w.network.setLag(time.Minute, time.Minute)
	h.scan(p)
	w.network.setLag(0, 0)
	until("a run sends to the server that is back", func() bool { // a busy machine may miss the tenth of a second
		h.run(here, p)
		uses, err := w.server.Uses(p.item)
		return err == nil && uses == 5
	})
}

// slowLine: a server that answers is not cut off for the key's other addresses. [APP-5]
func slowLine(w *world) {
	h, p := w.newHome(), w.buy("scan", "500")
	w.network.setLag(0, 3*time.Second) // more than the share of an address
	h.run(here, p)
	w.network.setLag(600*time.Millisecond, 600*time.Millisecond)
	h.scan(p)
	p.wantCharged(1, "a short run on a slow line")
}

// fullHome: a known device gets its floating seat without room on the disk, and counts again when there is. [APP-6]
func fullHome(w *world) {
	h, p := w.newHome(), w.buy("concurrent-device", "1", strict)
	if err := exec.Command("mount", "-t", "tmpfs", "-o", "size=256k", "muster-conformance", h.path).Run(); err != nil {
		panic(cannot{fmt.Errorf("a small disk needs root: mount: %w", err)})
	}
	defer func() { must(exec.Command("umount", "--lazy", h.path).Run()) }()
	d := h.launch(here, p)
	d.do("release")
	d.exit()
	filler := filepath.Join(h.path, "filler")
	for range 3 { // the server takes a device that forgets its answers twice for a clone
		fill(filler)
		h.run(here, p, "checkIn")
	}
	d = h.launch(here, p)
	stored := uint64(2)
	if _, code := d.try("add", "module", "", "count", 1); code == "" { // the last block of a file may have room
		stored++
	}
	must(os.Remove(filler))
	d.count(2)
	d.do("send")
	d.do("release")
	w.countedOf(p.item, stored)
	p.wantSeats(0, "after the release")
}

// rootInHome: root leaves its files to the home's owner, and follows none of that user's links. [APP-6]
func rootInHome(w *world) {
	const user = 22001
	h, p := w.newHome(), w.buy("concurrent-device", "1")
	if err := os.Chown(h.path, user, user); err != nil {
		panic(cannot{fmt.Errorf("another user's home needs root: %w", err)})
	}
	h.run(here, p, "checkIn")
	h.leaveUsage(here, p, 1)
	if out, err := exec.Command("find", h.path, "!", "-uid", fmt.Sprint(user)).Output(); err != nil || len(out) > 0 {
		fail("root has kept these files (%v):\n%s", err, out)
	}

	private := w.newHome().path
	link := func(path, to string) {
		must(os.RemoveAll(path))
		must(os.Symlink(to, path))
		must(os.Lchown(path, user, user))
	}
	tryLinks := func() {
		d := h.process(nil, p)
		d.try("launch")
		d.exit()
		if written, err := os.ReadDir(private); err != nil || len(written) > 0 {
			fail("root has followed the user's links, and written %v (%v)", written, err)
		}
	}
	must(filepath.WalkDir(h.path, func(path string, entry fs.DirEntry, err error) error {
		if err == nil && !entry.IsDir() {
			link(path, filepath.Join(private, entry.Name()))
		}
		return err
	}))
	tryLinks()
	link(filepath.Join(h.path, "muster"), private)
	tryLinks()
}

// processName: the refusal names the process, and allowing that name admits it. [PRJ-5]
func processName(w *world) {
	h, p := w.newHome(), w.buy("device-yearly", "1")
	p.edit(catalog.ProjectEdit{Validation: &catalog.Validation{Processes: []string{"another"}}})
	answer, code := h.process(nil, p).try("launch")
	name := regexp.MustCompile(`process name ["'](.+?)["']`).FindStringSubmatch(fmt.Sprint(answer["text"]))
	if code != "VALIDATION_MISMATCH" || name == nil {
		fail("launch gave %q, want VALIDATION_MISMATCH with the process name: %v", code, answer["text"])
	}
	p.edit(catalog.ProjectEdit{Validation: &catalog.Validation{Processes: name[1:]}})
	h.run(here, p)
}
