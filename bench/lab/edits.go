package lab

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"math"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"muster/bench"
	"muster/client"
	"muster/license"
)

const (
	editLicenses = 10   // license files
	editItems    = 1000 // in each
	editRate     = 100_000
	// editPause and importPause lie between two edits of projects, and between two
	// revisions of a license file: as from a script, not from people.
	editPause   = 20 * time.Millisecond
	importPause = time.Second
)

// Edits measures how long an operator's edits hold the decider of a server with
// 10,000 items and as many projects, and what devices notice of them.
func (l *Lab) Edits(ctx context.Context) (*Report, error) {
	server, err := l.server(ctx)
	if err != nil {
		return nil, err
	}
	defer server.Kill()
	o := &editor{server: server}
	if err := o.fill(ctx, l); err != nil {
		return nil, err
	}
	r := l.report("edits")
	const (
		alone     = "report on schedule, nobody edits"
		edited    = "report on schedule, 50 edits a second"
		importing = "report on schedule, 1,000 items imported a second"
	)
	load := bench.Load{Devices: l.Devices, Conns: 50, PerRecord: 16, Uses: []client.Use{benchUse}, Module: benchModule}
	onSchedule := func(ctx context.Context) (Figures, error) {
		return l.onFleet(ctx, server, load, func(ctx context.Context, c *course) (Figures, error) { return l.atRate(ctx, c, editRate) })
	}
	busy := func(name string, edit func(context.Context) error) step {
		return step{name, func(ctx context.Context) (Figures, error) {
			before, err := o.held(ctx)
			if err != nil {
				return Figures{}, err
			}
			editing, stop := context.WithCancel(ctx)
			done := make(chan error, 1)
			go func() { done <- edit(editing) }()
			f, err := onSchedule(ctx)
			stop()
			after, fault := o.held(ctx)
			after.since(before, name, r)
			return f, cmp.Or(err, <-done, fault)
		}}
	}
	err = l.run(ctx, r, []step{{alone, onSchedule}, busy(edited, o.edit), busy(importing, o.importFiles)})
	if err != nil {
		return nil, err
	}
	r.compare(edited, alone)
	r.compare(importing, alone)
	for _, name := range slices.Sorted(maps.Keys(o.took)) {
		h := o.took[name]
		n, q := h.Quantiles(50, 99, 100)
		r.note("%s, %d times, until it was durable: p50 %v, p99 %v, longest %v", name, n, q[0], q[1], q[2])
	}
	return r, server.Stop(20 * time.Second)
}

// editor is an operator who never rests.
type editor struct {
	server   *bench.Server
	projects []string // ids
	revision uint32
	took     map[string]*bench.Histogram
}

// fill makes the licenses and projects.
func (o *editor) fill(ctx context.Context, l *Lab) error {
	o.revision = 1
	o.took = map[string]*bench.Histogram{}
	for n := range editLicenses {
		if err := o.importFile(ctx, n); err != nil {
			return err
		}
	}
	const projects = editLicenses * editItems
	for n := range projects {
		var p struct{ ID string }
		data, err := o.server.Send(ctx, http.MethodPost, "/api/v1/projects", "application/json", fmt.Appendf(nil, `{"name":"Project %d"}`, n))
		if err == nil {
			err = json.Unmarshal(data, &p)
		}
		if err == nil {
			err = o.change(ctx, p.ID, fmt.Sprintf(`{"items":["%s"]}`, editItem(n)))
		}
		if err != nil {
			return err
		}
		o.projects = append(o.projects, p.ID)
		if n%1000 == 999 {
			fmt.Fprintf(l.Out, "%d of %d projects\n", n+1, projects)
		}
	}
	return nil
}

// editItem is the name of an item.
func editItem(n int) string {
	return fmt.Sprintf("%s/item-%d", editLicense(n/editItems), n%editItems+1)
}

func editLicense(n int) string { return fmt.Sprint(300_001 + n) }

// importFile imports the present revision of a license file.
func (o *editor) importFile(ctx context.Context, n int) error {
	items := make([][]license.Field, editItems)
	for i := range items {
		items[i] = []license.Field{
			{Name: "ItemId", Value: fmt.Sprintf("item-%d", i+1)}, {Name: "Product", Value: "Edited"}, {Name: "ChargeWay", Value: "scan"},
			{Name: "Quota", Value: fmt.Sprint(1000 + o.revision)}, {Name: "Start", Value: time.Now().AddDate(0, 0, -1).Format(time.DateOnly)}, {Name: "Expiry", Value: time.Now().AddDate(1, 0, 0).Format(time.DateOnly)},
		}
	}
	text, err := o.server.License(editLicense(n), o.revision, items)
	if err != nil {
		return err
	}
	return o.timed("a file of 1,000 items imported", func() error {
		_, err := o.server.Call(ctx, http.MethodPost, "/api/v1/license-files", text)
		return err
	})
}

func (o *editor) change(ctx context.Context, project, change string) error {
	_, err := o.server.Send(ctx, http.MethodPatch, "/api/v1/projects/"+project, "application/json", []byte(change))
	return err
}

func (o *editor) timed(name string, edit func() error) error {
	if o.took[name] == nil {
		o.took[name] = bench.NewHistogram()
	}
	began := time.Now()
	err := edit()
	o.took[name].Observe(time.Since(began), 1)
	return err
}

// edit edits projects until ctx ends.
func (o *editor) edit(ctx context.Context) error {
	return o.every(ctx, editPause, func(ctx context.Context, n int) error {
		project := o.projects[n*7919%len(o.projects)]
		switch n % 3 {
		case 0:
			return o.timed("a project renamed", func() error { return o.change(ctx, project, fmt.Sprintf(`{"name":"Renamed %d"}`, n)) })
		case 1:
			items := fmt.Sprintf(`{"items":["%s","%s"]}`, editItem(n%10_000), editItem((n+1)%10_000))
			return o.timed("a project's items set", func() error { return o.change(ctx, project, items) })
		}
		return o.timed("a project made", func() error {
			_, err := o.server.Send(ctx, http.MethodPost, "/api/v1/projects", "application/json", fmt.Appendf(nil, `{"name":"Made %d"}`, n))
			return err
		})
	})
}

// importFiles imports newer revisions until ctx ends.
func (o *editor) importFiles(ctx context.Context) error {
	return o.every(ctx, importPause, func(ctx context.Context, n int) error {
		o.revision++
		return o.importFile(ctx, n%editLicenses)
	})
}

// every calls a function at an interval until ctx ends. A call that has begun is finished.
func (o *editor) every(ctx context.Context, pause time.Duration, do func(ctx context.Context, n int) error) error {
	tick := time.NewTicker(pause)
	defer tick.Stop()
	for n := 0; ; n++ {
		select {
		case <-ctx.Done():
			return nil
		case <-tick.C:
		}
		if err := do(context.WithoutCancel(ctx), n); err != nil {
			return err
		}
	}
}

// holding is the server's histogram of how long edits held its decider: how many
// took at most so many seconds.
type holding map[float64]uint64

func (o *editor) held(ctx context.Context) (holding, error) {
	text, err := o.server.Call(ctx, http.MethodGet, "/metrics", nil)
	h := holding{}
	for line := range strings.Lines(string(text)) {
		rest, ok := strings.CutPrefix(strings.TrimSpace(line), `muster_edit_seconds_bucket{le="`)
		if !ok {
			continue
		}
		bound, count, _ := strings.Cut(rest, `"} `)
		n, err := strconv.ParseUint(count, 10, 64)
		if err != nil {
			return nil, fmt.Errorf("metric muster_edit_seconds: %w", err)
		}
		le := math.Inf(1)
		if bound != "+Inf" {
			if le, err = strconv.ParseFloat(bound, 64); err != nil {
				return nil, fmt.Errorf("metric muster_edit_seconds: %w", err)
			}
		}
		h[le] = n
	}
	return h, err
}

// since notes in a report what was added to the histogram.
func (h holding) since(before holding, name string, r *Report) {
	all := h[math.Inf(1)] - before[math.Inf(1)]
	within := func(share float64) float64 {
		least := math.Inf(1)
		for le, n := range h {
			if float64(n-before[le]) >= share*float64(all) {
				least = min(least, le)
			}
		}
		return 1000 * least
	}
	r.note("%s: the decider was held %d times, half of them at most %.3g ms, 99 in a hundred at most %.3g ms, all at most %.3g ms", name, all, within(.5), within(.99), within(1))
}
