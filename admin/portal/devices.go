package portal

import (
	"cmp"
	"fmt"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"muster/admin"
	"muster/internal/web/pages"
	"muster/internal/words"
)

func (p *Portal) deviceRoutes() []route {
	return []route{
		{pattern: "GET /devices", handle: showDevices},
		{pattern: "GET /device-tabs", handle: showDeviceTabs},
		{pattern: "POST /devices", handle: changeDevices},
		{pattern: "GET /devices/{uuid}", handle: showDevice},
		{pattern: "POST /devices/{uuid}/block", handle: changeDevice("block", "The device is blocked: it gets error 161. What it still reports is counted.")},
		{pattern: "POST /devices/{uuid}/unblock", handle: changeDevice("unblock", "The device is served again.")},
		{pattern: "POST /devices/{uuid}/clear-clone", handle: changeDevice("clear-clone", "The clone is cleared: the device is served again.")},
		{pattern: "POST /allow-device", handle: allowDevice},
		{pattern: "POST /clear-clones", handle: clearClones},
		{pattern: "POST /devices/{uuid}/label", handle: labelDevice},
	}
}

// deviceSearch is what the list of devices is asked for.
type deviceSearch struct{ Search, Project, Item, State, Sort string }

func deviceSearchOf(q url.Values) deviceSearch {
	return deviceSearch{searched(q.Get("search")), q.Get("project"), q.Get("item"), q.Get("state"), q.Get("sort")}
}

var (
	// pastedUUID is a client UUID as people paste it: in braces or quotes, with any hyphens.
	pastedUUID = regexp.MustCompile(`(?i)^\W*(?:urn:uuid:)?((?:[0-9a-f]\p{Pd}?){32})\W*$`)
	hyphens    = regexp.MustCompile(`\p{Pd}`)
)

// searched is what the API is to look for.
func searched(text string) string {
	if uuid := pastedUUID.FindStringSubmatch(text); uuid != nil {
		return hyphens.ReplaceAllString(uuid[1], "")
	}
	return strings.TrimSpace(text)
}

// devicesPage is what a search of devices found.
type devicesPage struct {
	deviceSearch
	Projects []admin.Project
	Items    []itemRow
	Rows     []deviceRow
	Next     string // query of the next page
	Problem  string
	After    string                // which device this page begins behind; "": it is the first page
	Cut      bool                  // a sorted list, or that of refused devices, has no further pages
	Refused  *admin.RefusedDevices // of the tab Refused
}

// deviceRow is a device in a line.
type deviceRow struct {
	admin.Device
	Badges   []badge
	LastSeen time.Time
	Held     []admin.Seat
	Projects []string
}

// sortedMax is how many devices a sorted list has.
const sortedMax = 500

// WithoutLabels is a project that has nameless devices on the page and does not allow labels, or nil.
func (p *devicesPage) WithoutLabels() *admin.Project {
	off := map[string]*admin.Project{}
	for i := range p.Projects {
		if project := &p.Projects[i]; !project.DeviceLabels {
			off[project.ID] = project
		}
	}
	for _, id := range p.projectsOfNameless() {
		if off[id] != nil {
			return off[id]
		}
	}
	return nil
}

func (p *devicesPage) projectsOfNameless() (ids []string) {
	for _, row := range p.Rows {
		if row.Name() == "" {
			ids = append(ids, row.Projects...)
		}
	}
	if p.Refused != nil {
		for _, d := range p.Refused.Devices {
			if d.Label == "" {
				ids = append(ids, d.Project)
			}
		}
	}
	return ids
}

// Place names the search and the page of it.
func (p *devicesPage) Place() string { return p.from(p.After) }

// First names the first page of the search.
func (p *devicesPage) First() string { return p.from("") }

func (p *devicesPage) from(after string) string {
	return pages.Query("search", p.Search, "project", p.Project, "item", p.Item, "state", p.State, "sort", p.Sort, "after", after)
}

func showDevices(x *pageRequest) error {
	q := x.R.URL.Query()
	data := devicesPage{deviceSearch: deviceSearchOf(q), After: q.Get("after")}
	var err error
	if data.Projects, err = x.projects(); err != nil {
		return err
	}
	if data.Items, err = x.items(); err != nil {
		return err
	}
	if data.State == "refused" {
		if data.Refused, err = data.refused(x); err != nil {
			return err
		}
		data.Cut = data.Refused.More > 0
		return x.Show("devices", "Devices", &data)
	}
	filter := []string{"search", data.Search, "project", data.Project, "item", data.Item, "state", data.State, "sort", data.Sort}
	limit := 50
	if data.Sort != "" {
		limit = sortedMax
	}
	var found admin.DevicePage
	err = x.api.Get("devices"+pages.Query(append(filter, "after", data.After, "limit", strconv.Itoa(limit))...), &found)
	if p := pages.ProblemIn(err); p != nil {
		data.Problem = p.Detail
	} else if err != nil {
		return err
	}
	for _, d := range found.Devices {
		data.Rows = append(data.Rows, deviceRowOf(d))
	}
	if err == nil && len(data.Rows) == 0 && data.Search != "" && data.State == "" && data.After == "" {
		if err := data.turnToRefused(x); err != nil {
			return err
		}
	}
	data.Cut = len(found.Devices) == sortedMax
	if found.Next != 0 {
		data.Next = pages.Query(append(filter, "after", strconv.FormatUint(uint64(found.Next), 10))...)
	}
	return x.Show("devices", "Devices", &data)
}

// turnToRefused opens the tab of refused devices if the search finds some there: one that never got in is in no other.
func (p *devicesPage) turnToRefused(x *pageRequest) error {
	refused, err := p.refused(x)
	if len(refused.Devices) > 0 {
		p.State, p.Refused = "refused", refused
	}
	return err
}

func deviceRowOf(d admin.Device) deviceRow {
	row := deviceRow{Device: d}
	if d.Blocked {
		row.Badges = append(row.Badges, badge{"bad", "blocked"})
	}
	clone := false
	for _, s := range d.Streams {
		clone = clone || s.Clone
		if s.LastSeen.After(row.LastSeen) {
			row.LastSeen = s.LastSeen
		}
		if s.Project != "" && !slices.Contains(row.Projects, s.Project) {
			row.Projects = append(row.Projects, s.Project)
		}
	}
	if clone {
		row.Badges = append(row.Badges, badge{"bad", "clone"})
	}
	for _, s := range d.Seats {
		if s.Held {
			row.Held = append(row.Held, s)
		}
	}
	if slices.ContainsFunc(row.Held, func(s admin.Seat) bool { return !s.GrantOnly }) {
		row.Badges = append(row.Badges, badge{"good", "holds a seat"})
	} else if len(row.Held) > 0 {
		row.Badges = append(row.Badges, badge{"good", "has a grant"})
	}
	if len(row.Badges) == 0 {
		row.Badges = []badge{{"idle", "no seat or grant"}}
	}
	return row
}

// devicePage is one device.
type devicePage struct {
	Use       ownUse
	Row       deviceRow
	Clone     bool
	Charged   bool // it has reports that can be rejected
	History   []admin.Record
	KnownFrom string // see [admin.RecordList]
	More      int    // records that are not shown
	Refused   *refusal
}

// refusal is why a device is not served now, and what helps.
type refusal struct {
	admin.RefusedDevice
	Help *pages.Finding // a page where the cause can be mended; nil: this one
}

// refusalOf is a device's latest refusal, nil if it was served since.
func refusalOf(d *admin.Device) *refusal {
	if len(d.Refusals) == 0 {
		return nil
	}
	return &refusal{d.Refusals[0], helpFor(&d.Refusals[0].Record)}
}

// helpFor is where an operator mends what a device is refused for.
func helpFor(rec *admin.Record) *pages.Finding {
	project := &pages.Finding{Name: "Open the project", Path: pages.At("projects", rec.Project)}
	if rec.Capped() {
		return &pages.Finding{Name: "Open the project’s cap", Path: project.Path + "?tab=" + tabItems + "#shares-title"}
	}
	switch rec.Code {
	case 131, 151, 160, 161:
		return nil
	case noRoom:
		return &pages.Finding{Name: "Open the item", Path: itemPath(rec.Item)}
	case 102, 121, 122, 123:
		project.Name, project.Path = "Get the current license key", project.Path+"?tab="+tabKey
	case 103, 114, 164:
		project.Name, project.Path = "Change who may use the project", project.Path+"?tab="+tabAccess
	case 111, 112, 113:
		if rec.Item != "" {
			return &pages.Finding{Name: "Open the item", Path: itemPath(rec.Item)}
		}
	}
	return project
}

func showDevice(x *pageRequest) error {
	var d admin.Device
	path := pages.At("devices", x.R.PathValue("uuid"))
	err := x.api.Get(path, &d)
	p := pages.ProblemIn(err)
	onlyInRecords := p != nil && p.Status == http.StatusNotFound && x.R.URL.Query().Has("project")
	if onlyInRecords || err == nil && len(d.Streams) == 0 {
		return x.showRefused(path, refusalOf(&d))
	}
	if err != nil {
		return err
	}
	data := devicePage{Row: deviceRowOf(d), Refused: refusalOf(&d)}
	for _, s := range d.Streams {
		data.Clone = data.Clone || s.Clone
	}
	var history admin.RecordList
	if err := x.api.Get(path+"/history", &history); err != nil {
		return err
	}
	data.History = history.Records[:min(len(history.Records), 100)]
	data.KnownFrom = history.KnownFrom
	data.More = len(history.Records) - len(data.History)
	items, err := x.itemsByName("")
	if err != nil {
		return err
	}
	if data.Use, err = x.ownUse(d.UUID.String()); err != nil {
		return err
	}
	data.Charged = data.Use.charged(items) ||
		slices.ContainsFunc(history.Records, func(r admin.Record) bool { return charged(&r, items) })
	return x.Show("device", "Device "+cmp.Or(d.Name(), d.UUID.String()), &data)
}

// refusedPage is a device that never got in.
type refusedPage struct {
	UUID      string
	Label     string // that it has sent
	Use       ownUse
	History   []admin.Record
	Refused   *refusal
	KnownFrom string // see [admin.RecordList]
}

// showRefused shows what a device asked for that was refused each time: the server keeps
// nothing else of it.
func (x *pageRequest) showRefused(path string, refused *refusal) (err error) {
	var history admin.RecordList
	if err := x.api.Get(path+"/history"+pages.Query("project", x.R.URL.Query().Get("project")), &history); err != nil {
		return err
	}
	data := refusedPage{UUID: x.R.PathValue("uuid"), Label: history.Label, KnownFrom: history.KnownFrom, Refused: refused}
	data.History = history.Records
	if data.Use, err = x.ownUse(data.UUID); err != nil {
		return err
	}
	return x.Show("refused", "Device "+cmp.Or(data.Label, data.UUID), &data)
}

// changeDevice makes a change that needs no more than the device.
func changeDevice(what, notice string) func(*pageRequest) error {
	return func(x *pageRequest) error {
		return x.submit(what, showDevice, func() error {
			path := pages.At("devices", x.R.PathValue("uuid"))
			if err := x.api.Change(http.MethodPost, path+"/"+what, nil, nil); err != nil {
				return err
			}
			return x.Done(path, notice)
		})
	}
}

// changeDevices blocks or unblocks the devices that were chosen in the list.
func changeDevices(x *pageRequest) error {
	return x.submit("devices", showDevices, func() error {
		what, done := "unblock", "served again"
		if x.R.PostForm.Get("do") == "block" {
			what, done = "block", "blocked: they get error 161"
		}
		chosen := x.R.PostForm["device"]
		if len(chosen) == 0 {
			return pages.Problem(http.StatusUnprocessableEntity, "invalid", "device", "Choose some devices first.")
		}
		for i, uuid := range chosen {
			err := x.api.Change(http.MethodPost, pages.At("devices", uuid, what), nil, nil)
			if p := pages.ProblemIn(err); p != nil && i > 0 {
				p.Detail = fmt.Sprintf("%d of %d devices are %s, and then: %s", i, len(chosen), done, p.Detail)
			}
			if err != nil {
				return err
			}
		}
		from := devicesPage{deviceSearch: deviceSearchOf(x.R.URL.Query()), After: x.R.URL.Query().Get("after")}
		return x.Tell("devices"+from.Place(), pages.Notice{Text: words.Plural(len(chosen), "device is", "devices are") + " " + done + "."})
	})
}

// clearClones forgives all clones that the page's search finds.
func clearClones(x *pageRequest) error {
	return x.submit("clear-clones", showDevices, func() error {
		form := x.R.PostForm
		filter := pages.Query("search", searched(form.Get("search")), "project", form.Get("project"), "item", form.Get("item"))
		var cleared admin.ClearedClones
		if err := x.api.Change(http.MethodPost, "clear-clones"+filter, nil, &cleared); err != nil {
			return err
		}
		return x.Done("devices", words.Plural(cleared.Devices, "device is", "devices are")+" served again.")
	})
}

// labelDevice gives a device a label.
func labelDevice(x *pageRequest) error {
	return x.submit("label", showDevice, func() error {
		path, label := pages.At("devices", x.R.PathValue("uuid")), x.R.PostForm.Get("label")
		if err := x.api.Change(http.MethodPut, path+"/label", admin.DeviceLabel{Label: label}, nil); err != nil {
			return err
		}
		return x.Done(path, "The label is saved.")
	})
}

// tab is a list of devices in one state, beside the others.
type tab struct {
	State, Title, Count string
	Query               string // of the same search in this state
	Here                bool
}

// Tabs lead to the same search in all states.
func (s *deviceSearch) Tabs() []tab {
	tabs := []tab{
		{State: "", Title: "All"}, {State: "held", Title: "Seat or grant"}, {State: "refused", Title: "Refused"},
		{State: "blocked", Title: "Blocked"}, {State: "clone", Title: "Copies"},
		{State: "offline", Title: "Borrowed or offline license"},
	}
	for i := range tabs {
		tabs[i].Query, tabs[i].Here = s.query(tabs[i].State), tabs[i].State == s.State
	}
	return tabs
}

// Query names the search in an address.
func (s *deviceSearch) Query() string { return s.query(s.State) }

func (s *deviceSearch) query(state string) string {
	return pages.Query("search", s.Search, "project", s.Project, "item", s.Item, "state", state, "sort", s.Sort)
}

// refusedMax is how many refused devices are listed.
const refusedMax = 500

// refused are the devices of the search that are refused.
func (s *deviceSearch) refused(x *pageRequest) (*admin.RefusedDevices, error) {
	list := &admin.RefusedDevices{}
	return list, x.api.Get("refused-devices"+pages.Query("search", s.Search, "project", s.Project, "item", s.Item, "limit", strconv.Itoa(refusedMax)), list)
}

// showDeviceTabs shows the tabs with their numbers. All devices are looked at for them, so the page of devices asks
// for it after it was shown.
func showDeviceTabs(x *pageRequest) error {
	search := deviceSearchOf(x.R.URL.Query())
	var counts admin.DeviceCounts
	if err := x.api.Get("device-counts"+pages.Query("search", search.Search, "project", search.Project, "item", search.Item), &counts); err != nil {
		return err
	}
	refused, err := search.refused(x)
	if err != nil {
		return err
	}
	tabs, allRefused := search.Tabs(), uint64(len(refused.Devices)+refused.More)
	for i, n := range []uint64{counts.Devices, counts.Held, allRefused, counts.Blocked, counts.Clones, counts.Offline} {
		tabs[i].Count = words.Number(n)
	}
	if refused.KnownFrom != "" {
		tabs[2].Count += "+"
	}
	return x.Show("device-tabs", "Devices by state", tabs)
}
