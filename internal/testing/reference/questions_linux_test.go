//go:build !quick

package reference

import (
	"errors"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// question is a command that needs consent.
type question struct {
	portal  string // the portal's confirmation, with … for its variables; "" if it has a preview or nothing there
	command string
	args    string
	names   string // what the question has to name
}

// inCluster are the commands that only a running cluster makes ask. The end-to-end tests check their questions.
var inCluster = []string{"muster cluster import"}

var questions = []question{
	{"Stop counting by device?", "muster device count-use", "off", "stored use of all devices"},
	{"Delete …?", "muster project delete", "Spare", "project Spare (1-"},
	{"Change the session password?", "muster project edit", "Desk --password password", "refused at once"},
	{"Remove the session password?", "muster project edit", "Team --no-password", "project Team (1-"},
	{"End the grace period of old password …?", "muster project edit", "Scans --end-password 2", "earlier license key"},
	{"", "muster project edit", "Scans --password-grace 0s", "earlier license key"},
	{"", "muster apply", "desk.yaml", "project Desk (1-"},
	{"Delete the labels?", "muster project edit", "Team --device-labels=false", "labels"},
	{"Promote this node?", "muster cluster promote", "", "other node is off"},
	{"Remove node …?", "muster cluster remove", "b", "node b"},
	{"", "muster cluster recover", "--data lost", "lost alone"},
	{"Go live?", "muster go-live", "", "the real server"},
	{"Close the portal to other computers?", "muster portal close", "", "lose the connection"},
	{"Go back to the server’s certificate?", "muster portal certificate remove", "", "its key"},
	{"Stop sending emails?", "muster alerts mail remove", "", "by email"},
	{"Stop sending webhooks?", "muster alerts webhook remove", "", "by webhook"},
	{"Accept … disputed uses?", "muster item accept-disputed", "Scans/item-1", "0 disputed uses of Scans/item-1"},
	{"Reject … disputed uses?", "muster item reject-disputed", "Scans/item-1", "never draw quota"},
	{"", "muster device reject-use", "$(cat scanner) --from 2020-01-01", "3 scans or pages"},
	{"Free …?", "muster item free-seats", "Desk/item-1 --unused-days 30", "allows 1 in 30 days"},
	{"Remove the account …?", "muster account remove", "anna", "anna"},
	{"Turn off single sign-on?", "muster sign-on remove", "", "accounts of this server"},
	{"Revoke the token …?", "muster token revoke", "1", `"automation"`},
	{"Import this file?", "muster import", "less.lic", "can't be undone"},
	{"", "muster activation import", "11", "can't be undone"},
	{"", "muster activate", "$(cat link-11)", "Buyer 11 Ltd"},
	{"Stop contacting …?", "muster activation stop", "11", "license 11"},
	{"", "muster device-license issue", "ZTN87-1R20F-8XAJ7-HN2E7-P241S-9BHK1-0S44Y-4ZP2W-KJDY8 --item Desk/item-1", "Desk/item-1"},
	{"", "muster device try", "Desk", "for 365 days"},
	{"", "muster-bench load", "--key @Team.key --product Team --module QR --devices 2 --hold 1s", "for 30 days"},
	{"Stop trusting this key of …?", "muster vendor-key remove", "$(muster vendor-key list | awk '/Acme/ {print $1}')", "of Acme"},

	{"", "muster-vendor renew", "--until 2099-01-01 --months 120", "2 licenses of 2 customers"},
	{"", "muster-vendor license change", "12 --months 12 --order R-1", `"A-12" → "R-1"`},
	{"Replace the host’s license file?", "muster-vendor license change", "12 --overwrite-host --term Quota=6", "is undone"},
	{"", "muster-vendor license import", "orders.csv", "Delta Ltd"},
	{"", "muster-vendor customer import", "customers.csv", "Echo Ltd"},
	{"", "muster-vendor device-license", "--key acme.key Till.draft ZTN87-1R20F-8XAJ7-HN2E7-P241S-9BHK1-0S44Y-4ZP2W-KJDY8", "Till/item-1"},
	{"Replace the activation code?", "muster-vendor license new-code", "12", "Buyer 12 Ltd"},
	{"Issue this device license?", "muster-vendor license license-device", "12 --code X", "Buyer 12 Ltd"},
	{"Free …?", "muster-vendor license free-seat", "12 --item app --device D", "Buyer 12 Ltd"},
	{"…", "muster-vendor license state", "11 --to revoked", "Buyer 11 Ltd to revoked? Devices are refused"},
	{"Erase … permanently?", "muster-vendor customer erase", "12", "Buyer 12 Ltd"},
	{"Remove this customer?", "muster-vendor customer remove", "11", "Buyer 11 Ltd"},
	{"Go live?", "muster-vendor go-live", "", "the real server"},
	{"", "muster-vendor give-up-secrets", "", "can't be shown"},
	{"Dismiss …?", "muster-vendor undelivered dismiss", "1", "buyer gets nothing"},
	{"Remove the template …?", "muster-vendor template remove", "pro", "pro"},
	{"Remove the product …?", "muster-vendor product remove", "App", "App"},
	{"Remove the webhook …?", "muster-vendor webhook remove", "shop", "shop"},
	{"Remove the host …?", "muster-vendor host remove", "one", "one"},
	{"Remove the account …?", "muster-vendor account remove", "anna", "anna"},
	{"Revoke the token …?", "muster-vendor token revoke", "1", `"shop"`},
}

// harmless are the portals' confirmations whose commands don't ask, with the reason.
var harmless = map[string]string{
	"Disable …?":                    "--enable takes it back",
	"Remove … from this project?":   "audit undo takes it back",
	"Keep the project open?":        "--no-password says it in words, and no key changes",
	"Block this device?":            "unblock takes it back",
	"Block the selected devices?":   "unblock takes it back",
	"Clear the clone?":              "a real clone is found again",
	"Clear all these clones?":       "a real clone is found again",
	"Make a new ticket key?":        "no device loses anything",
	"Undo this change?":             "the change can be made again",
	"Remove this passkey?":          "there is no such command",
	"Remove the authenticator app?": "there is no such command",
}

var (
	confirmation = regexp.MustCompile(`data-confirm="((?:[^"{]|\{\{.*?\}\})*)"`)
	variable     = regexp.MustCompile(`\{\{.*?\}\}`)
)

// confirmationsIn finds those of the templates in some folders.
func confirmationsIn(t *testing.T, folders ...string) (found []string) {
	for _, folder := range folders {
		must(t, filepath.WalkDir(filepath.Join(moduleRoot(t), folder), func(path string, _ fs.DirEntry, err error) error {
			if err != nil || filepath.Ext(path) != ".html" {
				return err
			}
			text, err := os.ReadFile(path)
			for _, m := range confirmation.FindAllStringSubmatch(string(text), -1) {
				found = append(found, variable.ReplaceAllString(m[1], "…"))
			}
			return err
		}))
	}
	return found
}

func TestEachConfirmationOfAPortalHasAQuestion(t *testing.T) { // [ACT-6]
	for program, portal := range map[string]string{"muster ": "admin/portal", "muster-vendor ": "activation/portal"} {
		found := confirmationsIn(t, portal, "internal/web/pages")
		var covered []string
		for _, q := range questions {
			if q.portal != "" && strings.HasPrefix(q.command, program) {
				covered = append(covered, q.portal)
			}
		}
		for _, text := range found {
			if !slices.Contains(covered, text) && harmless[text] == "" {
				t.Errorf("%s asks %q: let its command ask and add it to questions, or add it to harmless", portal, text)
			}
		}
		for _, text := range covered {
			if !slices.Contains(found, text) {
				t.Errorf("%s no longer asks %q", portal, text)
			}
		}
	}
}

func TestNothingHappensWithoutConsent(t *testing.T) { // [ACT-6] [ACT-7]
	d := newDesk(t)
	for command, help := range d.helpPages("muster", "muster-vendor", "muster-bench") {
		listed := slices.Contains(inCluster, command) || slices.ContainsFunc(questions, func(q question) bool { return q.command == command })
		if declared := strings.Contains(help, "\nIt asks "); declared != listed {
			t.Errorf("%s: its help declares a question: %v; it is in questions: %v", command, declared, listed)
		}
	}
	d.must("muster device try Scans --uses 3 --yes | awk '/^device/ {print $2}' >scanner")
	d.must("muster project edit Scans --password password --password-grace 1d --yes")
	d.must(`echo 'projects: [{name: Desk, password: {file: password}}]' >desk.yaml`)
	before := d.state()
	for _, q := range questions {
		screen := d.typed(q.command+" "+q.args, "n")
		checkFits(t, q.command, strings.ReplaceAll(screen, asked+" n", asked))
		if !strings.Contains(oneLine(screen), q.names) || !strings.Contains(oneLine(screen), "the answer was not yes") {
			t.Errorf("%s %s: want a question that names %q, got\n%s", q.command, q.args, q.names, screen)
		}
		_, stderr, err := d.run("echo y | " + q.command + " " + q.args)
		if exitCode(err) != 2 || !strings.Contains(stderr, "To agree, add --yes\n") {
			t.Errorf("%s %s without a terminal: %v, want a refusal that names --yes, got\n%s", q.command, q.args, err, stderr)
		}
		if after := d.state(); after != before {
			t.Fatalf("%s %s has changed something without consent:\n%s\nwas\n%s", q.command, q.args, after, before)
		}
	}
}

func exitCode(err error) int {
	if exit, ok := errors.AsType[*exec.ExitError](err); ok {
		return exit.ExitCode()
	}
	return 0
}

// A terminal on the standard input is all that counts.
func TestEachCallerAtATerminalIsAsked(t *testing.T) { // [ACT-6]
	d := newDesk(t)
	const line = "muster project delete Spare"
	d.must("echo " + line + " >script.sh")
	for _, line := range []string{
		"timeout --foreground 60 " + line, "CI=true " + line, "sh script.sh", "echo $(" + line + ")", "stty rows 0 columns 0; exec " + line,
	} {
		if screen := d.typed(line, "n"); !strings.Contains(screen, asked) {
			t.Errorf("%s is not asked:\n%s", line, screen)
		}
	}
	d.must("muster project show Spare")
}

func TestConsentGoesOn(t *testing.T) { // [ACT-6]
	d := newDesk(t)
	const renew = "muster-vendor renew --until 2099-01-01 --months 12 --organization 12"
	for name, run := range map[string]func() string{
		"the answer yes": func() string { return d.typed(renew, "y") },
		"--yes":          func() string { return d.typed(renew+" --yes", "n") },
		"-y":             func() string { return d.typed(renew+" -y", "n") },
		"a script":       func() string { return d.must(renew + " --yes") },
	} {
		before := d.must("muster-vendor license show 12")
		if screen := run(); d.must("muster-vendor license show 12") == before {
			t.Errorf("with %s, nothing was renewed:\n%s", name, screen)
		}
	}
	for _, line := range []string{renew + " --dry-run", "muster project edit Team --name Crew", "muster use --key Team.key"} {
		if screen := d.typed(line, "n"); strings.Contains(screen, asked) {
			t.Errorf("%s asks:\n%s", line, screen)
		}
	}
}

// Two people extend one license, and each question shows twelve months.
func TestConsentHoldsForItsPreview(t *testing.T) { // [ACT-9]
	d := newDesk(t)
	for _, line := range []string{
		"muster-vendor license change 12 --months 12", "muster-vendor renew --until 2099-01-01 --months 12 --organization 12",
	} {
		d.meanwhile = line + " --yes && muster-vendor license show 12 >once"
		screen := oneLine(d.typed(line, "y"))
		if !strings.Contains(screen, "run the command again") || d.must("muster-vendor license show 12") != d.must("cat once") {
			t.Errorf("%s: want a refusal after the other change, got %s", line, screen)
		}
	}
}
