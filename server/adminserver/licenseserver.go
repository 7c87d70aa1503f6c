package adminserver

import (
	"context"
	"crypto/ed25519"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"strings"
	"time"

	"muster/admin"
	"muster/engine"
	"muster/engine/catalog"
	"muster/engine/decider"
	"muster/license"
)

// licenseServer is the server as the admin API knows it: it implements [admin.LicenseServer], where its methods are
// described.
type licenseServer struct{ *Server }

func (s licenseServer) Do(ctx context.Context, f func(*engine.Core) error) error {
	if !s.serving.Load() {
		return admin.ErrUnavailable
	}
	err := s.server.Decider.Do(ctx, f)
	if errors.Is(err, decider.ErrStopping) || errors.Is(err, engine.ErrFollows) {
		return fmt.Errorf("%w: %w", admin.ErrUnavailable, err)
	}
	return err
}

func (s licenseServer) Catalog() *catalog.Catalog {
	if s.serving.Load() {
		return s.server.Store.Core.Catalog()
	}
	return nil
}

func (s licenseServer) Tallies(visit func(uint32, engine.Code, uint64)) {
	if s.serving.Load() {
		s.server.Store.Core.Tallies(visit)
	}
}

func (s licenseServer) Condition() admin.Condition { return s.condition() }

func (s licenseServer) DiskLow() bool { return s.server.Disk.Low.Load() }

func (s licenseServer) CheckpointFails() bool {
	return s.serving.Load() && s.server.Decider.Stats.FailedPasses.Load() > 0
}

func (s licenseServer) Backup(w io.Writer) error {
	if !s.awaitPurge() {
		s.server.Log.Warn("this backup may contain data that was deleted shortly before; take another one later")
	}
	return s.server.Dir.Backup(w, s.server.Store, time.Now(), s.between)
}

// purgeWait is how long a backup waits for deleted data to leave the files. Clients wait a minute for the first byte.
const purgeWait = 45 * time.Second

// awaitPurge reports whether the files are free of deleted data [OPS-7]. It does not wait for a purge that can't go on.
func (s licenseServer) awaitPurge() bool {
	erasure, until := s.server.Decider.Stats.Erasure.Load(), time.Now().Add(purgeWait)
	for !s.Purged(erasure) && s.condition().State != admin.StateNotServing && time.Now().Before(until) {
		time.Sleep(100 * time.Millisecond)
	}
	return s.Purged(erasure)
}

func (s licenseServer) FirstPassword(project string) string {
	return s.server.Identity.FirstPassword(project)
}

func (s licenseServer) Purged(erasure uint64) bool { return s.server.Store.Purged(erasure) }

// between runs f while nothing is written to the journal.
func (s licenseServer) between(f func()) error {
	if r := s.config.Replica; r != nil {
		return r.Between(f)
	}
	return s.server.Decider.Do(context.Background(), func(*engine.Core) error {
		f()
		return nil
	})
}

func (s licenseServer) Now() int64 { return s.server.Clock.Now() }

func (s licenseServer) ClockOffset() time.Duration { return s.server.Clock.Offset() }

func (s licenseServer) ClockCorrection() time.Duration { return s.server.Clock.Correction() }

func (s licenseServer) AcceptClock() int64 { return s.server.Clock.Accept() }

func (s licenseServer) Sign(message []byte) []byte {
	return ed25519.Sign(s.server.Identity.SigningKey, message)
}

func (s licenseServer) RotateTickets(endSessions bool) (epoch uint32, err error) {
	return s.server.Tickets.Rotate(s.server.Now(), endSessions)
}

func (s licenseServer) DeviceAddr() string { return s.server.Port.Addr().String() }

func (s licenseServer) DeviceURL() string {
	if s.server.HTTP == nil {
		return ""
	}
	return s.server.HTTP.URL()
}

func (s licenseServer) NodeAddrs() []license.Address { return s.config.Replica.DeviceAddresses() }

func (s licenseServer) SetupCode() string {
	code, _ := os.ReadFile(s.server.Path(SetupFile)) // gone: used up
	return strings.TrimSpace(string(code))
}

func (s licenseServer) SetupDone() error { return os.Remove(s.server.Path(SetupFile)) }

func (s licenseServer) Leader() http.RoundTripper { return s.config.Replica.ToLeader() }
