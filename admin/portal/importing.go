package portal

import (
	"cmp"
	"encoding/base64"
	"net/http"
	"slices"

	"muster/admin"
	"muster/internal/web"
	"muster/internal/web/pages"
)

func (p *Portal) importRoutes() []route {
	return []route{
		{pattern: "GET /items/import", handle: showImport},
		{pattern: "POST /items/import", bodyMax: importMax, handle: previewImport},
		{pattern: "POST /items/import/now", bodyMax: importMax, handle: importFile},
	}
}

// importMax is what an import may send: a license file, also in base64, and some.
const importMax = 2 << 20

// importPage is where a license file is chosen.
type importPage struct{ Server admin.Server }

func showImport(x *pageRequest) error {
	var data importPage
	if err := x.api.Get("server", &data.Server); err != nil {
		return err
	}
	return x.Show("import", "Import a license file", &data)
}

// previewPage is what an import would do [IMP-1]. The page itself carries the
// file, so that nothing of it waits on the server.
type previewPage struct {
	Preview  admin.ImportPreview
	File     string // base64
	Items    []previewRow
	Projects []admin.Project // that new items may go to
	New      int             // items that are new
	Home     string          // id of the project that serves the file's other items
}

type previewRow struct {
	itemRow
	New     bool
	Changes []pages.DiffLine
}

// previewImport takes the file of a form and shows what is in it.
func previewImport(x *pageRequest) error {
	text, err := uploaded(x.R)
	if err == nil {
		var data *previewPage
		if data, err = x.preview(text); err == nil {
			return x.Show("preview", "Look before you import", data)
		}
	}
	return x.refuseWith("import", err, showImport)
}

// uploaded is the text of the file in a form.
func uploaded(r *http.Request) ([]byte, error) {
	refused := func(detail string) ([]byte, error) {
		return nil, pages.Problem(http.StatusUnprocessableEntity, "bad-form", "file", detail)
	}
	text, chosen, err := web.FormFile(r, importMax)
	switch pasted := r.PostFormValue("text"); {
	case !chosen && pasted != "":
		return []byte(pasted), nil
	case !chosen:
		return refused("Choose the license file that the vendor sent.")
	case err != nil:
		return refused("The file is larger than a license file may be (1 MiB). It is probably another file.")
	case len(text) == 0:
		return refused("The file is empty.")
	}
	return text, nil
}

// preview asks what an import of a file would do.
func (x *pageRequest) preview(text []byte) (*previewPage, error) {
	data := &previewPage{File: base64.StdEncoding.EncodeToString(text)}
	m := pages.Message{Method: http.MethodPost, Path: "license-file-preview", ContentType: "text/plain", Body: text}
	if _, err := x.api.Send(m, &data.Preview); err != nil {
		return nil, err
	}
	var projects admin.ProjectList
	if err := x.api.Get("projects", &projects); err != nil {
		return nil, err
	}
	for _, p := range projects.Projects {
		if slices.Contains(data.Preview.Projects, p.ID) {
			data.Projects = append(data.Projects, p)
		}
	}
	for i := range data.Preview.Items {
		item := &data.Preview.Items[i]
		row := previewRow{itemRow: rowOf(item.Item), New: item.New}
		if item.New {
			data.New++
		} else if len(item.Projects) > 0 {
			data.Home = cmp.Or(data.Home, item.Projects[0])
		}
		for _, c := range item.Changes {
			if c.Name != "" {
				row.Changes = append(row.Changes, pages.DiffLine{Field: c.Name, Before: c.Was, After: c.Is})
			}
		}
		data.Items = append(data.Items, row)
	}
	return data, nil
}

// importFile imports what was looked at.
func importFile(x *pageRequest) error {
	if err := x.Parse(); err != nil {
		return err
	}
	text, err := base64.StdEncoding.DecodeString(x.R.PostForm.Get("file"))
	if err != nil {
		return pages.Problem(http.StatusBadRequest, "bad-form", "", "The form can’t be read. Choose the license file again.")
	}
	again := func(x *pageRequest) error {
		data, err := x.preview(text)
		if err != nil {
			return err
		}
		return x.Show("preview", "Look before you import", data)
	}
	return x.submit("target", again, func() error {
		form := x.R.PostForm
		query := ""
		switch target := form.Get("target"); target {
		case "new":
			if form.Get("name") == "" {
				return pages.Problem(http.StatusUnprocessableEntity, "invalid", "name", "Give the new project a name.")
			}
			query = pages.Query("project", "new", "name", form.Get("name"))
		case "existing":
			query = pages.Query("project", form.Get("project"))
		}
		var result admin.ImportResult
		m := pages.Message{Method: http.MethodPost, Path: "license-files" + query, ContentType: "text/plain", Body: text}
		if _, err := x.api.Send(m, &result); err != nil {
			return err
		}
		return x.imported(&result)
	})
}

// imported says what an import did, and goes on to where its items are.
func (x *pageRequest) imported(result *admin.ImportResult) error {
	file, doubts := result.LicenseFile.LicenseID+", "+result.LicenseFile.Alias, doubtsOf(result.Items)
	useless := len(doubts) == len(result.Items)
	if more := len(doubts) - doubtsMax; more > 0 {
		doubts = append(doubts[:doubtsMax], web.Plural(more, "more item permits", "more items permit")+" nothing.")
	}
	switch {
	case result.Outcome == "unchanged":
		return x.Done("items", "License "+file+" was already imported; nothing changed.", doubts...)
	case result.Outcome == "updated" && result.Project == "":
		return x.Done("items?search="+result.LicenseFile.LicenseID, "License "+file+" was updated to revision "+web.Number(result.LicenseFile.Revision)+".", doubts...)
	}
	to := pages.At("projects", result.Project)
	if x.R.PostForm.Get("target") != "new" { // it may have given its key to applications before
		to += "?tab=" + tabItems
	}
	next := " Applications can use its items with this project’s license key."
	if useless {
		next = ""
	}
	return x.Done(to, "License "+file+" is imported."+next, doubts...)
}

// doubtsMax is how many a notice lists: a browser stores no long ones.
const doubtsMax = 4

// doubtsOf are what a vendor hardly means: items that permit nothing.
func doubtsOf(items []admin.Item) (doubts []string) {
	for _, i := range items {
		switch {
		case i.State == "expired":
			doubts = append(doubts, "Item "+i.Name+" has ended: its last day was "+admin.LastDay(i.Expiry)+". Ask your vendor for a newer license.")
		case i.Quota == 0 && !i.Revoked:
			doubts = append(doubts, "Item "+i.Name+" has a quota of 0, so nobody can use it. Ask your vendor for another license.")
		}
	}
	return doubts
}
