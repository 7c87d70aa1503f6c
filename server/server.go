package server

import (
	"context"
	"crypto/ed25519"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"time"

	"muster/admin"
	"muster/engine"
	"muster/engine/decider"
	"muster/engine/front"
	"muster/engine/session"
	"muster/internal/build"
	"muster/internal/notices"
	"muster/internal/problems"
	"muster/server/adminserver"
	"muster/server/parts"
	"muster/server/replica"
	"muster/storage"
	"muster/storage/cluster"
)

// Server is one license server: a data directory, the decider over it, a device port
// and the admin plane.
type Server struct {
	parts.Parts
	Replica *replica.Replica    // its part in a cluster; nil: a single server
	Plane   *adminserver.Server // nil until the device port is open
	// Fingerprint is that of the admin API's certificate, "" without TLS.
	Fingerprint string
	Fresh       bool // the data directory was made by this start

	config    Config
	watching  watching
	refused   refusals
	decisions *decisionLog
	failed    chan error // the server can't go on
	again     chan error // it has to start again, see RestartError

	storedCorrection time.Duration // see clock.go
}

// Open brings a server up; when it returns, devices are served. Call Run, and
// Close when that has returned without an error.
func Open(config Config) (*Server, error) {
	s, err := Listen(config)
	if err != nil {
		return nil, err
	}
	if err := s.Recover(); err != nil {
		s.abandon()
		return nil, err
	}
	return s, nil
}

// Listen does the first half of Open: the ports are open, and devices are
// answered 100 until [Server.Recover].
func Listen(config Config) (*Server, error) {
	config = config.withDefaults()
	s := &Server{config: config, failed: make(chan error, 1), again: make(chan error, 4)}
	s.Data, s.Log, s.Notices = config.Data, config.Log, notices.New(config.Log)
	s.Clock = decider.NewClock(config.Now, config.Boot, config.Log)
	s.Started, s.decisions = s.Now(), newDecisionLog(config.Log)
	if err := s.listen(); err != nil {
		s.abandon()
		config.AdminPorts.Close()
		return nil, err
	}
	return s, nil
}

func (s *Server) listen() error {
	files, err := s.config.divideFiles(openFilesMax())
	if err != nil {
		return err
	}
	s.AdminFiles = files.admin
	if s.Dir, err = storage.OpenDir(s.config.Data); err != nil {
		return err
	}
	s.Fresh = s.Dir.Fresh
	if s.Dir.WasOpen && !s.Fresh {
		s.Log.Warn("other users of this machine could read the data directory, with the server's keys; now only its owner can: if somebody may have copied it, see \"muster help after a leak\"", "data", s.config.Data)
	}
	s.rebind()
	if s.Identity, err = s.Dir.LoadIdentity(s.config.Binding, s.config.Facts); err != nil {
		return err
	}
	if bound := s.Identity.Public.Mode; s.config.BindingGiven && s.config.Binding != bound {
		s.Log.Warn("--binding is for a new server: the one in this data directory stays bound as it is; leave the setting out", "binding", s.config.Binding, "bound", bound)
		s.Problems.Add(problems.NotInForce("binding", fmt.Sprintf(
			"it is for a new server, and this one keeps its %s binding; leave the setting out, and restart", bound)))
	}
	if s.Identity.Moved {
		s.Log.Warn("this data directory wakes on another machine: the server has a new UUID, and the licenses bound to the old one are suspended (error 113) until the vendor rebinds them", "uuid", s.Identity.Public.UUID())
	}
	if s.Dir.Replicated {
		s.Replica, err = replica.Open(&s.Parts, replica.Config{Listen: s.config.Listen, HTTP: s.config.HTTP, Serve: s.serve, Again: s.again})
		if err != nil {
			return err
		}
	}
	s.noteMissingFiles(files.missing)
	if err = s.openPort(files.connections); err != nil {
		return err
	}
	return s.openPlane()
}

// Cluster is the server's part in a cluster, or the lack of one, as operators see and change it.
func (s *Server) Cluster() admin.Cluster {
	if s.Replica == nil {
		return replica.Single{Server: &s.Parts, Again: s.again}
	}
	return s.Replica
}

// openPlane opens the admin plane, which is without ports if none is asked for.
func (s *Server) openPlane() error {
	c := s.config
	secure, err := s.adminTLS()
	if err != nil {
		return err
	}
	s.Plane, err = adminserver.Open(&s.Parts, adminserver.Config{
		Replica: s.Replica, Cluster: s.Cluster(),
		Ports: c.AdminPorts, Listen: c.Admin, TLS: secure, Cert: c.AdminCert, Key: c.AdminKey, Hosts: c.AdminHosts, Proxies: c.AdminProxies, Metrics: c.Metrics,
		AlertInterval: c.AlertInterval, AlertLinkLocal: c.AlertLinkLocal, Offline: c.Offline, Backups: s.backupFolder(),
		PlainHTTP: c.AdminPlainHTTP, MetricsOpen: c.MetricsOpen, MetricsItems: c.MetricsItems, Presets: c.Presets,
	})
	if err == nil && s.Replica != nil {
		s.Replica.Admin = s.Plane.API
	}
	return err
}

// Recover does the second half of Open: the state is read, and devices are served.
func (s *Server) Recover() error {
	began := time.Now()
	store, err := s.Dir.Open(storage.Options{
		Core: engine.Config{
			Server: s.Identity.Public, Trusted: s.config.Trusted, TokenKey: s.Identity.TokenKey,
			DevicesMax: s.config.DevicesMax, CountersMax: s.config.CountersMax, RecordsMax: s.config.RecordsMax,
			LeaseMaxSeconds: s.config.LeaseMaxSeconds, Trace: s.decisions.trace(),
		},
		Log: s.Log, SegmentBytes: s.config.SegmentBytes, Unsynced: s.config.BulkLoad,
		Alone: s.Replica != nil && s.Replica.Alone(),
	})
	if err != nil {
		return err
	}
	s.Store = store
	upgrading := storage.Upgrading{Backup: s.config.UpgradeBackup, Floor: s.config.DiskFloor, Now: s.Now(), Log: s.Log}
	if err := s.Dir.Upgrade(store, upgrading); err != nil {
		return errors.Join(err, store.Close())
	}
	if err := s.Dir.JournalBegun(); err != nil {
		return errors.Join(err, store.Close())
	}
	s.startClock()
	cycle := decider.CycleConfig{
		Core: store.Core, Journal: store.Journal, Checkpoint: store.Checkpoint, CheckpointIndex: store.CheckpointIndex, Untimed: s.config.BulkLoad,
		Sign: func(statement []byte) []byte { return ed25519.Sign(s.Identity.SigningKey, statement) }, Now: s.Clock.Now,
	}
	if s.Replica != nil {
		if cycle.Journal, err = s.Replica.Join(store); err != nil {
			return errors.Join(err, store.Close())
		}
		cycle.Replicated = true
	}
	s.Decider = decider.New(decider.Config{Log: s.Log, Fronts: s.config.Fronts + s.config.Loops + s.config.UDPLoops, Cycle: cycle})
	s.Log.Info("server started", "version", build.Version(), "uuid", s.Identity.Public.UUID().String(),
		"listen", s.Port.Addr().String(), "index", store.Journal.LastIndex(), "devices", store.Core.Streams(),
		"took", time.Since(began).Round(time.Millisecond).String())
	s.Service.Attach(store.Core, s.Decider)
	s.decisions.start(s.Decider.Stats.Uncounted.Load)
	go s.Decider.Run()
	s.watchProblems(s.discardedProblem)
	s.watchProblems(s.licenseProblems)
	s.watchProblems(s.memoryProblem)
	s.Plane.Recovered()
	if s.Replica != nil {
		s.Replica.TakePart()
	} else {
		s.serve()
	}
	s.watchDisk()
	go s.watch()
	if losses := s.Identity.Losses; s.Fresh && len(losses) > 0 {
		s.Log.Warn("the server begins again at zero, as was accepted: licenses have to be imported again", "accepted", time.Unix(losses[len(losses)-1], 0).UTC())
	}
	return errors.Join(s.noteStart(), s.Plane.Note())
}

// noteStart gives this start a number that devices carry: so they find another copy of the data
// that serves at the same time.
func (s *Server) noteStart() error {
	if s.Replica != nil {
		return nil
	}
	return s.Decider.Do(context.Background(), func(c *engine.Core) error {
		c.NoteStart(rand.Uint32())
		return nil
	})
}

// serve begins to serve devices, if the disk has room and no other node of its cluster does.
func (s *Server) serve() {
	may := func() bool { return !s.Disk.Low.Load() && (s.Replica == nil || s.Replica.Serves()) }
	if may() {
		s.Service.Resume()
		if !may() { // another goroutine has just found out
			s.Service.Suspend()
		}
	}
}

// Run waits until ctx ends, or until the server can't go on: then it gives back
// what it can, without a seal and without a checkpoint, for disk or state can't be
// relied on. That is a [parts.BrokenError], or for a node of a cluster a [RestartError], and
// Close must not be called.
func (s *Server) Run(ctx context.Context) error {
	select {
	case <-ctx.Done():
		s.Log.Info("stopping: draining, then a last checkpoint")
		return nil
	case err := <-s.failed:
		if restart := (RestartError{}); errors.As(err, &restart) {
			s.Log.Info("this node begins again with what the cluster has agreed on", "cause", restart.error)
			return errors.Join(restart, s.end(restart.error))
		}
		s.Log.Error("the server stops: only unconfirmed requests may be lost", "error", err)
		s.abandon()
		return parts.BrokenError{Cause: err}
	}
}

// free is how many bytes are free on the disk of the data directory.
func (s *Server) free() (uint64, error) {
	if s.config.Free != nil {
		return s.config.Free()
	}
	return s.Dir.Free()
}

// openPort opens the device port.
func (s *Server) openPort(connections int) error {
	tickets, err := session.OpenTicketKeys(s.Path("ticket-keys.json"), s.Now(), storage.WriteFile)
	if err != nil {
		return err
	}
	s.Tickets = tickets
	key, err := session.NewHandshakeKey(&s.Identity.HandshakeKey)
	if err != nil {
		return err
	}
	s.Service = session.New(session.Config{Key: key, Tickets: tickets, Rates: s.config.Rates, Now: s.Clock.Now, Log: s.Log})
	s.Problems.Watch(s.Service.Problems.List)
	s.noteFewerConnections(connections)
	s.Port = front.New(s.Service, front.Config{
		Listen: s.config.Listen, Loops: s.config.Loops, UDPLoops: s.config.UDPLoops,
		ConnectionsMax: connections, Guards: s.config.Guards, Log: s.Log,
	})
	if err := s.Port.Start(); err != nil || s.config.HTTP == "" {
		return err
	}
	return s.openHTTP(connections)
}

// openHTTP opens the port where devices post.
func (s *Server) openHTTP(connections int) error {
	secure, err := s.httpTLS()
	if err != nil {
		return err
	}
	guards := s.config.Guards
	if len(s.config.HTTPProxies) > 0 {
		guards.ProxiedFrom = s.config.HTTPProxies
	}
	s.HTTP = front.NewHTTP(s.Service, front.HTTPConfig{
		Listen: s.config.HTTP, TLS: secure, Guards: guards, ConnectionsMax: connections, Log: s.Log,
	})
	return s.HTTP.Start()
}

// closeHTTP answers what was posted and closes the port.
func (s *Server) closeHTTP(ctx context.Context) error {
	if s.HTTP == nil {
		return nil
	}
	return s.HTTP.Stop(ctx)
}

// routineLevel is the level of what every start logs. The first start leaves it out: a person reads that one, and
// looks for the server UUID.
func (s *Server) routineLevel() slog.Level {
	if s.Fresh {
		return slog.LevelDebug
	}
	return slog.LevelInfo
}

// watch reports the first part that ends by itself.
func (s *Server) watch() {
	var http <-chan error
	var member <-chan struct{}
	if s.HTTP != nil {
		http = s.HTTP.Ended()
	}
	if s.Replica != nil {
		member = s.Replica.Ended()
	}
	select {
	case err := <-s.again:
		s.failed <- RestartError{err}
	case <-member:
		if err := s.Replica.Err(); err != nil {
			s.failed <- err
		}
	case err := <-http:
		s.failed <- err
	case <-s.Decider.Done():
		if err := s.Decider.Err(); err != nil && s.Replica != nil && s.Replica.Recovers() {
			s.failed <- RestartError{err}
		} else if err != nil {
			s.failed <- err
		}
	case err := <-s.Port.Ended(): // also of a follower: it may lead soon
		s.failed <- err
	}
}

func within(f func(context.Context) error) error {
	ctx, cancel := context.WithTimeout(context.Background(), parts.CloseTimeout)
	defer cancel()
	return f(ctx)
}

// Close drains, writes a last checkpoint, which takes as long as it takes, and
// seals the journal.
func (s *Server) Close() error {
	if s.Decider == nil {
		s.abandon()
		return nil
	}
	s.stopDisk()
	s.Service.Suspend()
	if s.Replica != nil {
		s.Replica.WillStop()
	}
	err := errors.Join(within(s.Plane.Close), within(s.closeHTTP))
	if s.Replica != nil {
		s.Replica.HandOver(0)
	}
	stopped := s.Decider.Stop()
	s.decisions.stop()
	if errors.Is(stopped, cluster.ErrInDoubt) || errors.Is(stopped, cluster.ErrNotLeader) { // the disk is sound
		s.Log.Warn("the cluster did not confirm the last change: it is in doubt until the next start")
		stopped = nil
		s.Store.Settle()
	}
	err = errors.Join(err, stopped, within(func(ctx context.Context) error {
		s.Port.Flush(ctx)
		return s.Port.Stop(ctx)
	}))
	s.Service.Close()
	if stopped != nil { // the disk can't be relied on: no seal, and Badger's own close would wait for it for ever
		return parts.BrokenError{Cause: errors.Join(err, s.Dir.Close())}
	}
	if s.Replica != nil {
		s.Replica.Close()
	}
	return errors.Join(err, s.Store.Close(), s.Dir.Close())
}

// abandon gives back what a start took, without another write to the state.
func (s *Server) abandon() {
	s.stopDisk()
	s.decisions.stop()
	if s.Plane != nil {
		_ = within(s.Plane.Close)
	}
	_ = within(s.closeHTTP)
	if s.Port != nil {
		_ = within(s.Port.Stop)
		s.Service.Close()
	}
	if s.Replica != nil {
		s.Replica.Close()
	}
	if s.Dir != nil {
		_ = s.Dir.Close()
	}
}
