package admin

import (
	"cmp"
	"context"
	"net/http"
	"slices"
	"sync"
	"time"

	"muster/admin/access"
	"muster/admin/objects"
	"muster/admin/vendorapi"
	"muster/engine"
	"muster/engine/catalog"
	"muster/internal/outbound"
	"muster/internal/web"
	"muster/internal/web/rest"
	"muster/internal/words"
	"muster/license"
)

// activations are the licenses that were activated by code. vendor_activate.go has the activation, and vendor_updates.go the
// daily contact with the vendor.
type activations struct {
	*shared
	kind     *objects.Kind[activation]
	checking sync.Mutex // one contact at a time
	uploads  uploads    // guarded by checking
}

func (a *activations) routes() []route {
	const one = "/api/v1/activations/{licenseId}"
	return []route{
		{Method: "POST", Path: "/api/v1/activation-preview", Needs: access.ScopeWrite, ReadOnly: true,
			Handler: rest.JSON(a.previewActivation), Summary: "Preview an activation with the vendor",
			Bulk: outbound.TrustLimit},
		{Method: "POST", Path: "/api/v1/activations", Needs: access.ScopeWrite, MayCreate: true,
			Handler: rest.JSON(a.activate), Summary: "Activate a license with its code, and import it",
			Bulk: outbound.TrustLimit},
		{Method: "GET", Path: "/api/v1/activations", Needs: access.ScopeRead, Handler: rest.Gives(a.listActivations),
			Summary: "List the licenses that were activated by code"},
		{Method: "PATCH", Path: one, Needs: access.ScopeWrite, Handler: rest.JSON(a.changeActivation),
			Summary: "Choose automatic imports, usage statements, and the vendor's address and certificate",
			Bulk:    outbound.TrustLimit},
		{Method: "DELETE", Path: one, Needs: access.ScopeWrite, Handler: rest.Does(a.removeActivation),
			Summary: "End all contact with the vendor about a license, and delete its code; the license stays"},
		{Method: "POST", Path: one + "/check", Needs: access.ScopeWrite, Handler: rest.Gives(a.checkNow),
			Summary: "Make the daily contact with the vendor now"},
		{Method: "POST", Path: one + "/newest", Needs: access.ScopeWrite, ReadOnly: true,
			Handler: rest.Plain(a.sendNewest, plainText),
			Summary: "Fetch the newest license file, to preview or import"},
	}
}

// Updates says what happens to newer revisions [LINK-3].
type Updates string

// The choices.
const (
	UpdatesTell       Updates = "tell"       // they wait for the operator, who gets an alert
	UpdatesExtensions Updates = "extensions" // those that take nothing away are imported
	UpdatesAll        Updates = "all"
)

func (u Updates) check() error {
	if !slices.Contains([]Updates{"", UpdatesTell, UpdatesExtensions, UpdatesAll}, u) {
		return web.Invalid("updates",
			"updates %q: expected tell, extensions or all", u)
	}
	return nil
}

// ActivationSettings is what the operator allows for a license.
type ActivationSettings struct {
	Address    string  `json:"address"`    // the URL of the vendor's portal for customers
	Updates    Updates `json:"updates"`    // what happens to newer revisions
	Statements bool    `json:"statements"` // a usage statement is sent each month [LINK-4]
}

// activation is an activated license as it is stored. Times are in unix seconds.
type activation struct {
	License string `json:"license"`
	ActivationSettings
	Code        string         `json:"code"` // in no answer, log or audit entry
	Certificate outbound.Trust `json:"certificate"`

	Next     int64  `json:"next"`             // contact
	Answered int64  `json:"answered"`         // the last contact that succeeded
	Failures int    `json:"failures"`         // since then
	Error    string `json:"error,omitempty"`  // of the last one
	Stated   int64  `json:"stated,omitempty"` // when the vendor took the last statement
	Offer    Offer  `json:"offer,omitzero"`
}

// ObjectName implements [objects.Named].
func (v activation) ObjectName() string { return v.License }

// Offer is a newer revision at the vendor that was not imported.
type Offer struct {
	Revision uint32 `json:"revision"` // the number of the vendor's newest license file
	// What it does: extends, restricts, revokes, new-key, moved (to another server) or refused (by this server).
	Kind string `json:"kind"`
	Text string `json:"text"` // the offer in words
}

// Importable says whether the operator can import the revision.
func (o Offer) Importable() bool { return o.Kind != offerMoved && o.Kind != offerRefused }

// Activation is a license that was activated by code.
type Activation struct {
	License  string `json:"license"`  // the LicenseId in the license file
	Vendor   string `json:"vendor"`   // the name of the company that signs licenses
	Revision uint32 `json:"revision"` // the revision that this server has imported
	ActivationSettings
	Certificate outbound.Trust `json:"certificate"` // which TLS certificate of the other side is accepted

	Answered time.Time `json:"answered"`        // when the vendor answered last
	Next     time.Time `json:"next,omitzero"`   // when the vendor is contacted next; missing: never
	Error    string    `json:"error,omitempty"` // why the last contact failed
	Stated   time.Time `json:"stated,omitzero"` // when the vendor took the last usage statement
	Offer    *Offer    `json:"offer,omitempty"` // a newer revision at the vendor that was not imported
}

// ActivationList is the answer to GET activations.
type ActivationList struct {
	Activations []Activation `json:"activations"`   // the licenses that were activated by code
	Off         bool         `json:"off,omitempty"` // the server runs with contact-vendors set to false [LINK-5]
}

// ActivationChange is what PATCH changes; a missing field stays.
type ActivationChange struct {
	Updates    Updates `json:"updates,omitempty"`    // what happens to newer revisions
	Statements *bool   `json:"statements,omitempty"` // whether a usage statement is sent each month
	// Address is the vendor's new address, which gets the code from now on. Consent to statements ends, unless the
	// same request gives it.
	Address string `json:"address,omitempty"`
	// Which certificate is trusted: the vendor's, or that of a firewall that inspects TLS.
	Certificate *outbound.Trust `json:"certificate,omitempty"`
}

func (in *ActivationChange) check() error {
	err := in.Updates.check()
	if err != nil || in.Certificate == nil {
		return err
	}
	return in.Certificate.Check()
}

// vendorTimeout bounds the requests to a vendor that one step needs. Clients of this API wait longer.
const vendorTimeout = 20 * time.Second

func (a *activations) client(link vendorapi.Link, trust outbound.Trust) *vendorapi.Client {
	return &vendorapi.Client{Link: link, Trust: trust, Reach: a.AlertReach}
}

func (a *activations) clientOf(v *activation) *vendorapi.Client {
	return a.client(vendorapi.Link{Address: v.Address, Code: v.Code}, v.Certificate)
}

func (a *activations) mayContact(ctx context.Context) error {
	if a.Offline {
		return web.Conflict("this server contacts no vendor, since its setting " +
			"contact-vendors is false; open the activation link in a browser and import the file")
	}
	return a.AlertReach.Hold.Check(ctx)
}

// keep stores the code of a license that was just imported, as part of an edit. Consent to statements holds for one
// address.
func (a *activations) keep(
	c *engine.Core, who string, o objects.Object[activation],
	f *license.File, from *vendorapi.Client, updates Updates,
) error {
	var before any = o.V.ActivationSettings
	if o.ID == 0 {
		o.ID, before = c.NextObjectID(catalog.ObjectActivation), nil
	}
	v := activation{
		License: f.LicenseID, Code: from.Code, Certificate: from.Trust,
		Answered: c.Unix(), Next: a.nextContact(f.LicenseID, c.Unix(), 0),
		ActivationSettings: ActivationSettings{
			Address: from.Address, Updates: cmp.Or(updates, o.V.Updates, UpdatesTell),
			Statements: o.V.Statements && o.V.Address == from.Address,
		},
	}
	if o.V.Address == from.Address { // other licenses rely on this address having got the statement
		v.Stated = o.V.Stated
	}
	if err := a.kind.Put(c, o.ID, &v); err != nil {
		return err
	}
	return a.audit.Record(c, who, "activation.add", v.License, before, v.ActivationSettings)
}

// with runs an edit with the activation of a license.
func (a *activations) with(
	ctx context.Context, id string, f func(*engine.Core, objects.Object[activation]) error,
) error {
	return objects.EditOne(ctx, a.kind, id, func(c *engine.Core, o objects.Object[activation]) error {
		if o.ID == 0 {
			return notActivated(id)
		}
		return f(c, o)
	})
}

func notActivated(id string) error {
	return web.Refuse(http.StatusNotFound, "not-found",
		"license %q was not activated by code here; see the list of activations", id)
}

func (a *activations) find(ctx context.Context, id string) (activation, error) {
	o, err := objects.Find(ctx, a.kind, id)
	if err == nil && o.ID == 0 {
		err = notActivated(id)
	}
	return o.V, err
}

// edit changes the activation of a license.
func (a *activations) edit(ctx context.Context, id string, change func(*engine.Core, *activation) error) error {
	return a.with(ctx, id, func(c *engine.Core, o objects.Object[activation]) error {
		if err := change(c, &o.V); err != nil {
			return err
		}
		return a.kind.Put(c, o.ID, &o.V)
	})
}

func (a *activations) view(cat *catalog.Catalog, v activation) Activation {
	view := Activation{
		License: v.License, ActivationSettings: v.ActivationSettings, Certificate: v.Certificate, Error: v.Error,
		Answered: words.UnixTime(v.Answered), Stated: words.UnixTime(v.Stated),
	}
	l, ok := cat.License(v.License)
	if !ok {
		return view
	}
	view.Vendor, view.Revision = l.File.Vendor, l.File.Revision
	if !a.Offline && !l.Archived {
		view.Next = words.UnixTime(v.Next)
	}
	if v.Offer.Revision > view.Revision && !l.Archived {
		view.Offer = &v.Offer
	}
	return view
}

func (a *activations) list(ctx context.Context) ([]Activation, error) {
	cat, err := a.catalog()
	if err != nil {
		return nil, err
	}
	stored, err := a.kind.All(ctx)
	list := make([]Activation, len(stored))
	for i, o := range stored {
		list[i] = a.view(cat, o.V)
	}
	return list, err
}

func (a *activations) listActivations(r *http.Request) (ActivationList, error) {
	list, err := a.list(r.Context())
	return ActivationList{Activations: list, Off: a.Offline}, err
}

func (a *activations) show(r *http.Request) (Activation, error) {
	cat, err := a.catalog()
	if err != nil {
		return Activation{}, err
	}
	v, err := a.find(r.Context(), r.PathValue("licenseId"))
	return a.view(cat, v), err
}

func (a *activations) changeActivation(r *http.Request, in ActivationChange) (Activation, error) {
	if err := in.check(); err != nil {
		return Activation{}, err
	}
	err := a.edit(r.Context(), r.PathValue("licenseId"), func(c *engine.Core, v *activation) error {
		before := v.ActivationSettings
		if err := v.reroute(in, c.Unix()); err != nil {
			return err
		}
		v.Updates = cmp.Or(in.Updates, v.Updates)
		if in.Statements != nil {
			v.Statements = *in.Statements
		}
		return a.record(c, r, "activation.edit", v.License, before, v.ActivationSettings)
	})
	if err != nil {
		return Activation{}, err
	}
	return a.show(r)
}

// reroute changes the vendor's address and certificate, and makes the next contact due.
func (v *activation) reroute(in ActivationChange, now int64) error {
	if in.Certificate != nil {
		v.Certificate, v.Next = *in.Certificate, now
	}
	if in.Address == "" {
		return nil
	}
	link, err := vendorapi.ParseLink(v.Code, in.Address)
	if err != nil || link.Address == v.Address {
		return err
	}
	v.Address, v.Statements, v.Stated, v.Next = link.Address, false, 0, now
	return v.Certificate.CheckSecret("address", link.Address, "code")
}

func (a *activations) removeActivation(r *http.Request) error {
	return a.with(r.Context(), r.PathValue("licenseId"), func(c *engine.Core, o objects.Object[activation]) error {
		a.kind.Remove(c, o.ID)
		return a.record(c, r, "activation.remove", o.V.License, o.V.ActivationSettings, nil)
	})
}

func (a *activations) checkNow(r *http.Request) (Activation, error) {
	if err := a.mayContact(r.Context()); err != nil {
		return Activation{}, err
	}
	if err := a.check(r.Context(), r.PathValue("licenseId")); err != nil {
		return Activation{}, err
	}
	return a.show(r)
}

// sendNewest adds the vendor's key file if an import needs it: see [ImportFiles.Add].
func (a *activations) sendNewest(w http.ResponseWriter, r *http.Request) error {
	v, err := a.find(r.Context(), r.PathValue("licenseId"))
	if err := cmp.Or(a.mayContact(r.Context()), err); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(r.Context(), vendorTimeout)
	defer cancel()
	client := a.clientOf(&v)
	offered, err := client.License(ctx)
	if err != nil {
		return err
	}
	file, err := a.fetch(ctx, client, v.License, offered.VendorKey)
	if err != nil {
		return err
	}
	text := file.Text
	if _, err := license.EnclosedKey(text); err != nil && file.newKey != nil {
		text = slices.Concat(text, []byte("\n"+offered.VendorKey))
	}
	return web.WriteText(w, http.StatusOK, text)
}
