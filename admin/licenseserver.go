package admin

import (
	"io"
	"net/http"
	"time"

	"muster/admin/objects"
	"muster/engine"
	"muster/engine/catalog"
	"muster/license"
)

// LicenseServer is what the API is over. It may be asked at any time, also while it starts and stops.
type LicenseServer interface {
	objects.Decider // this package calls it through [shared.Do]

	// Catalog is that of the last durable batch, nil before the state is recovered.
	Catalog() *catalog.Catalog
	// Tallies counts decisions for metrics, as [engine.Core.Tallies] does. It is called only while there is a catalog.
	Tallies(visit func(project uint32, code engine.Code, n uint64))
	// Condition says whether devices are served, and if not, why.
	Condition() Condition
	DiskLow() bool         // the disk is nearly full, so devices are not served
	CheckpointFails() bool // the last checkpoint could not be written
	// Backup writes a backup of all that there is.
	Backup(w io.Writer) error

	Now() int64 // the time that everything is decided by, unix nanoseconds
	// ClockOffset is how much the machine's clock is ahead of Now while it jumped and is not followed, else 0.
	ClockOffset() time.Duration
	// AcceptClock follows it from now on and returns what it says, in unix nanoseconds.
	AcceptClock() int64

	// Sign signs a message with the server's signing key.
	Sign(message []byte) []byte
	// RotateTickets makes a new ticket key at once and returns its number; with endSessions the older keys are
	// forgotten.
	RotateTickets(endSessions bool) (epoch uint32, err error)

	DeviceAddr() string           // host:port where devices are served (TCP); "" before the port is open
	DeviceURL() string            // where they post, "http://host:port"; "" without a port for HTTP
	NodeAddrs() []license.Address // where the nodes of a cluster serve devices; none for a single server

	SetupCode() string // the one-time code, "" when it is used up [OPS-2]
	SetupDone() error  // uses it up

	// Leader is how requests reach the node that makes changes; nil while this one does, and for a single server.
	Leader() http.RoundTripper
}

// ErrUnavailable is what [LicenseServer] returns while the server starts or stops; callers get 503.
var ErrUnavailable = objects.ErrUnavailable

// Condition says whether a server serves devices, and why not. One place decides it, and all others show
// it.
type Condition struct {
	State string
	Text  string // a sentence without its stop
}

// States of a server.
const (
	StateStarting   = "starting"
	StateServing    = "serving"
	StateNotServing = "not serving"
	StateFollowing  = "following" // another node of the cluster serves
)
