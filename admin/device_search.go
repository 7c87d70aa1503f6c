package admin

import (
	"math"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"muster/admin/usage"
	"muster/engine"
	"muster/engine/catalog"
	"muster/internal/web"
	"muster/license"
)

// DevicePage is the answer to GET devices, in the order in which they first came.
type DevicePage struct {
	Devices []Device `json:"devices"` // one page of the matching devices
	// Send it as the parameter "after" for the next page; missing on the last page.
	Next uint32 `json:"next,omitempty"`
}

const (
	devicesPage    = 50
	devicesPageMax = 500
	holdersPage    = 20 // holders of seats, or waiting devices
)

func (a *deviceAPI) findDevices(r *http.Request) (DevicePage, error) {
	cat, filter, err := a.search(r)
	if err != nil {
		return DevicePage{}, err
	}
	_, limit, err := web.PageOf(r, devicesPage, devicesPageMax)
	if err != nil {
		return DevicePage{}, err
	}
	after, err := web.CursorOf(r)
	if err != nil {
		return DevicePage{}, err
	}
	answer := DevicePage{Devices: []Device{}}
	switch order := engine.DeviceOrder(r.URL.Query().Get("sort")); order {
	case "":
	case engine.OldestFirst, engine.NewestFirst, engine.ByName:
		if after != 0 {
			return DevicePage{}, web.BadParameter("after", r.URL.Query().Get("after"), "nothing, with sort: the first ones are answered alone")
		}
		first := &engine.FirstDevices{Order: order, Limit: int(limit)}
		if err := a.sortDevices(r, filter, first, func(d *engine.DeviceView) {
			answer.Devices = append(answer.Devices, deviceView(cat, d))
		}); err != nil {
			return DevicePage{}, err
		}
		return answer, nil
	default:
		return DevicePage{}, web.BadParameter("sort", string(order), "name, or oldest or newest by last contact")
	}
	answer.Next, err = a.eachFound(r, filter, after, int(limit), func(_ *engine.Core, d *engine.DeviceView) error {
		answer.Devices = append(answer.Devices, deviceView(cat, d))
		return nil
	})
	if err != nil {
		return DevicePage{}, err
	}
	return answer, nil
}

// sortDevices calls do with the first devices in an order.
func (a *deviceAPI) sortDevices(
	r *http.Request, f *engine.DeviceFilter, by *engine.FirstDevices, do func(*engine.DeviceView),
) error {
	for next := uint32(0); ; {
		err := a.Do(r.Context(), func(c *engine.Core) error {
			if next = c.SortDevices(f, next, by); next == 0 {
				for _, d := range c.DevicesSorted(by) {
					do(&d)
				}
			}
			return nil
		})
		if err != nil || next == 0 {
			return err
		}
	}
}

// DeviceCounts is the answer to GET device-counts: what the list of devices finds in each state.
type DeviceCounts struct {
	Devices uint64 `json:"devices"` // how many devices match the filter
	Held    uint64 `json:"held"`    // how many matching devices have a seat or a valid grant
	Blocked uint64 `json:"blocked"` // how many matching devices are blocked
	Clones  uint64 `json:"clones"`  // how many matching devices were detected as copies
	Offline uint64 `json:"offline"` // how many matching devices have a borrowed seat or a device license
}

func (a *deviceAPI) countDevices(r *http.Request) (DeviceCounts, error) {
	cat, filter, err := a.search(r)
	if err != nil {
		return DeviceCounts{}, err
	}
	var counts engine.DeviceCounts
	err = a.read(r.Context(), cat, func(rd *usage.Reader) {
		next := uint32(0)
		rd.Steps(func(c *engine.Core) bool {
			next = c.CountDevices(filter, next, &counts)
			return next == 0
		})
	})
	return DeviceCounts{counts.All, counts.Held, counts.Blocked, counts.Clones, counts.Lent}, err
}

// eachFound calls do with at most limit devices, and says where to go on, 0 at the end. It looks
// through the table in steps, so that decisions go on.
func (a *deviceAPI) eachFound(r *http.Request, f *engine.DeviceFilter, from uint32, limit int, do func(*engine.Core, *engine.DeviceView) error) (next uint32, err error) {
	for next = from; ; {
		err := a.Do(r.Context(), func(c *engine.Core) error {
			var found []engine.DeviceView
			found, next = c.FindDevices(f, next, min(limit, devicesPage))
			limit -= len(found)
			for i := range found {
				if err := do(c, &found[i]); err != nil {
					return err
				}
			}
			return nil
		})
		if err != nil || next == 0 || limit == 0 {
			return next, err
		}
	}
}

// clearClones forgives all clones that a search finds, such as machines that were made
// from one disk image. Each has its entry in the audit.
func (a *deviceAPI) clearClones(r *http.Request) (ClearedClones, error) {
	_, filter, err := a.search(r)
	if err != nil {
		return ClearedClones{}, err
	}
	filter.Clone = true
	answer := ClearedClones{}
	_, err = a.eachFound(r, filter, 0, math.MaxInt, func(c *engine.Core, d *engine.DeviceView) error {
		answer.Devices++
		_, err := a.changed(c, r, d.UUID, "device.clear-clone", (*engine.Core).ClearClone)
		return err
	})
	if err != nil {
		return ClearedClones{}, err
	}
	return answer, nil
}

// search is what a request looks for, in the catalog by which it is answered.
func (a *deviceAPI) search(r *http.Request) (cat *catalog.Catalog, f *engine.DeviceFilter, err error) {
	if cat, err = a.catalog(); err == nil {
		f, err = deviceFilter(cat, r)
	}
	return cat, f, err
}

func deviceFilter(cat *catalog.Catalog, r *http.Request) (*engine.DeviceFilter, error) {
	q := r.URL.Query()
	text := strings.TrimSpace(q.Get("search"))
	f := &engine.DeviceFilter{Label: strings.ToLower(text)}
	if begin := strings.ToUpper(strings.ReplaceAll(text, "-", "")); len(begin) <= 32 && strings.Trim(begin, "0123456789ABCDEF") == "" {
		f.Prefix = begin
	}
	scope, err := usage.ScopeOf(cat, r.URL.Query())
	if err != nil {
		return nil, err
	}
	f.Project, f.Item = scope.Project, scope.Item
	switch state := q.Get("state"); state {
	case "":
	case "held":
		f.Held = true
	case "blocked":
		f.Blocked = true
	case "clone":
		f.Clone = true
	case "offline":
		f.Lent = true
	case "surplus":
		f.Surplus = true
	default:
		return nil, web.BadParameter("state", state, "held, surplus, offline, blocked or clone")
	}
	return f, nil
}

func uuidText(uuid [16]byte) string { return license.UUID(uuid).String() }

// showHistory is what the latest records of its projects say of a device. A busy
// project keeps about 1,000 of each kind and day, so it may be a part.
func (a *deviceAPI) showHistory(r *http.Request) (RecordList, error) {
	uuid, err := clientUUID(r)
	if err != nil {
		return RecordList{}, err
	}
	cat, err := a.catalog()
	if err != nil {
		return RecordList{}, err
	}
	days := uint64(usage.HistoryDays)
	if text := r.URL.Query().Get("days"); text != "" {
		if days, err = strconv.ParseUint(text, 10, 16); err != nil || days == 0 || days > usage.HistoryDaysMax {
			return RecordList{}, web.BadParameter("days", text, "1 to 36")
		}
	}
	projects, err := a.projectsFor(r, cat, uuid)
	if err != nil {
		return RecordList{}, err
	}
	var answer RecordList
	err = a.read(r.Context(), cat, func(rd *usage.Reader) { answer = rd.DeviceRecords(uuid, projects, uint32(days)) })
	return answer, err
}

// projectsFor are the projects whose records are looked through: the one that the request
// names, or those that have served or refused the device.
func (a *deviceAPI) projectsFor(r *http.Request, cat *catalog.Catalog, uuid license.UUID) (projects []*catalog.Project, err error) {
	if id := r.URL.Query().Get("project"); id != "" {
		p, err := cat.FindProject(id)
		if err != nil {
			return nil, web.BadParameter("project", id, "the id or the name of one project")
		}
		return []*catalog.Project{p}, nil
	}
	err = a.Do(r.Context(), func(c *engine.Core) error {
		device, err := c.Device(uuid)
		refusals := c.RefusalsOf(uuid)
		if err != nil && len(refusals) == 0 {
			return err
		}
		projects = projectsOf(cat, orZero(device), refusals)
		return nil
	})
	return projects, err
}

// projectsOf are the projects that have served or refused a device.
func projectsOf(cat *catalog.Catalog, d *engine.DeviceView, refusals []engine.Refusal) (projects []*catalog.Project) {
	add := func(ordinal uint32) {
		if p := numbered(cat.Projects, ordinal); p != nil && !slices.Contains(projects, p) {
			projects = append(projects, p)
		}
	}
	for _, s := range d.Streams {
		add(s.Project)
	}
	for _, s := range d.Seats {
		add(s.Project)
	}
	for _, refusal := range refusals {
		add(refusal.Project)
	}
	return projects
}
