package operator

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"muster/admin"
	"muster/engine"
	"muster/internal/calendar"
	"muster/internal/cli"
	"muster/internal/remote"
	"muster/internal/words"
	"muster/license"
)

func (a *connection) deviceCommands() *cobra.Command {
	show := a.command("show UUID", "Show a device: its refusals, applications and seats", cobra.ExactArgs(1), func(s *session, args []string) error {
		return s.device(http.MethodGet, args[0], "", nil)
	})
	var block bool
	free := a.command("free-seat UUID ITEM", "Free a device's seat; the device loses its grant at its next contact", cobra.ExactArgs(2), func(s *session, args []string) error {
		return s.device(http.MethodPost, args[0], "free-seat", &admin.SeatToFree{Item: args[1], Block: block})
	})
	free.Flags().BoolVar(&block, "block", false, "also block the device, so that it can't take the seat again")
	label := a.command("label UUID {TEXT | --remove}", "Set or remove a device's label", cobra.RangeArgs(1, 2), func(s *session, args []string) error {
		if removes(s.cmd) == (len(args) == 2) {
			return remote.Usage("give either the label or --remove")
		}
		return s.device(http.MethodPut, args[0], "label", &admin.DeviceLabel{Label: strings.Join(args[1:], "")})
	})
	label.Flags().Bool("remove", false, "remove the label")
	history := a.command("history UUID", "Show the latest records of a device", cobra.ExactArgs(1), func(s *session, args []string) error {
		return s.records(remote.Path("devices", args[0], "history"))
	})
	return cli.Parent("device", "Manage single devices by client UUID", a.findDevicesCommand(), a.refusedDevicesCommand(), show, history, label,
		a.deviceCommand("block", "Refuse a device (error 161), such as a stolen laptop"),
		a.deviceCommand("unblock", "Serve a blocked device again"),
		a.deviceCommand("remove", "Forget a device that holds no seat: its place is free for a new device after a day"),
		a.allowDeviceCommand(), a.clearCloneCommand(), free, a.rejectUseCommand(), a.tryDeviceCommand(),
		a.deviceUseCommand(), a.countUseCommand())
}

// clearCloneCommand serves clones again: one, or all of a fleet that was made from one
// disk image.
func (a *connection) clearCloneCommand() *cobra.Command {
	cmd := a.command("clear-clone [UUID]", "Serve a device again that was found to be a clone (error 151), or all of them", cobra.MaximumNArgs(1), func(s *session, args []string) error {
		flags := s.cmd.Flags()
		all, err := flags.GetBool("all")
		switch {
		case err != nil:
			return err
		case all == (len(args) == 1), !all && (flags.Changed("project") || flags.Changed("item")):
			return remote.Usage("name one device, or all of them with --all, and --project or --item")
		case !all:
			return s.device(http.MethodPost, args[0], "clear-clone", nil)
		}
		return showAnswer(s, http.MethodPost, remote.Path("clear-clones")+remote.Query(s.cmd.Flags(), "project", "item"), nil, func(t *table, cleared *admin.ClearedClones) { t.row("devices served again", cleared.Devices) })
	})
	f := cmd.Flags()
	f.Bool("all", false, "all clones")
	f.String("project", "", "only those that came through this project; with --all")
	f.String("item", "", "only those that have or had a seat on this item, LicenseId/ItemId; with --all")
	return cmd
}

// deviceCommand is a command that needs nothing but the device.
func (a *connection) deviceCommand(name, short string) *cobra.Command {
	return a.command(name+" UUID", short, cobra.ExactArgs(1), func(s *session, args []string) error {
		return s.device(http.MethodPost, args[0], name, nil)
	})
}

// device requests a device, or the resource sub below it, and
// prints what the device is after it.
func (s *session) device(method, id, sub string, in any) error {
	uuid, err := license.PastedUUID(id)
	if err != nil {
		return remote.Usage("client UUID %w", err)
	}
	path := remote.Path("devices", uuid.String())
	if sub != "" {
		path = remote.Path("devices", uuid.String(), sub)
	}
	return showAnswer(s, method, path, in, showDevice)
}

func showDevice(t *table, d *admin.Device) {
	t.row("device", d.UUID)
	if d.Label != "" {
		t.row("label", d.Label)
	}
	if d.OwnLabel != "" {
		t.row("label sent by the device", d.OwnLabel)
	}
	t.row("blocked", d.Blocked)
	t.line("")
	if len(d.Refusals) > 0 {
		showRefused(t, d.Refusals)
		t.line("")
	}
	if len(d.Streams) == 0 {
		t.line("this device was never served")
		return
	}
	t.row("STREAM", "PROJECT", "FIRST SEEN", "LAST SEEN", "CHANGES", "STATE")
	for _, s := range d.Streams {
		t.row(s.Number, s.Project, s.FirstSeen.UTC().Format(time.DateOnly), s.LastSeen, s.Changes, streamState(&s))
	}
	t.line("")
	t.row("SEAT ON", "STATE", "PROJECT", "ACTIVE UNTIL", "LAST USE")
	for _, s := range d.Seats {
		t.row(s.Item, seatState(&s), s.Project, s.ActiveUntil, lastUse(s.LastUse))
		showModules(t, s.Modules)
		if s.Held && s.Freed && s.Freeing == engine.FreeingCounted {
			t.line("  to have it free now, free it once more; that counts against FreeCap")
		}
		if s.Machines > 0 {
			t.line("  on %s", words.Plural(s.Machines, "machine", "machines"))
		}
		if s.SetAside+s.NotReported > 0 {
			t.line("  %d set aside, %d not reported", s.SetAside, s.NotReported)
		}
	}
}

func showRefused(t *table, refusals []admin.RefusedDevice) {
	for _, d := range refusals {
		t.row("refused", fmt.Sprintf("%d %s", d.Code, whyRefused(d)))
		t.row("  project", d.Project)
		t.row("  item", d.Item)
		t.row("  request", d.AskedText)
		t.row("  last", d.Time)
		t.row("  in all", words.Plural(d.Times, "time", "times")+" since "+cellText(d.Since))
	}
}

func whyRefused(d admin.RefusedDevice) string {
	if d.QueuePosition > 0 {
		d.Text += fmt.Sprintf("; waits at position %d", d.QueuePosition)
	}
	return d.Reason()
}

func showModules(t *table, modules admin.HeldModules) {
	if len(modules) > 0 {
		t.line("  %s", modules)
	}
}

// lastUse leaves out the time of day where only the day is known.
func lastUse(at time.Time) string {
	if !at.IsZero() && at.Unix()%calendar.DaySeconds == 0 {
		return at.UTC().Format(time.DateOnly)
	}
	return cellText(at)
}

func streamState(s *admin.Stream) []string {
	var state []string
	for _, word := range []struct {
		is   bool
		text string
	}{{s.Clone, "clone"}, {s.Forgiven, "restored once"}, {s.Retired, "replaced by another"}, {s.Stranger, "stranger"}} {
		if word.is {
			state = append(state, word.text)
		}
	}
	return state
}

func seatState(s *admin.Seat) string {
	switch {
	case s.Held && s.Freed:
		return "freed, ends with its grant"
	case s.Surplus:
		return "over the limit, not renewed"
	case !s.LicensedUntil.IsZero():
		return "device license"
	case !s.BorrowedUntil.IsZero():
		return "borrowed"
	case s.Held && s.GrantOnly:
		return "granted"
	case s.IdleText() != "":
		return "held, " + s.IdleText()
	case s.Held:
		return "held"
	case s.Freed:
		return "freed by hand"
	case s.Released:
		return "given back"
	}
	return "ended"
}

// findDevicesCommand finds devices by what is known of them [OPS-1].
func (a *connection) findDevicesCommand() *cobra.Command {
	cmd := a.command("find", "Find devices", cobra.NoArgs, func(s *session, _ []string) error {
		search := s.cmd.Flags().Lookup("search")
		if uuid, err := license.PastedUUID(search.Value.String()); err == nil {
			if err := search.Value.Set(uuid.String()); err != nil {
				return err
			}
		}
		query := remote.Query(s.cmd.Flags(), "search", "project", "item", "state", "sort", "after", "limit")
		return showAnswer(s, http.MethodGet, remote.Path("devices")+query, nil, s.showDevices)
	})
	cmd.Aliases = []string{"list"}
	f := cmd.Flags()
	f.String("search", "", "only devices with this part of a label, or these first characters of a client UUID")
	f.String("project", "", "only devices that used this project")
	f.String("item", "", "only devices that have or had a seat on this item, LicenseId/ItemId")
	f.String("state", "", "only this state: held (has a seat or a grant now), surplus (its seat is over a limit), "+
		"offline (has borrowed it, or has a device license), blocked or clone")
	f.String("sort", "", "name, or oldest or newest by last contact; shows only the first devices, up to --limit")
	f.Uint32("after", 0, "continue after this number, from the end of the previous list")
	f.Uint64("limit", 50, "maximum number of devices")
	return cmd
}

func (s *session) showDevices(t *table, page *admin.DevicePage) {
	t.optional("APPLICATIONS", "BLOCKED")
	t.row("DEVICE", "LABEL", "BLOCKED", "APPLICATIONS", "SEATS ON")
	for _, d := range page.Devices {
		var held []string
		for _, seat := range d.Seats {
			if seat.Held {
				held = append(held, seat.Item)
			}
		}
		label := d.Name()
		if label != d.Label {
			label += " (sent by the device)"
		}
		t.row(d.UUID, label, d.Blocked, len(d.Streams), held)
	}
	if page.Next > 0 {
		t.line("more: --after %d", page.Next)
	}
	limit, _ := s.cmd.Flags().GetUint64("limit")
	if s.cmd.Flags().Changed("sort") && uint64(len(page.Devices)) == limit {
		t.line("these are the first %d: raise --limit, or narrow the search", limit)
	}
	named := func(d admin.Device) bool { return d.Name() != "" }
	if len(page.Devices) > 0 && !slices.ContainsFunc(page.Devices, named) {
		s.lines([]string{labelsHint("PROJECT")})
	}
}

// refusedDevicesCommand lists the devices that are refused now, and why.
func (a *connection) refusedDevicesCommand() *cobra.Command {
	cmd := a.command("refused", "List the devices that were refused in the last 7 days, and not served since", cobra.NoArgs, func(s *session, _ []string) error {
		return showAnswer(s, http.MethodGet, remote.Path("refused-devices")+remote.Query(s.cmd.Flags(), "project", "item", "limit"), nil, func(t *table, list *admin.RefusedDevices) {
			s.noteLostRecords(list.KnownFrom)
			t.optional("REQUEST", "SINCE", "PROJECT", "ITEM", "LAST")
			t.row("DEVICE", "LABEL", "CODE", "WHY", "ITEM", "PROJECT", "SINCE", "LAST", "REQUEST")
			for _, d := range list.Devices {
				t.row(d.Device, d.Label, d.Code, whyRefused(d), d.Item, d.Project, d.Since, d.Time, d.AskedText)
			}
			s.noteMore(list.More)
		})
	})
	f := cmd.Flags()
	f.String("project", "", "only the devices of this project")
	f.String("item", "", "only those refused on this item, LicenseId/ItemId")
	f.Uint("limit", 50, "how many")
	return cmd
}
