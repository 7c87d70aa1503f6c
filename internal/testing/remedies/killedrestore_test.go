package remedies

import (
	"strings"
	"testing"

	"muster/internal/testing/proof"
)

// killedAtEachState restores over the content of a mount point, and kills the restore at the first rename of each
// state in package inplace, whose own test has all the other renames. renamed names the files of those up to the
// directory's mark. After each kill the service starts, and check prints "old" or "restored".
func killedAtEachState(service, backup, renamed, check string) step {
	return all(sudo(strings.NewReplacer("SERVICE", service, "BACKUP", backup, "RENAMED", renamed, "CHECK", check).Replace(`
		dir=/var/lib/SERVICE
		systemctl stop SERVICE; cp -a $dir old; mount --bind $dir $dir
		for renamed in RENAMED arriving $dir/.muster-restoring/arriving $dir/before-restore; do
			systemctl stop SERVICE; find $dir -mindepth 1 -delete; cp -a old/. $dir
			if strace -f -o /dev/null -P $renamed -e trace=renameat -e inject=renameat:signal=KILL \
				SERVICE restore BACKUP --replace --data $dir; then exit 1; fi
			systemctl start SERVICE
			CHECK >>outcomes
		done`)),
		prints("xargs <outcomes", "^(old )+restored restored restored restored"))
}

// TestKilledRestoreOnMountPoint mounts a folder of the same disk, which only the table of mounts shows. [OPS-5]
func TestKilledRestoreOnMountPoint(t *testing.T) {
	proof.Long(t)
	t.Run("license server", func(t *testing.T) {
		t.Parallel()
		emptyScene(t).take("kills", all(inUse, use, killedAtEachState("muster", tuesday,
			"$dir/.muster-restoring/unpacked/identity.json.new unpacked FORMAT",
			`muster item list | sed -nE 's/.* 2 .*/old/p; s/.* 1 .*/restored/p'`), countsOn(1)))
	})
	t.Run("activation server", func(t *testing.T) {
		t.Parallel()
		emptyScene(t).take("kills", all(selling(today), vendorBackup, sudo("muster-vendor customer set 2001 --name Later"),
			killedAtEachState("muster-vendor", "/backups/activation.db", "unpacked activation.db",
				`muster-vendor customer list | sed -n 's/.*Later.*/old/p; s/.*Beta.*/restored/p'`), sellsOn))
	})
}
