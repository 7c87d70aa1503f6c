// Package systemd is a server's side of its service manager: it reports readiness, and handles SIGHUP.
package systemd

import (
	"errors"
	"net"
	"os"
	"strings"
)

// Ready says that the server serves, so that what starts after it finds it ready. Without a
// service manager it does nothing (sd_notify(3)).
func Ready() error {
	address := os.Getenv("NOTIFY_SOCKET")
	if address == "" {
		return nil
	}
	if name, abstract := strings.CutPrefix(address, "@"); abstract {
		address = "\x00" + name
	}
	c, err := net.Dial("unixgram", address)
	if err != nil {
		return err
	}
	_, err = c.Write([]byte("READY=1"))
	return errors.Join(err, c.Close())
}
