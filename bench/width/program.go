package width

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"muster/bench"
	"muster/client"
	"muster/internal/remote"
	"muster/license"
)

const firstDay = "first day"

// firstDay measures the memory of a new server that has got all its customers.
func (r *Run) firstDay(ctx context.Context, o bench.ServerOptions, customers int) error {
	if !r.wants(memory, firstDay) {
		return nil
	}
	v, err := newVendor(time.Now())
	if err != nil {
		return err
	}
	o.Vendor = &bench.Vendor{Public: v.key.Public(), Issue: func(_ context.Context, id license.UUID) ([]byte, error) {
		v.server = id
		return v.issue(0, offerOf(0))
	}}
	// All customers come from one address here, within seconds.
	o.Args = slices.Concat([]string{"--source-connections-burst=1000000", "--source-handshakes-burst=1000000"}, o.Args)
	server, err := bench.StartServer(ctx, o)
	if err != nil {
		return err
	}
	defer server.Kill()
	err = forEach(customers, func(customer int) (err error) {
		key := server.Key
		if customer > 0 {
			key, err = v.deliver(ctx, server.Admin(), customer)
		}
		for i := 0; i < devicesEach && err == nil; i++ {
			err = runApplication(ctx, key, &v.ring)
		}
		return err
	})
	r.add(memory, "memory on the "+firstDay, float64(server.RSS())/1e6)
	return errors.Join(err, server.Stop(time.Minute))
}

// forEach calls f for 0 to n-1, several at a time, so that they share the server's writes.
func forEach(n int, f func(int) error) error {
	var workers sync.WaitGroup
	faults := make([]error, 16)
	for w := range faults {
		workers.Go(func() {
			for i := w; i < n && faults[w] == nil; i += len(faults) {
				faults[w] = f(i)
			}
		})
	}
	workers.Wait()
	return cmp.Or(faults...)
}

// deliver imports a customer's license through the API, and returns the license key.
func (v *vendor) deliver(ctx context.Context, api *remote.Client, customer int) (string, error) {
	text, err := v.issue(customer, offerOf(customer))
	if err != nil {
		return "", err
	}
	var imported struct{ Project string }
	if err := api.Send(ctx, http.MethodPost, remote.Path("license-files"), "text/plain", text, &imported); err != nil {
		return "", err
	}
	return bench.LicenseKey(ctx, api, imported.Project)
}

// runApplication checks in as a new device, and reports each module.
func runApplication(ctx context.Context, key string, ring *license.KeyRing) error {
	c, err := client.New(client.Options{LicenseKey: key, Vendor: ring})
	if err != nil {
		return err
	}
	defer c.Close()
	if _, err := c.CheckIn(ctx, client.Use{Product: product, Version: 1}); err != nil {
		return err
	}
	var counts []client.Count
	for _, m := range modules {
		counts = append(counts, client.Count{Module: m, Count: 1})
	}
	return c.Report(ctx, counts...)
}

// asksInRound is how often a round asks each question. A garbage collection can double the time of one answer.
const asksInRound = 3

// withHistory makes a server's past, and measures how long an operator of the real program waits then.
func (r *Run) withHistory(ctx context.Context, o bench.ServerOptions, customers int) error {
	if r.Only == firstDay {
		return nil
	}
	p := &past{run: r}
	if err := p.live(ctx, filepath.Join(o.Dir, "data"), customers); err != nil {
		return err
	}
	server, err := bench.StartPrepared(ctx, o, p.vendor.key.Public(), p.devices[0].project.ID)
	if err != nil {
		return err
	}
	defer server.Kill()
	r.add(agedMemory, "memory with history, at the start", float64(server.RSS())/1e6)
	admin, err := logIn(ctx, server.Admin(), &p.devices[0])
	if err != nil {
		return err
	}
	for round := range asksInRound * r.Rounds {
		for _, q := range questions() {
			if !r.wants(q.topic, q.path) {
				continue
			}
			began := time.Now()
			if err := admin.ask(ctx, q); err != nil {
				return fmt.Errorf("%s: %w", q.path, err)
			}
			took := millis(time.Since(began))
			r.add(q.topic, q.path, took)
			if q.topic == alertCheck && round == 0 { // later checks of a day keep most forecasts
				r.add(firstCheck, q.path+", the first", took)
			}
		}
		r.add(agedMemory, "memory with history, after all questions", float64(server.RSS())/1e6)
	}
	return server.Stop(time.Minute)
}

// wants says whether to measure a case that takes long.
func (r *Run) wants(t topic, name string) bool { return strings.Contains(t.name+": "+name, r.Only) }
