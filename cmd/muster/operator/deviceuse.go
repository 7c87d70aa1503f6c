package operator

import (
	"net/http"
	"slices"

	"github.com/spf13/cobra"

	"muster/admin"
	"muster/internal/cli"
	"muster/internal/remote"
	"muster/internal/words"
	"muster/license"
)

// deviceUseFilters are the flags that apply to the list of all devices.
var deviceUseFilters = []string{"period", "project", "item", "sort", "limit"}

// deviceUseCommand prints who used how much, who held seats how long, and who waited [STAT-6].
func (a *connection) deviceUseCommand() *cobra.Command {
	const short = "Show uses, seat time, waiting time and refusals: of all devices, or of one by month and day"
	cmd := a.command("use [UUID]", short, cobra.MaximumNArgs(1), func(s *session, args []string) error {
		path, err := s.deviceUsePath(args)
		switch {
		case err != nil:
			return err
		case s.wantsFile():
			return s.printed(path)
		}
		return showAnswer(s, http.MethodGet, path, nil, showDeviceUse)
	})
	f := cmd.Flags()
	f.String("period", "", "2026-11-24, 2026-11, 2026-Q4, 2026 or term, in UTC (default: the current month)")
	f.String("project", "", "only this project")
	f.String("item", "", "only this item, LicenseId/ItemId")
	f.String("sort", "", "the highest first: uses, held, waited, refusals or disputed (default: uses)")
	f.Uint64("limit", 0, "maximum number of rows (default: all)")
	f.String("rows", "", "with a UUID: only months, or only days (default: both; in a spreadsheet, months)")
	f.String("format", "", formats)
	return cmd
}

func (s *session) deviceUsePath(args []string) (string, error) {
	query := remote.Query(s.cmd.Flags(), append([]string{"format", "rows"}, deviceUseFilters...)...)
	if len(args) == 0 && s.cmd.Flags().Changed("rows") {
		return "", remote.Usage("--rows is for one device: add its UUID, or choose a day or month with --period")
	}
	if len(args) == 0 {
		return remote.Path("device-use") + query, nil
	}
	if at := slices.IndexFunc(deviceUseFilters, s.cmd.Flags().Changed); at >= 0 {
		return "", remote.Usage("--%s is for the list of all devices: leave out the flag or the UUID", deviceUseFilters[at])
	}
	uuid, err := license.PastedUUID(args[0])
	if err != nil {
		return "", remote.Usage("client UUID %w", err)
	}
	return remote.Path("devices", uuid.String(), "use") + query, nil
}

func showDeviceUse(t *table, use *admin.UseByDevice) {
	t.optional("DISPUTED", "PROJECT", "WAITED", "REFUSALS", "ITEM")
	t.row("PERIOD", "DEVICE", "LABEL", "ITEM", "PROJECT", "USES", "HELD", "WAITED", "REFUSALS", "DISPUTED")
	for _, d := range use.Devices {
		t.row(d.Period, d.Device, d.Label, d.Item, d.Project, d.Uses, words.Hours(d.HeldSeconds),
			words.Hours(d.WaitedSeconds), d.Refusals, d.Disputed)
	}
	for _, o := range use.Others {
		t.row(o.Period, "others", "", o.Item, "", o.Uses, admin.NotKnown, admin.NotKnown, o.Refusals, admin.NotKnown)
	}
	sum, known := use.Total, use.Incomplete == ""
	t.row("total", "", "", "", "", sum.Uses, ifKnown(known, words.Hours(sum.HeldSeconds)),
		ifKnown(known, words.Hours(sum.WaitedSeconds)), sum.Refusals, ifKnown(known, sum.Disputed))
	if use.More > 0 {
		t.line("the total includes %s", words.Plural(use.More, "more row", "more rows"))
	}
	if !known {
		t.line("%s", use.Incomplete)
	}
	if at := slices.IndexFunc(use.Devices, func(d admin.DeviceUse) bool { return d.Note != "" }); at >= 0 {
		t.line("%s", use.Devices[at].Note)
	}
}

// countUseCommand shows or changes whether use is counted by device.
func (a *connection) countUseCommand() *cobra.Command {
	const short = "Show or set whether use is counted by device; off deletes the stored use of all devices"
	cmd := a.command("count-use [on|off]", short, cobra.MaximumNArgs(1), func(s *session, args []string) error {
		method, in := http.MethodGet, any(nil)
		if len(args) == 1 {
			if err := s.agreeToCountUse(args[0]); err != nil {
				return err
			}
			method, in = http.MethodPut, admin.DeviceUseSetting{Enabled: args[0] == "on"}
		}
		return showAnswer(s, method, remote.Path("server", "device-use"), in, func(t *table, is *admin.DeviceUseSetting) {
			if in != nil && !is.Enabled {
				s.lines([]string{"the stored use leaves the data directory within a minute; earlier backups still contain it"})
			}
			t.row("use is counted by device", is.Enabled)
		})
	})
	return cli.Asks(cmd, "before it deletes")
}

func (s *session) agreeToCountUse(setting string) error {
	switch {
	case setting != "on" && setting != "off":
		return remote.Usage("%q is no setting: say on or off", setting)
	case setting == "on":
		return nil
	}
	return cli.Confirm(s.cmd, "Delete the stored use of all devices, and stop counting it?")
}
