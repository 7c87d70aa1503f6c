package backups

import (
	"os"
	"os/exec"
	"strings"
	"testing"

	"muster/internal/files"
)

// sandbox makes the mounts that systemd makes for PrivateTmp, ProtectHome, ProtectSystem and BindPaths. The test then
// runs in it without capabilities, as the service does.
const sandbox = `cd "$SANDBOX"
mkdir -p tmp home mnt disk tmpfiles systemd-private-1-muster.service-A/tmp/bound systemd/inaccessible/dir
chmod 0 systemd/inaccessible/dir
mount --bind systemd-private-1-muster.service-A/tmp tmp
mount --bind disk tmp/bound
mount --bind systemd/inaccessible/dir home
mount -t tmpfs -o ro none mnt
ln -s tmp to-tmp
ln -s home/ann to-home
exec setpriv --bounding-set=-all "$0" -test.run '^TestSandbox$'`

func TestSandbox(t *testing.T) {
	root := os.Getenv("SANDBOX")
	if root == "" {
		runInSandbox(t)
		return
	}
	t.Setenv("INVOCATION_ID", "1")
	for path, want := range map[string]string{"/home/ann": "ProtectHome", "/mnt/data": "ReadWritePaths=-"} {
		if err := files.ExplainSandbox(root+path, os.Mkdir(root+path, 0o700)); !strings.Contains(err.Error(), want) {
			t.Errorf("the data directory %s: %v, want %q", path, err, want)
		}
	}
	for path, want := range map[string]string{
		"tmp/backups": "PrivateTmp", "to-tmp/backups": "PrivateTmp", "home/ann": "ProtectHome", "to-home": "ProtectHome",
		"mnt/nas": "ReadWritePaths=-" + root + "/mnt/nas ", "tmp/bound/backups": "", "tmpfiles": "",
	} {
		f := &Folder{Path: root + "/" + path, Server: "AB12"}
		_, err := f.Write(t.Context(), monday, true, content)
		if (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
			t.Errorf("a backup into %s: %v, want %q", path, err, want)
		}
		if _, err := f.List(); want == "ProtectHome" && (err == nil || !strings.Contains(err.Error(), want)) {
			t.Errorf("the list of %s: %v, want %q", path, err, want)
		}
	}
}

func runInSandbox(t *testing.T) {
	unshare := []string{"--map-root-user", "--mount", "sh", "-ec"}
	if err := exec.Command("unshare", append(unshare, "setpriv --bounding-set=-all true")...).Run(); err != nil {
		t.Skip("it needs unshare, setpriv and user namespaces:", err)
	}
	c := exec.Command("unshare", append(unshare, sandbox, os.Args[0])...)
	c.Env = append(os.Environ(), "SANDBOX="+t.TempDir())
	if out, err := c.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
}
