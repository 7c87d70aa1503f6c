// Package activation is the vendor's activation server as a value: its directory, its
// ports, its API and both portals [VEND-1].
//
// The caller makes a [Config], calls [Start], and [Server.Close] at the end. On a new
// directory the config says which signing key the server gets: a new one ([Config.Vendor])
// or one that the vendor has ([Config.SigningKey]). Without a passphrase the server starts, and
// signs nothing until an owner unlocks the key.
//
// There are two ports. The staff's has the portal and the API for the vendor's people and
// programs; it belongs inside the vendor's network. The customers' has their portal and
// API, and nothing else: that one may face the internet.
//
// The packages below this one describe each part.
package activation

import (
	"context"
	"crypto/rand"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"muster/activation/api"
	"muster/activation/customer"
	"muster/activation/portal"
	"muster/activation/signer"
	"muster/activation/store"
	"muster/internal/accept"
	"muster/internal/accounts"
	"muster/internal/backups"
	"muster/internal/build"
	"muster/internal/certificate"
	"muster/internal/files"
	"muster/internal/input"
	"muster/internal/monitoring"
	"muster/internal/notices"
	"muster/internal/problems"
	"muster/internal/web"
	"muster/license"
)

// Server is a running activation server.
type Server struct {
	StaffURL    string // of the staff's portal and API
	CustomerURL string // of the customers' portal; ends with a slash
	SetupCode   string // makes the first owner; "" when it is used up
	Locked      bool   // the signing key needs its passphrase
	Fingerprint string // SHA-256 of the certificate; "" without TLS

	config   Config
	isNew    bool // it had no signing key before this start; earlier starts may have failed for lack of one
	store    *store.Store
	api      *api.Server
	notices  *notices.Log
	problems problems.Board
	ports    []*http.Server
	end      context.CancelFunc // of what runs beside requests
	ended    chan struct{}      // when that is over
}

func (s *Server) path(name string) string { return filepath.Join(s.config.Data, name) }

// Start opens the directory and both ports.
func Start(c Config) (*Server, error) {
	s := &Server{config: c, notices: notices.New(c.Log)}
	if err := s.open(); err != nil {
		return nil, errors.Join(err, s.Close())
	}
	return s, nil
}

func (s *Server) open() (err error) {
	var fresh bool
	if s.store, fresh, err = store.OpenLogged(s.config.Data, s.config.Log); err != nil {
		return err
	}
	s.noteUpgrade()
	if err := s.removeBackups(); err != nil {
		return err
	}
	if fresh { // before anything that a new operator may have to correct
		if _, err := accounts.SecretFile(s.path(SetupFile)); err != nil {
			return err
		}
	}
	key := &signer.Signer{}
	if err := s.openKey(key); err != nil {
		return err
	}
	s.Locked = !key.Ready()
	token, err := accounts.SecretFile(s.path(TokenFile))
	if err != nil {
		return err
	}
	folder, err := s.backupFolder()
	if err != nil {
		return err
	}
	s.SetupCode = s.setupCode()
	s.api = api.New(api.Config{
		Store: s.store, Signer: key, Token: s.openToken(), CustomerURL: func() string { return s.CustomerURL }, Backup: s.backup, Version: build.Version(),
		Backups: folder, Hosts: s.config.names(), ProxiedFrom: s.config.ProxiedFrom, LocalToken: token, SetupCode: s.setupCode,
		SetupDone: func() error { return os.Remove(s.path(SetupFile)) }, Now: s.now, Log: s.config.Log, Problems: &s.problems,
	})
	if err := s.api.StartBackups(context.Background(), s.isNew); err != nil {
		return err
	}
	if err := s.listen(); err != nil {
		return err
	}
	ctx, end := context.WithCancel(context.Background())
	s.end, s.ended = end, make(chan struct{})
	go func() {
		defer close(s.ended)
		s.api.Run(ctx)
	}()
	return files.Replace(files.OS{}, s.path(URLFile), []byte(s.StaffURL+"\n"))
}

// noteUpgrade logs that an older program can't open the database any more, and what is the way back.
func (s *Server) noteUpgrade() {
	u := s.store.Upgraded
	if u == nil {
		return
	}
	log := s.config.Log
	log.Warn("this muster-vendor has changed the format of the database: older ones can't open it any more", "data", s.config.Data, "from", u.From, "to", u.To)
	if u.Rebound {
		log.Warn("sales are bound to machines again, as before the previous upgrade, unless they say Machine: any; " +
			"check the licenses that were sold since that upgrade, which may lack Machine: bound")
	}
	log.Info("the way back to the older muster-vendor is \"muster-vendor restore\" with this backup; "+
		"it expires like the scheduled backups", "backup", u.Backup)
}

func (s *Server) now() int64 { return s.config.Now().UnixNano() }

func (s *Server) setupCode() string {
	code, _ := os.ReadFile(s.path(SetupFile)) // gone: used up
	return strings.TrimSpace(string(code))
}

// downloaded are the names of backups while they are downloaded, and of what SQLite has beside them.
var downloaded = regexp.MustCompile(`^backup-[A-Z2-7]{26,}(-journal|-wal|-shm)?$`)

// removeBackups removes what a server left that was killed during a download.
func (s *Server) removeBackups() error {
	list, err := os.ReadDir(s.config.Data)
	for _, file := range list {
		if downloaded.MatchString(file.Name()) {
			err = errors.Join(err, os.Remove(s.path(file.Name())))
		}
	}
	return err
}

// backup makes a backup beside the database.
func (s *Server) backup(ctx context.Context) (*os.File, error) {
	name := s.path("backup-" + rand.Text())
	if err := store.Backup(ctx, s.config.Data, name); err != nil {
		return nil, errors.Join(err, os.RemoveAll(name))
	}
	return os.Open(name)
}

// backupMargin is the room that a backup leaves for the database's log and for new sales, in bytes.
const backupMargin = 64 << 20

// backupFolder names its files by the first signing key, which stays after a restore.
func (s *Server) backupFolder() (*backups.Folder, error) {
	var keys []signer.Key
	err := s.store.Read(context.Background(), func(tx *store.Tx) (err error) {
		keys, err = signer.Keys(tx)
		return err
	})
	if err != nil {
		return nil, err
	}
	f := backups.NewFolder(s.config.BackupDir, s.config.Data, fmt.Sprintf("%.8s", keys[len(keys)-1].ID))
	f.Program, f.Extension = "muster-vendor", ".db"
	f.Needs = func() uint64 { return backupMargin + store.Size(s.config.Data) } // a backup and a purge copy the database
	return f, nil
}

// openKey installs the key that the config has, or makes one for a new directory, and
// unlocks it when there is a passphrase.
func (s *Server) openKey(into *signer.Signer) error {
	ctx, c := context.Background(), &s.config
	var current signer.Key
	err := s.store.Read(ctx, func(tx *store.Tx) (err error) {
		current, err = signer.Current(tx)
		return err
	})
	none := errors.Is(err, signer.ErrNoKey)
	if err != nil && !none {
		return err
	}
	s.isNew = none
	key := c.SigningKey
	if key == nil && c.Token != nil && none {
		if key, err = signer.OpenToken(*c.Token, c.Passphrase); err != nil {
			return err
		}
	}
	if key == nil && none {
		if c.Vendor == "" {
			return fmt.Errorf("%w: name your company to have one made (--vendor \"Acme Inc\"), or give the one that you have (--import-key)", signer.ErrNoKey)
		}
		if key, err = license.GenerateKey(c.Vendor, rand.Reader); err != nil {
			return err
		}
	}
	if key != nil && key.Public().ID != current.ID { // else it was imported at an earlier start
		return s.store.Write(ctx, func(tx *store.Tx) error { return into.Install(tx, key, c.Passphrase, s.now()/1e9) })
	}
	if c.Passphrase == nil {
		return nil
	}
	return s.store.Read(ctx, func(tx *store.Tx) error { return into.Unlock(tx, c.Passphrase, s.openToken()) })
}

// openToken opens the signing key in its token, nil if there is none.
func (s *Server) openToken() func([]byte, license.PublicKey) (license.SigningKey, error) {
	if s.config.Token == nil {
		return nil
	}
	return func(pin []byte, public license.PublicKey) (license.SigningKey, error) {
		token := *s.config.Token
		token.Vendor = public.Vendor
		key, err := signer.OpenToken(token, pin)
		if err == nil && key.Public().ID != public.ID {
			err = fmt.Errorf("the token has the key %s, and this server signs with %s", key.Public().ID, public.ID)
		}
		return key, err
	}
}

// Close lets requests under way end, and gives the directory back.
func (s *Server) Close() error {
	var errs []error
	ctx, cancel := context.WithTimeout(context.Background(), closeTimeout)
	defer cancel()
	for _, port := range s.ports {
		err := port.Shutdown(ctx)
		if errors.Is(err, context.DeadlineExceeded) {
			err = port.Close()
		}
		errs = append(errs, err)
	}
	if s.end != nil {
		s.end()
		<-s.ended
		errs = append(errs, os.Remove(s.path(URLFile))) // no server to find there any more
	}
	if s.store != nil {
		errs = append(errs, s.store.Close())
	}
	return errors.Join(errs...)
}

// Config is what a server is made of.
type Config struct {
	Data      string // directory
	BackupDir string // for the backups that the server writes itself; "" for a folder in Data

	Listen    string // host:port of the staff
	Customers string // host:port of the customers
	// URL is the address by which customers reach their portal, for links; "" for that of
	// the port.
	URL         string
	TLS         bool   // with a certificate that the server makes, unless Cert is given
	Cert, Key   string // files in PEM form
	Hosts       []string
	PlainHTTP   bool // without TLS, other machines are served too
	ProxiedFrom []netip.Prefix

	Passphrase []byte             // of the signing key, or the PIN of its token; nil leaves it locked
	Vendor     string             // name of the vendor: makes a key on a new directory
	SigningKey license.SigningKey // takes this key, from now on; nil for the one that is there
	Token      *signer.Token      // where the key is that never leaves its token; nil for none

	Now func() time.Time
	Log *slog.Logger
}

// wholeURL is URL with a scheme, and without a slash at its end.
func (c *Config) wholeURL() string {
	text := strings.TrimSuffix(c.URL, "/")
	if strings.Contains(text, "://") {
		return text
	}
	return "https://" + strings.TrimLeft(text, "/")
}

// names are those by which the server is reached: Hosts, and the one in URL.
func (c *Config) names() []string {
	u, err := url.Parse(c.wholeURL())
	if err != nil || u.Hostname() == "" {
		return c.Hosts
	}
	return append(slices.Clone(c.Hosts), input.Hosts([]string{u.Hostname()})...)
}

// Names of files in the data directory.
const (
	SetupFile = "setup-code"  // the one-time code of the first visit
	TokenFile = "local.token" // the machine's own token, for the command line
	URLFile   = "url"         // where the staff's port is, while the server runs
	CertFile  = "server.crt"  // the server's own certificate
	keyFile   = "server.key"

	CertPathFile = "server.crt.path" // where the operator's certificate is, if one was given
)

const (
	closeTimeout = 10 * time.Second
	// connectionsMax bounds the connections to each port.
	connectionsMax = 1000
)

// listen opens both ports.
func (s *Server) listen() error {
	secure, err := s.tls()
	if err != nil {
		return err
	}
	scheme := "http://"
	if secure != nil {
		scheme = "https://"
	}
	staff, err := net.Listen("tcp", s.config.Listen)
	if err != nil {
		return accept.ListenError("the staff's port, --listen", s.config.Listen, err)
	}
	customers, err := net.Listen("tcp", s.config.Customers)
	if err != nil {
		staff.Close()
		return accept.ListenError("the customers' port, --customers", s.config.Customers, err)
	}
	s.StaffURL = scheme + web.Reachable(staff.Addr().String())
	s.CustomerURL = scheme + web.Reachable(customers.Addr().String()) + "/"
	if s.config.URL != "" {
		s.CustomerURL = s.customerURL()
	}
	s.serve(staff, "the staff's port", s.staff(), secure)
	s.serve(customers, "the customers' port", s.customers(), secure, api.UnattendedPaths...)
	return nil
}

// customerURL is the address of the customers' port as it was set, for links in mails. A name without a
// scheme is completed, and the server logs that.
func (s *Server) customerURL() string {
	text := s.config.wholeURL()
	if !strings.Contains(s.config.URL, "://") {
		s.config.Log.Warn("the customers' address (--url) has no scheme: links in emails begin with https://", "url", text)
	}
	if u, err := url.Parse(text); err != nil || u.Host == "" || u.RawQuery != "" || u.Fragment != "" {
		p := problems.Lasting{
			Kind: problems.Setting, Subject: "url", Urgent: true, Text: "links in emails will not work",
			Advice: "give the customers' address (--url) as https://activate.example.com",
		}
		s.config.Log.Warn(p.String(), "url", text)
		s.problems.Add(p)
	}
	return text + "/"
}

// tls is the configuration of both ports, nil for none.
func (s *Server) tls() (secure *tls.Config, err error) {
	if err := certificate.Tell(s.path(CertPathFile), s.config.Cert); err != nil {
		return nil, err
	}
	if s.config.Cert == "" && !s.config.TLS {
		return nil, nil
	}
	c := certificate.Config{
		Cert: s.config.Cert, Key: s.config.Key, Own: s.config.Cert == "", Hosts: s.config.Hosts, Listen: s.config.Listen,
		Port: "the activation server", Now: s.now, Log: s.config.Log, Notices: s.notices, Problems: &s.problems,
	}
	if c.Own {
		c.Cert, c.Key = s.path(CertFile), s.path(keyFile)
		c.Renew = "remove " + c.Cert + ", and start the server again"
	}
	secure, s.Fingerprint, err = c.TLS()
	return secure, err
}

// serve serves a port. For open, see [web.PlainHTTP].
func (s *Server) serve(l net.Listener, name string, handler http.Handler, secure *tls.Config, open ...string) {
	port := web.Port{
		Name: name, TLS: secure, Connections: &web.Connections{Max: connectionsMax, Known: s.config.ProxiedFrom}, Trust: "muster-vendor --ca", Notices: s.notices,
		PlainHTTP: web.PlainHTTP{
			Allowed: s.config.PlainHTTP, Proxies: s.config.ProxiedFrom, Open: open,
			TLSFlag: "--tls or --tls-cert", ProxyFlag: "--proxied-from", AllowFlag: "--plain-http",
		},
		Failed: func(err error) { s.config.Log.Error(name+" ended; start the server again", "error", err) },
	}
	s.ports = append(s.ports, port.Serve(l, handler))
}

// staff serves the API, and the portal where the API is not.
func (s *Server) staff() http.Handler {
	mux := http.NewServeMux()
	api := s.api.Staff()
	mux.Handle("/api/", api)
	for _, path := range monitoring.Paths {
		mux.Handle(path, api)
	}
	pages := portal.Config{API: api, Now: s.config.Now, Log: s.config.Log, Demo: web.IsDemo(s.config.Data)}
	mux.Handle("/", s.api.Guarded(portal.New(pages)))
	return mux
}

// customers serves the customers' API and portal.
func (s *Server) customers() http.Handler {
	mux := http.NewServeMux()
	api := s.api.Customers()
	mux.Handle("/api/", api)
	mux.Handle("/healthz", api)
	pages := customer.Config{API: api, Now: s.config.Now, Log: s.config.Log, Demo: web.IsDemo(s.config.Data)}
	mux.Handle("/", s.api.Guarded(customer.New(pages)))
	return mux
}
