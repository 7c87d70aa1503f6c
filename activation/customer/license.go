package customer

import (
	"html/template"
	"io"
	"net/http"
	"slices"
	"strings"

	"muster/activation/api"
	"muster/internal/itemwords"
	"muster/internal/web"
	"muster/internal/web/pages"
	"muster/internal/words"
)

// licensePage is a license, and what an activation would do.
type licensePage struct {
	api.License
	Binding *api.Binding // in a preview
	Typed   string       // what was pasted for it
	Issued  api.DeviceLicenseList
}

// Leaving are the servers that the license moves away from.
func (p *licensePage) Leaving() (list []string) {
	for _, u := range p.Binding.Last {
		if !slices.Contains(p.Binding.Servers, u) {
			list = append(list, u.String())
		}
	}
	return list
}

// Advice is what the buyer can do about a license that is not simply active.
func (p *licensePage) Advice(vendor pages.Brand) template.HTML {
	over := p.Standing.Text == string(api.Ended) || p.Standing.Text == itemwords.InGrace || p.Standing.AddOnsOnly
	switch {
	case over && p.Trial != "":
		return "Buy a license from " + shopLink(vendor) + " to go on."
	case over && p.Recurring:
		return "Pay the open invoice of " + billingLink(vendor) + ", and the program goes on with the same activation code."
	case over && p.Hosted:
		return "Renew it with " + shopLink(vendor) + ", and the program goes on with the same activation code. " +
			"A new purchase comes with a new code."
	case over:
		return "Renew it with " + shopLink(vendor) + " to go on."
	case p.State == api.Active:
		return ""
	case p.Hosted:
		return "The program does not start. Ask " + supportLink(vendor) + " about it."
	}
	return "It can’t be activated or moved now. Ask " + supportLink(vendor) + " about it."
}

// Usable reports whether the license can be activated and moved. Its state may be an hour behind its end.
func (p *licensePage) Usable() bool {
	return p.State == api.Active && p.Standing.Text != string(api.Ended)
}

func (x *pageRequest) license() (*licensePage, error) {
	p := new(licensePage)
	return p, x.api.Get(pages.At("licenses", x.R.PathValue("license")), &p.License)
}

func showLicense(x *pageRequest) error {
	p, err := x.license()
	if err != nil {
		return err
	}
	if p.Hosted {
		return x.showHosted(p, "")
	}
	if p.Devices {
		path := pages.At("licenses", p.License.License, "device-licenses") + pages.Query("before", x.R.URL.Query().Get("before"))
		if err := x.api.Get(path, &p.Issued); err != nil {
			return err
		}
	}
	return x.Show("license", p.Name, p)
}

// previewActivation shows what will be bound, before anything is.
func previewActivation(x *pageRequest) error {
	return x.Submit("servers", func() error { return showLicense(x) }, func() error {
		typed := x.R.PostForm.Get("servers")
		p, err := x.license()
		if err != nil {
			return err
		}
		p.Binding, p.Typed = new(api.Binding), typed
		in := api.Activation{Servers: api.Servers(typed)}
		if err := x.api.Change(http.MethodPost, pages.At("licenses", p.License.License, "activation-preview"), in, p.Binding); err != nil {
			return err
		}
		x.Previews(p.Binding.Outcome, p.Binding.Last, p.Binding.Moves, p.Binding.Left)
		return x.Show("check", "Check your server", p)
	})
}

func activate(x *pageRequest) error {
	preview := func() error { return previewActivation(x) }
	return x.Submit("activate", preview, x.Confirmed(preview, func() error {
		license, form := x.R.PathValue("license"), x.R.PostForm
		in := api.Activation{Servers: api.Servers(form.Get("servers")), Reason: form.Get("reason")}
		var done api.Binding
		if err := x.api.Change(http.MethodPost, pages.At("licenses", license, "activation"), in, &done); err != nil {
			return err
		}
		return x.Done(pages.At("licenses", license), "Your license is ready for "+words.Plural(len(done.Servers), "server", "servers")+". Download the file and import it there.")
	}))
}

const statementRoute = "POST /licenses/{license}/statements"

// allowStatement raises the limit of the request's body, but only for a customer with a code.
func (x *pageRequest) allowStatement(body io.ReadCloser) error {
	if _, err := x.license(); err != nil {
		return err
	}
	x.R.Body = http.MaxBytesReader(x.W, body, api.StatementMax+formMax)
	return nil
}

// giveStatement sends the usage statement that was chosen to the vendor [LEDG-2].
func giveStatement(x *pageRequest) error {
	path := pages.At("licenses", x.R.PathValue("license"))
	text, chosen, err := web.FormFile(x.R, api.StatementMax)
	if err == nil && !chosen {
		err = pages.Problem(http.StatusUnprocessableEntity, "invalid", "file", "Choose the file that your muster server made.")
	}
	if err == nil {
		_, err = x.api.Send(pages.Message{Method: http.MethodPost, Path: path + "/statements", ContentType: "text/plain", Body: text}, nil)
	}
	if x.Refuse("statement", err) {
		return showLicense(x)
	}
	if err != nil {
		return err
	}
	return x.Done(path, "Thank you. Your vendor has the statement.")
}

func downloadFile(x *pageRequest) error {
	license := x.R.PathValue("license")
	text, err := x.api.Send(pages.Message{Method: http.MethodGet, Path: pages.At("licenses", license, "files", x.R.PathValue("revision"))}, nil)
	if err != nil {
		return err
	}
	x.W.Header().Set("Content-Disposition", text.Header().Get("Content-Disposition"))
	return web.WriteText(x.W, http.StatusOK, text.Body())
}

// printedPage is a license file on paper, for the way into a site without a network: as
// text, and as QR codes that a scanner types in.
type printedPage struct {
	*licensePage
	Text  string
	Codes []template.URL // pictures, in the order in which they are scanned
}

func printLicense(x *pageRequest) error {
	p, err := x.license()
	if err != nil {
		return err
	}
	text, err := x.api.Send(pages.Message{Method: http.MethodGet, Path: pages.At("licenses", p.License.License, "files", "newest")}, nil)
	if err != nil {
		return err
	}
	printed := &printedPage{licensePage: p, Text: string(text.Body())}
	for _, part := range parts(printed.Text) {
		code, err := pages.QR(part)
		if err != nil {
			return err
		}
		printed.Codes = append(printed.Codes, code)
	}
	return x.Show("print", "License "+p.License.License+" on paper", printed)
}

// partMax is how much of a file is in one code, bytes: a phone and a hand scanner read that
// from paper.
const partMax = 700

// parts are a text in pieces of whole lines, but for lines that are longer than a piece.
func parts(text string) (list []string) {
	part := ""
	for line := range strings.Lines(text) {
		if part != "" && len(part)+len(line) > partMax {
			list, part = append(list, part), ""
		}
		part += line
	}
	return append(list, part)
}
