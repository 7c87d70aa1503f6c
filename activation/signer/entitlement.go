package signer

import "muster/license"

// Entitlement is what a customer may activate.
type Entitlement struct {
	License      string  `json:"license"`      // LicenseId
	Organization string  `json:"organization"` // OrganizationID of the customer
	Alias        string  `json:"alias,omitempty"`
	Trial        string  `json:"trial,omitempty"`    // first or extended; "" for no trial [FILE-4]
	Bindings     string  `json:"bindings,omitempty"` // "" for key, hardware [SRV-2]
	Items        []Terms `json:"items"`
}

// Draft is the entitlement as a license file of status New. Its error lists every fault of
// the terms.
func (e *Entitlement) Draft(at int64) (*license.File, error) {
	header := []license.Field{{Name: "LicenseId", Value: e.License}, {Name: "OrganizationID", Value: e.Organization}, {Name: "Bindings", Value: "key, hardware"}}
	if e.Bindings != "" {
		header[2].Value = e.Bindings
	}
	for name, value := range map[string]string{"Alias": e.Alias, "Trial": e.Trial} {
		if value != "" {
			header = append(header, license.Field{Name: name, Value: value})
		}
	}
	items := make([][]license.Field, len(e.Items))
	for i := range e.Items {
		items[i] = e.Items[i].Fields()
	}
	return license.Draft(header, items, at)
}
