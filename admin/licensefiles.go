package admin

import (
	"errors"
	"io"
	"net/http"
	"time"

	"muster/admin/access"
	"muster/engine"
	"muster/engine/catalog"
	"muster/internal/web"
	"muster/internal/web/rest"
	"muster/license"
)

// licenseFileAPI is license files and their import.
type licenseFileAPI struct{ *shared }

func (a *licenseFileAPI) routes() []route {
	return []route{
		{Method: "GET", Path: "/api/v1/license-files", Needs: access.ScopeRead, Handler: rest.Gives(a.listLicenseFiles),
			Query: []string{"archived"}, Summary: "List the imported license files, or those in the archive"},
		{Method: "POST", Path: "/api/v1/license-files", Needs: access.ScopeWrite,
			Handler: rest.Gives(a.importLicenseFile).Taking(licenseFileBody), MayCreate: true,
			Query: []string{"project", "name"}, BodyMax: fileMax + multipartMax, Summary: "Import a license file"},
		{Method: "POST", Path: "/api/v1/license-file-preview", Needs: access.ScopeWrite,
			Handler: rest.Gives(a.previewLicenseFile).Taking(licenseFileBody), BodyMax: fileMax + multipartMax,
			ReadOnly: true, Summary: "Say what an import would do"},
		{Method: "GET", Path: "/api/v1/license-files/{licenseId}", Needs: access.ScopeRead,
			Handler: rest.Gives(a.showLicenseFile), Summary: "Show an imported license file"},
		{Method: "PATCH", Path: "/api/v1/license-files/{licenseId}", Needs: access.ScopeWrite,
			Handler: rest.JSON(a.archiveLicenseFile),
			Summary: "Archive a license file that serves nobody any more, or take it out again"},
		{Method: "GET", Path: "/api/v1/license-files/{licenseId}/text", Needs: access.ScopeRead,
			Handler: rest.Plain(a.showLicenseText, plainText),
			Summary: "Show the text of a license file as it was signed"},
	}
}

// LicenseFile is an imported license file [FILE-1].
type LicenseFile struct {
	LicenseID      string    `json:"licenseId"`
	Alias          string    `json:"alias"`
	OrganizationID string    `json:"organizationId"`
	Revision       uint32    `json:"revision"`
	Trial          string    `json:"trial"` // none, first, extended [FILE-4]
	Vendor         string    `json:"vendor"`
	KeyID          string    `json:"keyId"`
	Issued         time.Time `json:"issued,omitzero"`
	Activated      time.Time `json:"activated,omitzero"`
	Imported       time.Time `json:"imported"`
	ServerUUIDs    []string  `json:"serverUuids"`
	Bindings       []string  `json:"bindings"`
	Items          []string  `json:"items"`               // names, LicenseId/ItemId
	Suspended      string    `json:"suspended,omitempty"` // why its items answer 113
	Archived       bool      `json:"archived,omitempty"`  // it and its items are only in the lists of the archive
}

// LicenseFileChange is what PATCH changes.
type LicenseFileChange struct {
	Archived bool `json:"archived"`
}

// LicenseFileList is the answer to GET license-files.
type LicenseFileList struct {
	LicenseFiles []LicenseFile `json:"licenseFiles"`
}

// ImportResult is the answer to an import [IMP-1], [FILE-3].
type ImportResult struct {
	Outcome     string      `json:"outcome"` // imported, updated, unchanged
	LicenseFile LicenseFile `json:"licenseFile"`
	Items       []Item      `json:"items"`             // of the file
	Added       []string    `json:"added"`             // names of those that were not known before
	Project     string      `json:"project,omitempty"` // id of the project that new items went to
	ProjectName string      `json:"projectName,omitempty"`
}

func licenseFileView(l *catalog.License) LicenseFile {
	f := l.File
	view := LicenseFile{
		LicenseID: f.LicenseID, Alias: f.Alias, OrganizationID: f.OrganizationID, Revision: f.Revision,
		Trial: f.Trial.String(), Vendor: f.Vendor, KeyID: f.KeyID,
		Issued: web.UnixTime(f.Issued), Activated: web.UnixTime(f.Activated), Imported: web.UnixTime(l.Imported),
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
		return nil, web.Refuse(http.StatusNotFound, "not-found", "no license file %q is imported; see the list of license files", r.PathValue("licenseId"))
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

func (a *licenseFileAPI) importLicenseFile(r *http.Request) (ImportResult, error) {
	target, err := importTarget(r)
	if err != nil {
		return ImportResult{}, err
	}
	text, err := licenseText(r)
	if err != nil {
		return ImportResult{}, err
	}
	cat, err := a.catalog()
	if err != nil {
		return ImportResult{}, err
	}
	file, err := cat.ParseLicense(text)
	if err == nil {
		err = a.allKnowTerms(r.Context(), file)
	}
	if err != nil {
		return ImportResult{}, err
	}
	var result *catalog.ImportResult
	err = a.Do(r.Context(), func(c *engine.Core) (err error) {
		before := c.Edit.Current()
		if result, err = c.Edit.ImportLicense(file, target); err != nil {
			return err
		}
		return a.recordImport(c, r, before, result)
	})
	if err != nil {
		return ImportResult{}, err
	}
	if cat, err = a.catalog(); err != nil {
		return ImportResult{}, err
	}
	if result.Outcome == catalog.Imported {
		rest.Created(r)
	}
	return importView(cat, result, a.now()), nil
}

// recordImport writes into the audit what an import changed; one that changed
// nothing leaves no entry.
func (a *licenseFileAPI) recordImport(c *engine.Core, r *http.Request, before *catalog.Catalog, result *catalog.ImportResult) error {
	if result.Outcome == catalog.Unchanged {
		return nil
	}
	id := result.License.File.LicenseID
	var was any
	if l, ok := before.License(id); ok {
		was = licenseFileView(l)
	}
	is := struct {
		LicenseFile
		Project string `json:"project,omitempty"` // new items went there
	}{LicenseFile: licenseFileView(result.License)}
	if result.Project != nil {
		is.Project = result.Project.ID
	}
	return a.record(c, r, "license-file.import", id, was, is)
}

// importTarget reads where the items shall go [IMP-1]. Project ids hold a
// hyphen, so "new" is none.
func importTarget(r *http.Request) (catalog.ImportTarget, error) {
	q := r.URL.Query()
	project, name := q.Get("project"), q.Get("name")
	switch {
	case project == "new" && name == "":
		return catalog.ImportTarget{}, web.RefuseField(http.StatusBadRequest, "bad-parameter", "name", "project=new needs the new project's name; add name=…")
	case project == "new":
		return catalog.ImportTarget{NewProject: name}, nil
	case q.Has("name"):
		return catalog.ImportTarget{}, web.RefuseField(http.StatusBadRequest, "bad-parameter", "name", "name is the name of a new project; add project=new, or leave name out")
	case q.Has("project") && project == "":
		return catalog.ImportTarget{}, web.RefuseField(http.StatusBadRequest, "bad-parameter", "project", "project is empty; give a project's id, or new, or leave it out")
	}
	return catalog.ImportTarget{Project: project}, nil
}

// licenseText reads the file from the body or from the field "file" of a form.
func licenseText(r *http.Request) ([]byte, error) {
	if err := web.CheckContentType(r, "text/plain", "multipart/form-data"); err != nil {
		return nil, err
	}
	if web.CheckContentType(r, "text/plain") == nil {
		return io.ReadAll(http.MaxBytesReader(nil, r.Body, fileMax))
	}
	form, err := r.MultipartReader()
	if err != nil {
		return nil, badForm(err)
	}
	var text []byte
	for parts := 0; ; parts++ {
		part, err := form.NextPart()
		switch {
		case errors.Is(err, io.EOF) && parts == 1:
			return text, nil
		case errors.Is(err, io.EOF):
			return nil, web.RefuseField(http.StatusBadRequest, "bad-form", "file", "the form has no field \"file\"; send the license file in it")
		case err != nil:
			return nil, badForm(err)
		case part.FormName() != "file" || parts > 0:
			return nil, web.RefuseField(http.StatusBadRequest, "bad-form", "file", "the form has a field %q too much; it takes one field \"file\"", part.FormName())
		}
		if text, err = io.ReadAll(io.LimitReader(part, fileMax+1)); err != nil {
			return nil, badForm(err)
		}
		if len(text) > license.FileSizeMax {
			return nil, web.Refuse(http.StatusRequestEntityTooLarge, "too-large", "the license file has more than %d bytes, which is the limit; this is probably another file", license.FileSizeMax)
		}
	}
}

// badForm keeps the error of a body that is too large.
func badForm(err error) error {
	if tooLarge := (*http.MaxBytesError)(nil); errors.As(err, &tooLarge) {
		return err
	}
	return web.Refuse(http.StatusBadRequest, "bad-form", "the form does not read: %v", err)
}

func importView(cat *catalog.Catalog, result *catalog.ImportResult, now int64) ImportResult {
	view := ImportResult{
		Outcome: string(result.Outcome), LicenseFile: licenseFileView(result.License), Items: []Item{}, Added: []string{},
	}
	for _, item := range result.Items {
		if shown, ok := cat.ItemByName(item.Name()); ok { // as published: with its projects and use
			view.Items = append(view.Items, itemView(cat, shown, now))
		}
	}
	for _, item := range result.Added {
		view.Added = append(view.Added, item.Name())
	}
	if p := result.Project; p != nil {
		view.Project, view.ProjectName = p.ID, p.Name
	}
	return view
}
