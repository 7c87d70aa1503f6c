package operator

import (
	"cmp"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"muster/admin"
	"muster/internal/cli"
	"muster/internal/input"
	"muster/internal/itemwords"
	"muster/internal/remote"
	"muster/internal/words"
	"muster/license"
)

func (a *connection) itemCommands() *cobra.Command {
	list := a.command("list", "List the license items and their usage", cobra.NoArgs, func(s *session, _ []string) error {
		list, err := allPages(s, "items", func(all, page *admin.ItemList) uint32 {
			all.Items = append(all.Items, page.Items...)
			return page.Next
		})
		if err != nil {
			return err
		}
		return s.show(func(t *table) { showItems(t, list.Items) })
	})
	show := a.command("show ITEM", "Show a license item", cobra.ExactArgs(1), func(s *session, args []string) error {
		path, err := s.itemPath(args[0])
		if err != nil {
			return err
		}
		return showAnswer(s, http.MethodGet, path, nil, func(t *table, i *admin.Item) { showTerms(t, i); showUse(t, i) })
	})
	return cli.Parent("item", "Show license items and who holds their seats, and settle disputed usage", list, show, a.seatsCommand(), a.queueCommand(), a.freeUnusedCommand(),
		a.disputeCommand("accept-disputed", "Accept disputed usage: it counts against the quota", true),
		a.disputeCommand("reject-disputed", "Reject disputed usage: it does not count", false))
}

// itemPath is the API's path of an item and of what is below it. The server also finds a name with a slash by this path.
func (s *session) itemPath(name string, below ...string) (string, error) {
	id, err := s.itemID(name)
	licenseID, itemID, _ := strings.Cut(id, "/")
	return remote.Path(append([]string{"items", licenseID, itemID}, below...)...), err
}

// itemID asks the server for the id of an item with a name. A text with a slash is taken for an id.
func (s *session) itemID(name string) (string, error) {
	if strings.Contains(name, "/") {
		return name, nil
	}
	var list admin.ItemList
	if err := s.call(http.MethodGet, remote.Path("items")+"?item="+url.QueryEscape(name), nil, &list); err != nil {
		return "", err
	}
	if len(list.Items) != 1 {
		return "", remote.Usage("item %q: expected a name or LICENSE/ITEM as \"muster item list\" shows them", name)
	}
	return list.Items[0].Name, nil
}

func (a *connection) seatsCommand() *cobra.Command {
	cmd := a.command("seats ITEM", "Show who holds the seats of an item, unused the longest first", cobra.ExactArgs(1), func(s *session, args []string) error {
		path, err := s.itemPath(args[0], "seats")
		if err != nil {
			return err
		}
		return showAnswer(s, http.MethodGet, path+remote.Query(s.cmd.Flags(), "limit"), nil, func(t *table, seats *admin.SeatHolders) {
			t.row("held", seats.Held)
			if seats.Surplus > 0 {
				t.row("over the limit", seats.Surplus)
			}
			for _, u := range seats.Unused {
				t.row(fmt.Sprintf("unused for %d days", u.Days), u.Seats)
			}
			t.row("may be freed now", seats.FreeLeft)
			t.line("")
			t.optional("LAST CONTACT")
			t.row("DEVICE", "LABEL", "LAST USE", "LAST CONTACT", "STATE")
			for _, h := range seats.Longest {
				t.row(h.Device, h.Label, lastUse(h.LastUse), h.LastSeen, seatState(&admin.Seat{
					Held: true, Freed: h.Freed, Surplus: h.Surplus, BorrowedUntil: h.BorrowedUntil, LicensedUntil: h.LicensedUntil,
					IdleSeconds: h.IdleSeconds,
				}))
				showModules(t, h.Modules)
			}
		})
	})
	cmd.Flags().Uint64("limit", 20, "maximum number of devices")
	return cmd
}

func (a *connection) queueCommand() *cobra.Command {
	cmd := a.command("queue ITEM", "Show who waits for a seat of an item", cobra.ExactArgs(1), func(s *session, args []string) error {
		path, err := s.itemPath(args[0], "queue")
		if err != nil {
			return err
		}
		return showAnswer(s, http.MethodGet, path+remote.Query(s.cmd.Flags(), "limit"), nil, func(t *table, queue *admin.Queue) {
			t.row("waiting", queue.Waiting)
			t.line("")
			t.optional("GIVES UP", "PROJECT", "DEVICE")
			t.row("POSITION", "DEVICE", "LABEL", "PROJECT", "SEATS", "SINCE", "GIVES UP")
			for _, w := range queue.Devices {
				t.row(w.Position, w.Device, w.Label, w.Project, w.Seats, w.Since, w.Until)
				if w.Module != "" {
					t.line("  %s", w.Needs())
				}
			}
		})
	})
	cmd.Flags().Uint64("limit", 20, "maximum number of devices")
	return cmd
}

func (a *connection) freeUnusedCommand() *cobra.Command {
	var days int
	cmd := a.command("free-seats ITEM --unused-days N", "Free the seats that were not used for some days, as many as the license allows", cobra.ExactArgs(1), func(s *session, args []string) error {
		path, err := s.itemPath(args[0], "free-seats")
		if err != nil {
			return err
		}
		if err := cli.ConfirmWith(s.cmd, func() (string, error) { return s.freeQuestion(args[0], days) }); err != nil {
			return err
		}
		return showAnswer(s, http.MethodPost, path, admin.UnusedSeatsToFree{UnusedDays: days}, func(t *table, freed *admin.FreedSeats) {
			t.row("freed", freed.Freed)
			if freed.Deferred > 0 {
				t.row("of these, taken until their grants end", freed.Deferred)
			}
			t.row("left, for the license allows no more in 30 days", freed.Left)
		})
	})
	cmd.Flags().IntVar(&days, "unused-days", 0, "for how many days at least, such as 60")
	return cli.Asks(cmd, "first")
}

func (s *session) freeQuestion(item string, days int) (string, error) {
	seats, err := s.seatsOf(item)
	if err != nil || days < 1 { // the server refuses such days
		return "", err
	}
	most := fmt.Sprintf("up to %d", min(seats.FreeLeft+uint64(seats.Surplus), uint64(seats.Held)))
	if i := slices.IndexFunc(seats.Unused, func(u admin.UnusedSeats) bool { return u.Days == days }); i >= 0 {
		most = fmt.Sprint(seats.Unused[i].Freeable)
	}
	return fmt.Sprintf("Free %s of the %d held seats of %s? The license allows %d in 30 days, and %d of them are left.",
		most, seats.Held, item, seats.FreeMax, seats.FreeLeft), nil
}

// seatsOf has the numbers of an item's seats, without the list of their holders.
func (s *session) seatsOf(item string) (seats admin.SeatHolders, err error) {
	path, err := s.itemPath(item, "seats")
	if err == nil {
		err = s.call(http.MethodGet, path+"?limit=1", nil, &seats)
	}
	return seats, err
}

func showItems(t *table, items []admin.Item) {
	t.optional("CHARGE WAY", "PROJECTS", "PRODUCT", "USES", "HELD", "QUOTA")
	t.row("ITEM", "STATE", "PRODUCT", "CHARGE WAY", "QUOTA", "USES", "HELD", "LAST DAY", "PROJECTS", "NOW")
	for _, i := range items {
		t.row(i.Name, i.State, i.Product, i.ChargeWay, i.Quota, i.Usage.Used(), i.Usage.Held, admin.LastDay(i.Expiry), few(i.Projects),
			nowOf(&i))
	}
}

// nowOf is an item's name and use in words.
func nowOf(i *admin.Item) string {
	if i.Product == "" {
		return i.Sold()
	}
	gauge := i.Status().Gauge
	text := cmp.Or(i.Description, i.Product) + ": " + gauge.Text()
	if gauge.Spent() && i.Fallback != "" {
		text += "; " + itemwords.TakesOver(i.Fallback)
	}
	return text
}

// few is a list that fits into a cell: its words, or how many there are.
func few(words []string) any {
	if len(words) > 3 {
		return len(words)
	}
	return words
}

// showTerms prints what the vendor signed. What is not limited is "any".
func showTerms(t *table, i *admin.Item) {
	t.row("item", i.Name)
	t.row("description", i.Description)
	t.row("sold", i.Sold())
	t.row("now", i.Status().Sentence())
	t.row("state", i.State)
	t.row("suspended", i.Suspended)
	t.row("organization", i.OrganizationID)
	t.row("product", i.Product)
	t.row("versions", anyOf(strings.Trim(fmt.Sprint(i.Versions), "[]")))
	t.row("edition", anyOf(i.Edition))
	t.row("deployment", anyOf(i.Deployment))
	t.row("modules", anyOf(license.ModulesInWords(strings.Join(i.Modules, ", "))))
	t.row("networks", anyOf(strings.Join(i.Networks, ", ")))
	t.row("domains", i.Domains)
	t.row("depends on", i.DependsOn)
	t.row("charge way", i.ChargeWay)
	t.row("start", i.Start)
	t.row("expiry", i.Expiry)
	t.row("end of grace", i.End)
	var further []string
	for _, term := range i.FurtherTerms() {
		if term.Field == "offlineForSeconds" {
			t.row("offline for", offlineFor(i, term))
		}
		if !slices.Contains(shownTerms, term.Field) {
			further = append(further, strings.ToLower(term.Name)+": "+term.Value)
		}
	}
	t.row("further terms", strings.Join(further, "; "))
}

// offlineFor is a length that scripts can read, unless it takes words to say what applies.
func offlineFor(i *admin.Item, term admin.Term) string {
	if term.Value == words.Length(i.OfflineForSeconds) {
		return license.FormatDuration(i.OfflineForSeconds)
	}
	return term.Value
}

// shownTerms have rows of their own, which scripts may read.
var shownTerms = []string{"product", "versions", "edition", "deployment", "modules", "networks", "domains", "dependsOn", "offlineForSeconds"}

func anyOf(s string) string {
	if s == "" {
		return "any"
	}
	return s
}

func showUse(t *table, i *admin.Item) {
	t.row("quota", i.Quota)
	t.row("limit", i.Usage.Limit)
	t.row("uses", i.Usage.Uses)
	if i.Usage.Used() != i.Usage.Uses {
		t.row("used of the quota", i.Usage.Used())
	}
	if !i.Usage.NextPeriod.IsZero() {
		t.row("quota starts again", admin.FirstDay(i.Usage.NextPeriod))
	}
	if !i.Usage.PeriodTo.IsZero() {
		t.row("uses of all periods", i.Usage.AllUses)
	}
	if i.Usage.Surplus > 0 {
		t.row("over the limit", i.Usage.Surplus)
	}
	if i.Usage.Waiting > 0 {
		t.row("waiting", i.Usage.Waiting)
	}
	if i.Usage.Disputed > 0 {
		t.row("disputed", i.Usage.Disputed)
	}
	if i.Credit > 0 || i.Usage.NotReported > 0 {
		t.row("not reported", i.Usage.NotReported)
		t.row("set aside", i.Usage.SetAside)
		t.row("grants without credit", i.Usage.Unlimited)
	}
	if i.Usage.Withdrawn > 0 {
		t.row("rejected after counting", i.Usage.Withdrawn)
	}
	if f := i.Outlook(); f != nil {
		t.row("forecast", f.Text)
	}
	if i.QuotaNeeded != nil {
		t.row("quota needed", i.QuotaNeeded.Text)
		if i.QuotaNeeded.Incomplete {
			t.row("reason", i.QuotaNeeded.Method)
		}
	}
	t.row("held", i.Usage.Held)
	if held := itemwords.TokensByModule(i.Usage.Tokens); held != "" {
		t.row("held by module", held)
	}
	t.row("authorizations", i.Usage.Authorizations)
	t.row("reports", i.Usage.Reports)
	t.row("projects", i.Projects)
}

// disputeCommand settles what devices reported above an item's ceiling [SCAN-3].
func (a *connection) disputeCommand(name, short string, accept bool) *cobra.Command {
	cmd := a.command(name+" ITEM", short, cobra.ExactArgs(1), func(s *session, args []string) error {
		path, err := s.itemPath(args[0], "disputed")
		if err != nil {
			return err
		}
		if err := cli.ConfirmWith(s.cmd, func() (string, error) { return s.disputeQuestion(path, accept) }); err != nil {
			return err
		}
		return showAnswer(s, http.MethodPost, path, &admin.Decision{Accept: accept}, func(t *table, d *admin.Disputes) {
			t.row("disputed", d.Disputed)
			t.row("accepted", d.Accepted)
			t.row("rejected", d.Rejected)
		})
	})
	return cli.Asks(cmd, "first")
}

func (s *session) disputeQuestion(path string, accept bool) (string, error) {
	var item admin.Item
	if err := s.call(http.MethodGet, strings.TrimSuffix(path, "/disputed"), nil, &item); err != nil {
		return "", err
	}
	uses := words.Plural(item.Usage.Disputed, "disputed use", "disputed uses") + " of " + item.Name
	if accept {
		return "Accept " + uses + "? They draw quota from now on, and this can't be undone.", nil
	}
	return "Reject " + uses + "? They never draw quota, and this can't be undone.", nil
}

// rejectUseCommand rejects what a device reported, after it was counted.
func (a *connection) rejectUseCommand() *cobra.Command {
	var from, to string
	in := admin.UseToReject{}
	cmd := a.command("reject-use UUID --from TIME", "Reject a device's reported usage, so that it no longer counts against the quota", cobra.ExactArgs(1), func(s *session, args []string) error {
		uuid, err := license.PastedUUID(args[0])
		if err != nil {
			return remote.Usage("client UUID %w", err)
		}
		for _, t := range []struct {
			flag, text string
			end        bool
			into       *time.Time
		}{{"from", from, false, &in.From}, {"to", to, true, &in.To}} {
			if t.text == "" {
				continue
			}
			unix, err := license.ParseTime(t.text, t.end)
			if day, bad := input.Day(t.text); err != nil && bad == nil {
				unix, err = license.ParseTime(day, t.end)
			}
			if err != nil {
				return remote.Usage("--%s: %w", t.flag, err)
			}
			*t.into = time.Unix(unix, 0).UTC()
		}
		path := remote.Path("devices", uuid.String(), "reject-use")
		if err := cli.ConfirmWith(s.cmd, func() (string, error) { return s.rejectQuestion(path, in) }); err != nil {
			return err
		}
		return showAnswer(s, http.MethodPost, path, &in, func(t *table, rejected *admin.RejectedUse) {
			s.noteLostRecords(rejected.KnownFrom)
			t.row("ITEM", "PROJECT", "REJECTED")
			for _, i := range rejected.Items {
				t.row(i.Item, i.Project, i.Uses)
			}
			if rejected.Remaining > 0 {
				t.line("%s", words.Sentence(rejected.RemainingText()))
			}
			if in.DryRun {
				t.line("This was a dry run: nothing has changed.")
			}
		})
	})
	f := cmd.Flags()
	f.StringVar(&from, "from", "", "first day or moment at which the reports came, UTC, such as 2026-12-21 or 2026-12-21T08:00:00Z")
	f.StringVar(&to, "to", "", "last day, or the moment until which they came (default: now)")
	f.StringVar(&in.Item, "item", "", "only of this item, by its name or LICENSE/ITEM")
	f.StringVar(&in.Reason, "reason", "", "reason, for the audit log")
	f.BoolVar(&in.DryRun, "dry-run", false, "show what would be rejected, and change nothing")
	return cli.Asks(cmd, "first")
}

func (s *session) rejectQuestion(path string, in admin.UseToReject) (string, error) {
	if in.DryRun {
		return "", nil
	}
	in.DryRun = true
	var planned admin.RejectedUse
	err := s.call(http.MethodPost, path, &in, &planned)
	return fmt.Sprintf("Reject the use of that time, so far %s? This can't be undone, and your vendor sees it.",
		words.Plural(planned.Uses(), "scan or page", "scans or pages")), err
}
