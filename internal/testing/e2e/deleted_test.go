package e2e

import (
	"context"
	"errors"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"muster/admin"
	"muster/bench"
	"muster/client"
	"muster/internal/freeport"
	"muster/internal/testing/proof"
	"muster/internal/testing/traces"
)

// What is called deleted is gone from the data directory and from the next backup. [OPS-7]

func (c *cli) wantTraces(want bool, texts ...string) {
	c.t.Helper()
	backup := filepath.Join(c.t.TempDir(), "backup")
	c.ok(words("backup " + backup))
	inBackup, inFiles := traces.In(c.t, []byte(readFile(c.t, backup)), texts...), traces.InDir(c.t, c.config.Data, texts...)
	if want && len(inBackup) != len(texts) || !want && len(inBackup)+len(inFiles) > 0 {
		c.t.Errorf("the backup has %q and the files %q; want %q in them: %v", inBackup, inFiles, texts, want)
	}
}

func TestDeletedIsGone(t *testing.T) {
	proof.Slow(t)
	for name, deletion := range map[string]func(c *cli, device string){
		"labels off": func(c *cli, _ string) { c.ok(words("project edit 2001-100001 --device-labels=false")) },
		"removal":    func(c *cli, device string) { c.ok(words("device remove " + device)) },
	} {
		t.Run(name, func(t *testing.T) {
			c := newCLI(t)
			c.ok(words("import " + c.file + " --device-labels"))
			c.ok(words("project edit 2001-100001 --items 1001/seats"))
			device, err := client.New(client.Options{LicenseKey: c.keyOf("2001-100001").String(), Vendor: c.ring, Label: "zenobia"})
			must(t, err)
			defer device.Close()
			for range 2 { // the first answer asks for the label
				_, err = device.CheckIn(t.Context(), client.Use{Product: "DBR"})
				must(t, err)
			}
			must(t, device.Release(t.Context()))
			c.wantTraces(true, "zenobia")
			deletion(c, answer[admin.DevicePage](c, "device list").Devices[0].UUID.String())
			c.wantTraces(false, "zenobia")
		})
	}
}

func TestRemovedSecretsAreGone(t *testing.T) {
	proof.Slow(t)
	c := newCLI(t)
	call := func(method, path string, in any) { must(t, c.root().call(t.Context(), method, path, in, nil)) }
	plantSecrets(t, c.root(), "alerts/mail", "alerts/webhook")
	call("PUT", "sign-on", map[string]any{
		"issuer": "http://127.0.0.1:1", "clientId": "muster", "admins": []string{"a"}, "secret": "SecretOfSignOn",
	})
	c.wantTraces(true, "secretofmail", "secretofwebhook", "secretofsignon")
	call("DELETE", "alerts/mail", nil)
	call("PUT", "alerts/webhook", map[string]string{"url": "http://127.0.0.1:1/", "secret": "another one of 16 letters"})
	c.wantTraces(false, "secretofmail", "secretofwebhook", "secretofpath")
	call("DELETE", "sign-on", nil)
	c.wantTraces(false, "secretofsignon")
}

func TestErasureReachesRefusals(t *testing.T) { // [SALE-7]
	proof.Slow(t)
	c := newCLI(t)
	c.ok(words("import " + c.file))
	refuse := func() {
		device := c.client(c.keyOf("2001-100001").String(), client.State{})
		if _, err := device.CheckIn(t.Context(), client.Use{Product: "zenobia-thesis"}); err == nil {
			t.Fatal("an unknown product is served")
		}
	}
	refuse()
	c.wantTraces(true, "zenobia")
	must(t, c.root().call(t.Context(), "POST", "projects/2001-100001/erase", struct{}{}, nil))
	refuse()
	c.wantTraces(false, "zenobia")
	if refused := answer[admin.RefusedDevices](c, "device refused").Devices; len(refused) != 2 {
		t.Errorf("%d refused devices are listed, want 2", len(refused))
	}
}

// useRow is how the journal and the table begin a device's row of use: its UUID, then item and project.
func useRow(uuid [16]byte) string { return strings.ToLower(string(uuid[:])) + "\x01\x00\x01\x00" }

// A node that was off, and the witness, delete the use by device too, although the cluster is idle.
func TestUseByDeviceLeavesEveryNode(t *testing.T) {
	proof.Long(t)
	ctx, cancel := context.WithTimeout(t.Context(), 4*time.Minute)
	defer cancel()
	o := crashServer(t, t.TempDir())
	o.Items = o.Items[1:] // the scans
	c, err := bench.StartCluster(ctx, o, 1)
	must(t, err)
	defer c.Kill()
	must(t, c.Join(ctx))
	dirs := []string{c.Servers[0].DataDir(), c.Servers[1].DataDir(), addWitness(ctx, t, c)}
	must(t, c.Until(ctx, func(s *bench.ClusterStatus) bool { return s.Survives != nil && *s.Survives == 1 }))
	must(t, c.TakeKey(ctx))
	uuid := [16]byte([]byte("zenobia's device"))
	device, err := client.New(client.Options{LicenseKey: c.Servers[0].Key, Vendor: c.Servers[0].Ring(), State: client.State{UUID: uuid}})
	must(t, err)
	defer device.Close()
	_, err = device.CheckIn(ctx, client.Use{Product: bench.Product})
	must(t, errors.Join(err, device.Report(ctx, client.Count{Module: "QR", Count: 3})))
	has := func(dir string) bool { return traces.InDir(t, dir, useRow(uuid)) != nil }
	proof.Until(t, "all nodes have the row", func() bool { return has(dirs[0]) && has(dirs[1]) && has(dirs[2]) })
	leader := c.Leader(ctx)
	must(t, c.Servers[1-leader].Stop(time.Minute))
	_, err = c.Servers[leader].Send(ctx, "PUT", "/api/v1/server/device-use", "application/json", []byte(`{"enabled": false}`))
	must(t, err)
	backup, err := c.Servers[leader].Call(ctx, "GET", "/api/v1/backup", nil)
	must(t, err)
	if traces.In(t, backup, useRow(uuid)) != nil {
		t.Error("the next backup has the row")
	}
	must(t, c.Restart(1-leader))
	proof.Until(t, "no node has the row", func() bool { return !slices.ContainsFunc(dirs, has) })
}

// addWitness returns the data directory of a new witness.
func addWitness(ctx context.Context, t *testing.T, c *bench.Cluster) string {
	var invited admin.Invitation
	must(t, c.Servers[0].Admin().Call(ctx, "POST", "/api/v1/cluster/invitations", nil, &invited))
	dir, address := filepath.Join(t.TempDir(), "witness"), freeport.Must(t)
	join := exec.Command(built(t), "cluster", "join", "--witness", "--data", dir, "--name", "w", "--address", address,
		"--listen", address, invited.Invitation)
	if out, err := join.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	witness, err := bench.StartChild(exec.Command(built(t), "serve", "--data", dir), -1, func(line string) bool { return line == "ready" })
	must(t, err)
	t.Cleanup(witness.Kill)
	return dir
}
