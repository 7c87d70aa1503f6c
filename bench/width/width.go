// Package width measures what many customers cost a server [SOLD-5]. A customer has a license with one item, a
// project, and devices. [Run.Measure] takes five steps for each number of customers:
//
//  1. A new "muster serve" gets the customers through the API and the Go SDK. This gives its memory.
//  2. A server in this process lives through some months on a simulated clock. This gives the steps of the decider.
//  3. "muster serve" starts on the data of that server, and answers an operator.
//  4. Steps 2 and 3 are repeated for one customer with that number of devices. This gives the cost of use by device.
//  5. A bare core decides reports, while all projects share one item.
//
// [Sizes] measures the memory of devices, projects and years.
package width

import (
	"context"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"text/tabwriter"
	"time"

	"muster/bench"
)

// Run is one measurement.
type Run struct {
	Server    bench.ServerOptions // of the real servers; each gets a new folder in Dir
	Customers []int               // ascending
	Rounds    int
	Only      string // leaves out the slow cases that lack this text in their name or topic
	Out       io.Writer

	rows   []*row
	column int // in Customers, while it is measured
}

// topic is a line of the summary. It shows the highest of its rows.
type topic struct {
	name string
	unit string
	goal float64 // at 10,000 customers; 0: none
}

var (
	memory     = topic{"memory", "MB", 250}
	agedMemory = topic{"memory, with history", "MB", 0}
	report     = topic{"report of a month", "ms", 1000}
	alertCheck = topic{"alert check", "ms", 200}
	firstCheck = topic{"alert check with all forecasts, one run", "ms", 200}
	page       = topic{"slowest page of the portal", "ms", 300}
	step       = topic{"longest step in the decider", "ms", 5}
	batch      = topic{"a batch, with all projects on one item", "µs", 6}
	other      = topic{"slowest other call", "ms", 0}
	siteMemory = topic{"use by device, of so many devices: memory", "MB", 100}
	sitePage   = topic{"use by device, of so many devices: slowest page", "ms", 300}

	topics = []topic{memory, agedMemory, report, alertCheck, firstCheck, page, step, batch, other, siteMemory, sitePage}
)

// growthMax is the goal for the cost of a customer, as a multiple of that cost on the next smaller server.
const growthMax = 1.2

// row is one case of a topic.
type row struct {
	topic  topic
	name   string
	values [][]float64 // by column and round
}

// Measure measures and prints. A missed goal is shown, and is no error.
func (r *Run) Measure(ctx context.Context) error {
	for column, customers := range r.Customers {
		r.column = column
		parts := []func(context.Context, bench.ServerOptions, int) error{r.firstDay, r.withHistory, r.oneSite}
		for _, part := range parts {
			if err := r.inFolder(func(o bench.ServerOptions) error { return part(ctx, o, customers) }); err != nil {
				return fmt.Errorf("%d customers: %w", customers, err)
			}
		}
		if err := r.sharedItem(customers); err != nil {
			return fmt.Errorf("%d projects: %w", customers, err)
		}
		fmt.Fprintf(r.Out, "measured %d customers\n", customers)
	}
	return r.print()
}

func (r *Run) inFolder(f func(bench.ServerOptions) error) (err error) {
	o := r.Server
	if o.Dir, err = os.MkdirTemp(o.Dir, "width-"); err != nil {
		return err
	}
	defer os.RemoveAll(o.Dir)
	return f(o)
}

func (r *Run) add(t topic, name string, value float64) {
	at := slices.IndexFunc(r.rows, func(w *row) bool { return w.topic == t && w.name == name })
	if at < 0 {
		at, r.rows = len(r.rows), append(r.rows, &row{t, name, make([][]float64, len(r.Customers))})
	}
	r.rows[at].values[r.column] = append(r.rows[at].values[r.column], value)
}

func millis(d time.Duration) float64 { return d.Seconds() * 1e3 }

func (w *row) medians() (list []float64) {
	for _, rounds := range w.values {
		list = append(list, slices.Sorted(slices.Values(rounds))[len(rounds)/2])
	}
	return list
}

// print writes all cases, and then the summary.
func (r *Run) print() error {
	w := tabwriter.NewWriter(r.Out, 0, 0, 2, ' ', 0)
	fmt.Fprintf(w, "\nmedians of %d rounds, at so many customers", r.Rounds)
	for _, n := range r.Customers {
		fmt.Fprintf(w, "\t%d", n)
	}
	fmt.Fprintln(w, "\tratio of the last two\tgoal")
	var summary strings.Builder
	for _, t := range topics {
		highest := make([]float64, len(r.Customers))
		for _, row := range r.rows {
			if row.topic != t {
				continue
			}
			fmt.Fprintln(w, r.line("  "+row.name, t, row.medians()))
			for i, v := range row.medians() {
				highest[i] = max(highest[i], v)
			}
		}
		if slices.Max(highest) > 0 {
			fmt.Fprintln(&summary, r.line(t.name, t, highest))
		}
	}
	fmt.Fprint(w, summary.String())
	return w.Flush()
}

func (r *Run) line(text string, t topic, values []float64) string {
	for _, v := range values {
		text += fmt.Sprintf("\t%.1f %s", v, t.unit)
	}
	last := len(values) - 1
	ratio, goal, missed := "", fmt.Sprint(t.goal, " ", t.unit), values[last] > t.goal
	if last > 0 && values[last-1] > 0 {
		times, most := values[last]/values[last-1], growthMax*float64(r.Customers[last])/float64(r.Customers[last-1])
		ratio, goal = fmt.Sprintf("%.1f ×", times), fmt.Sprintf("%s, %.3g ×", goal, most)
		missed = missed || times > most
	}
	switch {
	case t.goal == 0:
		goal = ""
	case missed:
		goal += ": missed"
	}
	return text + "\t" + ratio + "\t" + goal
}
