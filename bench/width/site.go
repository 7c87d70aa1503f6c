package width

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"path/filepath"
	"time"

	"muster/bench"
	"muster/engine"
)

var sitePages = []string{"/statistics/day", "/devices/DEVICE", "/report", "/report?period=term"}

// oneSite measures the use by device of one customer, whose devices have worked in all days and months that are kept.
// Its memory is the difference between a server that counts it and one that does not.
func (r *Run) oneSite(ctx context.Context, o bench.ServerOptions, devices int) error {
	if !r.wants(sitePage, "") {
		return nil
	}
	memory, folder := map[bool]float64{}, o.Dir
	for _, counts := range []bool{false, true} {
		p := &past{run: r}
		o.Dir = filepath.Join(folder, fmt.Sprint(counts))
		if err := p.liveAsOneSite(ctx, filepath.Join(o.Dir, "data"), devices, counts); err != nil {
			return err
		}
		server, err := bench.StartPrepared(ctx, o, p.vendor.key.Public(), p.devices[0].project.ID)
		if err != nil {
			return err
		}
		memory[counts] = float64(server.RSS()) / 1e6
		if counts {
			err = r.askSitePages(ctx, server, &p.devices[0])
		}
		if err := errors.Join(err, server.Stop(time.Minute)); err != nil {
			return err
		}
	}
	r.add(siteMemory, "use by device: memory at the start", memory[true]-memory[false])
	return nil
}

func (p *past) liveAsOneSite(ctx context.Context, data string, devices int, counts bool) (err error) {
	const months = engine.UseMonths + 1
	end := time.Now().UTC()
	if err := p.open(data, end.Add(-months*30*day)); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, p.server.Close()) }()
	project, err := p.vendor.sell(p.server.Store.Core, p.do, 0, scans)
	if err != nil {
		return err
	}
	if err := p.do(func(c *engine.Core) error { return c.CountUseByDevice(counts) }); err != nil {
		return err
	}
	p.devices = newDevices(project, devices)
	for ago := months * 30; ago >= 0; ago-- {
		if ago > engine.UseDays && ago%28 != 0 {
			continue
		}
		if err := p.workAt(ctx, end.AddDate(0, 0, -ago)); err != nil {
			return err
		}
	}
	return nil
}

func (r *Run) askSitePages(ctx context.Context, server *bench.Server, d *device) error {
	o, err := logIn(ctx, server.Admin(), d)
	if err != nil {
		return err
	}
	for range asksInRound * r.Rounds {
		for _, path := range sitePages {
			began := time.Now()
			if err := o.ask(ctx, question{page, http.MethodGet, path}); err != nil {
				return fmt.Errorf("%s: %w", path, err)
			}
			r.add(sitePage, "use by device: "+path, millis(time.Since(began)))
		}
	}
	return nil
}
