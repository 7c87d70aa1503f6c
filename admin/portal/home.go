package portal

import (
	"cmp"
	"slices"

	"muster/admin"
	"muster/internal/web/pages"
)

func (p *Portal) homeRoutes() []route {
	return []route{{pattern: "GET /{$}", handle: showHome}}
}

// homePage is how the server is, and what wants to be looked at [OPS-1].
type homePage struct {
	Server    admin.Server
	State     badge
	Attention []attention
	Ahead     []ahead
	Step      int       // of a new installation, 1 to 3; 0: devices have come
	First     string    // a project for the first license key
	Items     []itemRow // the fullest ones
	More      int       // items that are not shown
	Today     today
	Chart     *pages.Chart
}

// today has the counts since midnight in the configured time zone, and the denials of the last 24 hours.
type today struct{ Uses, Authorizations, Denials uint64 }

// homeItems is how many items the home page shows.
const homeItems = 6

func showHome(x *pageRequest) error {
	var data homePage
	if err := x.api.Get("server", &data.Server); err != nil {
		return err
	}
	data.State = map[string]badge{"serving": {"good", "Serving devices"}, "not serving": {"bad", "Not serving"}, "following": {"good", "Following the leader"}}[data.Server.State]
	if data.State.Text == "" {
		data.State = badge{"near", data.Server.State}
	}
	rows, err := x.items()
	if err != nil {
		return err
	}
	denials, err := data.count(x)
	if err != nil {
		return err
	}
	var stated admin.StatementList
	if err := x.api.Get("statements", &stated); err != nil {
		return err
	}
	data.Attention = attentions(&data.Server, rows, denials, stated.Rewinds, x.Now())
	data.Ahead = aheadOf(rows, x.Now())
	if err := data.guide(x, len(rows)); err != nil {
		return err
	}
	data.Items = fullest(rows)
	data.More = len(rows) - len(data.Items)
	return x.Show("home", "Home", &data)
}

// items are all items with what is used of them.
func (x *pageRequest) items() ([]itemRow, error) { return x.itemsBy("") }

// itemsBy reads the items that a query of the API selects.
func (x *pageRequest) itemsBy(query string) ([]itemRow, error) {
	var list admin.ItemList
	if err := x.api.Get("items"+query, &list); err != nil {
		return nil, err
	}
	rows := make([]itemRow, 0, len(list.Items))
	for _, i := range list.Items {
		rows = append(rows, rowOf(i))
	}
	return rows, nil
}

// fullest are the items in force of which most is used.
func fullest(rows []itemRow) []itemRow {
	var list []itemRow
	for _, r := range rows {
		if inForce(&r.Item) {
			list = append(list, r)
		}
	}
	slices.SortStableFunc(list, func(a, b itemRow) int { return -cmp.Compare(a.Gauge.Percent, b.Gauge.Percent) })
	return list[:min(len(list), homeItems)]
}

// count reads the day's numbers, and the denials of the last 24 hours by reason.
func (d *homePage) count(x *pageRequest) (denials admin.Statistics, err error) {
	zone := x.Zone.String()
	var uses, authorizations admin.Statistics
	if err = x.api.Get("statistics"+pages.Query("measure", "uses", "days", "14", "zone", zone), &uses); err != nil {
		return denials, err
	}
	if err = x.api.Get("statistics"+pages.Query("measure", "authorizations", "days", "1", "zone", zone), &authorizations); err != nil {
		return denials, err
	}
	if err = x.api.Get("statistics?measure=denials&grain=hour&days=2", &denials); err != nil {
		return denials, err
	}
	d.Chart = chartOf(&uses)
	d.Today = today{Uses: lastOf(uses.Series, 1), Authorizations: lastOf(authorizations.Series, 1)}
	hours := 24 + x.Now().Hour() + 1 // two days are asked for; of today's hours some are to come
	for i := range denials.Series {
		values := denials.Series[i].Values
		denials.Series[i].Total = sum(values[max(hours-24, 0):min(hours, len(values))])
		d.Today.Denials += denials.Series[i].Total
	}
	return denials, nil
}

// lastOf adds up the last n values of all series.
func lastOf(series []admin.DataLine, n int) (total uint64) {
	for _, s := range series {
		total += sum(s.Values[max(len(s.Values)-n, 0):])
	}
	return total
}

func sum(values []uint64) (total uint64) {
	for _, v := range values {
		total += v
	}
	return total
}

// guide finds the next step of a new installation: import a license, hand a key out, see the
// first device.
func (d *homePage) guide(x *pageRequest, items int) error {
	switch {
	case d.Server.Counts == nil || d.Server.Counts.Devices > 0:
		return nil
	case items == 0:
		d.Step = 1
		return nil
	}
	var list admin.ProjectList
	if err := x.api.Get("projects", &list); err != nil {
		return err
	}
	d.Step = 2
	for _, p := range list.Projects {
		if len(p.Items) > 0 {
			d.First = p.ID
			return nil
		}
	}
	return nil
}
