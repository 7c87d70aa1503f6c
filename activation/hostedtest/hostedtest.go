// Package hostedtest runs a vendor's activation server and his hosts in this process, for tests and measurements. They
// are the real servers on loopback ports, connected through their APIs as the commands do it.
//
// [Start] returns a vendor with one host, the product [Product], and a hosted article for each license model, under
// the model's name.
package hostedtest

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"path/filepath"
	"strings"
	"time"

	"muster/activation"
	"muster/activation/api"
	"muster/activation/signer"
	"muster/internal/freeport"
	"muster/internal/remote"
	"muster/license"
	"muster/license/issue"
)

// What the vendor is called, and what he sells.
const (
	VendorName = "Acme Inc"
	Product    = "PhotoFix"
	Item       = "app"
)

// Passphrase unlocks the signing key.
const Passphrase = "a passphrase"

// Config is what a vendor is made of. Only Dir is required.
type Config struct {
	Dir        string
	Now        func() time.Time     // of all servers
	Boot       func() time.Duration // of the hosts; it has to move with Now
	SigningKey license.SigningKey
	Log        *slog.Logger
}

// Vendor is a running activation server with its hosts.
type Vendor struct {
	Config
	Portal    string // of the customers; it ends with a slash
	VendorKey string // for applications
	Hosts     []*Server

	activation activation.Config
	server     *activation.Server
	staff      *remote.Client
}

// Start starts a vendor in an empty directory.
func Start(c Config) (*Vendor, error) {
	if c.Now == nil {
		c.Now = time.Now
	}
	if c.Log == nil {
		c.Log = slog.New(slog.DiscardHandler)
	}
	v := &Vendor{Config: c}
	if err := v.setUp(); err != nil {
		return nil, errors.Join(err, v.Close())
	}
	return v, nil
}

func (v *Vendor) setUp() error {
	ports, err := addresses(2)
	if err != nil {
		return err
	}
	v.activation = activation.Config{
		Data: v.Data(), Listen: ports[0], Customers: ports[1], Vendor: VendorName,
		Passphrase: []byte(Passphrase), SigningKey: v.SigningKey, Now: v.Now, Log: v.Log,
	}
	if err := v.StartPortal(); err != nil {
		return err
	}
	var summary api.Summary
	if err := v.Call(http.MethodGet, "summary", nil, &summary); err != nil {
		return err
	}
	v.VendorKey = summary.Signer.Keys[0].Public
	if err := v.Call(http.MethodPut, "products/"+Product, api.Product{Name: Product}, nil); err != nil {
		return err
	}
	for _, model := range issue.Models {
		article := api.Template{
			Model: model.Name, Hosted: true, MovesMax: 2, Items: []signer.Terms{{"ItemId": Item, "Product": Product}},
		}
		if model.Name != issue.Perpetual && model.Name != issue.TrialModel {
			article.Months = 12
		}
		if err := v.Call(http.MethodPut, "templates/"+model.Name, article, nil); err != nil {
			return err
		}
	}
	_, err = v.AddHost("host1")
	return err
}

// Data is the activation server's directory.
func (v *Vendor) Data() string { return filepath.Join(v.Dir, "activation") }

// StartPortal starts the activation server, at the same addresses each time.
func (v *Vendor) StartPortal() (err error) {
	if v.server, err = freeport.Retry(activation.Start, v.activation); err != nil {
		return err
	}
	v.Portal = v.server.CustomerURL
	v.staff, err = remote.Local("muster-vendor", v.server.StaffURL, filepath.Join(v.Data(), activation.TokenFile))
	return err
}

// StopPortal stops the activation server, if it runs.
func (v *Vendor) StopPortal() error {
	running := v.server
	v.server = nil
	if running == nil {
		return nil
	}
	return running.Close()
}

// RestartPortal starts the activation server again, with changed settings.
func (v *Vendor) RestartPortal(change func(*activation.Config)) error {
	if err := v.StopPortal(); err != nil {
		return err
	}
	change(&v.activation)
	return v.StartPortal()
}

// Close stops all servers.
func (v *Vendor) Close() error {
	err := v.StopPortal()
	for _, h := range v.Hosts {
		err = errors.Join(err, h.Stop())
	}
	return err
}

// StaffURL is the address of the staff's portal.
func (v *Vendor) StaffURL() string { return v.staff.Base }

// Call makes a request of the staff's API. path is below /api/v1/. Any goroutine may call it.
func (v *Vendor) Call(method, path string, in, out any) error {
	return call(*v.staff, method, path, in, out)
}

func call(c remote.Client, method, path string, in, out any) error {
	return c.Call(context.Background(), method, "/api/v1/"+path, in, out)
}

// AddHost starts a further host, and connects it.
func (v *Vendor) AddHost(name string) (*Server, error) {
	h, err := v.StartServer(name)
	if err != nil {
		return nil, err
	}
	v.Hosts = append(v.Hosts, h)
	return h, v.Connect(name, h, false)
}

// Connect makes a server the host with a name, with a new token.
func (v *Vendor) Connect(name string, h *Server, replace bool) error {
	token, err := h.NewToken()
	if err != nil {
		return err
	}
	return v.Call(http.MethodPut, "hosts/"+name, api.NewHost{URLs: []string{h.URL()}, Token: token, Replace: replace}, nil)
}

// Sell sells an article to the buyer with a mail address, and does not wait for the host. terms need a Quota.
func (v *Vendor) Sell(article, mail string, terms signer.Terms) (sold api.Entitlement, err error) {
	order := api.Order{Customer: api.Customer{Contacts: []string{mail}}, Template: article, Terms: terms}
	err = v.Call(http.MethodPost, "entitlements", order, &sold)
	return sold, err
}

// SetState suspends, revokes or ends a license, or makes it active, and waits until its host has that.
func (v *Vendor) SetState(id string, state api.State) error {
	if err := v.Call(http.MethodPost, "entitlements/"+id+"/state", api.NewState{State: state}, nil); err != nil {
		return err
	}
	return v.Arrived(id)
}

// Arrived waits, for at most a minute, until the host of a license has all its changes.
func (v *Vendor) Arrived(id string) error {
	for began := time.Now(); ; time.Sleep(5 * time.Millisecond) {
		var e api.Entitlement
		if err := v.Call(http.MethodGet, "entitlements/"+id, nil, &e); err != nil || e.Hosting == nil {
			return err
		}
		if e.Hosting.Waiting.IsZero() {
			return nil
		}
		if e.Hosting.Error != "" || time.Since(began) > time.Minute {
			return fmt.Errorf("license %s has not arrived: %+v", id, *e.Hosting)
		}
	}
}

// Buyer is a client of the customers' API with an activation code.
func (v *Vendor) Buyer(code string) func(method, path string, in, out any) error {
	c := *v.staff
	c.Base, c.Token = strings.TrimSuffix(v.Portal, "/"), code
	return func(method, path string, in, out any) error { return call(c, method, path, in, out) }
}

func addresses(n int) (list []string, err error) {
	list = make([]string, n)
	for i := 0; i < n && err == nil; i++ {
		list[i], err = freeport.Address()
	}
	return list, err
}
