package portal

import (
	"cmp"
	"encoding/base64"
	"net/http"
	"slices"

	"muster/admin"
	"muster/internal/itemwords"
	"muster/internal/web"
	"muster/internal/web/pages"
	"muster/internal/words"
	"muster/license"
)

func (p *Portal) importRoutes() []route {
	return []route{
		{pattern: "GET /items/import", handle: showImport},
		{pattern: "POST /items/import", handle: previewImport},
		{pattern: "POST /items/import/now", handle: importFile},
	}
}

// importPage is where a license file is chosen, or an activation code entered.
type importPage struct {
	Server  admin.Server
	Carried carriedFiles // one of the two files of a license without its key
	Missing string       // says which other file is needed
}

// carriedFiles are the files of an import as a page carries them, so that nothing waits on the server.
type carriedFiles struct {
	License string // base64
	Key     string
}

func carried(files admin.ImportFiles) carriedFiles {
	return carriedFiles{base64.StdEncoding.EncodeToString(files.License), files.Key}
}

func (c carriedFiles) files() (files admin.ImportFiles, err error) {
	if files.Key = c.Key; c.License == "" {
		return files, nil
	}
	if files.License, err = base64.StdEncoding.DecodeString(c.License); err != nil {
		err = pages.Problem(http.StatusBadRequest, "bad-form", "", "The form can’t be read. Choose the license file again.")
	}
	return files, err
}

func showImport(x *pageRequest) error { return x.showImport(importPage{}) }

func (x *pageRequest) showImport(data importPage) error {
	if err := x.api.Get("server", &data.Server); err != nil {
		return err
	}
	return x.Show("import", "Import a license file", &data)
}

// previewImport takes the files of a form and shows what is in them. If one of two is missing, it asks for it [LINK-0].
func previewImport(x *pageRequest) error {
	files, err := uploaded(x.R)
	if err == nil && files.License == nil {
		return x.showImport(importPage{
			Carried: carried(files), Missing: "That is the vendor’s key file. Now add the license file.",
		})
	}
	if err == nil {
		err = x.showPreview(files)
	}
	if pages.KindOf(err) != license.UnknownKey.String() {
		return x.refuseWith("import", err, showImport)
	}
	if files.Key != "" { // it is another key
		x.Refuse("import", err)
	}
	return x.showImport(importPage{
		Carried: carried(admin.ImportFiles{License: files.License}),
		Missing: "This server does not know the vendor yet, and the license file does not contain the vendor’s key. " +
			"Add the key file. Its name ends with .pub, and your vendor sends it on request.",
	})
}

// uploaded are the files in a form, with the one that its page has carried.
func uploaded(r *http.Request) (files admin.ImportFiles, err error) {
	refuse := func(detail string) error {
		return pages.Problem(http.StatusUnprocessableEntity, "bad-form", "file", detail)
	}
	texts, err := web.FormFiles(r, license.FileSizeMax, 2)
	if pasted := r.PostFormValue("text"); len(texts) == 0 && pasted != "" {
		texts = [][]byte{[]byte(pasted)}
	}
	switch {
	case pages.KindOf(err) == "too-large":
		return files, refuse("The file is larger than a license file may be (1 MiB). It is probably another file.")
	case pages.KindOf(err) != "":
		return files, err
	case len(texts) == 0:
		return files, refuse("Choose the license file that the vendor sent.")
	}
	for _, text := range texts {
		if len(text) == 0 {
			return files, refuse("The file is empty.")
		}
		if err := files.Add(text); err != nil {
			return files, err
		}
	}
	before, err := carriedFiles{r.PostFormValue("license"), r.PostFormValue("key")}.files()
	if files.License == nil {
		files.License = before.License
	}
	files.Key = cmp.Or(files.Key, before.Key)
	return files, err
}

// previewPage is what an import would do [IMP-1].
type previewPage struct {
	Preview admin.ImportPreview
	Carried carriedFiles
	Items   []previewRow
	New     int // items that are new
	Target  projectChoice
}

type previewRow struct {
	itemRow
	New     bool
	Loss    string // what its devices lose
	Changes []pages.DiffLine
}

// projectChoice is where new items may go.
type projectChoice struct {
	Projects []admin.Project
	Name     string // proposed for a new project
	Home     string // name of the project that serves the file's other items
	// Renews are the names of the projects that await the license. Of several, the person has to choose one.
	Renews []string
	// Automatic leaves the choice to the import, because the license file is not known yet.
	Automatic bool
}

func (x *pageRequest) projectChoice(ids []string, name string) (projectChoice, error) {
	projects, err := x.projects()
	ids = slices.Sorted(slices.Values(ids))
	projects = slices.DeleteFunc(projects, func(p admin.Project) bool {
		_, found := slices.BinarySearch(ids, p.ID)
		return !found
	})
	return projectChoice{Projects: projects, Name: name}, err
}

// chosenProject is the id of the project that the form names, or the name of a new one, or neither.
func (x *pageRequest) chosenProject() (id, name string, err error) {
	switch form := x.R.PostForm; form.Get("target") {
	case "existing":
		id = form.Get("project")
	case "new":
		if name = form.Get("name"); name == "" {
			err = pages.Problem(http.StatusUnprocessableEntity, "invalid", "name", "Give the new project a name.")
		}
	}
	return id, name, err
}

// showPreview shows what an import would do.
func (x *pageRequest) showPreview(files admin.ImportFiles) (err error) {
	data := &previewPage{Carried: carried(files)}
	path := "license-file-preview" + pages.Query("newKey", "true", "key", files.Key)
	m := pages.Message{Method: http.MethodPost, Path: path, ContentType: "text/plain", Body: files.License}
	if _, err := x.api.Send(m, &data.Preview); err != nil {
		return err
	}
	if data.Target, err = x.projectChoice(data.Preview.Projects, data.Preview.ProjectName); err != nil {
		return err
	}
	for _, id := range data.Preview.Renews {
		data.Target.Renews = append(data.Target.Renews, x.nameOf(id))
	}
	for i := range data.Preview.Items {
		data.add(&data.Preview.Items[i], x.nameOf)
	}
	x.Previews(data.facts())
	return x.Show("preview", "Look before you import", data)
}

// facts are for [pages.Request.Previews]. They leave out the sentences of the losses, whose counts move.
func (p *previewPage) facts() []any {
	facts := []any{p.Preview.Outcome, p.Preview.Removed, p.Target.Home}
	for _, row := range p.Items {
		facts = append(facts, row.New, row.Changes, row.Loss != "")
	}
	return facts
}

// termLabels replace names that the API and the commands keep for scripts.
var termLabels = map[string]string{"start": "Valid from", "expiry": "Expires"}

func (p *previewPage) add(item *admin.PreviewItem, nameOf func(id string) string) {
	row := previewRow{itemRow: rowOf(item.Item), New: item.New, Loss: item.Loss}
	if item.New {
		p.New++
	} else if len(item.Projects) > 0 {
		p.Target.Home = cmp.Or(p.Target.Home, nameOf(item.Projects[0]))
	}
	for _, c := range item.Changes {
		if c.Name != "" {
			line := pages.DiffLine{Field: cmp.Or(termLabels[c.Field], c.Name), Before: c.Was, After: c.Is}
			row.Changes = append(row.Changes, line)
		}
	}
	p.Items = append(p.Items, row)
}

// importFile imports what was looked at.
func importFile(x *pageRequest) error {
	if err := x.Parse(); err != nil {
		return err
	}
	form := x.R.PostForm
	files, err := carriedFiles{form.Get("file"), form.Get("key")}.files()
	if err != nil {
		return err
	}
	preview := func() error { return x.showPreview(files) }
	return x.Submit("target", preview, x.Confirmed(preview, func() error {
		project, name, err := x.chosenProject()
		if err != nil {
			return err
		}
		if name != "" {
			project = "new"
		}
		query := []string{"project", project, "name", name, "trust", form.Get("fingerprint"), "key", files.Key}
		if form.Get("open") == "yes" {
			query = append(query, "noPassword", "true")
		}
		path := "license-files" + pages.Query(query...)
		m := pages.Message{Method: http.MethodPost, Path: path, ContentType: "text/plain", Body: files.License}
		var result admin.ImportResult
		if _, err := x.api.Send(m, &result); err != nil {
			return err
		}
		return x.imported(&result)
	}))
}

// imported says what an import did, and goes on to where its items are.
func (x *pageRequest) imported(result *admin.ImportResult) error {
	file, doubts := result.LicenseFile.LicenseID+", "+result.LicenseFile.Title, doubtsOf(result.Items)
	useless := len(doubts) == len(result.Items)
	if more := len(doubts) - doubtsMax; more > 0 {
		doubts = append(doubts[:doubtsMax], words.Plural(more, "more item permits", "more items permit")+" nothing.")
	}
	switch {
	case result.Outcome == "unchanged":
		return x.Done("items", "License "+file+" was already imported; nothing changed.", doubts...)
	case result.Outcome == "updated" && len(result.Added) == 0:
		return x.Done("items?show=all&search="+result.LicenseFile.LicenseID, "License "+file+" was updated to revision "+words.Number(result.LicenseFile.Revision)+"."+lastDayOf(result.Items), doubts...)
	}
	to := pages.At("projects", result.Project)
	if x.R.PostForm.Get("device-labels") == "yes" {
		if err := x.api.Change(http.MethodPatch, to, admin.ProjectChange{DeviceLabels: new(true)}, nil); err != nil {
			doubts = append(doubts, "Labels of devices are still off; allow them in the project’s settings. "+
				words.Sentence(err.Error()))
		}
	}
	if x.R.PostForm.Get("target") != "new" { // it may have given its key to applications before
		to += "?tab=" + tabItems
	}
	next := " Applications can use its items with this project’s license key."
	if useless {
		next = ""
	}
	return x.Done(to, "License "+file+" is imported."+next, doubts...)
}

// lastDayOf says when the first of the items in force ends; "" if none is in force.
func lastDayOf(items []admin.Item) string {
	items = slices.DeleteFunc(slices.Clone(items), func(i admin.Item) bool { return !i.InForce() })
	if len(items) == 0 {
		return ""
	}
	byEnd := func(a, b admin.Item) int { return a.Expiry.Compare(b.Expiry) }
	first, last := slices.MinFunc(items, byEnd).Expiry, slices.MaxFunc(items, byEnd).Expiry
	switch {
	case itemwords.Endless(first.Unix()):
		return " It has " + itemwords.NoEnd + "."
	case lastDay(first) == lastDay(last):
		return " Its last day is " + lastDay(last) + "."
	}
	return " Its first item ends on " + lastDay(first) + "."
}

// doubtsMax is how many a notice lists: a browser stores no long ones.
const doubtsMax = 4

// doubtsOf are what a vendor hardly means: items that permit nothing.
func doubtsOf(items []admin.Item) (doubts []string) {
	for _, i := range items {
		switch {
		case i.Revoked:
			doubts = append(doubts, "Item "+i.Title()+" is revoked: its devices get error 113. Ask your vendor why.")
		case i.State == "expired":
			doubts = append(doubts, "Item "+i.Title()+" has ended: its last day was "+lastDay(i.Expiry)+". Ask your vendor for a newer license.")
		case i.Quota == 0:
			doubts = append(doubts, "Item "+i.Title()+" has a quota of 0, so nobody can use it. Ask your vendor for another license.")
		}
	}
	return doubts
}
