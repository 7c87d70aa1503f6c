package portal

import (
	"net/http"

	"muster/admin"
	"muster/internal/input"
	"muster/internal/web"
	"muster/internal/web/pages"
)

func (p *Portal) remoteRoutes() []route {
	return []route{
		{pattern: "GET /settings/portal", handle: showRemote},
		{pattern: "POST /settings/portal", handle: openRemote},
		{pattern: "POST /settings/portal/close", handle: closeRemote},
		{pattern: "POST /settings/portal/certificate", handle: uploadCertificate},
		{pattern: "POST /settings/portal/certificate/remove", handle: removeCertificate},
	}
}

// showRemote shows how other computers reach the portal, and with which certificate.
func showRemote(x *pageRequest) error {
	var data admin.RemoteAccess
	if err := x.api.Get("server/portal", &data); err != nil {
		return err
	}
	return x.Show("remote", "Portal address", &data)
}

func openRemote(x *pageRequest) error {
	return x.submit("portal", showRemote, func() error {
		in := admin.RemoteSetting{Name: x.R.PostForm.Get("name"), Listen: x.R.PostForm.Get("listen")}
		var opened admin.RemoteAccess
		if err := x.api.Change(http.MethodPut, "server/portal", in, &opened); err != nil {
			return err
		}
		return x.Done("settings/portal", "Other computers reach the portal at "+opened.URL+".")
	})
}

func closeRemote(x *pageRequest) error {
	return x.submit("close", showRemote, func() error {
		if err := x.api.Change(http.MethodDelete, "server/portal", nil, nil); err != nil {
			return err
		}
		return x.Done("settings/portal", "The portal is only at its admin address now.")
	})
}

func uploadCertificate(x *pageRequest) error {
	return x.submit("certificate", showRemote, func() error {
		in, err := certificateIn(x.R)
		if err == nil {
			err = x.api.Change(http.MethodPut, "server/portal/certificate", in, nil)
		}
		if err != nil {
			return err
		}
		return x.Done("settings/portal", "The portal uses your certificate from now on.")
	})
}

// certificateIn reads the files of a certificate and its key. The API takes both in one text, in any order.
func certificateIn(r *http.Request) (in admin.NewCertificate, err error) {
	files, err := web.FormFiles(r, admin.CertificateMax, 2)
	for _, data := range files {
		text, err := input.PEM(data)
		if err != nil {
			return in, pages.Problem(http.StatusUnprocessableEntity, "invalid", "certificate", err.Error())
		}
		in.Certificate += text + "\n"
	}
	return in, err
}

func removeCertificate(x *pageRequest) error {
	return x.submit("certificate", showRemote, func() error {
		if err := x.api.Change(http.MethodDelete, "server/portal/certificate", nil, nil); err != nil {
			return err
		}
		return x.Done("settings/portal", "The portal uses the server’s certificate again.")
	})
}
