package hosts

import (
	"context"
	"errors"
	"net/http"
	"net/url"
	"slices"
	"strconv"

	"muster/license"
)

// Errors of [Link.FreeSeat].
var (
	ErrNoSeat = errors.New("the device has no seat of this license")
	ErrCap    = errors.New("no more seats can be freed now")
	// ErrWaiver means that another key has signed the host's license file.
	ErrWaiver = errors.New("the host does not accept the waiver")
)

// FreeSeat frees the seat of a device: within FreeCap, unless there is a waiver. A device of another buyer gets the
// same error as an unknown one.
func (l *Link) FreeSeat(ctx context.Context, p Project, item string, uuid license.UUID, w *license.Waiver) error {
	held, err := l.holds(ctx, p, item, uuid)
	if err != nil {
		return err
	}
	if !held {
		return ErrNoSeat
	}
	err = l.free(ctx, p.License+"/"+item, uuid, w)
	if !refused(err, http.StatusConflict) {
		return err
	}
	if held, err = l.holds(ctx, p, item, uuid); held { // else another node has freed it, and its answer was lost
		return ErrCap
	}
	return err
}

func (l *Link) free(ctx context.Context, itemName string, uuid license.UUID, w *license.Waiver) error {
	body := struct {
		Item   string          `json:"item"`
		Waiver *license.Waiver `json:"waiver,omitempty"`
	}{itemName, w}
	path := pathOf("devices", uuid.String(), "free-seat")
	err := l.call(ctx, request{method: http.MethodPost, path: path, body: body}, nil)
	if w != nil && refused(err, http.StatusUnprocessableEntity) {
		return ErrWaiver
	}
	return err
}

func (l *Link) holds(ctx context.Context, p Project, item string, uuid license.UUID) (bool, error) {
	var d device
	err := l.get(ctx, pathOf("devices", uuid.String()), nil, &d)
	if refused(err, http.StatusNotFound) {
		return false, nil
	}
	return d.seatOn(p, item).Held, err
}

// FreeAll frees the seats of a license whose key was replaced [SEAT-2]. A host that does not accept the waiver frees as
// many as FreeCap allows.
func (l *Link) FreeAll(ctx context.Context, p Project, w *license.Waiver) error {
	items, err := l.Items(ctx, p)
	if err != nil {
		return err
	}
	for _, it := range slices.DeleteFunc(items, func(it Item) bool { return !it.hasSeats() }) {
		if err := l.freeAllOf(ctx, p, p.License+"/"+it.ItemID, w); err != nil {
			return err
		}
	}
	return nil
}

func (it *Item) hasSeats() bool {
	way, _ := license.ParseChargeWay(it.ChargeWay)
	return it.Usage.Held > 0 && !it.Removed && !way.Metered() && way != license.Domain
}

func (l *Link) freeAllOf(ctx context.Context, p Project, itemName string, w *license.Waiver) error {
	query := url.Values{"project": {p.ID()}, "item": {itemName}, "state": {"held"}, "limit": {"500"}}
	for {
		var page struct {
			Devices []device
			Next    int
		}
		if err := l.get(ctx, "devices", query, &page); err != nil {
			return err
		}
		if err := l.freeEach(ctx, itemName, page.Devices, w); err != nil || page.Next == 0 {
			return err
		}
		query.Set("after", strconv.Itoa(page.Next))
	}
}

func (l *Link) freeEach(ctx context.Context, itemName string, devices []device, w *license.Waiver) error {
	for _, d := range devices {
		err := l.free(ctx, itemName, d.UUID, w)
		if errors.Is(err, ErrWaiver) {
			err = l.free(ctx, itemName, d.UUID, nil)
		}
		if err != nil && !refused(err, http.StatusConflict) { // that seat has ended, or can't be freed
			return err
		}
	}
	return nil
}
