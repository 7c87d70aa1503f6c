package systemd

import (
	"log/slog"
	"os"
	"os/exec"
	"os/signal"
	"syscall"
	"testing"

	"muster/internal/testing/proof"
)

// A service's SIGHUP is tested in internal/testing/remedies.
func TestHangupStopsServerInTerminal(t *testing.T) {
	if os.Getenv("IN_TERMINAL") != "" {
		ctx, stop := HandleHangup(t.Context(), slog.New(slog.DiscardHandler))
		defer stop()
		syscall.Kill(os.Getpid(), syscall.SIGHUP)
		proof.Until(t, "the server stops", func() bool { return ctx.Err() != nil })
		return
	}
	signal.Notify(make(chan os.Signal, 1), syscall.SIGHUP) // under nohup, the child would inherit an ignored signal
	defer signal.Reset(syscall.SIGHUP)
	_, terminal := proof.Terminal(t)
	child := exec.Command(os.Args[0], "-test.run=^"+t.Name()+"$")
	child.Stdin, child.Env = terminal, append(os.Environ(), "IN_TERMINAL=yes")
	child.SysProcAttr = &syscall.SysProcAttr{Setsid: true, Setctty: true}
	if out, err := child.CombinedOutput(); err != nil {
		t.Errorf("%v\n%s", err, out)
	}
}
