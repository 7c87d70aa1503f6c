// Package parts has what a license server consists of, alone or in a cluster: its replica and its
// admin plane work with them while it runs.
package parts

import (
	"crypto/tls"
	"log/slog"
	"path/filepath"
	"sync/atomic"
	"time"

	"muster/engine/decider"
	"muster/engine/front"
	"muster/engine/session"
	"muster/internal/notices"
	"muster/internal/problems"
	"muster/license/ledger"
	"muster/storage"
)

// Parts are those of one license server, in the order in which a start makes them.
type Parts struct {
	Data     string // the data directory's path
	Started  time.Time
	Log      *slog.Logger
	Notices  *notices.Log
	Problems problems.Board // of this process, its machine and its licenses
	Clock    *decider.Clock
	Dir      *storage.Dir
	Identity *storage.Identity
	Disk     Disk

	AdminFiles int // open files for the connections of the admin plane, at most AdminFilesMax

	Tickets *session.TicketKeys
	Service *session.Service // of the device port
	Port    *front.Port
	HTTP    *front.HTTP   // nil without one
	Secure  []*tls.Config // of the HTTP ports under TLS

	Store   *storage.Store // nil until the state is recovered, like Decider
	Decider *decider.Decider

	Purging    atomic.Bool // erased data leaves the files once further entries come
	PurgeFails atomic.Bool // it stays until the operator acts
}

// Disk is how much room there is for the data directory.
type Disk struct {
	Free atomic.Uint64 // bytes
	Low  atomic.Bool   // too little to serve devices
}

// Now is the time that everything is decided by.
func (p *Parts) Now() time.Time { return time.Unix(0, p.Clock.Now()) }

// Path is that of a file in the data directory.
func (p *Parts) Path(name string) string { return filepath.Join(p.Data, name) }

// Restores are the backups that the data directory was made of, and the losses that were accepted: the audit and
// the ledger know of them, since a device may know more than the server does.
func (p *Parts) Restores() (list []ledger.Restore) {
	for _, r := range p.Identity.Restores {
		list = append(list, ledger.Restore(r))
	}
	for _, at := range p.Identity.Losses {
		list = append(list, ledger.Restore{Time: at})
	}
	return list
}

// Bounds of the connections to the ports of the admin plane.
const (
	AdminConnectionsMax   = 256
	RemoteConnectionsMax  = 64 // of the port that "muster portal open" opens
	MetricsConnectionsMax = 32

	AdminFilesMax = AdminConnectionsMax + RemoteConnectionsMax + MetricsConnectionsMax
)

// WithinFiles scales one of these bounds down to the limit of open files.
func (p *Parts) WithinFiles(connections int) int { return connections * p.AdminFiles / AdminFilesMax }

// CloseTimeout bounds how long requests of the admin API, and then answers to
// devices, may take to end at a stop.
const CloseTimeout = 5 * time.Second

// BrokenError is what a server ends with because its disk or state failed: unacknowledged changes
// may be lost, acknowledged ones are safe.
type BrokenError struct{ Cause error }

func (e BrokenError) Error() string { return e.Cause.Error() }

// Unwrap is the cause.
func (e BrokenError) Unwrap() error { return e.Cause }
