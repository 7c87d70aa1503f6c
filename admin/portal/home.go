package portal

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"muster/admin"
	"muster/admin/alerts"
	"muster/internal/problems"
	"muster/internal/web/pages"
	"muster/internal/words"
)

func (p *Portal) homeRoutes() []route {
	return []route{{pattern: "GET /{$}", handle: showHome}}
}

// homePage is how the server is, and what wants to be looked at [OPS-1].
type homePage struct {
	Server    admin.Server
	State     badge
	Attention []attention
	Pages     pages.Pager // of Attention
	Ahead     cut[ahead]
	Step      int        // of a new installation, 1 to 3; 0: devices have come
	First     string     // a project for the first license key
	Items     []*itemRow // the fullest ones
	More      int        // items that are not shown
	Today     today
	Metered   bool         // an item counts scans or pages
	Carried   carriedFiles // none: for the form of the first import
	Chart     *pages.Chart
}

// Urgent says whether something is wrong that even a server without a license has to show.
func (d homePage) Urgent() bool {
	return len(d.Server.Problems) > 0 || len(d.Attention) > 0 && d.Attention[0].Tone == "bad"
}

// Suspended says whether the server refuses the devices of some license.
func (d homePage) Suspended() bool {
	isSuspension := func(p problems.Lasting) bool { return p.Kind == problems.ItemsSuspended }
	return d.Server.Ready && slices.ContainsFunc(d.Server.Problems, isSuspension)
}

// today has the counts since midnight in the configured time zone, and the denials of the last 24 hours.
type today struct {
	Uses, Authorizations, Denials uint64
	NotKnown                      bool
}

// homeItems is how many items the home page shows.
const homeItems = 6

// homeRows is how many rows its other lists show.
const homeRows = 20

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
	var activated admin.ActivationList
	if err := x.api.Get("activations", &activated); err != nil {
		return err
	}
	if x.Demo { // it serves this machine alone, on purpose
		data.Server.Addresses.Warnings = nil
	}
	data.Attention = attentions(&data.Server, rows, denials, stated.Rewinds, x.Now())
	data.Attention = slices.Concat(problemNews(data.Server.Problems), limitNews(data.Server.Limits), data.Attention)
	data.Attention = worstFirst(append(data.Attention, vendorNews(activated.Activations)...))
	data.Attention, data.Pages = pages.PagedBy(homeRows, "./", x.R.URL.Query(), data.Attention)
	data.Ahead = firstOf(homeRows, aheadOf(rows, x.Now()))
	if err := data.guide(x, len(rows)); err != nil {
		return err
	}
	data.Metered = slices.ContainsFunc(rows, func(r itemRow) bool { return r.Way().Metered() })
	data.Items = fullest(rows)
	data.More = len(rows) - len(data.Items)
	return x.Show("home", "Home", &data)
}

// fullest are the items in force of which most is used.
func fullest(rows []itemRow) (list []*itemRow) {
	for i := range rows {
		if rows[i].InForce() {
			list = append(list, &rows[i])
		}
	}
	slices.SortStableFunc(list, itemSorts["used"])
	return list[:min(len(list), homeItems)]
}

// count reads the day's numbers, and the denials of the last 24 hours by reason.
func (d *homePage) count(x *pageRequest) (denials admin.Statistics, err error) {
	zone := x.Zone.String()
	var uses, authorizations admin.Statistics
	if err = x.api.Get("statistics"+pages.Query("measure", "uses", "metered", "true", "days", "14", "zone", zone), &uses); err != nil {
		return denials, err
	}
	if err = x.api.Get("statistics"+pages.Query("measure", "authorizations", "days", "1", "zone", zone), &authorizations); err != nil {
		return denials, err
	}
	if err = x.api.Get("statistics?measure=denials&grain=hour&days=2", &denials); err != nil {
		return denials, err
	}
	d.Chart = x.chartOf(&uses)
	d.Today = today{Uses: lastOf(uses.Series, 1), Authorizations: lastOf(authorizations.Series, 1)}
	d.Today.NotKnown = denials.NotKnown != nil || authorizations.NotKnown != nil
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
	projects, err := x.projects()
	if err != nil {
		return err
	}
	d.Step = 2
	for _, p := range projects {
		if len(p.Items) > 0 {
			d.First = p.ID
			return nil
		}
	}
	return nil
}

// attention is something that an operator should know, with where to look.
type attention struct {
	Tone   string // bad, near, idle
	Text   string
	Detail string
	Link   string // from the portal's root
}

// Do is what the link is for, as its button says.
func (a attention) Do() string {
	page, below, _ := strings.Cut(a.Link, "/")
	switch {
	case a.Link == addressesPath:
		return "Set the address"
	case strings.HasSuffix(a.Link, "#disputed"):
		return "Decide"
	case page == "items" && strings.Count(below, "/") == 2: // license, item, seats
		return "See who holds the seats"
	case strings.HasPrefix(page, "devices?"):
		return "See which devices"
	}
	return cmp.Or(map[string]string{"help": "What to do", "cluster": "Cluster", "statements": "Statements"}[page], "Open")
}

// rewindShown is how long a rewind is shown on the home page; statements have it for good.
const rewindShown = 7 * 24 * time.Hour

// attentions is what wants to be looked at.
func attentions(server *admin.Server, rows []itemRow, denials admin.Statistics, rewinds []admin.RewindView, now time.Time) (list []attention) {
	if server.State == admin.StateNotServing && !server.DiskLow {
		list = append(list, attention{"bad", "This server does not serve devices", pages.Sentence(server.StateText), "cluster"})
	}
	for i := range rows {
		list = append(list, itemNews(&rows[i], now)...)
	}
	for _, warning := range forPortal(server.Addresses.Warnings) {
		list = append(list, attention{"near", "Devices may not reach this server", warning, addressesPath})
	}
	list = append(list, denied(denials)...)
	for _, r := range rewinds {
		if r.Copy && now.Sub(r.Found) < rewindShown {
			list = append(list, attention{"bad", "Another copy of this server’s data serves devices, too", r.Text + " Stop one of them.", "statements"})
		} else if now.Sub(r.Found) < rewindShown {
			list = append(list, attention{"idle", "This server was put back to an older copy of its data", r.Text, "statements"})
		}
	}
	return list
}

// limitNews are the server's tables that are nearly full [SOLD-5].
func limitNews(limits []admin.Limit) (list []attention) {
	for _, l := range limits {
		if l.Warning != "" {
			text := fmt.Sprintf("This server uses %d %% of its %s %s", l.Percent(), words.Number(l.Max), l.Title)
			list = append(list, attention{"bad", text, l.Warning, alerts.LimitsHelp})
		}
	}
	return list
}

// problemNews are the server's lasting problems [ACT-3]. Copies of the server and single items have their own notices.
func problemNews(lasting []problems.Lasting) (list []attention) {
	for _, p := range lasting {
		if p.Kind == problems.Copy || p.Kind == problems.ItemsSuspended && p.Subject != admin.SubjectMoved {
			continue
		}
		a := attention{"near", words.Capital(p.Text), words.Sentence(p.Advice), p.Link()}
		if p.Urgent {
			a.Tone = "bad"
		}
		list = append(list, a)
	}
	return list
}

func worstFirst(list []attention) []attention {
	rank := map[string]int{"bad": 0, "near": 1, "idle": 2}
	var byRank [6][]attention
	for _, a := range list {
		at := rank[a.Tone]
		if len(list) > homeRows && strings.HasPrefix(a.Link, "items/") { // many items must not hide news of the server
			at += len(rank)
		}
		byRank[at] = append(byRank[at], a)
	}
	return slices.Concat(byRank[:]...)
}

// denied sums the denials up.
func denied(denials admin.Statistics) []attention {
	var total uint64
	var reasons []string
	lines := slices.Clone(denials.Series)
	slices.SortStableFunc(lines, func(a, b admin.DataLine) int { return -cmp.Compare(a.Total, b.Total) })
	for _, s := range lines {
		if total += s.Total; s.Total > 0 {
			reasons = append(reasons, fmt.Sprintf("%s × %s (%s)", words.Number(s.Total), s.Text, s.Name))
		}
	}
	if total == 0 {
		return nil
	}
	text := words.Number(total) + " check-ins were refused in the last 24 hours"
	if total == 1 {
		text = "1 check-in was refused in the last 24 hours"
	}
	return []attention{{"near", text, strings.Join(reasons[:min(len(reasons), 3)], ", "), "devices?state=refused"}}
}
