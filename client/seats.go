package client

import (
	"cmp"
	"context"
	"net/http"
	"time"

	"muster/internal/patience"
	"muster/internal/sdkspec/timing"
	"muster/license"
	"muster/protocol"
)

// SeatsOptions say what [Seats] asks. Only the license key is required.
type SeatsOptions struct {
	LicenseKey string
	// Product leaves out the items of other products.
	Product string
	// Holders also fetches the holders of the seats, with one request for each 4,096 devices of the server.
	Holders bool
	// HTTP is as in [Options].
	HTTP *http.Client
	// Timeout bounds each request, default 10 s.
	Timeout time.Duration
}

// SeatList has the items of a project that serve now, in their usage order.
type SeatList struct {
	// Named says that the project shows who holds its seats.
	Named bool        `json:"named"`
	Items []ItemSeats `json:"items"`
}

// ItemSeats says how much of an item is taken. Its numbers are seats, tokens, or scans and pages.
type ItemSeats struct {
	Name        string            `json:"name"` // LicenseId/ItemId
	Description string            `json:"description"`
	Product     string            `json:"product"`
	ChargeWay   license.ChargeWay `json:"chargeWay"`
	Quota       uint64            `json:"quota"`
	Used        uint64            `json:"used"`              // through all projects
	Free        uint64            `json:"free"`              // for this project, without tolerance and overuse
	Waiting     uint64            `json:"waiting"`           // devices in the queue
	Modules     []ModuleTokens    `json:"modules,omitempty"` // only of a token pool
	Holders     []Holder          `json:"holders,omitempty"`
}

// ModuleTokens is a module of a token pool. The name "none" stands for the base product.
type ModuleTokens struct {
	Name string `json:"name"`
	Cost uint64 `json:"cost"` // tokens for one device
	Held uint64 `json:"held"` // tokens that all devices hold for it
}

// HasSeats says whether devices hold the item's quota, instead of using it up.
func (it *ItemSeats) HasSeats() bool {
	return !it.ChargeWay.Metered() && it.ChargeWay != license.Domain
}

// Holder is a device or user that holds a seat through the project.
type Holder struct {
	Label   string    `json:"label"` // "" if it has none
	Seats   uint32    `json:"seats"`
	Until   time.Time `json:"until"`             // unless it is renewed
	Modules []string  `json:"modules,omitempty"` // that it holds of a token pool
}

func holderOf(h protocol.Holder, modules []ModuleTokens) Holder {
	holder := Holder{Label: h.Label, Seats: h.Seats, Until: time.Unix(int64(h.Until), 0).UTC()}
	for i, m := range modules {
		if h.Modules>>i&1 != 0 {
			holder.Modules = append(holder.Modules, m.Name)
		}
	}
	return holder
}

// Seats asks how many seats a project has, and how many are held and waited for [TOOL-2]. It takes no seat and leaves no
// device on the server. A refusal is an *Error; a device license gives [ErrNoServer].
func Seats(ctx context.Context, o SeatsOptions) (*SeatList, error) {
	key, alone, err := parseKey(o.LicenseKey)
	if err != nil {
		return nil, err
	}
	if alone != nil {
		return nil, ErrNoServer
	}
	if err := checkFIPSMode(); err != nil {
		return nil, err
	}
	addresses, err := addressesOf(key)
	if err != nil {
		return nil, err
	}
	addresses = withHandshake(addresses)
	for end := time.Now().Add(timing.CallTimeout); ; {
		list, err := seatsRound(ctx, &o, key, addresses)
		electing := CodeOf(err) == protocol.NotServing && len(addresses) > 1 // [HA-1]
		if !electing || time.Now().After(end) || sleep(ctx, jittered(waitFirst/4)) != nil {
			return list, err
		}
	}
}

// seatsRound asks one address after the other.
func seatsRound(ctx context.Context, o *SeatsOptions, key license.LicenseKey, addresses []license.Address) (*SeatList, error) {
	var failed faults
	for i, address := range addresses {
		limit := cmp.Or(o.Timeout, attemptDefault)
		if _, bounded := ctx.Deadline(); bounded {
			limit = limitAt(ctx, i, len(addresses))
		}
		if CodeOf(failed) == protocol.NotServing {
			limit /= 2 // as in walk
		}
		try, stop := patience.Try(ctx, limit)
		list, err := seatsAt(try, o, key, address)
		stop()
		if err == nil || final(err) || ctx.Err() != nil {
			return list, err
		}
		failed = failed.with(address.String(), err)
	}
	return nil, failed
}

// seatAsker asks one server.
type seatAsker struct {
	conn    *Conn
	timeout time.Duration
}

func seatsAt(ctx context.Context, o *SeatsOptions, key license.LicenseKey, address license.Address) (*SeatList, error) {
	s := seatAsker{timeout: cmp.Or(o.Timeout, attemptDefault)}
	greeting, cancel := context.WithTimeout(ctx, s.timeout)
	defer cancel()
	n, err := connect(greeting, o.HTTP, address)
	if err != nil {
		return nil, err
	}
	defer n.Close()
	s.conn = newConn(n, address, Ticket{})
	release := s.conn.bound(greeting)
	hello := &protocol.Hello{Project: key.ProjectID, Organization: key.OrganizationID, Password: key.Password}
	err = s.conn.handshake(address.HandshakeKey, hello)
	release()
	if err != nil {
		return nil, err
	}
	return s.list(ctx, o)
}

func (s *seatAsker) list(ctx context.Context, o *SeatsOptions) (*SeatList, error) {
	all, err := s.pages(ctx, 0)
	if err != nil {
		return nil, err
	}
	list := &SeatList{Named: all.Named, Items: []ItemSeats{}}
	for _, it := range all.Items {
		if o.Product != "" && it.Product != o.Product {
			continue
		}
		item := ItemSeats{
			Name: it.Name, Description: it.Description, Product: it.Product, ChargeWay: license.ChargeWay(it.ChargeWay),
			Quota: it.Quota, Used: it.Used, Free: it.Free, Waiting: it.Waiting,
		}
		for _, m := range it.Modules {
			item.Modules = append(item.Modules, ModuleTokens(m))
		}
		if o.Holders && all.Named && item.HasSeats() && it.Used > 0 {
			held, err := s.pages(ctx, it.Item)
			if err != nil {
				return nil, err
			}
			for _, h := range held.Holders {
				item.Holders = append(item.Holders, holderOf(h, item.Modules))
			}
		}
		list.Items = append(list.Items, item)
	}
	return list, nil
}

// pages joins all answers about the project's items, or about the holders of one.
func (s *seatAsker) pages(ctx context.Context, item uint32) (all protocol.SeatList, err error) {
	for from := uint32(0); ; {
		page, err := s.page(ctx, item, from)
		if err != nil {
			return all, err
		}
		all.Named, all.Items, all.Holders = page.Named, append(all.Items, page.Items...), append(all.Holders, page.Holders...)
		if page.Next <= from {
			return all, nil
		}
		from = page.Next
	}
}

// page asks again while the server is busy.
func (s *seatAsker) page(ctx context.Context, item, from uint32) (*protocol.SeatList, error) {
	ctx, cancel := context.WithTimeout(ctx, s.timeout)
	defer cancel()
	for {
		a, err := s.conn.ask(ctx, &protocol.Request{Kind: protocol.KindSeats, ID: random32(), Item: item, From: from})
		switch {
		case err != nil:
			return nil, err
		case a.Kind == protocol.KindSeatList:
			return a.Seats, nil
		case a.Kind == protocol.KindRefused:
			return nil, refusalOf(a, nil)
		}
		select {
		case <-ctx.Done():
			return nil, ErrServerBusy
		case <-time.After(max(10, time.Duration(a.RetryAfter)) * time.Millisecond):
		}
	}
}
