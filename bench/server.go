package bench

import (
	"bufio"
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"muster/internal/freeport"
	"muster/internal/remote"
	"muster/internal/web"
	"muster/license"
)

// Server is a real muster server as a child process, with a vendor and a
// license of its own.
type Server struct {
	*Child
	Dir     string // holds everything; the data directory is Dir/data
	UUID    license.UUID
	URL     string // of the admin API
	Key     string // license key of the imported project
	ring    *license.KeyRing
	vendor  license.PrivateKey
	admin   *remote.Client
	addr    string        // where devices are served; kept over restarts
	HTTP    string        // where they post, host:port; "" without --http
	options ServerOptions // of the last start
}

// ServerOptions are how a server is started.
type ServerOptions struct {
	Binary string   // the muster program
	Under  []string // a command with arguments that runs it, such as "ip netns exec NAME"; empty: it runs by itself
	Host   string   // where it listens; empty: 127.0.0.1
	Dir    string   // empty or new
	CPU    int      // to pin to, negative: none
	Args   []string
	Stderr io.Writer
	Items  [][]license.Field // of the license
	Vendor *Vendor           // issues the license; nil: a vendor of the server's own, of Items
}

// Vendor issues a license for a server.
type Vendor struct {
	Public license.PublicKey
	Issue  func(ctx context.Context, server license.UUID) (text []byte, err error)
}

// StartServer starts a server, activates a license for it and imports that, by
// the same ways a vendor and an operator go.
func StartServer(ctx context.Context, o ServerOptions) (*Server, error) {
	s := &Server{Dir: o.Dir}
	var err error
	if o.Vendor == nil {
		o.Vendor, err = s.OwnVendor(o.Items)
	} else {
		err = s.trust(o.Vendor.Public)
	}
	if err != nil {
		return nil, err
	}
	if err := s.start(o); err != nil {
		return nil, err
	}
	if err := s.importLicense(ctx, o.Vendor); err != nil {
		s.Kill()
		return nil, err
	}
	return s, nil
}

// StartTrusting starts a server that trusts a vendor, and imports nothing.
func StartTrusting(o ServerOptions, vendor license.PublicKey) (*Server, error) {
	s := &Server{Dir: o.Dir}
	if err := s.trust(vendor); err != nil {
		return nil, err
	}
	if err := s.start(o); err != nil {
		return nil, err
	}
	return s, nil
}

// start is the first start of a throwaway server.
func (s *Server) start(o ServerOptions) error {
	if err := s.Restart(o); err != nil {
		return err
	}
	err := SwitchBackupsOff(context.Background(), s.Admin())
	if err != nil {
		s.Kill()
	}
	return err
}

// StartPrepared starts a server whose data directory has licenses of a vendor already. Its Key is that of a project.
func StartPrepared(ctx context.Context, o ServerOptions, vendor license.PublicKey, project string) (*Server, error) {
	s, err := StartTrusting(o, vendor)
	if err != nil {
		return nil, err
	}
	if err = s.readUUID(ctx); err == nil {
		s.Key, err = LicenseKey(ctx, s.Admin(), project)
	}
	if err != nil {
		s.Kill()
		return nil, err
	}
	return s, nil
}

// OwnVendor makes a vendor of this server alone, which it trusts.
func (s *Server) OwnVendor(items [][]license.Field) (v *Vendor, err error) {
	if s.vendor, err = license.GenerateKey("Demo Vendor", rand.Reader); err != nil {
		return nil, err
	}
	issue := func(context.Context, license.UUID) ([]byte, error) { return s.License("100001", 1, items) }
	return &Vendor{Public: s.vendor.Public(), Issue: issue}, s.trust(s.vendor.Public())
}

// trust makes the server start with a vendor's public key.
func (s *Server) trust(vendor license.PublicKey) error {
	s.ring = &license.KeyRing{}
	if err := s.ring.Add(vendor); err != nil {
		return err
	}
	pub, err := vendor.MarshalText()
	if err != nil {
		return err
	}
	return os.WriteFile(s.VendorKey(), pub, 0o600)
}

// Remote is a server that runs already: its counters can be asked for, with a
// token of its admin API, nothing else. It trusts the certificates in the file ca,
// or the system's if ca is "".
func Remote(url, token, ca string) (*Server, error) {
	admin, err := program.At(url, token, ca)
	if err != nil {
		return nil, err
	}
	admin.Notices = os.Stderr
	return &Server{URL: strings.TrimSuffix(url, "/"), admin: admin}, nil
}

// program is the server, as errors name it.
var program = remote.Program{Name: "muster", CertFile: "admin.crt"}

// Admin returns a client of the admin API, for one goroutine.
func (s *Server) Admin() *remote.Client {
	admin := *s.admin
	return &admin
}

// DataDir is the server's data directory.
func (s *Server) DataDir() string { return filepath.Join(s.Dir, "data") }

// VendorKey is the file with the vendor's public key.
func (s *Server) VendorKey() string { return filepath.Join(s.Dir, "vendor.pub") }

// Ring holds the vendor's key, as an application embeds it.
func (s *Server) Ring() *license.KeyRing { return s.ring }

// Options are how it was started last.
func (s *Server) Options() ServerOptions { return s.options }

// realThings are the variables by which a throwaway server would take what belongs to a real one [ACT-7].
var realThings = []string{
	"MUSTER_ACTIVATION_LINK", "MUSTER_LICENSE_FILE", "MUSTER_TRUST", "MUSTER_CONFIG", "MUSTER_BACKUP_DIR",
	"MUSTER_DEVICE_ADDRESS", "MUSTER_REBIND",
}

func throwawayEnv() []string {
	return slices.DeleteFunc(os.Environ(), func(variable string) bool {
		name, _, _ := strings.Cut(variable, "=")
		return slices.Contains(realThings, strings.ToUpper(name)) // Windows ignores the case
	})
}

// Restart starts the process on the same directory, after it has ended.
func (s *Server) Restart(o ServerOptions) (err error) {
	host := cmp.Or(o.Host, "127.0.0.1")
	if s.addr == "" && o.Host == "" {
		if s.addr, err = freeport.Address(); err != nil {
			return err
		}
	}
	args := append([]string{o.Binary, "serve", "--data", s.DataDir(), "--vendor-key", s.VendorKey(),
		"--listen", cmp.Or(s.addr, host+":0"), "--admin", host + ":0", "--binding", "key", "--log-level", "warn",
		"--admin-tls=false", // the image's environment turns it on
	}, o.Args...)
	if !web.IsLoopback(host) { // it is in a network namespace of its own
		args = append(args, "--admin-plain-http")
	}
	args = append(slices.Clone(o.Under), args...)
	cmd := exec.Command(args[0], args[1:]...)
	cmd.Stderr, cmd.Env = o.Stderr, throwawayEnv()
	child, err := StartChild(cmd, o.CPU, func(line string) bool {
		if f := strings.Fields(line); len(f) == 2 && f[0] == "devices" {
			s.addr = f[1]
		}
		if _, url, ok := strings.Cut(line, "by HTTP       http://"); ok {
			s.HTTP = url
		}
		return strings.TrimSpace(line) == "ready"
	})
	if err != nil {
		return err
	}
	s.Child, s.options = child, o
	token, err := os.ReadFile(filepath.Join(s.DataDir(), "local.token"))
	if err != nil {
		return err
	}
	url, err := os.ReadFile(filepath.Join(s.DataDir(), "admin.url"))
	if err != nil {
		return err
	}
	s.URL = strings.TrimSpace(string(url))
	s.admin, err = program.At(s.URL, strings.TrimSpace(string(token)), "")
	return err
}

func (s *Server) importLicense(ctx context.Context, from *Vendor) error {
	if err := s.readUUID(ctx); err != nil {
		return err
	}
	project, err := s.getLicense(ctx, from)
	if err == nil {
		s.Key, err = LicenseKey(ctx, s.Admin(), project)
	}
	return err
}

func (s *Server) readUUID(ctx context.Context) error {
	var server struct{ UUID license.UUID }
	err := s.api(ctx, "GET", "/api/v1/server", nil, &server)
	s.UUID = server.UUID
	return err
}

// LicenseKey asks a server for the license key of a project.
func LicenseKey(ctx context.Context, admin *remote.Client, project string) (string, error) {
	var key struct{ LicenseKey string }
	err := admin.Call(ctx, "GET", remote.Path("projects", project, "key"), nil, &key)
	return key.LicenseKey, err
}

// getLicense imports the vendor's license into a new project, and returns the id of that.
func (s *Server) getLicense(ctx context.Context, from *Vendor) (project string, err error) {
	var imported struct{ Project string }
	text, err := from.Issue(ctx, s.UUID)
	if err == nil {
		err = s.api(ctx, "POST", "/api/v1/license-files?project=new&name=Demo", text, &imported)
	}
	return imported.Project, err
}

// License is the text of a license file for this server, with more fields for its header.
func (s *Server) License(id string, revision uint32, items [][]license.Field, more ...license.Field) ([]byte, error) {
	now := time.Now().Unix()
	header := []license.Field{{Name: "LicenseId", Value: id}, {Name: "OrganizationID", Value: "200001"}, {Name: "Bindings", Value: "key"}}
	header = append(header, more...)
	file, err := license.Draft(header, items, now)
	if err != nil {
		return nil, err
	}
	if file, err = license.Activate(file, []license.UUID{s.UUID}, now); err != nil {
		return nil, err
	}
	file.Revision = revision
	return file.Sign(s.vendor)
}

// KeyFor is the license key by which a load reaches the server.
func (s *Server) KeyFor(load Load) (string, error) {
	if !load.HTTP && load.Way != HTTP {
		return s.Key, nil
	}
	key, err := license.ParseLicenseKey(s.Key)
	if err == nil && s.HTTP == "" {
		err = errors.New("the server has no HTTP port")
	}
	if err != nil {
		return "", err
	}
	if load.Way == HTTP { // the fleet is set up by TCP
		key.Addresses = append(key.Addresses, key.Addresses[0])
	}
	key.Addresses[0].Transport, key.Addresses[0].HostPort = "http", s.HTTP
	return key.String(), nil
}

// Counted is what the server counts for an item.
type Counted struct {
	Name  string `json:"name"`
	Usage struct {
		Uses           uint64 `json:"uses"`
		AllUses        uint64 `json:"allUses"` // of all periods, if the quota starts again
		Held           uint64 `json:"held"`
		Authorizations uint64 `json:"authorizations"`
		SetAside       uint64 `json:"setAside"`
	} `json:"usage"`
}

// Counts asks the server what it counts.
func (s *Server) Counts(ctx context.Context) ([]Counted, error) {
	var list struct{ Items []Counted }
	err := s.api(ctx, "GET", "/api/v1/items", nil, &list)
	return list.Items, err
}

// Metrics are the server's metrics that have no labels, by name.
func (s *Server) Metrics(ctx context.Context) (map[string]float64, error) {
	text, err := s.Call(ctx, "GET", "/metrics", nil)
	values := map[string]float64{}
	for line := range strings.Lines(string(text)) {
		name, value, _ := strings.Cut(strings.TrimSpace(line), " ")
		if v, err := strconv.ParseFloat(value, 64); err == nil {
			values[name] = v
		}
	}
	return values, err
}

// api makes one call of the admin API.
func (s *Server) api(ctx context.Context, method, path string, body []byte, result any) error {
	return s.Admin().Send(ctx, method, path, "text/plain", body, result)
}

// Call makes one call of the admin API with a text as its body, and returns the answer's.
func (s *Server) Call(ctx context.Context, method, path string, body []byte) ([]byte, error) {
	return s.Send(ctx, method, path, "text/plain", body)
}

// Send makes a call with a body of a content type; nil: none.
func (s *Server) Send(ctx context.Context, method, path, contentType string, body []byte) ([]byte, error) {
	if body == nil {
		contentType = ""
	}
	admin := s.Admin()
	if err := admin.Send(ctx, method, path, contentType, body, nil); err != nil {
		return nil, fmt.Errorf("admin API: %s %s: %w", method, path, err)
	}
	return admin.Raw, nil
}

// Child is a process under test, with what the kernel says it spends.
type Child struct {
	cmd   *exec.Cmd
	ended chan struct{}
	err   error // after ended
}

// StartChild starts a program, pinned to a CPU unless cpu is negative, and
// calls line for every line it prints until that returns true: then it is up.
func StartChild(cmd *exec.Cmd, cpu int, line func(string) (up bool)) (*Child, error) {
	out, err := cmd.StdoutPipe()
	if err != nil {
		return nil, err
	}
	ownGroup(cmd)
	c := &Child{cmd: cmd, ended: make(chan struct{})}
	if err := c.start(cpu); err != nil {
		return nil, fmt.Errorf("start %s: %w", cmd.Path, err)
	}
	lines := bufio.NewScanner(out)
	up := false
	for !up && lines.Scan() {
		up = line(lines.Text())
	}
	go func() {
		_, _ = io.Copy(io.Discard, out) // what follows is not for us
		c.err = cmd.Wait()
		close(c.ended)
	}()
	if !up {
		<-c.ended
		return nil, fmt.Errorf("%s ended before it was up: %w", cmd.Path, errors.Join(c.err, lines.Err()))
	}
	return c, nil
}

// StartReady starts a command that prints "ready WHAT" when it is up, such as a bare
// echo with the address where it listens, and returns that.
func StartReady(cpu int, words ...string) (*Child, string, error) {
	var addr string
	child, err := StartChild(exec.Command(words[0], words[1:]...), cpu, func(line string) bool {
		text, up := strings.CutPrefix(line, "ready ")
		addr = text
		return up
	})
	return child, addr, err
}

// PID is the process id.
func (c *Child) PID() int { return c.cmd.Process.Pid }

// Ended is closed when the process has ended.
func (c *Child) Ended() <-chan struct{} { return c.ended }

// Err says how the process ended, nil for exit status 0. Read it after Ended.
func (c *Child) Err() error { return c.err }

// Kill ends the process as a power cut would, and waits for its end.
func (c *Child) Kill() {
	killGroup(c.cmd)
	<-c.ended
}

// Stop asks the process to end and waits; after the timeout it is killed.
func (c *Child) Stop(timeout time.Duration) error {
	if err := c.cmd.Process.Signal(syscall.SIGTERM); err != nil {
		c.Kill() // a system without signals
		return nil
	}
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	select {
	case <-c.ended:
		return c.err
	case <-ctx.Done():
		c.Kill()
		return fmt.Errorf("did not stop within %v and was killed", timeout)
	}
}

// RSS is the process's resident memory in bytes; 0 where there is no /proc.
func (c *Child) RSS() int64 {
	statm, err := os.ReadFile(fmt.Sprintf("/proc/%d/statm", c.PID()))
	if err != nil {
		return 0
	}
	f := strings.Fields(string(statm))
	if len(f) < 2 {
		return 0
	}
	pages, _ := strconv.ParseInt(f[1], 10, 64)
	return pages * int64(os.Getpagesize())
}
