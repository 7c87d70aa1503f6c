package operator

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"muster/admin"
	sdk "muster/client"
	"muster/internal/cli"
	"muster/internal/spending"
	"muster/internal/terminal"
	"muster/internal/words"
)

const freeCheck = `"muster check" tests a license key and spends nothing`

// announce says what a try will spend, and gets consent [ACT-7].
func (t *trial) announce(cmd *cobra.Command) error {
	costs, err := t.costs(cmd.Context())
	if err != nil {
		return err
	}
	cost := cmp.Or(strings.Join(costs, ", or "), "checks in as a new device")
	if cli.Yes(cmd) && costs != nil {
		fmt.Fprintf(terminal.Wrapping(cmd.ErrOrStderr()), "note: this try %s; %s\n", cost, freeCheck)
	}
	return cli.Confirm(cmd, fmt.Sprintf("This try %s. %s. Go on?", cost, freeCheck))
}

func (t *trial) costs(ctx context.Context) ([]string, error) {
	list, err := sdk.Seats(ctx, sdk.SeatsOptions{LicenseKey: t.key, Product: t.use.Product})
	switch {
	case errors.Is(err, sdk.ErrNoAnswer):
		return nil, err
	case err != nil: // the check-in explains a refusal better
		return nil, nil
	}
	return t.costsOf(spending.Candidates(list.Items))
}

// costsOf lists what a try spends of each item that may serve it. It refuses a release that can't succeed.
func (t *trial) costsOf(items []sdk.ItemSeats) (costs []string, err error) {
	for _, item := range items {
		cost := t.costOf(&item)
		if t.release && item.ChargeWay.Period() > 0 && item.HasSeats() && t.session != nil {
			seats, err := t.session.seatsOf(item.Name)
			if err != nil {
				return nil, err
			}
			if seats.ReleasesCount && seats.FreeLeft == 0 && len(items) == 1 {
				return nil, fmt.Errorf("nothing was spent: %s allows no more seats to be given back now, "+
					"so this try would keep one for %s; %s", item.Name, spending.Period(item.ChargeWay), freeCheck)
			}
			cost = releaseCost(&item, &seats.Freeing)
		}
		if cost != "" {
			costs = append(costs, cost)
		}
	}
	return costs, nil
}

// costOf is what a try spends of an item, or "" for nothing.
func (t *trial) costOf(item *sdk.ItemSeats) string {
	period, free := spending.Period(item.ChargeWay), words.Number(item.Free)
	seat := fmt.Sprintf("takes a seat of %s (%s free)", item.Name, free)
	switch {
	case item.ChargeWay.Metered() && t.uses > 0:
		uses := words.Plural(t.uses, "use", "uses")
		return fmt.Sprintf("counts %s on %s (%s left)", uses, item.Name, free)
	case !item.HasSeats() || t.release && period == "":
		return ""
	case period == "":
		return seat + " until its grant ends"
	case t.release:
		return seat + ", and keeps it for " + period + " if the license allows no more releases"
	}
	return seat + " for " + period
}

// releaseCost is costOf for a seat that is given back, where the server has told whether that counts [DEV-6].
func releaseCost(item *sdk.ItemSeats, freeing *admin.Freeing) string {
	switch {
	case !freeing.ReleasesCount:
		return ""
	case freeing.FreeLeft == 0:
		return fmt.Sprintf("keeps a seat of %s for %s", item.Name, spending.Period(item.ChargeWay))
	}
	return fmt.Sprintf("uses one of the releases that %s allows in 30 days (%d left)", item.Name, freeing.FreeLeft)
}
