package e2e

import (
	"context"
	"flag"
	"net/http"
	"sync"
	"testing"
	"time"

	"muster/admin"
	"muster/bench"
	"muster/client"
	"muster/internal/testing/proof"
	"muster/license"
	"muster/protocol"
)

var waiters = flag.Int("waiters", 60, "applications that wait for 10 seats in TestQueueThroughFailover")

const queueSeats = 10

var serverUse = client.Use{Product: "DBR", Version: 11, Deployment: "server"}

// termsCluster is three nodes that serve some items.
type termsCluster struct {
	*bench.Cluster
	t *testing.T
}

func startTermsCluster(t *testing.T, items ...[]license.Field) *termsCluster {
	t.Helper()
	o := crashServer(t, t.TempDir())
	o.Items = items
	c, err := bench.StartCluster(t.Context(), o, 3)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Kill)
	return &termsCluster{c, t}
}

func (c *termsCluster) must(err error) {
	c.t.Helper()
	if err != nil {
		c.t.Fatal(err)
	}
}

func (c *termsCluster) leader() *bench.Server {
	c.t.Helper()
	node, _ := untilServed(c.t.Context(), c.t, c.Servers)
	return c.Servers[node]
}

func (c *termsCluster) killLeader() {
	leader := c.leader()
	leader.Kill()
	<-leader.Ended()
}

func (c *termsCluster) device() *client.Client {
	c.t.Helper()
	d, err := client.New(client.Options{LicenseKey: c.Servers[0].Key, Vendor: c.Servers[0].Ring()})
	c.must(err)
	c.t.Cleanup(func() { d.Close() })
	return d
}

// line is the test's own view of a queue.
type line struct {
	sync.Mutex
	waiting []bool // by the order in which they came
	holding int
	served  int
}

// grant checks that a waiter is served in its turn. Those who are offered the ten seats at once may take them in any order.
func (l *line) grant(t *testing.T, n int) {
	l.Lock()
	defer l.Unlock()
	before := 0
	for _, waits := range l.waiting[:n] {
		if waits {
			before++
		}
	}
	if l.holding+before >= queueSeats {
		t.Errorf("waiter %d got a seat while %d hold one, and %d who came before it wait", n, l.holding, before)
	}
	l.waiting[n] = false
	l.holding++
	l.served++
}

func (l *line) change(f func()) {
	l.Lock()
	defer l.Unlock()
	f()
}

// Applications wait for ten seats. Every 25th stops asking, and the leader is killed while half of the others still
// wait. With -waiters 1000 -v, it prints what waiting costs the server. [WAIT-1] [HA-1]
func TestQueueThroughFailover(t *testing.T) {
	proof.Long(t)
	c := startTermsCluster(t, item("seats", "server", "10"))
	var holders []*client.Client
	for range queueSeats {
		holders = append(holders, c.device())
		_, err := holders[len(holders)-1].CheckIn(t.Context(), serverUse)
		c.must(err)
	}
	l := &line{waiting: make([]bool, *waiters)}
	var running sync.WaitGroup
	defer running.Wait()
	all, stop := context.WithCancel(t.Context())
	defer stop()
	var kills []func()
	for n := range *waiters {
		ctx, kill := context.WithCancel(all)
		defer kill()
		if n%25 == 24 {
			kills = append(kills, kill)
		} else {
			l.change(func() { l.waiting[n] = true })
		}
		d, joined := c.device(), make(chan struct{})
		join := sync.OnceFunc(func() { close(joined) })
		running.Go(func() {
			defer join()
			waitAndWork(ctx, t, d, l, n, join)
		})
		<-joined
	}
	logCostOfWaiting(c)
	for _, kill := range kills {
		kill()
	}
	for _, d := range holders {
		c.must(d.Release(t.Context()))
	}
	proof.Eventually(t.Context(), func() (half bool) {
		l.change(func() { half = l.served >= *waiters/2 })
		return half || t.Failed()
	})
	c.killLeader()
	running.Wait()
	if want := *waiters - len(kills); l.served != want {
		t.Errorf("%d were served, want %d", l.served, want)
	}
}

func waitAndWork(ctx context.Context, t *testing.T, d *client.Client, l *line, n int, joined func()) {
	_, err := d.WaitForSeat(ctx, serverUse, client.Wait{For: time.Hour, Position: func(int) { joined() }})
	if ctx.Err() != nil {
		return
	}
	if err != nil {
		t.Errorf("waiter %d: %v", n, err)
		return
	}
	l.grant(t, n)
	time.Sleep(20 * time.Millisecond) // its work
	l.change(func() { l.holding-- })
	if err := d.Release(ctx); err != nil {
		t.Errorf("waiter %d: %v", n, err)
	}
}

// logCostOfWaiting watches the leader while nothing happens but waiting.
func logCostOfWaiting(c *termsCluster) {
	if !testing.Verbose() {
		return
	}
	const seconds = 20
	leader := c.leader()
	read := func() (map[string]float64, time.Duration) {
		metrics, err := leader.Metrics(c.t.Context())
		c.must(err)
		return metrics, leader.CPU()
	}
	before, cpuBefore := read()
	time.Sleep(seconds * time.Second)
	after, cpu := read()
	more := func(name string) float64 { return after[name] - before[name] }
	c.t.Logf("%d waiters: a request of each every %.1f s; %.0f entries in the journal; %.1f %% of a core",
		*waiters, float64(*waiters*seconds)/more("muster_batch_requests_sum"), more("muster_journal_index"), 100*(cpu-cpuBefore).Seconds()/seconds)
}

// The next leader knows borrowed seats, device licenses and the uses of the period. [BORROW-1] [ALONE-4] [PER-1] [OWN-1] [VAL-1]
func TestTermsThroughFailover(t *testing.T) {
	proof.Long(t)
	term := func(name, value string) license.Field { return license.Field{Name: name, Value: value} }
	c := startTermsCluster(t,
		item("seats", "server", "2", term("Borrow", "14d"), term("UpdatesUntil", "2026-06-30")),
		item("scans", "scan", "100", term("Every", "year"), term("Values", "Region=EU")))
	seats, scans := serverUse, serverUse
	seats.ChargeWay, scans.ChargeWay = license.Server, license.Scan
	laptop, scanner, until := c.device(), c.device(), time.Now().Add(72*time.Hour).Truncate(time.Second)
	_, err := laptop.Borrow(t.Context(), seats, until)
	c.must(err)
	var issued admin.DeviceLicense
	code := license.DeviceCode{Client: license.UUID{7}}.String()
	c.must(apiOf(t, c.leader()).call(t.Context(), http.MethodPost, "device-licenses", admin.NewDeviceLicense{Code: code, Item: "100001/seats"}, &issued))
	_, err = scanner.CheckIn(t.Context(), scans)
	c.must(err)
	c.must(scanner.Report(t.Context(), client.Count{Module: "QR", Count: 30}))

	c.killLeader()
	api := apiOf(t, c.leader())
	var offline admin.DevicePage
	c.must(api.call(t.Context(), http.MethodGet, "devices?state=offline", nil, &offline))
	if d := offline.Devices; len(d) != 2 || !d[0].Seats[0].BorrowedUntil.Equal(until) || !d[1].Seats[0].LicensedUntil.Equal(issued.Until) {
		t.Errorf("devices without contact: %+v", d)
	}
	if _, err := c.device().CheckIn(t.Context(), seats); client.CodeOf(err) != protocol.LimitExceeded {
		t.Errorf("a third device: %v", err)
	}
	c.must(laptop.Release(t.Context()))
	seats.Released = "2026-07-01"
	if _, err := c.device().CheckIn(t.Context(), seats); client.CodeOf(err) != protocol.UpdatesEnded {
		t.Errorf("a later release: %v", err)
	}
	g, err := scanner.CheckIn(t.Context(), scans)
	c.must(err)
	if region, _ := g.Values.Lookup("Region"); region != "EU" || scanner.Remaining().Uses != 70 {
		t.Errorf("the region is %q, and %+v remain", region, scanner.Remaining())
	}
}
