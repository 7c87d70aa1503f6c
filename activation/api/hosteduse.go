package api

import (
	"context"
	"errors"
	"fmt"
	"hash/crc32"
	"log/slog"
	"net/http"
	"slices"
	"time"

	"muster/activation/access"
	"muster/activation/hosts"
	"muster/activation/sale"
	"muster/activation/store"
	"muster/internal/itemwords"
	"muster/internal/web"
	"muster/internal/web/rest"
	"muster/internal/words"
	"muster/license"
)

// HostedUse is what the host of a license counts now [HOST-5].
type HostedUse struct {
	Items []ItemUse `json:"items"` // the use of each item of the license
}

// ItemUse is the use of an item against its quota.
type ItemUse struct {
	ItemSummary
	// What the quota counts, such as devices or scans; missing for unlimited use.
	Unit  string `json:"unit,omitempty"`
	Quota uint64 `json:"quota"` // the licensed number of uses or seats
	// The seats held now, or the scans or pages used, including those before a move.
	Used       uint64    `json:"used"`
	NextPeriod string    `json:"nextPeriod,omitempty"` // the day on which the quota starts again, as YYYY-MM-DD
	Seats      *Seats    `json:"seats,omitempty"`      // the holders of its seats; missing for scans, pages and domains
	Status     UseStatus `json:"status"`               // the use in words and colors, for a page
}

// UseStatus is the use of an item in the words and colors of all portals.
type UseStatus struct {
	Text   string `json:"text"`             // the state for people, such as "active" or "full"
	Tone   string `json:"tone"`             // the color of the text: good, near, bad or idle
	Effect string `json:"effect,omitempty"` // what follows from it, such as "245 are left."
	Value  uint64 `json:"value"`            // the seats or uses that the gauge shows
	Rest   string `json:"rest"`             // the words after the value, such as "of 3 in use, 2 waiting"
	Max    uint64 `json:"max"`              // the value of a full gauge; 0 for unlimited use
	Bar    string `json:"bar"`              // color of the gauge: good, near, full or idle
}

func useStatusOf(it *license.Item, facts itemwords.Facts) UseStatus {
	s := itemwords.StatusOf(it, facts)
	status := UseStatus{
		Text: s.Badge, Tone: s.Tone, Effect: s.Effect, Value: s.Gauge.Used, Rest: s.Gauge.Rest(), Bar: s.Gauge.Tone(),
	}
	fits := facts.Waiting == 0 && facts.Surplus == 0
	if facts.State == itemwords.Active && !it.ChargeWay.Metered() && fits && !itemwords.HasBudget(it) {
		// A buyer has paid to use all seats, and can free one: that is no warning.
		status.Text, status.Tone, status.Bar = itemwords.Active, itemwords.Good, itemwords.Good
		if s.Gauge.Full {
			status.Effect = ""
		}
	}
	if !s.Gauge.Unlimited {
		status.Max = s.Gauge.Quota
	}
	return status
}

// Seats are the devices that hold the seats of an item.
type Seats struct {
	Holders  []hosts.Holder `json:"holders"`            // at most 100 devices, the longest unseen first
	FreeMax  uint64         `json:"freeMax"`            // how many seats can be freed in 30 days
	FreeLeft uint64         `json:"freeLeft"`           // how many seats can be freed now
	FreeNext string         `json:"freeNext,omitempty"` // the day on which one more seat can be freed, as YYYY-MM-DD
}

// AnySurplus says whether one of the holders is beyond the quota.
func (s *Seats) AnySurplus() bool {
	return slices.ContainsFunc(s.Holders, func(h hosts.Holder) bool { return h.Surplus })
}

// AnyFreeable says whether the buyer can free one of the holders.
func (s *Seats) AnyFreeable() bool {
	return slices.ContainsFunc(s.Holders, func(h hosts.Holder) bool { return h.Freeable })
}

// HostedKey licenses applications in place of the activation code. It can't free seats.
type HostedKey struct {
	LicenseKey string `json:"licenseKey"` // the text that tells an application its server and project
}

func hostedRoutes(resource string, find finder, supports, issues access.Role) []route {
	path := "/api/v1/" + resource + "/{license}"
	return []route{
		{Method: "GET", Path: path + "/use", Needs: supports, Handler: rest.Gives(find.showUse),
			Query:   rest.Query{rest.Param("search", "Lists only the holders whose name contains this text.")},
			Summary: "Ask the host of a hosted license for its use and its devices"},
		{Method: "POST", Path: path + "/free-seat", Needs: supports, Handler: rest.Takes(find.freeSeat),
			Summary: "Free the seat of a device; for customers, the license's FreeCap limits this"},
		{Method: "GET", Path: path + "/key", Needs: supports, Handler: rest.Gives(find.showKey),
			Summary: "Show the license key of a hosted license"},
		{Method: "POST", Path: path + "/hosting", Needs: issues, Handler: changeReading(find.moveToHost),
			Summary: "Move a license from the customer's servers to a host"},
	}
}

// hostedLicense is an entitlement with the link to its host, or nil without one.
type hostedLicense struct {
	sale.Record
	id    int64 // of its row
	link  *hosts.Link
	words []ItemSummary
}

func (find finder) hostedLicense(x *apiRequest) (h hostedLicense, err error) {
	err = x.Store.Read(x.r.Context(), func(tx *store.Tx) error {
		row, err := find(x, tx)
		h.Record, h.id = row.V, row.ID
		if err != nil || !h.IsHosted() {
			return err
		}
		if h.words, err = h.Summary(tx); err != nil {
			return err
		}
		h.link, err = x.keeper.Links.Named(tx, h.Hosting.Host)
		return err
	})
	return h, err
}

// buyerTimeout is how long a person or a program waits for a host.
const buyerTimeout = 6 * time.Second

// notReady refuses a request for which the host has no answer at the moment.
func notReady(text string) error {
	return web.Refuse(http.StatusServiceUnavailable, "not-ready", "%s", text)
}

// ask makes requests of the license's host. What goes wrong there is for the log: it names the vendor's machines.
func (h *hostedLicense) ask(x *apiRequest, requests func(context.Context) error) error {
	away := notReady("the license server does not answer at the moment; try again in a few minutes")
	switch {
	case !h.IsHosted():
		return web.Conflict("license %s is not hosted; its own server has its use and its key", h.License)
	case h.link != nil && h.link.Status().Err != nil:
		return away
	case h.link == nil || !h.Hosting.HasKey():
		return notReady("the license is still being set up; try again in a minute")
	}
	if err := x.mayContact(); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(x.r.Context(), buyerTimeout)
	defer cancel()
	err := requests(ctx)
	if !errors.Is(err, hosts.ErrAway) && !errors.As(err, new(*web.Problem)) {
		return err
	}
	x.notices.Tell(slog.LevelWarn, "host "+h.link.Name, 1, "a host has not answered for a license",
		"host", h.link.Name, "license", h.License, "error", err)
	return away
}

// searchMax bounds the search for a device, in bytes.
const searchMax = 200

func (find finder) showUse(r *http.Request) (use HostedUse, err error) {
	x, search := requestOf(r), r.URL.Query().Get("search")
	if len(search) > searchMax {
		return use, web.Invalid("search", "the name of a device has at most %d bytes; type a part of it", searchMax)
	}
	h, err := find.hostedLicense(x)
	if err != nil {
		return use, err
	}
	err = h.ask(x, func(ctx context.Context) (err error) {
		done, err := x.useTurns.take(ctx, h.License)
		if err != nil {
			return err
		}
		defer done()
		use.Items, err = h.use(ctx, search, x.unix())
		return err
	})
	return use, err
}

// turns limit the searches for devices, for each of which a host reads its whole table. A license has one at a time.
type turns [16]chan struct{}

func newTurns() (t turns) {
	for i := range t {
		t[i] = make(chan struct{}, 1)
	}
	return t
}

func (t *turns) take(ctx context.Context, license string) (done func(), err error) {
	turn := t[crc32.ChecksumIEEE([]byte(license))%uint32(len(t))]
	select {
	case turn <- struct{}{}:
		return func() { <-turn }, nil
	case <-ctx.Done():
		return nil, fmt.Errorf("%w: too many pages wait for it", hosts.ErrAway)
	}
}

func (h *hostedLicense) use(ctx context.Context, search string, now int64) ([]ItemUse, error) {
	portions, err := h.Portions([]license.UUID{h.link.Server}, now)
	if err != nil {
		return nil, err
	}
	counted, err := h.link.Items(ctx, h.Project())
	list := []ItemUse{}
	for i := 0; i < len(portions) && err == nil; i++ {
		p := portions[i]
		if p.Revoked && h.State == Active { // this item alone was taken back
			continue
		}
		use := ItemUse{ItemSummary: h.words[i], Quota: p.Quota, Used: p.Elsewhere}
		facts := itemwords.Facts{State: sale.StateOf(h.State, &p.Item, now), Trial: h.Trial != ""}
		if p.ChargeWay != license.Domain {
			use.Unit = itemwords.UnitOf(&p.Item).Many
		}
		if next := p.NextPeriod(now); next != 0 {
			use.NextPeriod = words.UnixTime(next).Format(time.DateOnly)
		}
		at := slices.IndexFunc(counted, func(it hosts.Item) bool { return it.ItemID == p.ServedAs })
		switch {
		case at < 0 || p.ChargeWay == license.Domain: // it is on its way, or has no quota
		case p.ChargeWay.Metered():
			use.Used += counted[at].ChargedAt(now)
		default:
			use.Used = counted[at].Usage.Held
			facts.Waiting, facts.Overuse = counted[at].Usage.Waiting, counted[at].Usage.Overuse
			facts.SetAside, facts.Surplus = counted[at].Usage.SetAside, counted[at].Usage.Surplus
			use.Seats, err = h.seats(ctx, p.ID, search)
		}
		facts.Used = use.Used
		use.Status = useStatusOf(&p.Item, facts)
		list = append(list, use)
	}
	return list, err
}

func (h *hostedLicense) seats(ctx context.Context, item, search string) (*Seats, error) {
	freeing, err := h.link.Freeing(ctx, h.Project(), item)
	if err != nil {
		return nil, err
	}
	s := &Seats{FreeMax: freeing.FreeMax, FreeLeft: freeing.FreeLeft}
	if !freeing.FreeNext.IsZero() {
		s.FreeNext = freeing.FreeNext.Format(time.DateOnly)
	}
	s.Holders, err = h.link.Holders(ctx, h.Project(), item, search)
	for i := range s.Holders {
		s.Holders[i].Freeable = s.Holders[i].Freeable || s.FreeLeft > 0
	}
	return s, err
}

func (find finder) showKey(r *http.Request) (HostedKey, error) {
	x := requestOf(r)
	h, err := find.hostedLicense(x)
	if err != nil {
		return HostedKey{}, err
	}
	key, err := h.key(x)
	if err != nil || x.isCustomer() {
		return HostedKey{key}, err
	}
	return HostedKey{key}, x.Store.Write(r.Context(), func(tx *store.Tx) error {
		return x.record(tx, "entitlement.key", h.License, nil, map[string]bool{"shown": true})
	})
}

func (h *hostedLicense) key(x *apiRequest) (key string, err error) {
	err = h.ask(x, func(ctx context.Context) (err error) {
		key, err = h.link.LicenseKey(ctx, h.Project())
		return err
	})
	return key, err
}
