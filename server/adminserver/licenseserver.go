package adminserver

import (
	"context"
	"crypto/ed25519"
	"errors"
	"fmt"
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
	if !s.serving.Load() {
		return false
	}
	stats := s.server.Decider.Stats
	return stats.FailedPasses.Load() > 0 || stats.Held.Load() && !s.DiskLow()
}

func (s licenseServer) DerivePassword(text string) string {
	return s.server.Identity.DerivePassword(text)
}

func (s licenseServer) PurgedThrough() uint64 { return s.server.Store.PurgedThrough() }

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
