// Package systemd is a server's side of its service manager: it reports readiness, and handles SIGHUP.
package systemd

import "github.com/coreos/go-systemd/v22/daemon"

// Ready says that the server serves, so that what starts after it finds it ready. Without a
// service manager it does nothing (sd_notify(3)).
func Ready() error {
	_, err := daemon.SdNotify(false, daemon.SdNotifyReady)
	return err
}
