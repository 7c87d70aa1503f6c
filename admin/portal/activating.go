package portal

import (
	"net/http"

	"muster/admin"
	"muster/internal/outbound"
	"muster/internal/web/pages"
)

func (p *Portal) activationRoutes() []route {
	return []route{
		{pattern: "POST /items/activate", handle: previewActivation},
		{pattern: "POST /items/activate/now", handle: activate},
	}
}

// activationPage is what an activation would do [LINK-1]. The page carries the link, as a preview carries its file.
type activationPage struct {
	admin.ActivationPreview
	Link   admin.ActivationLink
	Target projectChoice
}

func (x *pageRequest) activationLink() admin.ActivationLink {
	form := x.R.PostForm
	return admin.ActivationLink{Link: form.Get("link"), Address: form.Get("address"), Certificate: pages.TrustIn(x.R.PostForm)}
}

func previewActivation(x *pageRequest) error {
	return x.submit("activate", showImport, func() error { return showActivation(x) })
}

func showActivation(x *pageRequest) (err error) {
	data := activationPage{Link: x.activationLink()}
	if err := x.api.Change(http.MethodPost, "activation-preview", data.Link, &data.ActivationPreview); err != nil {
		return err
	}
	if data.Target, err = x.projectChoice(data.Projects, data.Vendor); err != nil {
		return err
	}
	x.Previews(data.Items, data.Servers, data.Outcome, data.MovesFrom, data.MovesLeft)
	data.Target.Automatic = len(data.Projects) > 0
	return x.Show("activate", "Look before you activate", &data)
}

func activate(x *pageRequest) error {
	again := func() error { // the vendor may be gone by now
		return x.refuseWith("activate", showActivation(x), showImport)
	}
	return x.Submit("target", again, x.Confirmed(again, func() (err error) {
		form := x.R.PostForm
		in := admin.NewActivation{
			ActivationLink: x.activationLink(), Trust: form.Get("fingerprint"), Reason: form.Get("reason"),
			Updates: admin.Updates(form.Get("updates")), NoPassword: form.Get("open") == "yes",
		}
		if in.Project, in.NewProject, err = x.chosenProject(); err != nil {
			return err
		}
		var result admin.ImportResult
		if err := x.api.Change(http.MethodPost, "activations", in, &result); err != nil {
			return err
		}
		return x.imported(&result)
	}))
}

// NoTrust is what the form for a vendor's certificate begins with.
func (importPage) NoTrust() outbound.Trust { return outbound.Trust{Mode: outbound.TrustSystem} }
