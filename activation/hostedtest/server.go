package hostedtest

import (
	"context"
	"net/http"
	"path/filepath"

	"muster/admin"
	"muster/internal/freeport"
	"muster/internal/remote"
	"muster/license"
	"muster/server"
)

// Server is a license server: a host, or a customer's own. Its license keys have a tcp and an http address.
type Server struct {
	Config  server.Config // of the next start
	running *server.Server
	admin   *remote.Client
}

// StartServer starts a license server with the vendor's clock, and does not connect it. The caller stops it.
func (v *Vendor) StartServer(name string) (*Server, error) {
	c, err := v.serverConfig(name)
	if err != nil {
		return nil, err
	}
	s := &Server{Config: c}
	return s, s.Start()
}

func (v *Vendor) serverConfig(name string) (server.Config, error) {
	ports, err := addresses(3)
	c := server.Default()
	c.Data, c.Binding, c.Log, c.Loops, c.DiskFloor = filepath.Join(v.Dir, name), license.BindKey, v.Log, 1, 0
	c.Listen, c.HTTP, c.Admin = ports[0], ports[1], ports[2]
	c.Now, c.Boot = func() int64 { return v.Now().UnixNano() }, v.Boot
	return c, err
}

// Start starts the server.
func (s *Server) Start() (err error) {
	if s.running, err = freeport.Retry(server.Open, s.Config); err != nil {
		return err
	}
	s.admin, err = remote.Local("muster", s.URL(), filepath.Join(s.Config.Data, admin.TokenFile))
	return err
}

// Stop stops the server, if it runs.
func (s *Server) Stop() error {
	running := s.running
	s.running = nil
	if running == nil {
		return nil
	}
	return running.Close()
}

// URL is the address of the server's portal.
func (s *Server) URL() string { return "http://" + s.Config.Admin }

// Call makes a request of the admin API. path is below /api/v1/.
func (s *Server) Call(method, path string, in, out any) error {
	return call(*s.admin, method, path, in, out)
}

// Metrics is the text of /metrics.
func (s *Server) Metrics() (string, error) {
	admin := *s.admin
	err := admin.Call(context.Background(), http.MethodGet, "/metrics", nil, nil)
	return string(admin.Raw), err
}

// NewToken makes a token that may write.
func (s *Server) NewToken() (string, error) {
	var made struct{ Token string }
	err := s.Call(http.MethodPost, "tokens", map[string]string{"name": "activation server", "scope": "write"}, &made)
	return made.Token, err
}
