package admin

import (
	"context"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"muster/engine"
	"muster/engine/catalog"
	"muster/internal/web"
	"muster/license"
)

// RefusedDevices is the answer to GET refused-devices, newest first.
type RefusedDevices struct {
	Days    int             `json:"days"` // that were looked at
	Devices []RefusedDevice `json:"devices"`
}

// RefusedDevice is a device that was refused, and not authorized since through the same project.
type RefusedDevice struct {
	Record           // the newest refusal
	Since  time.Time `json:"since"` // for the same reason
	Times  int       `json:"times"`
}

// refusedDays is how far back devices are listed that are refused.
const refusedDays = 7

func (a *deviceAPI) showRefused(w http.ResponseWriter, r *http.Request) error {
	cat, err := a.catalog()
	if err != nil {
		return err
	}
	scope, err := scopeOf(cat, r)
	if err != nil {
		return err
	}
	_, limit, err := web.PageOf(r, 50, 500)
	if err != nil {
		return err
	}
	list, err := a.allRefused(r.Context(), cat, scope)
	if err != nil {
		return err
	}
	answer := RefusedDevices{Days: refusedDays, Devices: []RefusedDevice{}}
	search := strings.ToLower(strings.TrimSpace(r.URL.Query().Get("search")))
	for _, d := range list {
		name := strings.ToLower(d.Label + "\n" + d.Device + "\n" + strings.ReplaceAll(d.Device, "-", ""))
		if len(answer.Devices) < int(limit) && strings.Contains(name, search) {
			answer.Devices = append(answer.Devices, d)
		}
	}
	return web.WriteTable(w, r, &answer, "muster-refused-devices", true, answer.rows)
}

// allRefused are the devices that are refused, newest first.
func (a *deviceAPI) allRefused(ctx context.Context, cat *catalog.Catalog, scope engine.Scope) ([]RefusedDevice, error) {
	var all []RefusedDevice
	for p := range catalog.All(cat.Projects) {
		if scope.Project != 0 && scope.Project != p.Ordinal {
			continue
		}
		list, err := a.refusedBy(ctx, cat, p, scope.Item)
		if err != nil {
			return nil, err
		}
		all = append(all, list...)
	}
	slices.SortStableFunc(all, func(a, b RefusedDevice) int { return b.Time.Compare(a.Time) })
	for some := range slices.Chunk(all, 1000) { // decisions go on
		if err := a.addLabels(ctx, some); err != nil {
			return nil, err
		}
	}
	return all, nil
}

func (d *RefusedDevices) rows(row func(...string)) {
	row("device", "label", "project", "item", "code", "text", "since", "last", "times")
	for _, x := range d.Devices {
		row(x.Device, x.Label, x.Project, x.Item, strconv.Itoa(x.Code), x.Text, x.Since.Format(time.RFC3339), x.Time.Format(time.RFC3339), strconv.Itoa(x.Times))
	}
}

// refusedBy are the devices that a project refuses, by its latest records.
func (a *deviceAPI) refusedBy(ctx context.Context, cat *catalog.Catalog, p *catalog.Project, item uint32) (list []RefusedDevice, err error) {
	denied, served, busy := map[[16]byte]*RefusedDevice{}, map[[16]byte]int64{}, false
	today := uint32(a.now() / 86400)
	for _, kind := range []engine.RecordKind{engine.DenialRecords, engine.AuthorizationRecords} {
		err := a.Do(ctx, func(c *engine.Core) error { // a project at a time: decisions go on
			for day := today - refusedDays + 1; day <= today; day++ {
				records := c.Records(kind, p.Ordinal, day)
				busy = busy || kind == engine.AuthorizationRecords && len(records) >= busyDay
				for _, rec := range slices.Backward(records) {
					switch {
					case kind == engine.AuthorizationRecords:
						served[rec.UUID] = rec.Time
					case rec.UUID != [16]byte{}:
						denied[rec.UUID] = denied[rec.UUID].again(recordView(cat, p.ID, kind, &rec))
					}
				}
			}
			return nil
		})
		if err != nil || len(denied) == 0 {
			return nil, err
		}
	}
	for uuid, d := range denied {
		if at, ok := served[uuid]; (!ok || at < d.Time.Unix()) && (item == 0 || d.Item == cat.Items[item].Name()) {
			list = append(list, *d)
		}
	}
	if busy {
		err = a.Do(ctx, func(c *engine.Core) error {
			list = slices.DeleteFunc(list, func(d RefusedDevice) bool { return seenSince(c, &d) })
			return nil
		})
	}
	return list, err
}

// busyDay is from how many authorizations on the records of a day may lack some.
const busyDay = 1000

// seenSince says whether a device was here again after it was refused last. Then it was served: a refusal would be
// among the records.
func seenSince(c *engine.Core, d *RefusedDevice) bool {
	uuid, err := license.ParseUUID(d.Device)
	if err != nil {
		return false
	}
	device, err := c.Device(uuid)
	return err == nil && slices.ContainsFunc(device.Streams, func(s engine.StreamView) bool { return s.LastSeen > d.Time.Unix() })
}

// again is a device that is refused once more; another reason begins again.
func (d *RefusedDevice) again(rec Record) *RefusedDevice {
	next := &RefusedDevice{Record: rec, Since: rec.Time, Times: 1}
	if d != nil && d.Code == rec.Code {
		next.Since, next.Times = d.Since, d.Times+1
	}
	return next
}

// addLabels adds the names by which people know devices.
func (a *deviceAPI) addLabels(ctx context.Context, list []RefusedDevice) error {
	return a.Do(ctx, func(c *engine.Core) error {
		for i := range list {
			uuid, err := license.ParseUUID(list[i].Device)
			if err != nil {
				return err
			}
			list[i].Label = deviceLabel(c, uuid)
		}
		return nil
	})
}

// deviceLabel is the name by which people know a device, also one that was never served.
func deviceLabel(c *engine.Core, uuid [16]byte) string {
	if d, err := c.Device(uuid); err == nil {
		return d.Name()
	}
	return c.RefusedLabel(uuid)
}
