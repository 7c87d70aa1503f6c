//go:build unix

package e2e

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"muster/internal/freeport"
	"muster/internal/testing/proof"
)

// Both servers start, change their state and stop, although the reader of their output has ended or stalls.
func TestReaderOfTheLog(t *testing.T) {
	proof.Slow(t)
	servers := map[string]struct{ program, serve, change string }{
		"license server": {
			built(t), "--binding key --log-level debug --admin 127.0.0.1:0 --listen ", "token create --name a --scope read",
		},
		"activation server": {
			builtVendor(t), "--vendor Acme --passphrase-file passphrase --customers 127.0.0.1:0 --listen ",
			"token create --name a --role auditor",
		},
	}
	readers := map[string]func(t *testing.T, reader, writer *os.File){
		"ended": func(t *testing.T, reader, _ *os.File) { must(t, reader.Close()) },
		"stalled": func(t *testing.T, _, writer *os.File) {
			must(t, writer.SetWriteDeadline(time.Now().Add(100*time.Millisecond)))
			_, _ = writer.Write(make([]byte, 4<<20)) // fills the pipe
		},
	}
	for name, server := range servers {
		for how, hinder := range readers {
			t.Run(name+", "+how, func(t *testing.T) {
				t.Parallel()
				ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
				defer cancel()
				dir := t.TempDir()
				must(t, os.WriteFile(filepath.Join(dir, "passphrase"), []byte("a long passphrase\n"), 0o600))
				command := func(args string) *exec.Cmd {
					c := exec.CommandContext(ctx, server.program, words(args+" --data data")...)
					c.Dir = dir
					return c
				}
				reader, writer, err := os.Pipe()
				must(t, err)
				defer reader.Close()
				defer writer.Close()
				hinder(t, reader, writer)
				serve := command("serve " + server.serve + freeport.Must(t))
				serve.Stdout, serve.Stderr = writer, writer
				must(t, serve.Start())
				proof.Until(t, "a change succeeds", func() bool { return command(server.change).Run() == nil })
				must(t, serve.Process.Signal(syscall.SIGTERM))
				must(t, serve.Wait())
			})
		}
	}
}
