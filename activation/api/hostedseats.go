package api

import (
	"context"
	"errors"
	"net/http"
	"time"

	"muster/activation/hosts"
	"muster/activation/sale"
	"muster/activation/signer"
	"muster/activation/store"
	"muster/internal/web"
	"muster/license"
)

// A buyer frees hosted seats within FreeCap [HOST-5]. Staff can always free one [SEAT-3]: a host is an ordinary server,
// so they show it a waiver with the vendor's signature.

// SeatToFree names the seat of a device.
type SeatToFree struct {
	Item   string       `json:"item"`   // the ItemId, which is unique within the license
	Device license.UUID `json:"device"` // the client UUID of the device
}

func (find finder) freeSeat(r *http.Request, in SeatToFree) error {
	x := requestOf(r)
	h, err := find.hostedLicense(x)
	if err != nil {
		return err
	}
	err = h.ask(x, func(ctx context.Context) error { return h.freeSeat(ctx, x, in) })
	switch {
	case errors.Is(err, hosts.ErrNoSeat):
		return web.Refuse(http.StatusNotFound, "no-seat", "this device does not use your license; it may have been "+
			"freed already")
	case errors.Is(err, hosts.ErrCap):
		return h.refuseBeyondCap(x, in.Item)
	case err != nil:
		return err
	}
	return x.Store.Write(r.Context(), func(tx *store.Tx) error {
		return x.record(tx, "license.free-seat", h.License, nil, in)
	})
}

func (h *hostedLicense) freeSeat(ctx context.Context, x *apiRequest, in SeatToFree) error {
	if !x.isCustomer() && x.Signer.Ready() {
		order := signer.WaiverOrder{License: h.License, Host: h.link.Server, Device: &in.Device, By: x.who.Who()}
		w, err := x.keeper.SignWaiver(ctx, order)
		if err == nil {
			err = h.link.FreeSeat(ctx, h.Project(), in.Item, in.Device, w)
		}
		if !errors.Is(err, hosts.ErrWaiver) {
			return err
		}
	}
	return h.link.FreeSeat(ctx, h.Project(), in.Item, in.Device, nil)
}

// refuseBeyondCap names the remedy. If the host has refused a waiver, it gets a license file of the present key.
func (h *hostedLicense) refuseBeyondCap(x *apiRequest, item string) error {
	const spent = "this license has freed as many devices as it allows in 30 days"
	switch {
	case x.isCustomer():
		return web.Conflict("%s; %s", spent, h.buyersRemedy(x, item))
	case !x.Signer.Ready():
		return web.Conflict("%s, and an exception needs the signing key; an owner unlocks it on the page Signing key, "+
			"or with \"muster-vendor signer unlock\"", spent)
	}
	err := x.keeper.EditHosted(x.r.Context(), h.id, h.link, func(tx *store.Tx, e *sale.Record) error {
		x.office.DeliverAgain(tx, e)
		return nil
	})
	if err != nil {
		return err
	}
	return web.Conflict("%s, and host %s has not accepted the exception. It now gets a license file of the present "+
		"signing key: try again in a minute", spent, h.link.Name)
}

// buyersRemedy advises waiting only if the host names a day on which a seat can be freed.
func (h *hostedLicense) buyersRemedy(x *apiRequest, item string) string {
	var freeing hosts.Freeing
	err := h.ask(x, func(ctx context.Context) (err error) {
		freeing, err = h.link.Freeing(ctx, h.Project(), item)
		return err
	})
	if err != nil || freeing.FreeNext.IsZero() {
		return "ask your vendor"
	}
	return "wait until " + freeing.FreeNext.Format(time.DateOnly) + ", or ask your vendor"
}
