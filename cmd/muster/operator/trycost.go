package operator

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/spf13/cobra"

	sdk "muster/client"
	"muster/internal/cli"
	"muster/internal/terminal"
	"muster/internal/words"
)

const freeCheck = `"muster check" tests a license key and spends nothing`

// announce says what a try will spend, and asks a person before it takes a seat for long [ACT-7].
func (t *trial) announce(cmd *cobra.Command) error {
	list, err := sdk.Seats(cmd.Context(), sdk.SeatsOptions{LicenseKey: t.key, Product: t.use.Product})
	if errors.Is(err, sdk.ErrNoAnswer) {
		return err
	}
	if err != nil || len(list.Items) == 0 { // the check-in explains a refusal better
		return nil
	}
	item := &list.Items[max(0, slices.IndexFunc(list.Items, func(it sdk.ItemSeats) bool { return it.Free > 0 }))]
	cost, lasting, err := t.costOf(item)
	switch {
	case err != nil || cost == "":
		return err
	case lasting && cli.WillAsk(cmd):
		return cli.Agree(cmd, fmt.Sprintf("This try %s. %s. Go on?", cost, freeCheck), "nothing was spent")
	}
	_, err = fmt.Fprintf(terminal.Wrapping(cmd.ErrOrStderr()), "note: this try %s; %s\n", cost, freeCheck)
	return err
}

// costOf is what a try spends of an item, or "" for nothing.
func (t *trial) costOf(item *sdk.ItemSeats) (cost string, lasting bool, err error) {
	period := words.Length(int64(item.ChargeWay.Period() / time.Second))
	seat := fmt.Sprintf("takes a seat of %s (%s free)", item.Name, words.Number(item.Free))
	switch {
	case item.ChargeWay.Metered() && t.uses > 0:
		return fmt.Sprintf("counts %s on %s", words.Plural(t.uses, "use", "uses"), item.Name), false, nil
	case !item.HasSeats() || t.release && period == "":
		return "", false, nil
	case period == "":
		return seat + " until its grant ends, unless you add --release", false, nil
	case !t.release:
		return seat + " for " + period, true, nil
	case t.session == nil:
		return seat + ", and keeps it for " + period + " if the license allows no more releases", true, nil
	}
	seats, err := t.session.seatsOf(item.Name)
	switch {
	case err != nil || !seats.ReleasesCount:
		return "", false, err
	case seats.FreeLeft == 0:
		return "", false, fmt.Errorf("nothing was spent: %s allows no more seats to be given back now, "+
			"so this try would keep one for %s; %s", item.Name, period, freeCheck)
	}
	return fmt.Sprintf("gives its seat of %s back, which the license allows %s more in 30 days",
		item.Name, words.Plural(seats.FreeLeft, "time", "times")), true, nil
}
