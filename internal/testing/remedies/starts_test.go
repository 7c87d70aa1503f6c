package remedies

// Refusals of an installed service to start, and of the commands beside it.

const data = "/var/lib/muster/"

var startRows = []row{{
	name: "wrong setting", start: "expected a port from 1 to 65535", given: setting(`listen: ":70000"`),
	manual: remedies{"correct the setting": withoutSetting("listen")},
}, {
	name: "missing vendor key", start: "no such file; the vendor ships it as NAME.pub",
	given:  all(sudo("install -m 0644 acme.key.pub /etc/muster/"), setting("vendor-key: /etc/muster/acme.pub")),
	manual: remedies{"correct the path": sudo("sed -i s/acme.pub/acme.key.pub/ /etc/muster/muster.yaml")},
}, {
	name: "second server", start: "the data directory is in use by another muster process", given: otherServer(data),
	advice: remedies{"stop it": stopOtherServer},
}, {
	name: "taken port", start: "address already in use", given: otherServer("other"),
	advice: remedies{"stop that": stopOtherServer},
}, {
	name: "foreign address", start: "this machine does not have that address", given: setting("listen: 192.0.2.9:4808"),
	advice: remedies{"leave out the host": all(withoutSetting("listen"), setting(`listen: ":4808"`))},
}, {
	name: "root's directory", start: "permission denied", given: sudo("chown -R root " + data),
	advice: remedies{"chown": runAsTold("chown")},
}, {
	name: "root's journal", start: "permission denied", given: sudo("chown root " + data + "journal/*"),
	advice: remedies{"chown": runAsTold("chown")},
}, {
	name: "root's state", start: "permission denied", given: sudo("find " + data + "state -type f -exec chown root {} +"),
	advice: remedies{"chown": runAsTold("chown")},
}, {
	name: "low port", start: "permission denied", given: setting(`http: ":80"`),
	advice: remedies{"add the lines": dropInAsTold},
}, {
	name: "readable directory", start: "other users of this machine can read it",
	given:  sudo("chown -R root " + data + "; chmod -R a+rwX " + data),
	advice: remedies{"chown": runAsTold("chown")},
}, {
	name: "data outside the sandbox", start: "read-only file system",
	given:  all(sudo("mv "+data+" /srv/"), withoutSetting("data"), setting("data: /srv/muster")),
	advice: remedies{"add ReadWritePaths": dropInAsTold},
}, {
	name: "foreign directory", start: "it is not a muster data directory",
	given:  sudo("rm -r " + data + "*; touch " + data + "notes"),
	advice: remedies{"name an empty or new one": all(withoutSetting("data"), setting("data: "+data+"new"))},
	then:   beginsAnew,
}, {
	name: "replaced inner directory", start: "a restore into",
	given:  all(restoreInside, restore, stopService, withoutSetting("data"), setting("data: "+data+"restored")),
	manual: remedies{"set `data` to that directory": all(withoutSetting("data"), setting("data: "+data))},
}, {
	name: "unfinished restore", start: "a restore is not finished",
	given: sudo("muster restore " + tuesday + " --data checked; install -d " + data + ".muster-restoring; mv checked " + data +
		".muster-restoring/; chown -R muster " + data + ".muster-restoring/checked"),
	advice: remedies{"remove the cause": sudo("chown muster " + data + ".muster-restoring")},
}, {
	name: "cluster's backup", start: "and not which node it is", given: all(startService, clusterBackup, refused(restore)),
	advice: remedies{"muster cluster recover": recoverOn('a')},
}, {
	name: "damaged journal", start: "journal damaged", given: sudo("truncate -s 700 " + data + "journal/*.log"),
	manual: remedies{"restore a backup": restore},
}, {
	name: "full disk at the start", start: "no space left on device",
	given: sudo("mv " + data + " /srv/; mkdir " + data + "; mount -t tmpfs -o size=600m tmpfs " + data +
		"; cp -a /srv/muster/. " + data + "; cat /dev/zero >" + data + "filler || true"),
	manual: remedies{"free some space": sudo("rm " + data + "filler")},
}, {
	name: "upgrade without room", start: "the upgrade's backup failed",
	given: sudo("mv " + data + " /srv/; mkdir " + data + "; mount -t tmpfs -o size=600m tmpfs " + data +
		"; cp -a /srv/muster/. " + data + "; sed -i s/17/12/ " + data + "FORMAT; fallocate -l 500m " + data + "filler"),
	advice: remedies{
		"free space": sudo("rm " + data + "filler"),
		"set upgrade-backup to false": all(setting("upgrade-backup: false"), startService,
			sudo("rm "+data+"filler"), stopService),
	},
}, {
	name: "lost identity", start: "restore it from a backup",
	given:  all(startService, use, stopService, sudo("rm "+data+"identity.json")),
	manual: remedies{identityBack: sudo("muster restore " + tuesday + " --data spare; " + identityBack)},
	then:   all(startService, countsOn(2)),
}, {
	name: "damaged ticket keys", start: "remove the file to make new ones",
	given:  sudo("echo { >" + data + "ticket-keys.json"),
	advice: remedies{"remove the file": sudo("rm " + data + "ticket-keys.json")},
}, {
	name: "lost journal", start: "its journal is missing", given: sudo("rm -r " + data + "journal"),
	advice: remedies{"restore a backup": restore, "go on at zero": all(runAsTold("muster recover"), importAgain)},
	manual: remedies{"muster recover --accept-loss": all(sudo("muster recover --accept-loss"), importAgain)},
}, {
	name: "new server with few ids", start: "hardware binding needs", given: sudo("rm -r " + data + " /sys/class/dmi"),
	advice: remedies{"binding: key": setting("binding: key")}, then: beginsAnew,
}, {
	name: "old server with few ids", start: "hardware binding needs", given: sudo("mv /sys/class/dmi /sys/"),
	advice: remedies{"a machine that shows them": sudo("mv /sys/dmi /sys/class/")},
}, {
	name: "root's certificate", start: "files in PEM form that belong together",
	given: all(sudo("cd /etc/muster; openssl req -x509 -newkey ed25519 -nodes -subj /CN=x -keyout privkey.pem -out fullchain.pem"),
		setting("admin-cert: /etc/muster/fullchain.pem"), setting("admin-key: /etc/muster/privkey.pem")),
	manual: remedies{"that the server's user can read": sudo("chown muster /etc/muster/*.pem")},
}, {
	name: "few open files", start: "the limit of open files is too low", given: dropIn("LimitNOFILE=16"),
	manual: remedies{"raise `LimitNOFILE`": dropIn("LimitNOFILE=4096")},
}, {
	name: "command without sudo", installed: true, try: withoutSudo("muster status"),
	advice: remedies{"run this with sudo": sudo("muster status")}, then: countsOn(1),
}, {
	name: "command for a stopped service", installed: true, given: all(moveData, stopService), try: nightlyBackup,
	advice: remedies{"the service does not run": startService},
}, {
	name: "portal on port 443", installed: true, try: sudo("muster portal open licenses.example.com:443"),
	advice: remedies{"add the lines": all(dropInAsTold, restartService)},
}}

// startsElsewhere are the lines of "The server does not start" without a row, and where they are tested.
var startsElsewhere = map[string]string{
	"start the version that wrote it":              "TestUpgradeAndBack",
	"this data directory wakes on another machine": "TestProcedures",
	"or newer on all nodes":                        "TestNoStartBesideAnOlderLeader",
	"is a copy of its data directory":              "TestOnlyMembersTakePart",
	"bound to the machine's TPM":                   "package storage; the remedy needs a machine with a TPM",
}

const identityBack = "install -o muster -m 0600 spare/identity.json " + data

var (
	beginsAnew      = all(startService, sudo("rm acme.*"), firstLicense, countsOn(0))
	importAgain     = all(startService, sudo("muster vendor-key add acme.key.pub; muster import acme.lic"), handOutKey, use)
	stopOtherServer = sudo("kill $(<other.pid); flock other.log true")
)

// otherServer is one that root has started by hand.
func otherServer(data string) step {
	return all(sudo("{ flock 1; muster serve --data "+data+" & echo $! >other.pid; } >other.log 2>&1"),
		eventually(sudo("grep -x ready other.log")))
}
