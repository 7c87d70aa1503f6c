package operator

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"

	sdk "muster/client"
	"muster/internal/itemwords"
	"muster/internal/remote"
	"muster/internal/terminal"
	"muster/internal/words"
	"muster/license"
)

// freeSeatsCommand asks with a license key alone how many seats are free, and who has them [TOOL-2].
func (a *connection) freeSeatsCommand() *cobra.Command {
	o := sdk.SeatsOptions{Holders: true}
	var key string
	cmd := &cobra.Command{
		Use:   "seats",
		Short: "Show how many seats are free, and who has them",
		Long: `Show the quota of each item of a project, and how much of it is in use, free and waited for.
For a token pool, it shows the tokens of each module.
It needs only the project's license key, and takes no seat. With --json, it suits a scheduler.

Names are shown if the operator allows it: muster project edit PROJECT --show-holders --device-labels`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) (err error) {
			if o.LicenseKey, err = LicenseKey(cmd, key); err != nil {
				return remote.UsageError{Err: err}
			}
			list, err := sdk.Seats(cmd.Context(), o)
			switch {
			case err != nil:
				return err
			case a.json:
				return json.NewEncoder(cmd.OutOrStdout()).Encode(list)
			}
			return writeSeats(cmd.OutOrStdout(), list)
		},
	}
	cmd.Flags().StringVar(&key, "key", "", KeyUsage)
	cmd.Flags().StringVar(&o.Product, "product", "", "only the items of this product")
	return cmd
}

func writeSeats(out io.Writer, list *sdk.SeatList) error {
	if len(list.Items) == 0 {
		_, err := fmt.Fprintln(out, "no license serves now")
		return err
	}
	w := terminal.NewTable(out)
	for _, it := range list.Items {
		fmt.Fprintf(w, "%s (%s): %s\n", cmp.Or(it.Description, it.Product), it.Name, seatWords(&it))
		for _, m := range it.Modules {
			fmt.Fprintf(w, "  %s\t%s in use, %d per device\n",
				license.ModulesInWords(m.Name), words.Plural(m.Held, "token", "tokens"), m.Cost)
		}
		for _, h := range it.Holders {
			fmt.Fprintf(w, "  %s\t%s\n", cmp.Or(h.Label, "(no label)"), holderWords(&h))
		}
	}
	return w.Flush()
}

func holderWords(h *sdk.Holder) string {
	if len(h.Modules) == 0 {
		return words.Plural(h.Seats, "seat", "seats")
	}
	names := make([]string, len(h.Modules))
	for i, name := range h.Modules {
		names[i] = license.ModulesInWords(name)
	}
	return words.Plural(h.Seats, "token", "tokens") + " for " + strings.Join(names, ", ")
}

func seatWords(it *sdk.ItemSeats) string {
	terms := license.Item{ChargeWay: it.ChargeWay, Quota: it.Quota}
	if it.HasSeats() { // the server does not say whether users or devices hold them, and these words fit both
		terms.ChargeWay = license.ConcurrentDevice
	}
	for _, m := range it.Modules {
		terms.Tokens = append(terms.Tokens, license.ModuleCost{Module: m.Name, Tokens: uint16(m.Cost)})
	}
	gauge := itemwords.StatusOf(&terms, itemwords.Facts{Used: it.Used, Waiting: it.Waiting}).Gauge
	switch {
	case gauge.Unlimited:
		return "no limit"
	case !it.HasSeats():
		return gauge.Text() + ", " + words.Number(it.Free) + " left"
	}
	return gauge.Text() + ", " + words.Number(it.Free) + " free"
}
