package systemd

import (
	"context"
	"log/slog"
	"os"
	"os/signal"
	"syscall"
)

// HandleHangup keeps SIGHUP from killing a server. In a terminal, the signal means that the terminal was closed: the
// returned context then ends, for a clean stop. A service gets it from hooks that expect a reload, and goes on.
func HandleHangup(ctx context.Context, log *slog.Logger) (context.Context, context.CancelFunc) {
	if hasTerminal() && !signal.Ignored(syscall.SIGHUP) { // nohup ignores it
		return signal.NotifyContext(ctx, syscall.SIGHUP)
	}
	hangups := make(chan os.Signal, 1)
	signal.Notify(hangups, syscall.SIGHUP)
	go func() {
		for range hangups {
			log.Info("SIGHUP changes nothing: changed certificates are read by themselves, changed settings need a restart")
		}
	}()
	return ctx, func() {
		signal.Stop(hangups)
		close(hangups)
	}
}

// hasTerminal says whether the process has a controlling terminal: see tty(4).
func hasTerminal() bool {
	tty, err := os.Open("/dev/tty")
	if err != nil {
		return false
	}
	tty.Close()
	return true
}
