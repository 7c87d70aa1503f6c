package admin

import (
	"cmp"
	"encoding/json"
	"fmt"
	"net/http"
	"reflect"
	"sync"
	"sync/atomic"
	"time"

	"muster/admin/access"
	"muster/admin/audit"
	"muster/admin/usage"
	"muster/internal/chain"
	"muster/internal/web"
	"muster/internal/web/rest"
)

const (
	auditPage    = 100
	auditPageMax = 1000
)

// auditAPI serves the audit: who changed what.
type auditAPI struct{ *shared }

func (a *auditAPI) routes() []route {
	return []route{
		{Method: "GET", Path: "/api/v1/audit", Needs: access.ScopeRead, Handler: rest.Gives(a.listAudit),
			Query:   rest.AuditFilter.With(rest.Before, rest.Limit(auditPage, auditPageMax)),
			Costly:  true,
			Summary: "Show who changed what, newest first"},
		{Method: "GET", Path: "/api/v1/audit/export", Needs: access.ScopeRead,
			Handler: rest.Plain(a.exportAudit, plainText),
			Summary: "Export the audit log as it was written, oldest first, one entry per line"},
	}
}

func (a *auditAPI) listAudit(r *http.Request) (chain.Page, error) {
	below, limit, err := web.PageOf(r, auditPage, auditPageMax)
	if err != nil {
		return chain.Page{}, err
	}
	filter, err := web.AuditFilterOf(r)
	if err != nil {
		return chain.Page{}, err
	}
	cat, err := a.catalog()
	if err != nil {
		return chain.Page{}, err
	}
	filter.Describe = func(e *chain.Entry) string {
		if p, ok := cat.Project(e.Target); ok {
			return audit.Sentence(e) + " " + p.Name
		}
		return audit.Sentence(e) + " " + usage.DescriptionIn(cat)(e.Target)
	}
	page, err := a.audit.Search(r.Context(), &filter, below, limit)
	if err == nil {
		page.Undoable, err = a.undoable(r.Context(), page.Entries)
	}
	return page, err
}

// exportAudit answers with the entries as they were written, oldest first, one a
// line: what [chain.Verify] reads.
func (a *auditAPI) exportAudit(w http.ResponseWriter, r *http.Request) error {
	parts, err := a.audit.Export(r.Context())
	if err != nil {
		return err
	}
	web.BeginJSONLines(w, "muster-audit")
	for _, data := range parts {
		if _, err := w.Write(data); err != nil {
			return nil // the reader went away
		}
	}
	return nil
}

// eventAPI is what changes, as it does.
type eventAPI struct {
	*shared
	events *listeners
}

func (a *eventAPI) routes() []route {
	return []route{
		{Method: "GET", Path: "/api/v1/events", Needs: access.ScopeRead,
			Handler: rest.Plain(a.streamEvents, eventStream), Query: rest.Query{itemsParam},
			Summary: "Stream changes of state, counts and usage as server-sent events; item may be repeated"},
	}
}

// Change is the data of an event "change": all that there is to say in the first
// event of a stream, then what is not as it was.
type Change struct {
	State  string           `json:"state,omitempty"`
	Counts *Counts          `json:"counts,omitempty"`
	Items  map[string]Usage `json:"items,omitempty"` // by name, LicenseId/ItemId
}

const (
	eventsEvery = 2 * time.Second
	// eventsMax bounds the streams: each keeps a connection open.
	eventsMax = 64
	// eventsItems is how many items count as a further stream, since each stream keeps their usage.
	eventsItems = 4096
	// eventsPatience is how long a reader may take for an event.
	eventsPatience = 20 * time.Second
	// eventsQuiet is how many rounds without a change go by before a word shows
	// that the stream is alive: proxies close what is silent.
	eventsQuiet = 8
)

// listeners are the streams of events.
type listeners struct {
	every time.Duration
	count atomic.Int64
	end   func() // closes ended
	ended chan struct{}
}

func newListeners() *listeners {
	l := &listeners{every: eventsEvery, ended: make(chan struct{})}
	l.end = sync.OnceFunc(func() { close(l.ended) })
	return l
}

func (a *eventAPI) streamEvents(w http.ResponseWriter, r *http.Request) error {
	cat, err := a.catalog()
	if err != nil {
		return err
	}
	weight := int64(1 + cmp.Or(len(r.URL.Query()["item"]), len(cat.Items))/eventsItems)
	defer a.events.count.Add(-weight)
	if a.events.count.Add(weight) > eventsMax {
		return web.RefuseFor(60, http.StatusServiceUnavailable, "too-many-streams",
			"too many streams of events are open; try again later")
	}
	first, err := a.snapshot(r)
	if err != nil {
		return err
	}
	w.Header().Set("Content-Type", "text/event-stream")
	w.Header().Set("X-Accel-Buffering", "no") // a proxy that waits for more would keep events back
	_ = http.NewResponseController(w).SetReadDeadline(time.Time{})
	a.follow(w, r, first)
	return nil
}

// follow writes what changes until the reader goes, may not read any more, or the
// server stops.
func (a *eventAPI) follow(w http.ResponseWriter, r *http.Request, now *Change) {
	tick := time.NewTicker(a.events.every)
	defer tick.Stop()
	last, quiet := &Change{}, 0
	for {
		text := ""
		if change := now.since(last); change != nil {
			data, err := json.Marshal(change)
			if err != nil {
				panic("admin: an event does not marshal: " + err.Error())
			}
			text, quiet = fmt.Sprintf("event: change\ndata: %s\n\n", data), 0
		} else if quiet++; quiet%eventsQuiet == 0 {
			text = ": alive\n\n"
		}
		if text != "" && !sent(w, text) {
			return
		}
		select {
		case <-r.Context().Done():
			return
		case <-a.events.ended:
			return
		case <-tick.C:
		}
		if _, err := a.access.Authorize(access.ScopeRead, r); err != nil { // the session ended meanwhile
			return
		}
		next, err := a.snapshot(r)
		if err != nil {
			return
		}
		last, now = now, next
	}
}

// sent writes and flushes, within eventsPatience.
func sent(w http.ResponseWriter, text string) bool {
	control := http.NewResponseController(w)
	_ = control.SetWriteDeadline(time.Now().Add(eventsPatience)) // instead of the server's, for the whole answer
	_, err := w.Write([]byte(text))
	return err == nil && control.Flush() == nil
}

// snapshot is everything that events report.
func (a *eventAPI) snapshot(r *http.Request) (*Change, error) {
	catalog, err := a.catalog()
	if err != nil {
		return nil, err
	}
	s := &Change{State: a.Condition().State, Items: map[string]Usage{}}
	if s.Counts, err = a.counts(r.Context(), catalog); err != nil {
		return nil, err
	}
	items, err := namedItems(catalog, r)
	if err != nil {
		return nil, err
	}
	for _, item := range items {
		if item != nil {
			s.Items[item.Name()] = usageView(catalog, item)
		}
	}
	return s, nil
}

// since is what is not as it was, nil if all is.
func (c *Change) since(last *Change) *Change {
	change := &Change{Items: map[string]Usage{}}
	if c.State != last.State {
		change.State = c.State
	}
	if last.Counts == nil || *c.Counts != *last.Counts {
		change.Counts = c.Counts
	}
	for name, usage := range c.Items {
		if was, known := last.Items[name]; !known || !reflect.DeepEqual(was, usage) {
			change.Items[name] = usage
		}
	}
	if change.State == "" && change.Counts == nil && len(change.Items) == 0 {
		return nil
	}
	return change
}
