package adminserver

import (
	"crypto/tls"
	"errors"
	"net"
	"net/http"
	"os"
	"time"

	"muster/admin"
	"muster/internal/certificate"
	"muster/internal/files"
	"muster/internal/web"
	"muster/storage"
)

// certificateOf chooses the certificate of the remote port: an uploaded one, else the operator's for the admin port,
// else one that the server makes for the name.
func (p *remotePort) certificateOf(name, address string) certificate.Config {
	server, config := p.plane.server, &p.plane.config
	c := certificate.Config{
		Cert: config.Cert, Key: config.Key, Hosts: []string{name}, Listen: address,
		Port:  "the portal's remote port",
		Renew: `run "muster portal close" and "muster portal open"`, Log: server.Log, Notices: server.Notices,
		Now: server.Clock.Corrected,
	}
	uploaded := server.Path(uploadedFile)
	if _, err := os.Stat(uploaded); err == nil {
		c.Cert, c.Key, c.UploadPage = uploaded, uploaded, remotePage
	}
	if c.Own = c.Cert == ""; c.Own {
		c.Cert, c.Key = server.Path(remoteCertFile), server.Path(remoteKeyFile)
	}
	return c
}

// secure is the TLS of the open port. Each new connection gets the current certificate.
func (p *remotePort) secure(first *tls.Config) *tls.Config {
	secure := first.Clone()
	secure.GetCertificate = func(hello *tls.ClientHelloInfo) (*tls.Certificate, error) {
		if current := p.current.Load().tls; current != nil {
			return current.GetCertificate(hello)
		}
		return nil, net.ErrClosed
	}
	return secure
}

// SetCertificate implements [admin.RemotePort].
func (p *remotePort) SetCertificate(text []byte) error {
	return p.changeCertificate(func(path string) error {
		if p.listener == nil {
			return web.Refuse(http.StatusConflict, "conflict",
				"the portal is not open to other computers; open it first, with the name that is in the certificate")
		}
		file, err := certificate.Checked(text, p.Name(), time.Unix(0, p.plane.server.Clock.Corrected()))
		if err != nil {
			return web.Invalid("certificate", "%v", err)
		}
		return storage.WriteFile(path, file)
	})
}

// RemoveCertificate implements [admin.RemotePort].
func (p *remotePort) RemoveCertificate() error {
	return p.changeCertificate(func(path string) error {
		return errors.Join(removeIfThere(path), files.OS{}.SyncDir(p.plane.server.Path("")))
	})
}

// changeCertificate changes the file of the uploaded certificate. An open port stays open.
func (p *remotePort) changeCertificate(change func(path string) error) error {
	p.changing.Lock()
	defer p.changing.Unlock()
	if p.stopped {
		return admin.ErrUnavailable
	}
	if err := change(p.plane.server.Path(uploadedFile)); err != nil || p.listener == nil {
		return err
	}
	state, err := p.prepare(p.current.Load().RemoteSetting, false)
	if err == nil {
		p.current.Store(state)
	}
	return err
}
