//go:build !quick

package reference

import (
	"encoding/json"
	"strings"
	"testing"
	"unicode/utf8"
)

// These tests hold the programs against docs/reference/command-line.md.

// checkFits allows a line only to be too wide for a word that is.
func checkFits(t *testing.T, what, screen string) {
	t.Helper()
	for line := range strings.SplitSeq(screen, "\n") {
		fits := utf8.RuneCountInString(line) <= columns
		for word := range strings.FieldsSeq(line) {
			fits = fits || len(word) > columns
		}
		if !fits {
			t.Errorf("%s is wider than the terminal:\n%s", what, line)
		}
	}
}

// everyday are commands that show something, beside those called list, show and status.
var everyday = []string{
	"muster item show Team/item-1", "muster item seats Team/item-1", "muster item queue Team/item-1", "muster project show Team",
	"muster license show Team", "muster device find", "muster device refused", "muster device use", "muster report --period term",
	"muster statistics --days 2", "muster records Team reports", "muster seats --key Team.key", "muster check Team.key",
	"muster alerts log", "muster import less.lic --dry-run", "muster version", "muster verify copy", "muster audit verify audit.log",
	"muster-vendor license show 11", "muster-vendor license files 11", "muster-vendor license usage",
	"muster-vendor audit", "muster-vendor messages", "muster-vendor signer log", "muster-vendor inspect Team.lic",
	"muster-vendor renew --until 2099-01-01 --months 1 --preview", "muster-vendor license import orders.csv --preview",
	"muster-vendor verify Team.lic --vendor-key acme.key.pub",
}

func TestOutputFitsTerminalsAndPrograms(t *testing.T) {
	d := newDesk(t)
	d.must("muster device try Team --yes && muster backup b && muster restore b --data copy && muster audit export >audit.log")
	lines, helps := everyday, "muster help"
	for command, help := range d.helpPages("muster", "muster-vendor", "muster-bench") {
		helps += "; " + command + " --help"
		for _, verb := range []string{" list", " show", " status"} {
			if strings.Contains(help, verb+" [flags]") && strings.HasSuffix(command, verb) && command != "muster sign-on show" {
				lines = append(lines, command)
			}
		}
	}
	checkFits(t, "a help page", d.typed(helps, ""))
	for _, line := range lines {
		checkFits(t, line, d.typed(line, ""))
	}
	lines = append(lines, "muster backup b2", "muster restore b --data copy2", "muster device try Team -y", "muster use --key Scans.key",
		"muster statement export s --vendor Acme", "muster token revoke 1 -y", "muster project delete Spare -y",
		"muster-vendor backup v.db", "muster-vendor restore v.db --data vendor-copy", "muster-vendor token revoke 1 -y")
	for _, line := range lines {
		if out := d.must(line + " --json"); !json.Valid([]byte(out)) {
			t.Errorf("%s --json prints %q", line, out)
		}
	}
	for _, line := range []string{"muster statement preview --vendor Acme", "muster-vendor signer key"} {
		if out := d.must(line + " --json"); json.Valid([]byte(out)) {
			t.Errorf("%s --json prints %q, want the file as in 1.2", line, out)
		}
	}
	if out := d.must("muster statistics --format json"); !json.Valid([]byte(out)) {
		t.Errorf("--format json prints %q", out)
	}
}

func TestSlips(t *testing.T) {
	d := newDesk(t)
	for _, c := range []struct {
		line, says string
		fails      bool
	}{
		{"muster staus --limit 3", `did you mean "status"`, true},
		{"muster-vendor entitlment list", `did you mean "entitlement"`, true},
		{"muster device ls && muster alerts list && muster project rm Spare -y", "Spare is deleted", false},
		{"muster-vendor audit list && muster-vendor license edit 12 --months 1 --dry-run", "Buyer 12 Ltd", false},
		{"muster-vendor keygen --vendor Acme -o second.key && muster-vendor completion bash", "__start_muster-vendor", false},
		{"muster-vendor customer create 12 --name Other", "customer 12 exists already", true},
		{"muster-vendor customer edit 99 --name Typo", "no customer 99", true},
		{"muster-vendor template add pro --months 1", "template pro exists already", true},
		{"muster-vendor customer add 13 --name New && muster-vendor template edit pro --months 6", "New", false},
		{"echo 'a long password of anna' | muster account add anna --role admin && muster account add anna", "exists already", true},
		{"muster address add tcp://other:1", `no command "add"`, true},
		{"muster-vendor __complete license show ''", "12\tBuyer 12 Ltd", false},
		{"muster-vendor __complete renew --template ''", "pro", false},
		{"muster __complete license show ''", "Desk", false},
		{"muster-vendor account set anna --reset", "a new password removes the app", true},
		{"muster serve --metrics-token", "always need a token", true},
		{"muster backup list", "write ./list", true},
		{"muster backup now", `see "muster backups --help"`, true},
		{"muster-vendor backup help", "write ./help", true},
		{"test ! -e list -a ! -e now -a ! -e help && muster backup ./list && muster-vendor backup ./now", "./now: a complete", false},
		{"muster-vendor mail set-text license.issued --subject S --text-file acme.key", "is a private key", true},
		{"mkdir real && cp acme.key.pub real/vendor.pub && muster demo --dir real", "would replace real/vendor.pub", true},
	} {
		if stdout, stderr, err := d.run(c.line); (err != nil) != c.fails || !strings.Contains(stdout+stderr, c.says) {
			t.Errorf("%s: %v, want %q in\n%s%s", c.line, err, c.says, stdout, stderr)
		}
	}
	before := d.state()
	for _, line := range []string{"muster report company help 2>log", "muster portal open help", "muster-vendor product set list"} {
		if screen := d.typed(line, "n"); !strings.Contains(screen, asked) || d.state() != before {
			t.Errorf("%s is not stopped by a question:\n%s", line, screen)
		}
	}
}

func TestTriesSpendNothingUnannounced(t *testing.T) { // [ACT-7]
	d := newDesk(t)
	load := func(name, flags string) string {
		return "muster-bench load --module QR --hold 1s --key @" + name + ".key --product " + name + " " + flags
	}
	d.must("muster device try Desk --release --yes")
	for _, c := range []struct {
		line, says string
		spends     bool
	}{
		{"muster device try Desk --release --yes", "allows no more seats to be given back", false},
		{load("Team", "--devices 500"), "uses up a quota", false},
		{load("Scans", "--devices 20 --rate 2000"), "1,000 are left", false},
		{load("Scans", "--devices 20 --depth 1 --connections 2"), "uses up a quota", false},
		{load("Team", "--devices 1"), "add --yes", false},
		{"muster device try Scans", "add --yes", false},
		{load("Team", "--devices 20 --mix-new 0 --yes"), "holds up to 20 seats of Team/item-1 for 30 days; 500 are free", true},
		{load("Team", "--devices 480 --mix-new 0 --yes"), "uses up a quota", true},
		{"! muster device try Desk.key --release --product Desk --vendor-key acme.key.pub --yes", "keeps it for 365 days", true},
	} {
		before := d.state()
		_, stderr, err := d.run(c.line)
		if (err == nil) != c.spends || (d.state() != before) != c.spends || !strings.Contains(stderr, c.says) {
			t.Errorf("%s: %v, want %q in %s", c.line, err, c.says, stderr)
		}
	}
}

// The server chooses by modules, which it does not list.
func TestTriesReckonWithEachItem(t *testing.T) { // [ACT-7]
	d := newDesk(t)
	d.must(`uuid=$(muster status | grep -Eo '[0-9A-F-]{36}')
muster-vendor draft --key acme.key --organization 1 --license-id Pool --product Desk --modules 1D --model floating --quota 50 --expiry never -o d
muster-vendor activate --key acme.key --uuid $uuid d -o pool.lic && muster import pool.lic --project Desk
muster project edit Desk --items Pool/item-1,Desk/item-1`)
	for line, names := range map[string]string{
		"muster device try Desk --modules QR": "Desk/item-1 (2 free) for 365 days", "muster device try Scans --uses 1000": "1,000 left",
	} {
		if screen := oneLine(d.typed(line, "n")); !strings.Contains(screen, names) || !strings.Contains(screen, asked) {
			t.Errorf("%s: want a question that names %q, got %s", line, names, screen)
		}
	}
}

func TestThrowawayServersTakeNothing(t *testing.T) { // [ACT-7]
	d := newDesk(t)
	const load = "muster-bench load --devices 20 --rate 20 --hold 1s --unpinned"
	d.must("muster backup b && mkdir srv && muster restore b --data srv/data")
	before := d.state() + d.must("muster verify srv/data && ls srv")
	d.must("export MUSTER_ACTIVATION_LINK=$(cat link-12) MUSTER_LICENSE_FILE=missing.lic MUSTER_CONFIG=missing.yaml\n" +
		load + " --dir srv --json r.json --html r.html\n" + load + " --dir srv --json r.json --html r.html")
	if after := d.state() + d.must("muster verify srv/data && ls srv"); after != before {
		t.Errorf("the load has changed\n%s\ninto\n%s", before, after)
	}
	key := readText(t, d.dir, "acme.key")
	if _, stderr, _ := d.run(load + " --html acme.key"); !strings.Contains(stderr, "no report") || readText(t, d.dir, "acme.key") != key {
		t.Errorf("a report in place of a key: %s", stderr)
	}
}
