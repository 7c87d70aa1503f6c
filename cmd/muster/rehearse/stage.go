package rehearse

import (
	"context"
	"crypto/rand"
	"encoding/base64"
	"fmt"
	mathrand "math/rand/v2"
	"net"
	"net/http"
	"path/filepath"
	"strconv"
	"time"

	"muster/admin"
	"muster/admin/access"
	"muster/bench"
	"muster/internal/accounts"
	"muster/internal/freeport"
	"muster/internal/remote"
	"muster/license"
	"muster/server"
)

// account is that of the developer in the portal.
const account = "developer"

// stage is the server of a rehearsal, and its vendor.
type stage struct {
	terms  goodTerms
	vendor license.PrivateKey
	// organization is random. SDKs name their directory after it, so each rehearsal begins with a new device.
	organization string
	revision     uint32
	project      string // its id

	config server.Config
	server *server.Server // nil while it is away
	api    *remote.Client
}

// newStage prepares a server in a directory. Addresses that are "" get free ports, which stay the same.
func newStage(dir string, t goodTerms, devices, web string) (s *stage, err error) {
	s = &stage{terms: t, config: server.Default(), organization: strconv.Itoa(1e8 + mathrand.IntN(9e8))}
	if s.vendor, err = license.GenerateKey("Rehearsal", rand.Reader); err != nil {
		return nil, err
	}
	c := &s.config
	c.Data, c.Trusted, c.Binding = filepath.Join(dir, "data"), &license.KeyRing{}, license.BindKey
	c.Loops, c.DiskFloor, c.Offline, c.LeaseMaxSeconds = 1, 0, true, t.grantSeconds
	c.Listen, c.HTTP, c.Admin = devices, web, ""
	for _, address := range []*string{&c.Listen, &c.HTTP, &c.Admin} {
		if _, port, _ := net.SplitHostPort(*address); *address == "" {
			*address, err = freeport.Address()
		} else if port == "" || port == "0" {
			err = remote.Usage("%q is no address with a port, such as 127.0.0.1:4808", *address)
		}
		if err != nil {
			return nil, err
		}
	}
	return s, c.Trusted.Add(s.vendor.Public())
}

// open starts the server, unless it runs.
func (s *stage) open() error {
	if s.server != nil {
		return nil
	}
	opened, err := server.Open(s.config)
	if err != nil {
		return err
	}
	s.server = opened
	if s.api, err = remote.Local("muster", opened.Plane.URL, opened.Path(admin.TokenFile)); err != nil {
		return err
	}
	return bench.SwitchBackupsOff(context.Background(), s.api)
}

// close stops the server, if it runs.
func (s *stage) close() error {
	running := s.server
	if running == nil {
		return nil
	}
	s.server = nil
	return running.Close()
}

// revise signs and imports the next revision: the good terms, with some changes. A server that is away comes back.
func (s *stage) revise(ctx context.Context, changes terms) error {
	if err := s.open(); err != nil {
		return err
	}
	text, err := s.sign(changes)
	if err != nil {
		return err
	}
	path := remote.Path("license-files")
	if s.project != "" {
		return s.api.Send(ctx, http.MethodPost, path, "text/plain", text, nil)
	}
	var imported admin.ImportResult
	err = s.api.Send(ctx, http.MethodPost, path+"?project=new&name=Rehearsal", "text/plain", text, &imported)
	s.project = imported.Project
	return err
}

func (s *stage) sign(changes terms) ([]byte, error) {
	file, err := s.terms.draft(s.organization, changes)
	if err != nil {
		return nil, err
	}
	servers := []license.UUID{s.server.Identity.Public.UUID()}
	if file, err = license.Activate(file, servers, time.Now().Unix()); err != nil {
		return nil, err
	}
	s.revision++
	file.Revision = s.revision
	return file.Sign(s.vendor)
}

// vendorKey is the one word that SDKs take.
func (s *stage) vendorKey() string { return base64.StdEncoding.EncodeToString(s.vendor.Public().Key) }

// licenseKey names the addresses at which the server listens. In the place of "all addresses" it names 127.0.0.1.
func (s *stage) licenseKey(ctx context.Context) (string, error) {
	in := map[string][]string{"addresses": {"tcp://" + reachable(s.config.Listen), "http://" + reachable(s.config.HTTP)}}
	if err := s.api.Call(ctx, http.MethodPut, remote.Path("server", "addresses"), in, nil); err != nil {
		return "", err
	}
	var key admin.LicenseKey
	err := s.api.Call(ctx, http.MethodGet, remote.Path("projects", s.project, "key"), nil, &key)
	return key.LicenseKey, err
}

func reachable(address string) string {
	host, port, _ := net.SplitHostPort(address) // newStage has checked it
	if host == "" || net.ParseIP(host).IsUnspecified() {
		host = "127.0.0.1"
	}
	return net.JoinHostPort(host, port)
}

// login creates the developer's account, and returns a link that logs it in once.
func (s *stage) login(ctx context.Context) (link, password string, err error) {
	path, password := remote.Path("accounts", account), rand.Text()
	in := map[string]string{"role": string(access.RoleAdmin), "password": password}
	if err := s.api.Call(ctx, http.MethodPut, path, in, nil); err != nil {
		return "", "", err
	}
	var made accounts.LoginLink
	err = s.api.Call(ctx, http.MethodPost, path+"/login-link", nil, &made)
	return s.api.Base + "/" + made.Path, password, err
}

// item reads the license's item. A server that is away comes back.
func (s *stage) item(ctx context.Context) (item admin.Item, err error) {
	if err := s.open(); err != nil {
		return item, err
	}
	err = s.api.Call(ctx, http.MethodGet, remote.Path("items", licenseID, itemID), nil, &item)
	return item, err
}

// freeSeats takes all seats from their devices, as an operator does.
func (s *stage) freeSeats(ctx context.Context) error {
	var holders admin.SeatHolders
	path := remote.Path("items", licenseID, itemID, "seats") + "?limit=500"
	if err := s.api.Call(ctx, http.MethodGet, path, nil, &holders); err != nil {
		return err
	}
	for _, h := range holders.Longest {
		path := remote.Path("devices", h.Device.String(), "free-seat")
		seat := admin.SeatToFree{Item: licenseID + "/" + itemID}
		if err := s.api.Call(ctx, http.MethodPost, path, seat, nil); err != nil {
			return fmt.Errorf("device %s: %w", h.Device, err)
		}
	}
	return nil
}
