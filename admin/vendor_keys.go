package admin

import (
	"net/http"

	"muster/admin/access"
	"muster/engine"
	"muster/engine/catalog"
	"muster/internal/web"
	"muster/internal/web/rest"
	"muster/license"
)

// vendorKeyAPI is the trusted vendor keys.
type vendorKeyAPI struct{ *shared }

func (a *vendorKeyAPI) routes() []route {
	return []route{
		{Method: "GET", Path: "/api/v1/vendor-keys", Needs: access.ScopeRead, Handler: rest.Gives(a.listVendorKeys),
			Summary: "List the trusted vendor keys"},
		{Method: "POST", Path: "/api/v1/vendor-keys", Needs: access.ScopeWrite,
			Handler: rest.Gives(a.addVendorKey).Taking(plainText), MayCreate: true,
			Summary: "Trust a vendor's public key"},
		{Method: "DELETE", Path: "/api/v1/vendor-keys/{id}", Needs: access.ScopeWrite,
			Handler: rest.Does(a.removeVendorKey),
			Query:   rest.Query{rest.Param("suspend", "With true, the key's licenses in use are suspended.")},
			Summary: "Stop trusting a vendor key; suspend=true also suspends the license files in use that it signed"},
	}
}

// VendorKey is a vendor key that license files are believed by [FILE-5].
type VendorKey struct {
	ID     string `json:"id"`             // the fingerprint of the vendor's key, in hexadecimal
	Vendor string `json:"vendor"`         // the name of the company that signs licenses
	Source string `json:"source"`         // where it comes from: configured (by a setting) or added (it can be removed)
	File   string `json:"file,omitempty"` // the public key as the vendor ships it; in lists
}

// VendorKeyList is the answer to GET vendor-keys.
type VendorKeyList struct {
	VendorKeys []VendorKey `json:"vendorKeys"` // the keys whose license files the server accepts
}

// AddedVendorKey is the answer to POST vendor-keys; Added is false when the key
// was trusted before.
type AddedVendorKey struct {
	VendorKey
	Added bool `json:"added"` // false if the key was trusted before
}

func vendorKeyView(cat *catalog.Catalog, k license.PublicKey) VendorKey {
	view := VendorKey{ID: k.ID, Vendor: k.Vendor, Source: "added"}
	if _, configured := cat.Configured.Lookup(k.ID); configured {
		view.Source = "configured"
	}
	return view
}

func (a *vendorKeyAPI) listVendorKeys(_ *http.Request) (VendorKeyList, error) {
	answer := VendorKeyList{VendorKeys: []VendorKey{}}
	cat, err := a.catalog()
	if err != nil {
		return VendorKeyList{}, err
	}
	for _, k := range cat.Trusted.List() {
		view := vendorKeyView(cat, k)
		text, err := k.MarshalText()
		if err != nil {
			return VendorKeyList{}, err
		}
		view.File = string(text)
		answer.VendorKeys = append(answer.VendorKeys, view)
	}
	return answer, nil
}

func (a *vendorKeyAPI) addVendorKey(r *http.Request) (AddedVendorKey, error) {
	text, err := web.ReadText(r)
	if err != nil {
		return AddedVendorKey{}, err
	}
	cat, err := a.catalog()
	if err != nil {
		return AddedVendorKey{}, err
	}
	parsed, err := cat.ParseVendorKey(text)
	if err != nil {
		return AddedVendorKey{}, err
	}
	var answer AddedVendorKey
	err = a.Do(r.Context(), func(c *engine.Core) error {
		if answer.Added = c.Edit.AddVendorKey(parsed); !answer.Added {
			return nil
		}
		return a.record(c, r, "vendor-key.add", parsed.Key.ID, nil, vendorKeyView(c.Edit.Current(), parsed.Key))
	})
	if err != nil {
		return AddedVendorKey{}, err
	}
	if cat, err = a.catalog(); err != nil {
		return AddedVendorKey{}, err
	}
	answer.VendorKey = vendorKeyView(cat, parsed.Key)
	if answer.Added {
		rest.Created(r)
	}
	return answer, nil
}

func (a *vendorKeyAPI) removeVendorKey(r *http.Request) error {
	suspend, err := web.Flag(r.URL.Query(), "suspend")
	if err != nil {
		return err
	}
	id := r.PathValue("id")
	return a.Do(r.Context(), func(c *engine.Core) error {
		key, _ := c.Edit.Current().Trusted.Lookup(id)
		before := vendorKeyView(c.Edit.Current(), key)
		if err := c.Edit.RemoveVendorKey(id, suspend); err != nil {
			return err
		}
		return a.record(c, r, "vendor-key.remove", id, before, nil)
	})
}
