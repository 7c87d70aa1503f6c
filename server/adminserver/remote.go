package adminserver

import (
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"net/http"
	"os"
	"sync"
	"sync/atomic"

	"muster/admin"
	"muster/internal/accept"
	"muster/internal/certificate"
	"muster/internal/files"
	"muster/internal/problems"
	"muster/internal/web"
	"muster/server/parts"
	"muster/storage"
)

// Files of the remote port, in the data directory. They belong to the machine, so backups leave them out.
const (
	remoteFile     = "portal.json"
	remoteCertFile = "portal.crt"
	remoteKeyFile  = "portal.key"
	uploadedFile   = "portal-uploaded.key" // the private key and the certificate that came through the API
)

// remotePort serves the portal and the API to other computers, under TLS. It is a second port, so it opens without a
// restart, and programs that use the admin port notice nothing. It implements [admin.RemotePort].
type remotePort struct {
	plane *Server

	changing sync.Mutex
	listener net.Listener // nil while it is closed
	http     *http.Server
	ending   sync.WaitGroup // of servers that answer their last requests
	stopped  bool           // with the plane: it opens no more

	current atomic.Pointer[remoteState] // never nil
}

// remoteState is what a remote port was opened with.
type remoteState struct {
	admin.RemoteAccess
	tls      *tls.Config
	problems *problems.Board // of its certificate; nil while it is closed
}

// remotePage is the portal's page for this port.
const remotePage = "settings/portal"

func newRemotePort(plane *Server) *remotePort {
	p := &remotePort{plane: plane}
	p.current.Store(&remoteState{})
	return p
}

// Access implements [admin.RemotePort].
func (p *remotePort) Access() admin.RemoteAccess {
	state := p.current.Load()
	access := state.RemoteAccess
	access.Fingerprint = certificate.Fingerprint(state.tls)
	now := p.plane.server.Now()
	access.Facts = certificate.FactsOf(state.tls, state.Name, now)
	access.AdminURL, access.AdminFacts = p.plane.URL, certificate.FactsOf(p.plane.config.TLS, "", now)
	return access
}

// problems says why other computers don't reach the portal.
func (p *remotePort) problems() []problems.Lasting {
	switch state := p.current.Load(); {
	case state.Error != "":
		return []problems.Lasting{{
			Kind: problems.Setting, Subject: "portal", Page: remotePage, Text: "the portal is not open to other computers",
			Advice: state.Error + `. Then run "muster portal open" again, or else "muster portal close"`,
		}}
	case state.problems != nil:
		return state.problems.List()
	}
	return nil
}

// Name implements [admin.RemotePort].
func (p *remotePort) Name() string { return p.current.Load().Name }

// reopen opens the port as it was before the start. A failure does not keep the server from serving devices.
func (p *remotePort) reopen() {
	data, err := os.ReadFile(p.plane.server.Path(remoteFile))
	if errors.Is(err, fs.ErrNotExist) {
		return
	}
	var setting admin.RemoteSetting
	if err == nil {
		err = json.Unmarshal(data, &setting)
	}
	if err == nil {
		err = p.open(setting, false)
	}
	if err != nil {
		p.current.Store(&remoteState{RemoteAccess: admin.RemoteAccess{RemoteSetting: setting, Error: err.Error()}})
		p.plane.server.Log.Error(`the portal is not open to other computers; run "muster portal open" again`, "error", err)
	}
}

// Open implements [admin.RemotePort].
func (p *remotePort) Open(setting admin.RemoteSetting) error { return p.open(setting, true) }

// open goes back to the former address if it fails.
func (p *remotePort) open(setting admin.RemoteSetting, store bool) error {
	p.changing.Lock()
	defer p.changing.Unlock()
	if p.stopped {
		return admin.ErrUnavailable
	}
	before, wasOpen := p.current.Load(), p.listener != nil
	p.stop() // the new address may overlap the old one
	state, l, err := p.listen(setting, store)
	if err != nil && wasOpen {
		state = before
		l, _ = net.Listen("tcp", before.Listen) // it was free a moment ago; if not, the error above is the one to show
	}
	if l != nil {
		p.current.Store(state)
		p.serve(l, state.tls)
	}
	return err
}

func (p *remotePort) listen(setting admin.RemoteSetting, store bool) (*remoteState, net.Listener, error) {
	l, err := net.Listen("tcp", setting.Listen)
	if err != nil {
		return nil, nil, web.RefuseField(http.StatusConflict, "conflict", "listen",
			"%v", accept.ListenError("the server can't listen at", setting.Listen, err))
	}
	state, err := p.prepare(setting, store)
	if err != nil {
		return nil, nil, errors.Join(err, l.Close())
	}
	return state, l, nil
}

// prepare gets the certificate, and with store it keeps the setting for later starts.
func (p *remotePort) prepare(setting admin.RemoteSetting, store bool) (*remoteState, error) {
	server := p.plane.server
	_, port, _ := net.SplitHostPort(setting.Listen) // the port is open at it
	address := net.JoinHostPort(setting.Name, port)
	c := p.certificateOf(setting.Name, address)
	if store && setting.Name != p.Name() {
		if err := removeIfThere(server.Path(remoteCertFile)); err != nil {
			return nil, err
		}
	}
	c.Problems = &problems.Board{}
	secure, _, err := c.TLS()
	if err == nil && store {
		data, _ := json.Marshal(setting) // two strings
		err = storage.WriteFile(server.Path(remoteFile), append(data, '\n'))
	}
	if err != nil {
		return nil, fmt.Errorf("the portal is not opened for %s: %w", setting.Name, err)
	}
	access := admin.RemoteAccess{RemoteSetting: setting, URL: "https://" + address, Certificate: c.Cert,
		SelfSigned: c.Own}
	if access.Uploaded = c.Cert == server.Path(uploadedFile); access.Uploaded {
		access.Certificate = "" // people give that file to clients, and this one holds the key
	}
	return &remoteState{access, secure, c.Problems}, nil
}

func (p *remotePort) serve(l net.Listener, secure *tls.Config) {
	port := web.Port{
		Name: "the portal's remote port", TLS: p.secure(secure), Trust: "muster --ca", Notices: p.plane.server.Notices,
		Connections: &web.Connections{Max: p.plane.server.WithinFiles(parts.RemoteConnectionsMax), Known: p.plane.config.Proxies},
		Failed: func(err error) {
			if !errors.Is(err, net.ErrClosed) {
				p.plane.server.Log.Error("the portal's remote port ended; devices are served on", "error", err)
			}
		},
	}
	p.listener, p.http = l, port.Serve(l, p.plane.handler)
}

// stop frees the port at once. Requests under way may end: one of them may be the request to close it.
func (p *remotePort) stop() {
	if p.listener == nil {
		return
	}
	_ = p.listener.Close()
	server := p.http
	p.listener, p.http = nil, nil
	p.ending.Go(func() {
		ctx, cancel := context.WithTimeout(context.Background(), parts.CloseTimeout)
		defer cancel()
		_ = server.Shutdown(ctx) // Close ends what is left
		_ = server.Close()
	})
}

// Close implements [admin.RemotePort].
func (p *remotePort) Close() error {
	p.changing.Lock()
	defer p.changing.Unlock()
	server := p.plane.server
	if err := removeIfThere(server.Path(remoteFile)); err != nil {
		return err
	}
	p.stop()
	p.current.Store(&remoteState{})
	return errors.Join(removeIfThere(server.Path(remoteCertFile)), removeIfThere(server.Path(remoteKeyFile)),
		removeIfThere(server.Path(uploadedFile)), files.OS{}.SyncDir(server.Path("")))
}

// pause closes the port until the next start.
func (p *remotePort) pause() {
	p.changing.Lock()
	defer p.changing.Unlock()
	p.stopped = true
	p.stop()
}

func removeIfThere(path string) error {
	if err := os.Remove(path); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}
