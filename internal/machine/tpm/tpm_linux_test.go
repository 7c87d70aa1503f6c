package tpm

import (
	"net"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/google/go-tpm/tpm2"
	"github.com/google/go-tpm/tpm2/transport/linuxudstpm"

	"muster/internal/testing/proof"
)

// softwareTPM runs Debian's swtpm with the state in a directory, until stop.
func softwareTPM(t *testing.T, state string) (socket string, stop func()) {
	t.Helper()
	path, err := exec.LookPath("swtpm")
	if err != nil {
		t.Skip("needs a software TPM: install the package swtpm")
	}
	socket = filepath.Join(t.TempDir(), "tpm")
	cmd := exec.Command(path, "socket", "--tpm2", "--tpmstate", "dir="+state, "--server", "type=unixio,path="+socket, "--flags", "not-need-init,startup-clear")
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	ended := make(chan error, 1)
	go func() { ended <- cmd.Wait() }()
	stop = func() {
		_ = cmd.Process.Kill() // an error: it has ended
		<-ended
	}
	listens := func() bool { // the socket is there before it listens, so only a connection tells
		conn, err := net.Dial("unix", socket)
		return err == nil && conn.Close() == nil
	}
	if !proof.Eventually(t.Context(), listens) {
		stop()
		t.Fatal("swtpm does not listen")
	}
	return socket, stop
}

// TestKey: the same at every start of one TPM, also after its owner was cleared;
// another TPM has another one. [SRV-2]
func TestKey(t *testing.T) {
	read := func(state string, clear bool) string {
		socket, stop := softwareTPM(t, state)
		defer stop()
		tpm, err := linuxudstpm.Open(socket)
		if err != nil {
			t.Fatal(err)
		}
		defer tpm.Close()
		if clear {
			if _, err := (tpm2.Clear{AuthHandle: tpm2.TPMRHLockout}).Execute(tpm); err != nil {
				t.Fatal(err)
			}
		}
		key, err := Key(tpm)
		if err != nil {
			t.Fatal(err)
		}
		return key
	}
	here, there := t.TempDir(), t.TempDir()
	key := read(here, false)
	if again := read(here, true); again != key || len(key) != 130 {
		t.Errorf("the key is %s, then %s", key, again)
	}
	if read(there, false) == key {
		t.Error("two TPMs have one key")
	}
}
