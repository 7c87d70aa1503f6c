package remedies

import (
	"os"
	"os/exec"
	"strings"
	"testing"

	"muster/internal/testing/proof"
)

// The manual's procedures, with each service under its own user and the commands under sudo.

var (
	moveData   = asPrinted("operate/settings", "## Move the data directory")
	newDisk    = all(stopService, sudo("mount -t tmpfs -o mode=755 tmpfs /var/lib/muster"))
	linkedData = all(moveData, stopService, sudo("mv /srv/muster /srv/disk; ln -s disk /srv/muster"), startService)
	// restoreInside is how the manual of 1.1.0 restored onto a mounted disk.
	restoreInside = all(stopService, sudo("muster restore "+tuesday+" --data "+data+"restored --yes"))
	restoreMoved  = asPrinted("operate/backup", "## Restore\n", "/var/lib/muster", "/srv/muster")
)

var procedures = map[string]step{
	"restore, twice": all(inUse, use, restore, said("systemctl start muster"), countsOn(1),
		refused(restore), sudo("rm -r /var/lib/muster.before-restore"), restore, countsOn(1)),
	"restore of a lost directory": all(inUse, stopService, sudo("rm -r /var/lib/muster"), restore, countsOn(1)),
	"restore onto a new disk, and twice more": all(inUse, newDisk, restore, countsOn(1), restore, countsOn(1), restore,
		said("is in /var/lib/muster/before-restore/2 now"), sudo("ls "+data+"backups/*.tar.zst"), countsOn(1)),
	"restore into a folder of a new disk": all(inUse, newDisk, restoreInside,
		said(`set "data: /var/lib/muster/restored" in /etc/muster/muster.yaml`),
		withoutSetting("data"), setting("data: "+data+"restored"), startService, countsOn(1)),
	"start on discarded data, and keep it": all(inUse, stopService, sudo("mount --bind "+data+" "+data), startService, use,
		restoreInside, startService, prints("muster status 2>&1", "uses the discarded data"), sudo("rm "+tuesday+"; muster backup "+tuesday),
		restore, said("that includes "+data+"restored"), refused(sudo("muster status 2>&1 | grep discarded")), countsOn(2)),
	"restore through a link": all(inUse, linkedData, use, restoreMoved,
		sudo("test -L /srv/muster -a -d /srv/disk.before-restore"), countsOn(1)),
	"restore through the service's own link": all(inUse, sudo("runuser -u muster -- ln -s /etc/new "+data+"restored"),
		refused(restoreInside), said("another user's link"), sudo("test ! -e /etc/new"), startService, countsOn(1)),
	"restore with the journal on its own disk": all(inUse, stopService, sudo("mount -t tmpfs tmpfs /var/lib/muster/journal"),
		refused(restore), said("unmount it"), sudo("umount /var/lib/muster/journal"), restore, countsOn(1)),
	"verify without room or rights": all(inUse, stopService,
		refused(sudo("TMPDIR=/missing runuser -u muster -- muster verify "+data)), said("could not be checked"), said("set TMPDIR"),
		prints("TMPDIR=/tmp runuser -u muster -- muster verify "+data, "intact"), sudo("chown root "+data+"journal/*"),
		refused(sudo("runuser -u muster -- muster verify "+data)), said("could not be checked"), said("chown -R")),
	"move the data": all(inUse, moveData, countsOn(1),
		restore, said("the service uses /srv/muster"), restoreMoved, countsOn(1)),
	"serve as root once": all(inUse, stopService, otherServer(data+" --admin-tls"), use, stopOtherServer,
		setting("admin-tls: true"), startService, sudo("muster certificate renew"), countsOn(2)),
	"SIGHUP": all(inUse, hangUp("muster"), countsOn(1), stopService, refused(sudo("grep level=ERROR /run/muster.log"))),
	"new machine": all(inUse, stopService, on('b'), install(today), carry('a', tuesday), restore, restartService,
		prints("muster status", "its machine-id and board serial changed"),
		keepUUID("SECOND"), revisionFor("--uuid SECOND", 'b'), handOutKey, countsOn(1)),

	"a part of the machine changed": all(selling(today), sudo("mkdir -p /sys/class/net/eth0/device"), activates,
		sudo("echo another >/etc/machine-id"), restartService, keep("NEW", `[0-9A-F-]{36}`, "muster status 2>&1 | grep rebind"),
		setting("rebind: NEW"), restartService, sudo(`muster activate --yes 'LINK' --reason "new hardware"`),
		refused(sudo("muster status 2>&1 | grep -e changed -e suspended")), countsOn(1)),

	"join and recover a cluster": all(inUse, threeNodes, countsOn(1), on('c'), handOutKey, countsOn(2),
		on('a'), stopService, on('b'), stopService, recoverOn('c'), countsOn(3)),
	"promote a standby": all(inUse, withStandby, on('b'), keepUUID("SECOND"), revisionFor("--uuid FIRST --uuid SECOND", 'a'),
		on('b'), setting("binding: key"), restartService, on('a'), clusterSays("node license-b: a setting is not in force"),
		clusterSays("can be promoted"), stopService, on('b'), eventually(sudo("muster cluster promote --yes")),
		handOutKey, countsOn(1)),
	"restore a cluster": all(inUse, clusterBackup, use, refused(restore), said("muster cluster recover"),
		recoverOn('a'), countsOn(1)),

	"activation server: restore": all(selling(today), vendorBackup, vendorRestore, said("systemctl start muster-vendor"),
		hangUp("muster-vendor"), sellsOn),
	"activation server: unreadable backup": all(selling(today), vendorBackup,
		refused(sudo("runuser -u nobody -- muster-vendor restore /backups/activation.db --data /tmp/new")), said("could not be checked")),
	"activation server: new machine": all(selling(today), vendorBackup, on('b'), installVendor(today),
		carry('a', "/backups/activation.db"), carry('a', "/backups/secrets.key"), vendorRestore, sellsOn),
	"activation server: move the data": all(selling(today), sudo(`systemctl stop muster-vendor
		mv /var/lib/muster-vendor /srv/; cd /etc/systemd/system; mkdir muster-vendor.service.d
		grep ^ExecStart muster-vendor.service |
			sed 's|/var/lib|/srv|; a ReadWritePaths=/srv/muster-vendor' >muster-vendor.service.d/data.conf
		systemctl start muster-vendor`), activates, prints("muster-vendor backup moved.db", "backup of /srv/muster-vendor")),
	"activation server: backup while it is stopped": all(selling(today), sudo("systemctl stop muster-vendor"),
		vendorBackup, sudo("systemctl start muster-vendor"), sellsOn),
}

func TestProcedures(t *testing.T) {
	proof.Long(t)
	for name, procedure := range procedures {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			emptyScene(t).take(name, procedure)
		})
	}
}

// TestUpgradeAndBack begins with the last release. A backup by that release stands for the one that a change of the
// format leaves.
func TestUpgradeAndBack(t *testing.T) {
	proof.Long(t)
	releases, err := os.ReadFile("../released/testdata/releases.txt")
	if err != nil {
		t.Fatal(err)
	}
	words := strings.Fields(string(releases))
	old := words[len(words)-1]
	if exec.Command("git", "cat-file", "-e", old).Run() != nil {
		t.Skip("it needs git's history")
	}
	upgrade := all(stopService, replacePrograms(today), startService)
	emptyScene(t).take("the license server", all(on('a'), install(old), firstLicense, sudo("muster backup "+tuesday),
		upgrade, countsOn(0), stopService, replacePrograms(old),
		asPrinted("install/upgrade", "## Roll back", data+"format-4.backup", tuesday), use, nightlyBackup, upgrade, countsOn(1)))

	restartVendor := sudo("systemctl restart muster-vendor")
	emptyScene(t).take("the activation server", all(selling(old), vendorBackup, replacePrograms(today), restartVendor,
		asPrinted("operate/backup", "### Restore the", "systemctl start muster-vendor", ""), replacePrograms(old), restartVendor,
		sudo("muster-vendor entitlement show 1001"), replacePrograms(today), restartVendor, sellsOn))
}

var clusterBackup = all(initCluster, sudo("rm "+tuesday+"; muster backup "+tuesday))

func hangUp(service string) step {
	return all(sudo("systemctl kill -s HUP "+service), eventually(prints("cat /run/"+service+".log", "SIGHUP")))
}

// installVendor stores the passphrase without systemd's encryption.
func installVendor(version string) step {
	return all(unpack(version), asPrinted("sell/activation-server", "As a service",
		"systemd-ask-password -n | systemd-creds encrypt --name=passphrase -", "echo correct horse battery >"))
}

// selling is an activation server that has sold one license.
func selling(version string) step {
	return all(on('a'), installVendor(version), sudo(`muster-vendor product set App
		echo 'Items: [{ItemId: app, Product: App, ChargeWay: scan, Quota: 100}]' >items.yaml
		muster-vendor template set scans --items items.yaml --days 365 --moves 1
		muster-vendor entitlement create --organization 2001 --name Beta --template scans --license 1001`))
}

var (
	vendorBackup  = all(sudo("rm -f /backups/activation.db"), asPrinted("operate/backup", "## Back up the activation server"))
	vendorRestore = asPrinted("operate/backup", "### Restore the activation server")
	sellsOn       = all(activates, vendorBackup)
	// activates activates that license by its link, and uses it.
	activates = all(install(today), keep("LINK", `http\S+$`, "muster-vendor license code 1001"),
		sudo("muster activate --yes 'LINK'"), handOutKey, countsOn(0))
)
