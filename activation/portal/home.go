package portal

import (
	"slices"
	"strconv"

	"muster/activation/api"
	"muster/internal/web/pages"
)

var homeRoutes = map[string]handler{"GET /{$}": showHome, "GET /audit": showAudit}

// totals is how much the server has.
type totals struct{ api.Summary }

// Licenses counts those with a state, or all for "".
func (t totals) Licenses(state api.State) (n int) {
	for _, c := range t.States {
		if state == "" || c.State == state {
			n += c.Count
		}
	}
	return n
}

type homePage struct {
	totals
	Newest   []api.Entitlement
	Products int
	Periods  []period
	Period   period
	// Now is the sum of the period, and Before that of the one before it.
	Now, Before        api.DayOfSales
	Sales, Activations *pages.Chart
}

// Urgent reports whether customers are kept waiting. The page then begins with what needs attention.
func (p *homePage) Urgent() bool {
	return !p.Signer.Ready || p.MailRefused || len(p.Hosts.Away) > 0 || len(p.Problems) > 0
}

// period is a time that the charts can show.
type period struct {
	Query, Title string
	Bar          string // what a bar stands for
	bars, days   int    // days is the length of a bar
}

var periods = []period{
	{Query: "", Title: "30 days", Bar: "day", bars: 30, days: 1},
	{Query: "year", Title: "12 months", Bar: "week", bars: 52, days: 7},
}

func showHome(x *pageRequest) error {
	asked := func(p period) bool { return p.Query == x.R.URL.Query().Get("period") }
	data := homePage{Periods: periods, Period: periods[max(0, slices.IndexFunc(periods, asked))]}
	days := data.Period.bars * data.Period.days
	var list api.EntitlementList
	var products api.ProductList
	var sales api.Sales
	err := x.getAll(map[string]any{
		"summary": &data.Summary, "entitlements?limit=8": &list, "products": &products,
		"sales?days=" + strconv.Itoa(2*days): &sales,
	})
	if err != nil {
		return err
	}
	data.Newest, data.Products = list.Entitlements, len(products.Products)
	data.Before, data.Now = sumOf(sales.Days[:days]), sumOf(sales.Days[days:])
	data.draw(sales.Days[days:])
	return x.Show("home", "Home", &data)
}

// sumOf adds up some days, under the first of them.
func sumOf(days []api.DayOfSales) api.DayOfSales {
	sum := api.DayOfSales{Day: days[0].Day}
	for _, d := range days {
		sum.Sold += d.Sold
		sum.Trials += d.Trials
		sum.FirstUsed += d.FirstUsed
	}
	return sum
}

func (p *homePage) draw(days []api.DayOfSales) {
	var times []int64
	var sold, trials, activated []uint64
	for bar := range slices.Chunk(days, p.Period.days) {
		sum := sumOf(bar)
		times, activated = append(times, sum.Day.Unix()), append(activated, sum.FirstUsed)
		sold, trials = append(sold, sum.Sold), append(trials, sum.Trials)
	}
	p.Sales = &pages.Chart{Kind: "bars", Grain: "day", Zone: "UTC", Times: times}
	p.Sales.Add("Sold", 0, sold)
	if p.Now.Trials > 0 {
		p.Sales.Add("Trials", 1, trials)
	}
	p.Activations = &pages.Chart{Kind: "bars", Grain: "day", Zone: "UTC", Times: times}
	p.Activations.Add("Activated", 2, activated)
}
