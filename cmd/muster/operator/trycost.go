package operator

import (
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

// announce says what a try will spend, and asks a person before it takes a seat for long [ACT-7].
func (t *trial) announce(cmd *cobra.Command) error {
	costs, lasting, err := t.costs(cmd.Context())
	cost := strings.Join(costs, ", or ")
	switch {
	case err != nil || cost == "":
		return err
	case lasting && cli.WillAsk(cmd):
		return cli.Agree(cmd, fmt.Sprintf("This try %s. %s. Go on?", cost, freeCheck), "nothing was spent")
	}
	_, err = fmt.Fprintf(terminal.Wrapping(cmd.ErrOrStderr()), "note: this try %s; %s\n", cost, freeCheck)
	return err
}

func (t *trial) costs(ctx context.Context) (costs []string, lasting bool, err error) {
	list, err := sdk.Seats(ctx, sdk.SeatsOptions{LicenseKey: t.key, Product: t.use.Product})
	switch {
	case errors.Is(err, sdk.ErrNoAnswer):
		return nil, false, err
	case err != nil: // the check-in explains a refusal better
		return nil, false, nil
	}
	return t.costsOf(spending.Candidates(list.Items))
}

// costsOf lists what a try spends of each item that may serve it. It refuses a release that can't succeed.
func (t *trial) costsOf(items []sdk.ItemSeats) (costs []string, lasting bool, err error) {
	for _, item := range items {
		cost, lasts := t.costOf(&item)
		if t.release && lasts && item.HasSeats() && t.session != nil {
			seats, err := t.session.seatsOf(item.Name)
			if err != nil {
				return nil, false, err
			}
			if seats.ReleasesCount && seats.FreeLeft == 0 && len(items) == 1 {
				return nil, false, fmt.Errorf("nothing was spent: %s allows no more seats to be given back now, "+
					"so this try would keep one for %s; %s", item.Name, spending.Period(item.ChargeWay), freeCheck)
			}
			cost, lasts = releaseCost(&item, &seats.Freeing), seats.ReleasesCount
		}
		if cost != "" {
			costs, lasting = append(costs, cost), lasting || lasts
		}
	}
	return costs, lasting, nil
}

// costOf is what a try spends of an item, or "" for nothing.
func (t *trial) costOf(item *sdk.ItemSeats) (cost string, lasting bool) {
	period, free := spending.Period(item.ChargeWay), words.Number(item.Free)
	seat := fmt.Sprintf("takes a seat of %s (%s free)", item.Name, free)
	switch {
	case item.ChargeWay.Metered() && t.uses > 0:
		uses := words.Plural(t.uses, "use", "uses")
		return fmt.Sprintf("counts %s on %s (%s left)", uses, item.Name, free), uint64(t.uses) >= item.Free
	case !item.HasSeats() || t.release && period == "":
		return "", false
	case period == "":
		return seat + " until its grant ends", false
	case t.release:
		return seat + ", and keeps it for " + period + " if the license allows no more releases", true
	}
	return seat + " for " + period, true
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
