package portal

import (
	"strconv"

	"muster/admin"
	"muster/internal/web"
	"muster/internal/web/pages"
)

// tab is a list of devices in one state, beside the others.
type tab struct {
	State, Title, Count string
	Query               string // of the same search in this state
	Here                bool
}

// Tabs lead to the same search in all states.
func (s *deviceSearch) Tabs() []tab {
	tabs := []tab{{State: "", Title: "All"}, {State: "held", Title: "Hold a seat"}, {State: "refused", Title: "Refused"}, {State: "blocked", Title: "Blocked"}, {State: "clone", Title: "Copies"}}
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
	tabs := search.Tabs()
	for i, n := range []uint64{counts.Devices, counts.Held, uint64(len(refused.Devices)), counts.Blocked, counts.Clones} {
		tabs[i].Count = web.Number(n)
	}
	if len(refused.Devices) == refusedMax {
		tabs[2].Count += "+"
	}
	return x.Show("device-tabs", "Devices by state", tabs)
}
