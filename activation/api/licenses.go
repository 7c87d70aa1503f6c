package api

import (
	"time"

	"muster/activation/signer"
	"muster/activation/store"
	"muster/internal/web"
	"muster/internal/web/rest"
	"muster/license"
	"muster/license/issue"
)

// License is an entitlement as its customer sees it.
type License struct {
	License      string         `json:"license"`
	Vendor       string         `json:"vendor"`
	Organization string         `json:"organization"`
	Customer     string         `json:"customer"`
	State        State          `json:"state"` // active, suspended, revoked or ended
	Trial        string         `json:"trial,omitempty"`
	Items        []ItemSummary  `json:"items"`
	ServersMax   int            `json:"serversMax"`
	MovesLeft    int            `json:"movesLeft"`
	Servers      []license.UUID `json:"servers"`
	Revision     uint32         `json:"revision"` // of the newest license file; 0: not activated yet
	Activated    time.Time      `json:"activated,omitzero"`
	LastDay      string         `json:"lastDay"`
	SupportEnd   string         `json:"supportEnd,omitempty"`
	Needs        *issue.Needs   `json:"needs,omitempty"` // which servers read the license file; missing if all do
	Files        []File         `json:"files"`           // newest first
	VendorKey    string         `json:"vendorKey"`       // text of the public key file, which a server needs to trust this vendor
}

// LicenseList is the answer to GET licenses.
type LicenseList struct {
	Licenses []License `json:"licenses"`
}

func (s *Server) customerRoutes() []route {
	return []route{
		{Method: "POST", Path: "/api/v1/visit", Handler: rest.JSON(beginVisit), Status: 201,
			Summary: "Open a license with its activation code, for a browser"},
		{Method: "DELETE", Path: "/api/v1/visit", Handler: rest.Does(endVisit),
			Summary: "Close all licenses that the browser opened"},
		{Method: "POST", Path: "/api/v1/lost-code", Handler: rest.Takes(mailLostCodes),
			Summary: "Mail the activation codes of a customer's licenses to one of the customer's contacts"},
		{Method: "GET", Path: "/api/v1/licenses", Needs: codeHolder, Handler: view(listLicenses),
			Summary: "List the licenses that are open"},
		{Method: "GET", Path: "/api/v1/licenses/{license}", Needs: codeHolder, Handler: view(showLicense),
			Summary: "Show a license with its files"},
		{Method: "POST", Path: "/api/v1/licenses/{license}/activation-preview", Needs: codeHolder,
			Handler: changeReading(previewByCustomer), Summary: "Say what an activation would do"},
		{Method: "POST", Path: "/api/v1/licenses/{license}/activation", Needs: codeHolder,
			Handler: changeReading(activateByCustomer), Summary: "Activate for servers, or move to others"},
		{Method: "POST", Path: "/api/v1/licenses/{license}/statements", Needs: codeHolder,
			Handler: withStatement(takeStatementOfCustomer), BodyMax: StatementMax,
			Summary: "Give the vendor a usage statement"},
		{Method: "GET", Path: "/api/v1/licenses/{license}/files/{revision}", Needs: codeHolder,
			Handler: plain(downloadLicense, plainText),
			Summary: "Download a license file; \"newest\" is a revision too"},
		s.description(s.customerRoutes, "muster activation API for customers"),
	}
}

// licenseView is an entitlement as its customer sees it: without the names of those who
// issued the files.
func (s *Server) licenseView(tx *store.Tx, row *store.Row[entitlement]) (v License, err error) {
	e := &row.V
	customer, err := customerOf(tx, e.Organization)
	if err != nil {
		return v, err
	}
	key, err := signer.Current(tx)
	if err != nil {
		return v, err
	}
	all := e.view("")
	v = License{
		License: e.License, Vendor: key.Vendor, Organization: e.Organization, Customer: customer.Name, State: e.State, Trial: e.Trial,
		ServersMax: e.ServersMax, MovesLeft: max(e.MovesMax-e.Moves, 0), Servers: all.Servers, Revision: e.Revision, Activated: web.UnixTime(e.Activated),
		LastDay: all.LastDay, SupportEnd: all.SupportEnd, Needs: all.Needs, VendorKey: key.Public,
	}
	if v.Items, err = e.summary(); err != nil {
		return v, err
	}
	v.Files, err = filesOf(tx, e.License)
	for i := range v.Files {
		v.Files[i].By = ""
	}
	return v, err
}

func listLicenses(x *apiRequest, tx *store.Tx) (answer LicenseList, err error) {
	answer = LicenseList{Licenses: []License{}}
	for _, id := range x.opened {
		row, found, err := entitlements.One(tx, "id = ?", id)
		if err != nil || !found {
			return answer, err
		}
		v, err := x.licenseView(tx, &row)
		if err != nil {
			return answer, err
		}
		answer.Licenses = append(answer.Licenses, v)
	}
	return answer, nil
}

func showLicense(x *apiRequest, tx *store.Tx) (answer License, err error) {
	row, err := x.openedEntitlement(tx)
	if err == nil {
		answer, err = x.licenseView(tx, &row)
	}
	return answer, err
}

func previewByCustomer(x *apiRequest, tx *store.Tx, read rest.Reader[Activation]) (*Binding, error) {
	return x.activateOwn(tx, read, true)
}

func activateByCustomer(x *apiRequest, tx *store.Tx, read rest.Reader[Activation]) (*Binding, error) {
	return x.activateOwn(tx, read, false)
}

func takeStatementOfCustomer(x *apiRequest, tx *store.Tx) (Statement, error) {
	row, err := x.openedEntitlement(tx)
	if err != nil {
		return Statement{}, err
	}
	return x.takeStatement(tx, &row.V)
}

func (x *apiRequest) activateOwn(tx *store.Tx, read rest.Reader[Activation], preview bool) (*Binding, error) {
	row, err := x.openedEntitlement(tx)
	if err != nil {
		return nil, err
	}
	var in Activation
	if err := read(&in); err != nil {
		return nil, err
	}
	b, err := x.activate(tx, &row, in, false, preview)
	if b != nil && b.File != nil {
		b.File.By = ""
	}
	return b, err
}

func downloadLicense(x *apiRequest) error {
	var text string
	err := x.Store.Read(x.r.Context(), func(tx *store.Tx) error {
		row, err := x.openedEntitlement(tx)
		if err == nil {
			text, err = textOf(tx, row.V.License, x.r.PathValue("revision"))
		}
		return err
	})
	if err != nil {
		return err
	}
	return x.writeFile(text)
}
