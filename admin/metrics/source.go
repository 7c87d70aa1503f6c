// Package metrics is what Prometheus sees of a server, and the one package that uses
// its library.
//
// The caller makes a [Registry], registers with it a collector of the ledger
// ([NewLedgerCollector]) and one of the running process ([NewRuntimeCollector]),
// and serves [Registry.Handler]. Collectors hold no numbers themselves: they read
// them, at each scrape, where they are counted, and never from the decider, so a
// scrape costs devices nothing.
//
// Labels are bounded by what the operator and the vendor made: projects, items, the
// codes of the protocol, and thresholds. docs/reference/metrics.md lists the metrics.
package metrics

import (
	"log/slog"
	"math"
	"net/http"
	"strconv"

	"github.com/prometheus/client_golang/prometheus"
	dto "github.com/prometheus/client_model/go"

	"muster/admin/alerts"
	"muster/engine"
	"muster/engine/catalog"
	"muster/internal/itemwords"
	"muster/internal/monitoring"
)

// What is shown of the ledger. Labels are bounded by what the operator and the
// vendor made: projects, items, the items of projects, the codes of the protocol,
// and thresholds; docs/operate/monitoring.md says how many series that is.
var (
	descItem = prometheus.NewDesc("muster_item_info", "Always 1: the item's name, product and charge way.",
		[]string{"item", "item_name", "product", "charge_way"}, nil)
	descProject = prometheus.NewDesc("muster_project_info", "Always 1: the project's name.",
		[]string{"project", "project_name"}, nil)

	descUses        = itemDesc("muster_item_uses", "Scans or pages counted in the item's life; if its quota starts again, in the current period.")
	descUsed        = itemDesc("muster_item_used", "Scans or pages that are charged: uses + not reported - rejected.")
	descQuota       = itemDesc("muster_item_quota", "Quota of the item, in the unit of its charge way.")
	descLimit       = itemDesc("muster_item_limit", "Quota plus tolerance. At this value, devices get error 120.")
	descSeats       = itemDesc("muster_item_seats", "Seats, instances or tokens that are held; for scan and page items, devices with a valid grant.")
	descSpent       = itemDesc("muster_item_overuse_slots", "Device-slots or instance-slots drawn from the overuse budget; only for items that count by slot.")
	descDisputed    = itemDesc("muster_item_disputed", "Scans or pages above the ceiling of a device, until the operator decides; only for scan and page items.")
	descSetAside    = itemDesc("muster_item_set_aside", "Scans or pages that devices may have used and not reported yet; only for items with a Credit.")
	descNotReported = itemDesc("muster_item_not_reported", "Scans or pages that were set aside when grants ended; they count as used; only for items with a Credit.")
	descPeriodEnd   = itemDesc("muster_item_period_end_timestamp_seconds",
		"When the quota starts again; only for items that have a next period.")
	descSurplus   = itemDesc("muster_item_surplus_seats", "Seats beyond the quota, a cap or a reserve; only for items with such seats.")
	descSuspended = itemDesc("muster_item_suspended", "Always 1; only for suspended items, which answer error 113.")
	descWaiting   = itemDesc("muster_item_waiting", "Devices in the queue for a seat; only for items with seats.")
	descWaits     = itemDesc("muster_item_waits_total", "How often a device began to wait for a seat.")
	descGivenUp   = itemDesc("muster_item_waits_given_up_total", "How often a device stopped waiting without a seat.")
	descWaited    = itemDesc("muster_item_wait_seconds_total", "Total waiting time of the devices that have left the queue.")
	descBudget    = itemDesc("muster_item_overuse_budget_slots", "The overuse budget; only for items that count by slot.")
	descExpiry    = itemDesc("muster_item_expiry_timestamp_seconds", "When the item expires, before its grace.")
	descEnd       = itemDesc("muster_item_end_timestamp_seconds", "When the item's grace ends: from then on devices get error 111.")

	descRenewed = itemDesc("muster_item_renewed", "Always 1; only for items that another item fully replaces at their end.")
	descSupply  = itemDesc("muster_item_supply_used_ratio",
		"The used share of all quotas, or overuse budgets, that serve the item's requests; only for items that share requests with other items.")

	descRunsOut = itemDesc("muster_item_runs_out_timestamp_seconds",
		"The day on which the quota or overuse budget is forecast to be used up; only if that is before it expires or "+
			"starts again. Of items that serve the same requests, one has the day for all.")
	descLapsed = prometheus.NewDesc("muster_item_lapsed",
		"Always 1: the item has expired or was revoked (cause), and an enabled project has no replacement for it. "+
			"Archived licenses are left out.", []string{"item", "cause"}, nil)

	descTokens = prometheus.NewDesc("muster_item_module_tokens",
		"Tokens that devices hold for a module (none: the base product); only for token pools.",
		[]string{"item", "module"}, nil)

	descProjectUses  = projectDesc("muster_project_item_uses", "Scans or pages of the item that came through the project.")
	descProjectSeats = projectDesc("muster_project_item_seats", "Seats of the item that devices hold through the project.")

	descMet = prometheus.NewDesc("muster_alert_met",
		"Always 1: a threshold of usage alerts that is met, by rule, subject (item or project) and threshold (percent; days for expiry).",
		[]string{"rule", "subject", "threshold"}, nil)
	descEvaluated  = prometheus.NewDesc("muster_alerts_evaluated_timestamp_seconds", "When usage alerts were last evaluated; 0: not since the start.", nil, nil)
	descDeliveries = prometheus.NewDesc("muster_alert_deliveries_total",
		"Attempts to deliver alert messages since the process started, by channel and outcome (delivered, failed).", []string{"channel", "outcome"}, nil)
	descUndelivered = prometheus.NewDesc("muster_alert_deliveries_pending", "Pending deliveries of alert messages.", nil, nil)
)

func itemDesc(name, help string) *prometheus.Desc {
	return prometheus.NewDesc(name, help, []string{"item"}, nil)
}

func projectDesc(name, help string) *prometheus.Desc {
	return prometheus.NewDesc(name, help, []string{"project", "item"}, nil)
}

// Source is where the numbers of licensing come from. The functions may be called
// by any goroutine, at any time.
type Source struct {
	Catalog func() *catalog.Catalog // of the last durable batch; nil before recovery is done
	// Tallies counts decisions, as engine.Core.Tallies does; it is called only while
	// there is a catalog.
	Tallies func(visit func(project uint32, code engine.Code, n uint64))
	Now     func() int64 // unix seconds
	Alerts  func() Alerts
	// RunsOut is the unix second of an item's forecast, as usage.Outlooks.RunsOut returns it; 0: there is none.
	RunsOut   func(i *catalog.Item, cover catalog.Cover, now int64) int64
	Upkeep    monitoring.Upkeep
	Selection *Selection
}

// Alerts is how usage alerts stand.
type Alerts struct {
	Evaluated  int64 // unix seconds; 0: not since the start
	Met        []alerts.Met
	Deliveries []Deliveries
	Pending    int // deliveries that are still to be made
}

// Deliveries are the tries to deliver messages by a channel, since the process
// started.
type Deliveries struct {
	Channel           string
	Delivered, Failed uint64
}

// NewLedgerCollector shows the ledger to Prometheus.
func NewLedgerCollector(l Source) prometheus.Collector { return &collector{l} }

// collector reads what the decider published and holds nothing itself.
type collector struct{ Source }

// Describe tells all that Collect may send.
func (c *collector) Describe(ch chan<- *prometheus.Desc) {
	for _, d := range []*prometheus.Desc{
		descDecisions, descItem, descUses, descQuota, descLimit, descSeats, descSpent, descBudget, descDisputed, descSetAside, descNotReported, descExpiry, descEnd,
		descUsed, descPeriodEnd, descSurplus, descWaiting, descWaits, descGivenUp, descWaited,
		descProjectUses, descProjectSeats, descMet, descEvaluated, descDeliveries, descUndelivered,
		descSuspended, descRenewed, descSupply, descTokens, descRefusals, descProject, descRunsOut, descLapsed,
	} {
		ch <- d
	}
	c.Upkeep.Describe(ch)
}

// Collect sends nothing while the state is not recovered.
func (c *collector) Collect(ch chan<- prometheus.Metric) {
	cat := c.Catalog()
	if cat == nil {
		return
	}
	projects := c.Selection.projects(cat)
	c.collectDecisions(projects, ch)
	now := c.Now()
	succession := cat.SuccessionAt(now)
	for _, item := range c.Selection.items(cat) {
		collectItem(item, ch)
		for module, n := range cat.HeldTokens(item) {
			ch <- prometheus.MustNewConstMetric(descTokens, prometheus.GaugeValue, float64(n), item.Name(), module)
		}
		c.collectCover(cat, item, succession.Of(item), now, ch)
		if n := cat.Surplus(item, now); n > 0 {
			ch <- prometheus.MustNewConstMetric(descSurplus, prometheus.GaugeValue, float64(n), item.Name())
		}
	}
	for p := range catalog.All(projects) {
		collectProject(p, ch)
	}
	c.collectAlerts(ch)
	c.Upkeep.Collect(ch)
}

// collectCover sends the series of an item that depend on other items.
func (c *collector) collectCover(
	cat *catalog.Catalog, i *catalog.Item, cover catalog.Cover, now int64, ch chan<- prometheus.Metric,
) {
	if at := c.RunsOut(i, cover, now); at != 0 {
		ch <- prometheus.MustNewConstMetric(descRunsOut, prometheus.GaugeValue, float64(at), i.Name())
	}
	if cause := lapse(cat, i, cover, now); cause != "" {
		ch <- prometheus.MustNewConstMetric(descLapsed, prometheus.GaugeValue, 1, i.Name(), cause)
	}
	if cover.Renewed() {
		ch <- prometheus.MustNewConstMetric(descRenewed, prometheus.GaugeValue, 1, i.Name())
	}
	if s := cover.Supply; s != nil {
		ratio := float64(s.Used) / float64(s.Quota)
		ch <- prometheus.MustNewConstMetric(descSupply, prometheus.GaugeValue, ratio, i.Name())
	}
}

func collectProject(p *catalog.Project, ch chan<- prometheus.Metric) {
	ch <- prometheus.MustNewConstMetric(descProject, prometheus.GaugeValue, 1, p.ID, p.Name)
	for _, i := range p.Items {
		usage := i.Usage.Of(p.Ordinal)
		ch <- prometheus.MustNewConstMetric(descProjectUses, prometheus.GaugeValue, float64(usage.Uses.Load()), p.ID, i.Name())
		ch <- prometheus.MustNewConstMetric(descProjectSeats, prometheus.GaugeValue, float64(usage.Held.Load()), p.ID, i.Name())
	}
}

// collectAlerts shows what the last evaluation found, and what became of messages.
func (c *collector) collectAlerts(ch chan<- prometheus.Metric) {
	a := c.Alerts()
	for _, m := range a.Met {
		ch <- prometheus.MustNewConstMetric(descMet, prometheus.GaugeValue, 1, string(m.Rule), m.Subject, strconv.FormatUint(m.Threshold, 10))
	}
	ch <- prometheus.MustNewConstMetric(descEvaluated, prometheus.GaugeValue, float64(a.Evaluated))
	for _, d := range a.Deliveries {
		ch <- counter(descDeliveries, d.Delivered, d.Channel, "delivered")
		ch <- counter(descDeliveries, d.Failed, d.Channel, "failed")
	}
	ch <- prometheus.MustNewConstMetric(descUndelivered, prometheus.GaugeValue, float64(a.Pending))
}

func collectQueue(i *catalog.Item, ch chan<- prometheus.Metric) {
	ch <- prometheus.MustNewConstMetric(descWaiting, prometheus.GaugeValue, float64(i.Usage.Waiting.Load()), i.Name())
	ch <- counter(descWaits, i.Usage.Waits.Load(), i.Name())
	ch <- counter(descGivenUp, i.Usage.WaitsGivenUp.Load(), i.Name())
	ch <- counter(descWaited, i.Usage.WaitSeconds.Load(), i.Name())
}

func collectItem(i *catalog.Item, ch chan<- prometheus.Metric) {
	gauge := func(d *prometheus.Desc, v float64) {
		ch <- prometheus.MustNewConstMetric(d, prometheus.GaugeValue, v, i.Name())
	}
	title, way := itemwords.Title(i.Description, i.Product, i.Name()), i.ChargeWay.String()
	ch <- prometheus.MustNewConstMetric(descItem, prometheus.GaugeValue, 1, i.Name(), title, i.Product, way)
	gauge(descUses, float64(i.Usage.Uses.Load()))
	gauge(descQuota, float64(i.Quota))
	gauge(descLimit, float64(i.Limit()))
	gauge(descSeats, float64(i.Usage.Held.Load()))
	if i.License.Suspended != "" {
		gauge(descSuspended, 1)
	}
	if i.ChargeWay.BySlot() {
		gauge(descSpent, float64(i.Usage.Overuse.Load()))
		gauge(descBudget, float64(i.OveruseSlots()))
	}
	if i.ChargeWay.Metered() {
		gauge(descUsed, float64(i.Usage.Use().Used()))
	}
	if i.Ceiling > 0 {
		gauge(descDisputed, float64(i.Usage.Disputed.Load()))
	}
	if i.Credit > 0 || i.Usage.NotReported.Load() > 0 {
		gauge(descSetAside, float64(i.Usage.SetAside.Load()))
		gauge(descNotReported, float64(i.Usage.NotReported.Load()))
	}
	if from := i.Usage.PeriodFrom.Load(); from != 0 && i.NextPeriod(from) != 0 {
		gauge(descPeriodEnd, float64(i.NextPeriod(from)))
	}
	if i.TakesSeats() {
		collectQueue(i, ch)
	}
	gauge(descExpiry, float64(i.Expiry))
	gauge(descEnd, float64(i.End()))
}

// Registry is what /metrics shows: all collectors that are registered with it.
type Registry struct {
	*prometheus.Registry
	Selection *Selection // for the collector of the ledger
}

// Empty is a registry with nothing in it yet.
func Empty() *Registry { return &Registry{Registry: prometheus.NewRegistry()} }

// NewRegistry is a registry with what every process shows: the Go runtime, the
// process, and the version that runs.
func NewRegistry(version string) *Registry {
	return &Registry{Registry: monitoring.NewRegistry(version)}
}

// Handler serves the registry's metrics.
func (r *Registry) Handler(log *slog.Logger) http.Handler {
	series := trackNewSeries(r)
	return http.HandlerFunc(func(w http.ResponseWriter, request *http.Request) {
		monitoring.Handler(series.gathererFor(request), log).ServeHTTP(w, request)
	})
}

// RuntimeSource is what else the process counts: the decider, the journal, the
// front of devices. Names are whole metric names, those of Counters end in
// _total, those of values with a unit in the base unit (_seconds, _bytes). The
// functions may be called by any goroutine, at any time.
type RuntimeSource struct {
	Histograms []RuntimeHistogram
	Counters   []RuntimeValue
	Gauges     []RuntimeValue
	Infos      []RuntimeInfo
}

// RuntimeInfo is a metric that is always 1 and carries a text. While that is empty there is none.
type RuntimeInfo struct {
	Name, Help, Label string
	Text              func() string
}

// RuntimeHistogram is a histogram whose upper bounds are powers of two: Snapshot
// returns the exponent of the first bound, the number of observations in each
// bucket, of which the last has no bound, and their sum; no counts: there is
// nothing to show yet.
type RuntimeHistogram struct {
	Name, Help string
	Labels     map[string]string // of one of several histograms with this name
	Snapshot   func() (lowest int, counts []uint64, sum float64)
}

// RuntimeValue is a number that is read when Prometheus asks.
type RuntimeValue struct {
	Name, Help string
	Value      func() float64
}

// NewRuntimeCollector shows src to Prometheus; register it with a Registry.
func NewRuntimeCollector(src RuntimeSource) prometheus.Collector {
	c := &runtimeCollector{}
	add := func(desc *prometheus.Desc, read func(*prometheus.Desc) prometheus.Metric) {
		c.descs = append(c.descs, desc)
		c.reads = append(c.reads, func() prometheus.Metric { return read(desc) })
	}
	for _, h := range src.Histograms {
		add(prometheus.NewDesc(h.Name, h.Help, nil, h.Labels), func(d *prometheus.Desc) prometheus.Metric {
			lowest, counts, sum := h.Snapshot()
			if counts == nil {
				return nil
			}
			return &powersOfTwo{d, lowest, counts, sum}
		})
	}
	values := func(list []RuntimeValue, kind prometheus.ValueType) {
		for _, v := range list {
			add(prometheus.NewDesc(v.Name, v.Help, nil, nil), func(d *prometheus.Desc) prometheus.Metric {
				return prometheus.MustNewConstMetric(d, kind, v.Value())
			})
		}
	}
	values(src.Counters, prometheus.CounterValue)
	values(src.Gauges, prometheus.GaugeValue)
	for _, info := range src.Infos {
		add(prometheus.NewDesc(info.Name, info.Help, []string{info.Label}, nil), func(d *prometheus.Desc) prometheus.Metric {
			text := info.Text()
			if text == "" {
				return nil
			}
			return prometheus.MustNewConstMetric(d, prometheus.GaugeValue, 1, text)
		})
	}
	return c
}

type runtimeCollector struct {
	descs []*prometheus.Desc
	reads []func() prometheus.Metric
}

// Describe tells all that Collect sends.
func (c *runtimeCollector) Describe(ch chan<- *prometheus.Desc) {
	for _, d := range c.descs {
		ch <- d
	}
}

// Collect reads every value once.
func (c *runtimeCollector) Collect(ch chan<- prometheus.Metric) {
	for _, read := range c.reads {
		if m := read(); m != nil {
			ch <- m
		}
	}
}

// powersOfTwo is a classic and a native histogram in one: with schema 0 a native
// bucket ends at a power of two too.
type powersOfTwo struct {
	desc   *prometheus.Desc
	lowest int
	counts []uint64
	sum    float64
}

// Desc is the description.
func (p *powersOfTwo) Desc() *prometheus.Desc { return p.desc }

// Write fills both forms in. Values up to the first bound go into the native form's zero bucket;
// values above the last bound go into the next bucket.
func (p *powersOfTwo) Write(out *dto.Metric) error {
	h := &dto.Histogram{SampleSum: &p.sum}
	var total uint64
	previous := int64(0)
	for i, n := range p.counts {
		total += n
		if i < len(p.counts)-1 {
			bound, cumulative := math.Ldexp(1, p.lowest+i), total
			h.Bucket = append(h.Bucket, &dto.Bucket{UpperBound: &bound, CumulativeCount: &cumulative})
		}
		if i > 0 {
			h.PositiveDelta = append(h.PositiveDelta, int64(n)-previous)
			previous = int64(n)
		}
	}
	threshold, schema := math.Ldexp(1, p.lowest), int32(0)
	first, length := int32(p.lowest+1), uint32(len(p.counts)-1)
	h.SampleCount, h.ZeroCount, h.ZeroThreshold, h.Schema = &total, &p.counts[0], &threshold, &schema
	h.PositiveSpan = []*dto.BucketSpan{{Offset: &first, Length: &length}}
	out.Histogram, out.Label = h, prometheus.MakeLabelPairs(p.desc, nil)
	return nil
}
