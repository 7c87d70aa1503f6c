package portal

import (
	"cmp"
	"strings"

	"muster/admin"
	"muster/internal/web/pages"
)

func (p *Portal) searchRoutes() []route { return []route{{pattern: "GET /search", handle: p.search}} }

// foundMax is how much a search shows of a kind.
const foundMax = 6

// search finds items, projects, devices and what the manual says, error codes too.
func (p *Portal) search(x *pageRequest) error {
	text := strings.TrimSpace(x.R.URL.Query().Get("q"))
	if text == "" {
		return x.ShowFound("")
	}
	items, err := x.items()
	if err != nil {
		return err
	}
	var projects admin.ProjectList
	if err := x.api.Get("projects", &projects); err != nil {
		return err
	}
	var devices admin.DevicePage
	if err := x.api.Get("devices"+pages.Query("search", searched(text), "limit", "7"), &devices); err != nil && pages.ProblemIn(err) == nil { // else it can't be of a device
		return err
	}
	found := []pages.Found{{Title: "Items"}, {Title: "Projects"}, {Title: "Devices"}, {Title: "Help"}}
	lists := []string{"items" + pages.Query("search", text, "show", "all"), "projects" + pages.Query("search", text),
		"devices" + pages.Query("search", text)}
	add := func(kind int, f pages.Finding) {
		switch n := len(found[kind].List); {
		case n == foundMax && kind < len(lists):
			f = pages.Finding{Name: "All that match", Path: lists[kind]}
			fallthrough
		case n < foundMax:
			found[kind].List = append(found[kind].List, f)
		}
	}
	for _, i := range items {
		if pages.Holds(text, i.Name, i.Product, i.Description) {
			add(0, pages.Finding{Name: i.Name, More: i.Product, Path: itemPath(i.Name)})
		}
	}
	for _, p := range projects.Projects {
		if pages.Holds(text, p.Name, p.ID) {
			add(1, pages.Finding{Name: p.Name, More: p.ID, Path: pages.At("projects", p.ID)})
		}
	}
	for _, d := range devices.Devices {
		f := pages.Finding{Name: d.Name(), More: d.UUID.String(), Path: pages.At("devices", d.UUID.String())}
		if f.Name == "" {
			f.Name, f.More = f.More, ""
		}
		add(2, f)
	}
	if len(devices.Devices) == 0 && len(text) >= 3 { // one that never got in is known by its refusals alone, and they take longer to read
		refused, err := (&deviceSearch{Search: searched(text)}).refused(x)
		if err != nil {
			return err
		}
		for _, d := range refused.Devices {
			add(2,
				pages.Finding{Name: cmp.Or(d.Label, d.Device), More: "refused: " + d.Text,
					Path: pages.At("devices", d.Device) + "?project=" + d.Project})
		}
	}
	if topic := p.manual.Link(text); topic != "" {
		add(3, pages.Finding{Name: text, More: "in the manual", Path: topic})
	}
	for _, hit := range p.manual.Search(text) {
		add(3, pages.Finding{Name: hit.Title, More: hit.PageTitle, Path: "help/" + hit.Page + "#" + hit.Anchor})
	}
	return x.ShowFound(text, append([]pages.Found{placesFor(text)}, found...)...)
}

// places are forms that people look for, each with further words that they may type.
var places = []struct{ name, path, words string }{
	{"Import a license file", "items/import", "add renew upload"},
	{"Activate with a code", "items/import#activate-title", "activation link license"},
	{"Add a vendor key", vendorsPath + "#vendor-title", "trust trusted keys fingerprint .pub"},
	{"Newer revisions from the vendor", vendorsPath, "updates renewal"},
	{"The portal from another PC", "security#portal", "other computer remote access certificate TLS https"},
	{"Change your password", "security#own-title", ""},
	{"Passkey or authenticator app", "security#factor-title", "passkeys second factor"},
	{"Your time zone", "security#zone", "timezone"},
	{"Device addresses", "projects#addresses-title", "server URL"},
	{"Mail server for alerts", "alerts#mail-title", "e-mail email SMTP"},
}

func placesFor(text string) pages.Found {
	found := pages.Found{Title: "Tasks"}
	for _, p := range places {
		if len(text) >= 3 && pages.Holds(text, p.name, p.words) {
			found.List = append(found.List, pages.Finding{Name: p.name, Path: p.path})
		}
	}
	return found
}
