package admin

import (
	"net/http"
	"time"

	"muster/admin/access"
	"muster/engine"
	"muster/engine/catalog"
	"muster/internal/web"
	"muster/internal/web/rest"
	"muster/internal/words"
)

// licenseFileAPI is license files and their import.
type licenseFileAPI struct{ *shared }

func (a *licenseFileAPI) routes() []route {
	return []route{
		{Method: "GET", Path: "/api/v1/license-files", Needs: access.ScopeRead, Handler: rest.Gives(a.listLicenseFiles),
			Query: rest.Query{archivedParam}, Costly: true,
			Summary: "List the imported license files, or those in the archive"},
		{Method: "POST", Path: "/api/v1/license-files", Needs: access.ScopeWrite,
			Handler: rest.Gives(a.importLicenseFile).Taking(licenseFileBody), MayCreate: true,
			Query: importQuery, BodyMax: fileMax + multipartMax,
			Summary: "Import a license file"},
		{Method: "POST", Path: "/api/v1/license-file-preview", Needs: access.ScopeWrite,
			Handler: rest.Gives(a.previewLicenseFile).Taking(licenseFileBody), BodyMax: fileMax + multipartMax,
			Query:    rest.Query{rest.Param("newKey", "With true, an untrusted key is no error."), keyParam},
			ReadOnly: true,
			Summary:  "Preview an import; with newKey=true, the file's key need not be trusted yet"},
		{Method: "GET", Path: "/api/v1/license-files/{licenseId}", Needs: access.ScopeRead,
			Handler: rest.Gives(a.showLicenseFile), Summary: "Show an imported license file"},
		{Method: "PATCH", Path: "/api/v1/license-files/{licenseId}", Needs: access.ScopeWrite,
			Handler: rest.JSON(a.archiveLicenseFile),
			Summary: "Archive a license file that is no longer in use, or restore it from the archive"},
		{Method: "GET", Path: "/api/v1/license-files/{licenseId}/text", Needs: access.ScopeRead,
			Handler: rest.Plain(a.showLicenseText, plainText),
			Summary: "Show the text of a license file as it was signed"},
	}
}

// LicenseFile is an imported license file [FILE-1].
type LicenseFile struct {
	LicenseID string `json:"licenseId"` // the LicenseId in the license file
	// The vendor's name for the license, or a generated one such as DM_5001_Date20261217.
	Alias          string `json:"alias"`
	Title          string `json:"title"`          // its name for people
	OrganizationID string `json:"organizationId"` // the customer number in license files
	// The number of the file within its license; a higher one replaces it.
	Revision    uint32    `json:"revision"`
	Trial       string    `json:"trial"`               // the kind of trial: none, first or extended [FILE-4]
	Vendor      string    `json:"vendor"`              // the name of the company that signs licenses
	KeyID       string    `json:"keyId"`               // the fingerprint of the vendor's key, in hexadecimal
	Issued      time.Time `json:"issued,omitzero"`     // when the vendor issued it
	Activated   time.Time `json:"activated,omitzero"`  // when the vendor activated it
	Imported    time.Time `json:"imported"`            // when this server imported it
	ServerUUIDs []string  `json:"serverUuids"`         // the servers that it is valid on
	Bindings    []string  `json:"bindings"`            // the permitted ways to bind its servers: hardware or key
	Items       []string  `json:"items"`               // its items, as LicenseId/ItemId
	Suspended   string    `json:"suspended,omitempty"` // why its items answer error 113; missing if they serve
	Archived    bool      `json:"archived,omitempty"`  // it and its items are only in the lists of the archive
}

// LicenseFileChange is what PATCH changes.
type LicenseFileChange struct {
	Archived bool `json:"archived"` // true moves the file into the archive; false takes it out
}

// LicenseFileList is the answer to GET license-files.
type LicenseFileList struct {
	LicenseFiles []LicenseFile `json:"licenseFiles"` // the newest imported revision of each license
}

func licenseFileView(l *catalog.License) LicenseFile {
	f := l.File
	view := LicenseFile{
		LicenseID: f.LicenseID, Alias: f.Alias, Title: catalog.LicenseTitle(f),
		OrganizationID: f.OrganizationID, Revision: f.Revision,
		Trial: f.Trial.String(), Vendor: f.Vendor, KeyID: f.KeyID,
		Issued: words.UnixTime(f.Issued), Activated: words.UnixTime(f.Activated), Imported: words.UnixTime(l.Imported),
		ServerUUIDs: []string{}, Bindings: []string{}, Items: []string{}, Suspended: l.Suspended, Archived: l.Archived,
	}
	for _, uuid := range f.ServerUUIDs {
		view.ServerUUIDs = append(view.ServerUUIDs, uuid.String())
	}
	for _, b := range f.Bindings {
		view.Bindings = append(view.Bindings, b.String())
	}
	for i := range f.Items {
		view.Items = append(view.Items, f.LicenseID+"/"+f.Items[i].ID)
	}
	return view
}

func (a *licenseFileAPI) listLicenseFiles(r *http.Request) (LicenseFileList, error) {
	cat, err := a.catalog()
	if err != nil {
		return LicenseFileList{}, err
	}
	licenses, err := listed(r, cat.Licenses, func(l *catalog.License) bool { return l.Archived })
	if err != nil {
		return LicenseFileList{}, err
	}
	answer := LicenseFileList{LicenseFiles: []LicenseFile{}}
	for l := range catalog.All(licenses) {
		answer.LicenseFiles = append(answer.LicenseFiles, licenseFileView(l))
	}
	return answer, nil
}

func (a *licenseFileAPI) license(r *http.Request) (*catalog.License, error) {
	cat, err := a.catalog()
	if err != nil {
		return nil, err
	}
	return licenseOf(cat, r)
}

func licenseOf(cat *catalog.Catalog, r *http.Request) (*catalog.License, error) {
	l, ok := cat.License(r.PathValue("licenseId"))
	if !ok {
		return nil, web.NotFound("no license file %q is imported; see the list of license files", r.PathValue("licenseId"))
	}
	return l, nil
}

func (a *licenseFileAPI) showLicenseFile(r *http.Request) (LicenseFile, error) {
	l, err := a.license(r)
	if err != nil {
		return LicenseFile{}, err
	}
	return licenseFileView(l), nil
}

func (a *licenseFileAPI) archiveLicenseFile(r *http.Request, in LicenseFileChange) (LicenseFile, error) {
	var after *catalog.License
	err := a.Do(r.Context(), func(c *engine.Core) error {
		before, err := licenseOf(c.Edit.Current(), r)
		if err != nil {
			return err
		}
		if after, err = c.Edit.ArchiveLicense(before.File.LicenseID, in.Archived); err != nil {
			return err
		}
		return a.record(c, r, "license-file.edit", after.File.LicenseID, LicenseFileChange{before.Archived}, LicenseFileChange{after.Archived})
	})
	if err != nil {
		return LicenseFile{}, err
	}
	return licenseFileView(after), nil
}

func (a *licenseFileAPI) showLicenseText(w http.ResponseWriter, r *http.Request) error {
	l, err := a.license(r)
	if err != nil {
		return err
	}
	return web.WriteText(w, http.StatusOK, l.Text)
}
