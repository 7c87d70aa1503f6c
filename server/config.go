// Package server is one license server as a value: what the program serves, the demo
// shows and tests start.
//
//	s, err := server.Open(config) // ports open, state recovered, devices served
//	err = s.Run(ctx)            // until ctx ends or the server can't go on
//	err = s.Close()             // drain, a last checkpoint, seal; not after an error of Run
//
// A server owns its data directory. It opens the ports before it recovers its state:
// devices are answered 100 meanwhile (Listen and Recover are the two halves of
// Open). Package parts names what it consists of; the admin plane and its part in a
// cluster have packages of their own.
package server

import (
	"cmp"
	"crypto/tls"
	"log/slog"
	"net/netip"
	"runtime"
	"time"

	"muster/admin"
	"muster/engine"
	"muster/engine/front"
	"muster/engine/session"
	"muster/internal/certificate"
	"muster/internal/machine"
	"muster/internal/memory"
	"muster/license"
	"muster/server/adminserver"
	"muster/server/replica"
	"muster/storage"
)

// Config is what a server is opened with. [Default] is what a server in production
// begins with, and "Default:" names its values. The clock, the disk's free space, the machine and
// the log come in from outside, so that several servers run in one process.
type Config struct {
	Data    string           // data directory, made at the first start
	Trusted *license.KeyRing // vendor keys trusted from the start
	Binding license.Binding  // of a new server; Default: hardware [SRV-2]
	// BindingGiven says that Binding was asked for, and is no default: a server with another binding then logs that.
	BindingGiven bool
	Rebind       *license.UUID        // that the server takes if it fits this machine; nil: it keeps its own
	Facts        machine.Facts        // of this machine
	Log          *slog.Logger         // nil: nowhere
	Now          func() int64         // wall clock, unix nanoseconds; nil: this machine's
	Boot         func() time.Duration // time since the machine started; nil: this machine's
	// Free is how many bytes are free on the disk of the data directory; nil: what
	// the file system says.
	Free func() (uint64, error)
	// Memory is what the process needs and may have; nil: what the runtime and its control group say.
	Memory func() memory.Use

	Listen         string        // host:port for devices; Default: ":4808"
	Loops          int           // event loops, 0: one less than the CPUs, at least one
	UDPLoops       int           // sockets for datagrams on the same port, 0: TCP only
	ConnectionsMax int           // open device connections, 0: front.ConnectionsMax
	Guards         front.Guards  // a zero field is its default
	Rates          session.Rates // a zero field is its default
	DevicesMax     uint32        // devices that are remembered, 0: engine.DevicesMax; Default: 20 million
	CountersMax    uint32        // rows of statistics, 0: engine.CounterRowsMax
	RecordsMax     uint32        // pages of single records, 0: engine.DetailPagesMax
	DiskFloor      uint64        // bytes that must be free to serve devices, 0: no floor; Default: 1 GiB
	SegmentBytes   int64         // size of a journal segment, 0: 64 MiB
	UpgradeBackup  bool          // back up before the data directory's format changes; Default: true
	BackupDir      string        // folder of the backups that the server writes itself, "": "backups" in Data
	// BulkLoad writes invented data quickly: changes are durable only after Close, and the passing of time begins no
	// checkpoint. It is for the demo; no setting leads here.
	BulkLoad bool
	// LeaseMaxSeconds shortens the grants of concurrent and server items, which no term of a license makes short
	// enough for a rehearsal. No setting leads here.
	LeaseMaxSeconds int64
	// Fronts is how many more pieces of work may wait for the decider than those of
	// the port's loops.
	Fronts int

	HTTP     string // host:port where devices post their records, "": none [WEB-1]
	HTTPCert string // file
	HTTPKey  string // file
	HTTPTLS  bool   // with the certificate that the server makes, unless HTTPCert is given

	Admin         string            // host:port of the admin API, "": none
	AdminPorts    adminserver.Ports // still open, from a server that restarts
	AdminHosts    []string          // names under which it is reached
	AdminProxies  []netip.Prefix    // networks of proxies whose X-Forwarded-For is believed
	HTTPProxies   []netip.Prefix    // the same in front of the HTTP address for devices; nil: those of Guards
	AdminTLS      bool              // with a certificate that the server makes, unless AdminCert is given
	AdminCert     string            // file
	AdminKey      string            // file
	Metrics       string            // host:port for health and metrics alone, "": the admin API's
	AlertInterval time.Duration     // between evaluations of alerts, 0: 10 minutes
	// AlertLinkLocal lets mails and webhooks go to link-local and metadata addresses.
	AlertLinkLocal bool
	Offline        bool // no vendor is contacted [LINK-5]
	AdminPlainHTTP bool // without TLS, the admin port serves other machines too
	MetricsOpen    bool // serve the port Metrics without TLS and without a token
	MetricsItems   *int // /metrics has series for so many of the fullest items, and for no project; nil: for all

	Presets admin.Presets // licenses and addresses that come from the settings [TOOL-3]
}

// Default is a configuration with the defaults of every setting that has one.
func Default() Config {
	return Config{
		Data: DataDefault, Binding: license.BindHardware,
		Listen: ":4808", Loops: front.LoopsDefault(), UDPLoops: UDPLoopsFor(front.LoopsDefault()), ConnectionsMax: front.ConnectionsMax,
		Guards: front.Guards{
			RecordTime: front.RecordTimeDefault, IdleTime: front.IdleTimeDefault,
			IncompleteMax: front.IncompleteMaxDefault, UnreadMax: front.UnreadMaxDefault,
		},
		Rates: session.Rates{
			ConnectionRate: session.ConnectionRateDefault, ConnectionBurst: session.ConnectionBurstDefault,
			HandshakeRate: session.HandshakeRateDefault, HandshakeBurst: session.HandshakeBurstDefault,
			PasswordRate: session.PasswordRateDefault, PasswordBurst: session.PasswordBurstDefault,
		},
		DevicesMax: 20_000_000, DiskFloor: 1 << 30, UpgradeBackup: true,
		CountersMax: engine.CounterRowsMax, RecordsMax: engine.DetailPagesMax,
		Admin: "127.0.0.1:48080", AlertInterval: 10 * time.Minute,
	}
}

// UDPLoopsFor is one socket for each event loop, where sockets can share a port.
func UDPLoopsFor(loops int) int {
	if runtime.GOOS == "linux" {
		return loops
	}
	return 1
}

// Silent is a log that goes nowhere.
func Silent() *slog.Logger { return slog.New(slog.DiscardHandler) }

// withDefaults fills what comes from this machine.
func (c Config) withDefaults() Config {
	if c.Log == nil {
		c.Log = Silent()
	}
	if c.Now == nil {
		c.Now = func() int64 { return time.Now().UnixNano() }
	}
	if c.Boot == nil {
		c.Boot = machine.BootClock
	}
	if c.Memory == nil {
		c.Memory = func() memory.Use { return memory.Read(storage.TableBytes()) }
	}
	c.Loops = cmp.Or(c.Loops, front.LoopsDefault())
	c.ConnectionsMax = cmp.Or(c.ConnectionsMax, front.ConnectionsMax)
	c.AlertInterval = cmp.Or(c.AlertInterval, 10*time.Minute)
	return c
}

// Witness is what a witness uses of the configuration.
func (c Config) Witness() replica.WitnessConfig {
	c = c.withDefaults()
	return replica.WitnessConfig{
		Data: c.Data, Log: c.Log, SegmentBytes: c.SegmentBytes, DiskFloor: c.DiskFloor, Free: c.Free,
		Metrics: c.Metrics, MetricsOpen: c.MetricsOpen,
	}
}

// CertKeyFile holds the private key of the certificate in admin.CertFile.
const CertKeyFile = "admin.key"

// adminTLS is the TLS configuration of the admin plane, nil for none: with the
// operator's certificate, or one that the server made for itself.
func (s *Server) adminTLS() (*tls.Config, error) {
	if err := certificate.Tell(s.Path(admin.CertPathFile), s.config.AdminCert); err != nil {
		return nil, err
	}
	if s.config.Admin == "" || s.config.AdminCert == "" && !s.config.AdminTLS {
		return nil, nil
	}
	return s.serverTLS("the admin API", s.config.AdminCert, s.config.AdminKey)
}

// httpTLS is that of the devices' HTTP port.
func (s *Server) httpTLS() (*tls.Config, error) {
	if s.config.HTTPCert == "" && !s.config.HTTPTLS {
		return nil, nil
	}
	return s.serverTLS("the devices' HTTP port", s.config.HTTPCert, s.config.HTTPKey)
}

// serverTLS serves with a certificate of the operator's, or without one with that which
// the server makes for itself.
func (s *Server) serverTLS(port, cert, key string) (*tls.Config, error) {
	c := certificate.Config{
		Cert: cert, Key: key, Own: cert == "", Hosts: s.config.AdminHosts, Listen: s.config.Admin, Port: port, Renew: "run \"muster certificate renew\"",
		Now: s.config.Now, Log: s.Log, Notices: s.Notices, Problems: &s.Problems,
		Late: cert != "" && s.Replica != nil, // its cluster needs this node, also without the port
	}
	if c.Own {
		c.Cert, c.Key = s.Path(admin.CertFile), s.Path(CertKeyFile)
	}
	secure, fingerprint, err := c.TLS()
	if err != nil {
		return nil, err
	}
	if c.Own || cert == s.config.AdminCert {
		s.Fingerprint = fingerprint
	}
	s.Secure = append(s.Secure, secure)
	return secure, nil
}
