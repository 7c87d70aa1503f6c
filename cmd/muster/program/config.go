package program

import (
	"cmp"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/netip"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/pflag"

	"muster/cmd/muster/operator"
	"muster/engine"
	"muster/internal/input"
	"muster/license"
	"muster/server"
	"muster/storage"
)

// serveConfig is what a server is started with. Every field is a flag, an
// environment variable MUSTER_… and a line of the config file, in this order of
// precedence.
type serveConfig struct {
	server.Config
	VendorKeys       []string // files
	Binding          string
	Rebind           string
	UDP              bool
	ContactVendors   bool
	ProxiedFrom      []string
	HTTPProxiedFrom  []string
	AdminProxiedFrom []string
	MetricsItems     string
	Profile          string
	LogLevel         string
	LogFormat        string
	ConfigFile       string
	LogTo            slog.Handler // nil: standard error
}

// flags declares the fields with their defaults, which are those of a node.
func (c *serveConfig) flags(f *pflag.FlagSet) {
	c.Config = server.Default()
	f.StringVar(&c.Data, "data", c.Data, "data directory; created at the first start")
	f.StringVar(&c.Listen, "listen", c.Listen, "address for devices, TCP and UDP")
	f.StringVar(&c.HTTP, "http", "", "address where devices post their records by HTTP, such as :4880; for web pages, and for networks that only let HTTP through")
	f.StringVar(&c.HTTPCert, "http-cert", "", "PEM file with the certificate and its chain for the --http address; read again when it changes")
	f.StringVar(&c.HTTPKey, "http-key", "", "PEM file with the private key for --http-cert")
	f.BoolVar(&c.HTTPTLS, "http-tls", false, "serve the --http address under TLS, with a certificate that the server creates for itself")
	f.StringVar(&c.Admin, "admin", c.Admin, "address of the portal, the admin API and metrics")
	f.StringSliceVar(&c.AdminHosts, "admin-host", nil, "host name of the admin API, in addition to loopback names and IP addresses; can be given several times")
	f.StringSliceVar(&c.AdminProxiedFrom, "admin-proxied-from", nil, "networks of HTTP proxies in front of the admin API whose X-Forwarded-For is trusted, such as 127.0.0.1/32")
	f.BoolVar(&c.AdminPlainHTTP, "admin-plain-http", false,
		"serve portal and API to other machines without TLS; passwords and tokens then cross the network in clear text")
	f.BoolVar(&c.AdminTLS, "admin-tls", false, "serve the admin API under TLS; without --admin-cert, the server creates a certificate for itself")
	f.StringVar(&c.AdminCert, "admin-cert", "", "PEM file with the certificate and its chain for the admin API; read again when it changes")
	f.StringVar(&c.AdminKey, "admin-key", "", "PEM file with the private key for --admin-cert")
	f.StringSliceVar(&c.VendorKeys, "vendor-key", nil, "file with a vendor's public key to trust, or folder of .pub files; -/PATH may be missing; can be given several times")
	f.StringSliceVar(&c.Presets.LicenseFiles, "license-file", nil, "license file, file with an activation link, or "+
		"folder of them; imported at the start and when it changes, unless it permits less than before")
	f.StringSliceVar(&c.Presets.Links, "activation-link", nil,
		"link with which the server activates a license; it is never moved from another server; not as a flag")
	f.StringSliceVar(&c.Presets.Trust, "trust", nil, "fingerprint of a vendor key to trust in --license-file")
	f.StringSliceVar(&c.Presets.Addresses, "device-address", nil,
		`address for license keys, such as tcp://licenses.example.com:4808 (default: see "muster address")`)
	input.Names(f, "vendor-key", "license-file")
	f.StringVar(&c.Binding, "binding", "hardware", "how a new server is bound: hardware, or key for containers and clusters")
	f.StringVar(&c.Rebind, "rebind", "", `UUID to take after a part of the machine has changed; "muster status" names it`)
	f.IntVar(&c.Loops, "loops", c.Loops, "event loops for devices, 1 to 64 (default: one less than the processors)")
	f.Lookup("loops").DefValue = "" // the help is equal on all machines
	f.BoolVar(&c.UDP, "udp", true, "serve devices by UDP too, on the same port as TCP")
	f.IntVar(&c.ConnectionsMax, "connections-max", c.ConnectionsMax, "maximum number of open device connections")
	f.Uint32Var(&c.DevicesMax, "devices-max", c.DevicesMax, "maximum number of devices that the server remembers")
	f.Uint32Var(&c.CountersMax, "counters-max", c.CountersMax,
		"rows of statistics, about 120 bytes each; beyond them the oldest history is given up")
	f.Uint32Var(&c.RecordsMax, "records-max", c.RecordsMax,
		"pages of 4 KiB for single reports, check-ins and refusals; beyond them the oldest are given up")
	f.BoolVar(&c.UpgradeBackup, "upgrade-backup", c.UpgradeBackup, "when a new version changes the format of the data directory, write a backup for the old version into it first")
	f.StringVar(&c.BackupDir, "backup-dir", "",
		"folder for the backups that the server writes itself (default: backups in the data directory)")
	f.Uint64Var(&c.DiskFloor, "disk-floor", c.DiskFloor, "bytes that must stay free on the disk of the data directory; with less, devices are not served (default: 1 GiB, on smaller volumes an eighth)")
	f.Lookup("disk-floor").DefValue = "" // the usage says it
	f.DurationVar(&c.Guards.RecordTime, "record-time", c.Guards.RecordTime, "close a device connection if a record is not complete after this time, or if no valid record has come")
	f.DurationVar(&c.Guards.IdleTime, "idle-time", c.Guards.IdleTime, "close a device connection if nothing has come for this time")
	f.Uint32Var(&c.Rates.ConnectionRate, "source-connections", c.Rates.ConnectionRate, "new connections per second from one source address")
	f.Uint32Var(&c.Rates.ConnectionBurst, "source-connections-burst", c.Rates.ConnectionBurst, "new connections at once from one source address")
	f.Uint32Var(&c.Rates.HandshakeRate, "source-handshakes", c.Rates.HandshakeRate, "handshakes per second from one source address")
	f.Uint32Var(&c.Rates.HandshakeBurst, "source-handshakes-burst", c.Rates.HandshakeBurst, "handshakes at once from one source address")
	f.Uint32Var(&c.Rates.PasswordRate, "source-passwords", c.Rates.PasswordRate, "different wrong session passwords per minute that one source address may try on a project")
	f.Uint32Var(&c.Rates.PasswordBurst, "source-passwords-burst", c.Rates.PasswordBurst, "different wrong session passwords at once")
	f.Uint64Var(&c.Guards.IncompleteMax, "incomplete-max", c.Guards.IncompleteMax, "maximum bytes of incomplete records in all connections together")
	f.Uint64Var(&c.Guards.UnreadMax, "unread-max", c.Guards.UnreadMax, "maximum bytes of answers that devices have not read, in all connections together")
	f.StringSliceVar(&c.ProxiedFrom, "proxied-from", nil, "networks of proxies in front of the device port that send a PROXY protocol v2 header, such as 10.0.0.5/32")
	f.StringSliceVar(&c.HTTPProxiedFrom, "http-proxied-from", nil, "networks of proxies in front of the --http address whose X-Forwarded-For is trusted (default: those of --proxied-from)")
	f.DurationVar(&c.AlertInterval, "alert-interval", c.AlertInterval, "how often usage alerts are evaluated")
	f.BoolVar(&c.AlertLinkLocal, "alert-link-local", false, "allow emails, webhooks and requests to vendors to link-local and cloud metadata addresses")
	f.BoolVar(&c.ContactVendors, "contact-vendors", true, "allow activation by code, and the daily contact with the vendors of licenses that were activated so")
	f.StringVar(&c.Metrics, "metrics-listen", "", "separate address for health and metrics, such as :9464 (default: only on the admin address)")
	f.BoolVar(&c.MetricsOpen, "metrics-open", false,
		"serve the --metrics-listen address without TLS and without a token; only for a network that has nothing but Prometheus")
	f.StringVar(&c.MetricsItems, "metrics-items", "all",
		"all, or a number: /metrics then has series for only so many of the fullest items, and none by project")
	f.StringVar(&c.Profile, "profile", "", "directory for profiles of the run, cpu.pprof and allocs.pprof (default: no profiles)")
	f.StringVar(&c.LogLevel, "log-level", "info", "debug, info, warn or error")
	f.StringVar(&c.LogFormat, "log-format", "text", "text or json")
	f.StringVar(&c.ConfigFile, "config", "", "YAML file with the same names as these flags")
}

// complete fills what was not given as a flag from the environment, then from
// the config file, and checks everything: the error lists every fault.
func (c *serveConfig) complete(f *pflag.FlagSet) error {
	var faults []error
	if f.Changed("activation-link") { // [OPS-11]
		faults = append(faults, errors.New("--activation-link: other users would see the link in the list of processes; "+
			"set MUSTER_ACTIVATION_LINK, or activation-link in the settings file"))
	}
	f.VisitAll(func(flag *pflag.Flag) {
		value, ok := os.LookupEnv(envName(flag.Name))
		if ok && !flag.Changed {
			if err := input.SetVariable(f, flag, value); err != nil {
				faults = append(faults, fmt.Errorf("%s=%q: %w", envName(flag.Name), value, err))
			}
		}
	})
	if err := c.readFile(f); err != nil {
		faults = append(faults, err)
	}
	if err := input.PlainFlags(f); err != nil {
		faults = append(faults, err)
	}
	return errors.Join(append(faults, c.check(), c.resolve(f))...)
}

func envName(flag string) string {
	return "MUSTER_" + strings.ToUpper(strings.ReplaceAll(flag, "-", "_"))
}

// retiredSettings have no effect any more. A settings file that has one still starts the server. The text says what
// applies now, for a caller who gives one as a flag.
var retiredSettings = map[string]string{
	"project-passwords": "every new project gets a session password, unless it is created with --no-password",
	"metrics-token":     "the metrics always need a token, except under --metrics-open",
}

const forApply = `; put it into a file of its own, for "muster apply"`

// declaredElsewhere ends the error about a section that is no setting of the server.
var declaredElsewhere = map[string]string{"projects": forApply, "alerts": forApply}

func (c *serveConfig) readFile(f *pflag.FlagSet) error {
	if c.ConfigFile == "" {
		return nil
	}
	data, err := input.File(c.ConfigFile, input.SettingsMax)
	if err != nil {
		return fmt.Errorf("--config: %w", err)
	}
	settings, err := input.Settings(data)
	if err != nil {
		return fmt.Errorf("config file %s: %w", c.ConfigFile, err)
	}
	var faults []error
	for _, s := range settings {
		if retiredSettings[s.Name] != "" {
			continue
		}
		flag := f.Lookup(s.Name)
		if flag == nil || s.Name == "config" {
			faults = append(faults, fmt.Errorf("config file %s: line %d: unknown setting %q%s", c.ConfigFile, s.Line,
				s.Name, cmp.Or(declaredElsewhere[s.Name], input.DidYouMean(s.Name, settingNames(f)))))
			continue
		}
		if s.Err != nil {
			faults = append(faults, fmt.Errorf("config file %s: %w", c.ConfigFile, s.Err))
			continue
		}
		if flag.Changed {
			continue
		}
		set := f.Set
		if s.IsList {
			set = func(string, string) error { return input.SetAll(flag, s.Values) }
		}
		if err := set(s.Name, strings.Join(s.Values, ",")); err != nil {
			faults = append(faults, fmt.Errorf("config file %s: %s: %w", c.ConfigFile, s.Name, err))
		}
	}
	return errors.Join(faults...)
}

func settingNames(f *pflag.FlagSet) (names []string) {
	f.VisitAll(func(flag *pflag.Flag) {
		if flag.Name != "config" {
			names = append(names, flag.Name)
		}
	})
	return names
}

// The highest settings allow tables of 16 GiB.
const countersMost, recordsMost = 1 << 28, 1 << 22

// check lists the settings that are out of range or contradict each other. It changes nothing.
func (c *serveConfig) check() error {
	var faults []error
	require := func(ok bool, format string, a ...any) {
		if !ok {
			faults = append(faults, fmt.Errorf(format, a...))
		}
	}
	faults = append(faults, checkAddress("--listen", c.Listen), checkAddress("--admin", c.Admin))
	if c.Metrics != "" {
		faults = append(faults, checkAddress("--metrics-listen", c.Metrics))
	}
	if c.HTTP != "" {
		faults = append(faults, checkAddress("--http", c.HTTP))
	}
	require((c.AdminCert == "") == (c.AdminKey == ""), "--admin-cert and --admin-key: give both or neither")
	require((c.HTTPCert == "") == (c.HTTPKey == ""), "--http-cert and --http-key: give both or neither")
	require(c.HTTP != "" || c.HTTPCert == "" && !c.HTTPTLS,
		"--http-cert and --http-tls are for the address of --http: give that too")
	require(!c.MetricsOpen || c.Metrics != "", "--metrics-open is for the address of --metrics-listen: give that too")
	require(c.Data != "", "--data: expected a directory")
	require(c.Loops >= 1 && c.Loops <= 64, "--loops %d: expected 1 to 64", c.Loops)
	g, r := &c.Guards, &c.Rates
	require(min(g.RecordTime, g.IdleTime) >= time.Second, "--record-time and --idle-time: expected a second or more")
	require(min(r.ConnectionRate, r.ConnectionBurst, r.HandshakeRate, r.HandshakeBurst, r.PasswordRate, r.PasswordBurst) >= 1,
		"--source-connections, --source-handshakes, --source-passwords and their bursts: expected 1 or more")
	require(min(g.IncompleteMax, g.UnreadMax) >= 1<<20, "--incomplete-max and --unread-max: expected 1048576 (1 MiB) or more")
	require(c.AlertInterval >= time.Second && c.AlertInterval <= 24*time.Hour,
		"--alert-interval %s: expected 1s to 24h", c.AlertInterval)
	require(c.ConnectionsMax >= 1, "--connections-max %d: expected 1 or more", c.ConnectionsMax)
	require(c.DevicesMax >= 1 && c.DevicesMax <= engine.DevicesMax,
		"--devices-max %d: expected 1 to %d", c.DevicesMax, engine.DevicesMax)
	require(c.CountersMax >= 1 && c.CountersMax <= countersMost,
		"--counters-max %d: expected 1 to %d", c.CountersMax, countersMost)
	require(c.RecordsMax >= 1 && c.RecordsMax <= recordsMost,
		"--records-max %d: expected 1 to %d", c.RecordsMax, recordsMost)
	_, err := c.level()
	require(err == nil, "--log-level %q: expected debug, info, warn or error", c.LogLevel)
	require(c.LogFormat == "text" || c.LogFormat == "json", "--log-format %q: expected text or json", c.LogFormat)
	return errors.Join(faults...)
}

func checkAddress(flag, address string) error {
	_, port, err := net.SplitHostPort(address)
	if err != nil || port == "" {
		return fmt.Errorf("%s %q: expected host:port, such as 127.0.0.1:4808, [::1]:4808 or :4808", flag, address)
	}
	if _, err := net.LookupPort("tcp", port); err != nil {
		return fmt.Errorf("%s %q: expected a port from 1 to 65535, or 0 for any that is free", flag, address)
	}
	return nil
}

// resolve fills the fields of the server's config that follow from flags: it parses their texts, reads the
// files that they name, and chooses the defaults that depend on other settings.
func (c *serveConfig) resolve(f *pflag.FlagSet) error {
	var faults []error
	var err error
	if c.Config.Binding, err = license.ParseBinding(c.Binding); err != nil {
		faults = append(faults, fmt.Errorf("--binding %q: expected hardware or key", c.Binding))
	}
	c.BindingGiven = f.Changed("binding")
	if c.Rebind != "" {
		uuid, err := license.ParseUUID(c.Rebind)
		if err != nil {
			faults = append(faults, fmt.Errorf("--rebind %q: expected a server UUID", c.Rebind))
		}
		c.Config.Rebind = &uuid
	}
	networks := func(flag string, texts []string) (list []netip.Prefix) {
		for _, text := range texts {
			network, err := netip.ParsePrefix(text)
			if err != nil {
				faults = append(faults, fmt.Errorf("%s %q: expected a network such as 10.0.0.5/32", flag, text))
			}
			list = append(list, network)
		}
		return list
	}
	c.Guards.ProxiedFrom = networks("--proxied-from", c.ProxiedFrom)
	c.HTTPProxies = networks("--http-proxied-from", c.HTTPProxiedFrom)
	c.AdminProxies = networks("--admin-proxied-from", c.AdminProxiedFrom)
	if n, err := strconv.Atoi(c.MetricsItems); err == nil && n >= 0 {
		c.Config.MetricsItems = &n
	} else if c.MetricsItems != "all" {
		faults = append(faults, fmt.Errorf("--metrics-items %q: expected all, or a number from 0 on", c.MetricsItems))
	}
	c.Offline = !c.ContactVendors
	c.AdminHosts = input.Hosts(c.AdminHosts)
	if !f.Changed("disk-floor") {
		c.DiskFloor = storage.FloorFor(c.Data)
	}
	if c.UDPLoops = 0; c.UDP {
		c.UDPLoops = server.UDPLoopsFor(c.Loops)
	}
	c.Trusted, err = operator.VendorKeys(c.VendorKeys)
	return errors.Join(append(faults, err)...)
}

func (c *serveConfig) level() (l slog.Level, err error) {
	return l, l.UnmarshalText([]byte(c.LogLevel))
}
