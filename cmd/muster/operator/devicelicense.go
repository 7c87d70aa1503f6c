package operator

import (
	"fmt"
	"net/http"
	"strings"

	"github.com/spf13/cobra"

	"muster/admin"
	"muster/internal/cli"
	"muster/internal/itemwords"
	"muster/internal/remote"
	"muster/internal/words"
)

func (a *connection) deviceLicenseCommands() *cobra.Command {
	list := a.command("list", "List the device licenses, newest first", cobra.NoArgs, func(s *session, _ []string) error {
		path := remote.Path("device-licenses") + remote.Query(s.cmd.Flags(), "before", "limit")
		return showAnswer(s, http.MethodGet, path, nil, showDeviceLicenses)
	})
	list.Flags().Uint32("before", 0, "continue before this number, from the end of the previous list")
	list.Flags().Uint64("limit", 50, "maximum number of licenses")
	show := a.command("show NUMBER", "Print a device license again", cobra.ExactArgs(1), func(s *session, args []string) error {
		return showAnswer(s, http.MethodGet, remote.Path("device-licenses", args[0]), nil, printDeviceLicense)
	})
	return cli.Parent("device-license", "License machines that can't reach this server", a.issueDeviceLicenseCommand(), list, show)
}

func (a *connection) issueDeviceLicenseCommand() *cobra.Command {
	var in admin.NewDeviceLicense
	const short = "Print a license for the machine that shows this device code; it can't be taken back"
	cmd := a.command("issue CODE", short, cobra.MinimumNArgs(1), func(s *session, args []string) error {
		in.Code = strings.Join(args, " ")
		yes := cli.Yes(s.cmd)
		if !yes {
			if err := s.confirmDeviceLicense(&in); err != nil {
				return err
			}
		}
		return showAnswer(s, http.MethodPost, remote.Path("device-licenses"), &in, func(t *table, l *admin.DeviceLicense) {
			printDeviceLicense(t, l)
			if l.IssuedBefore {
				s.notices([]string{"this license was issued before for the same order, so it takes nothing more"})
			}
			if yes {
				s.warnOfUnknownMachine(l)
			}
		})
	})
	f := cmd.Flags()
	f.StringVar(&in.Item, "item", "", "name or LICENSE/ITEM (default: the only item that can have device licenses)")
	f.StringVar(&in.Project, "project", "", "project that it counts for (default: the first one with the item)")
	f.StringVar(&in.LastDay, "last-day", "", "last valid day, such as 2027-12-31 "+
		"(default: in a year, or when the item or its period ends); "+
		"a day in the next period takes the uses from that period")
	f.Uint64Var(&in.Uses, "uses", 0, "scans or pages that the device gets")
	f.Uint32Var(&in.Instances, "instances", 0, "number of instances, for a concurrent-instance item (default: 1)")
	f.StringVar(&in.Label, "label", "", "what people call the device")
	return cli.Asks(cmd, "first")
}

func (s *session) confirmDeviceLicense(in *admin.NewDeviceLicense) error {
	var l admin.DeviceLicense
	if err := s.call(http.MethodPost, remote.Path("device-license-preview"), in, &l); err != nil {
		return err
	}
	lasts := itemwords.Lasts(l.Until.Unix())
	takes := fmt.Sprintf("holds a seat of %s (%s)", l.Item, lasts)
	if l.Uses > 0 {
		takes = fmt.Sprintf("takes %s of %s (%s)", words.Plural(l.Uses, "use", "uses"), l.Item, lasts)
	}
	if !l.CountsFrom.IsZero() {
		takes += ", counts in the period from " + itemwords.FirstDay(l.CountsFrom.Unix())
	}
	s.warnOfUnknownMachine(&l)
	return cli.Confirm(s.cmd, "The license "+takes+", and can't be taken back. Issue it?")
}

func (s *session) warnOfUnknownMachine(l *admin.DeviceLicense) {
	if !l.MachineKnown {
		s.notices([]string{itemwords.UnknownMachine})
	}
}

// printDeviceLicense prints the text alone, so that it can go into a file.
func printDeviceLicense(t *table, l *admin.DeviceLicense) { t.line("%s", l.Text) }

func showDeviceLicenses(t *table, list *admin.DeviceLicenseList) {
	t.optional("ISSUED", "DEVICE", "USES")
	t.row("NUMBER", "DEVICE", "LABEL", "ITEM", "USES", "ISSUED", "LAST DAY")
	for _, l := range list.Licenses {
		t.row(l.Serial, l.Device, l.Label, l.Item, l.Uses, l.Issued, admin.LastDay(l.Until))
	}
	if list.Next > 0 {
		t.line("more: --before %d", list.Next)
	}
}
