//go:build !quick

package reference

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"
)

// call is a line of a script, and a part of what it prints.
type call struct{ line, says string }

func (d *desk) succeeds(calls ...call) {
	d.t.Helper()
	for _, c := range calls {
		if stdout, stderr, err := d.run(c.line); err != nil || !strings.Contains(oneLine(stdout+stderr), c.says) {
			d.t.Errorf("%s: %v, want %q in\n%s%s", c.line, err, c.says, stdout, stderr)
		}
	}
}

// refuses also checks that nothing has changed.
func (d *desk) refuses(calls ...call) {
	d.t.Helper()
	before := d.state()
	for _, c := range calls {
		if stdout, stderr, err := d.run(c.line); err == nil || stdout != "" || !strings.Contains(stderr, c.says) {
			d.t.Errorf("%s: %v, want a refusal with %q, got\n%s%s", c.line, err, c.says, stdout, stderr)
		}
	}
	if after := d.state(); after != before {
		d.t.Errorf("a refused command has changed\n%s\ninto\n%s", before, after)
	}
}

var flagInHelp = regexp.MustCompile(`(?m)^  (?:-\w,|   ) --([a-z0-9-]+)`)

func TestEachEmptyFlagIsRefused(t *testing.T) { // [ACT-8]
	d := newDesk(t)
	var script strings.Builder
	var wants []string
	for command, help := range d.helpPages("muster", "muster-vendor", "muster-bench") {
		_, own, _ := strings.Cut(help, "\nFlags:")
		own, _, _ = strings.Cut(own, "Global Flags:") // the program's own page has those
		code := map[string]int{"muster serve": 78, "muster-vendor serve": 78, "muster run": 125, "muster use": 125}[command]
		for _, m := range flagInHelp.FindAllStringSubmatch(own, -1) {
			if flag := m[1]; flag != "help" && flag != "version" && !strings.Contains(command, " completion") {
				fmt.Fprintf(&script, "%s --%s= 2>said || echo \"%[1]s: $? $(head -n 1 said | cut -d: -f2)\"\n", command, flag)
				wants = append(wants, fmt.Sprintf("%s: %d --%s is empty", command, max(code, 2), flag))
			}
		}
	}
	if len(wants) < 800 {
		t.Fatalf("only %d flags were found in the help", len(wants))
	}
	must(t, os.WriteFile(filepath.Join(d.dir, "empty.sh"), []byte(script.String()), 0o600))
	before := d.state()
	said := oneLine(d.must("sh empty.sh"))
	for _, want := range wants {
		if !strings.Contains(said, want) {
			t.Errorf("want %q", want)
		}
	}
	if after := d.state(); after != before {
		t.Errorf("an empty flag has changed\n%s\ninto\n%s", before, after)
	}
}

func TestEmptyValuesAmongOthers(t *testing.T) { // [ACT-8]
	d := newDesk(t)
	d.refuses(
		call{`muster-vendor renew --until 2099-01-01 --months 1 --organization "" --yes`, `${NAME:+--organization "$NAME"}`},
		call{`muster-vendor renew --until 2099-01-01 --months 1 --license 12 --license " " --yes`, "--license is empty"},
		call{`muster-vendor revise --key acme.key --modules "" --quota 6 Team.lic`, `write "--clear modules"`},
		call{`muster-vendor license change 12 --term Modules= --yes`, `write "--clear-term Modules"`},
		call{`muster project edit Team --password "" --yes`, "write --no-password"},
		call{`muster project edit Team --domain example.com --domain ""`, `write "--clear domain"`},
		call{`muster backup sealed --recipient ""`, "--recipient is empty"},
		call{`MUSTER_LICENSE_KEY=Scans.key muster use --key ""`, "--key is empty"},
		call{`muster alerts portal ""`, `expected "muster alerts portal URL|default`},
		call{"muster project edit Team --clear name", "--clear name: expected allow, "},
		call{"muster project edit Team --clear domain --domain example.com", "not both"},
		call{"muster-vendor revise --key acme.key --quota 6 --quota 60 Team.lic", `--quota: given twice, as "6" and as "60"`},
		call{"muster-vendor license change 12 --term Quota=6 --term Quota=60 --yes", "given twice"},
	)
	d.succeeds(call{`muster run --key Team.key -- printf '[%s]' "" --key ""`, "[][--key][]"})
}

func TestClearRemoves(t *testing.T) { // [ACT-8]
	d := newDesk(t)
	for _, c := range []struct{ set, clear, show, value string }{
		{"muster project edit Team --domain a.example", "muster project edit Team --clear domain", "muster project show Team", "a.example"},
		{"muster project edit Team --allow 'ann@*'", "muster project edit Team --clear allow", "muster project show Team", "ann@"},
		{"true", "muster project edit Team --no-password -y", "muster project show Team --json", `"passwordSet": true`},
		{"true", "muster project edit Team --clear items", "muster project show Team", "Team/item-1"},
		{"muster alerts thresholds --uses 77", "muster alerts thresholds --clear uses", "muster alerts show | grep uses", "77"},
		{"muster report company Gold", "muster report company --remove", "muster report company", "Gold"},
		{"muster device try Desk -y | awk '/^device/ {print $2}' >uuid && muster device label $(cat uuid) Gold",
			"muster device label $(cat uuid) --remove", "muster device show $(cat uuid)", "Gold"},
		{"muster alerts portal https://a.example", "muster alerts portal default", "muster alerts show --json", "a.example"},
		{"true", "muster-vendor revise --key acme.key --clear modules Team.lic -o all.lic && mv all.lic Team.lic", "cat Team.lic", "Modules: QR"},
		{"muster-vendor license change 12 --term Edition=Gold -y", "muster-vendor license change 12 --clear-term Edition -y",
			"muster-vendor license show 12 --json", "Gold"},
		{"muster-vendor product set App --edition Gold", "muster-vendor product set App --clear edition", "muster-vendor product list", "Gold"},
		{"muster-vendor links set --shop https://a.example", "muster-vendor links set --clear shop", "muster-vendor links show", "a.example"},
		{"muster-vendor customer set 12 --name B --note Gold", "muster-vendor customer set 12 --name B --clear note",
			"muster-vendor customer list --json", "Gold"},
	} {
		d.must(c.set)
		before := d.must(c.show)
		d.must(c.clear)
		if after := d.must(c.show); !strings.Contains(before, c.value) || strings.Contains(after, c.value) {
			t.Errorf("%s should remove %q. It has changed\n%s\ninto\n%s", c.clear, c.value, before, after)
		}
	}
}

func TestFlagsWinOverVariables(t *testing.T) { // [ACT-8]
	d := newDesk(t)
	const other = "export MUSTER_URL=http://127.0.0.1:1 MUSTER_TOKEN=other MUSTER_VENDOR_URL=http://127.0.0.1:1 MUSTER_VENDOR_TOKEN=other; "
	d.must("muster backup b && muster-vendor backup old.db && mkdir nightly && cd nightly && muster-vendor restore ../old.db")
	d.succeeds(
		call{other + "muster project list --data muster-data", "Spare"},
		call{other + "muster-vendor customer list --data muster-vendor-data", "Buyer 11"},
		call{other + "muster-vendor backup 1.db --data muster-vendor-data", "backup of muster-vendor-data"},
		call{"cd nightly && MUSTER_VENDOR_DATA=../muster-vendor-data muster-vendor backup 2.db", "backup of ../muster-vendor-data"},
		call{"MUSTER_VENDOR_DATA=elsewhere muster-vendor restore old.db", "elsewhere: restored"},
		call{"MUSTER_VENDOR_DATA=elsewhere muster-vendor backup 3.db", "backup of elsewhere"},
	)
	d.refuses(
		call{"muster status --data muster-data --url " + d.admin.url, "--url and --data both name a server"},
		call{other + "muster-vendor backup new.db", "MUSTER_VENDOR_URL names a server by its address"},
		call{other + "muster recover --accept-loss", "MUSTER_URL names a server by its address"},
		call{"muster restore b --url " + d.admin.url, "--url names a server by its address"},
		call{"cd nightly && muster-vendor backup new.db", "no server runs in ./muster-vendor-data"},
		call{"MUSTER_VENDOR_DATA=new muster-vendor serve --vendor Acme", "would get a new signing key"},
		call{"cd / && MUSTER_VENDOR_DATA=" + d.dir + "/muster-vendor-data muster-vendor serve --vendor Acme", d.dir + "/muster-vendor-data"},
	)
}

func TestNoFlagTakesASecret(t *testing.T) { // [OPS-11]
	d := newDesk(t)
	const list = "in the list of processes"
	key := strings.TrimSpace(readText(t, d.dir, "Team.key"))
	calls := []call{
		{"muster run --key " + key + " -- true", list}, {"muster use --key " + key, list}, {"muster seats --key " + key, list},
		{"muster-bench load --product Team --module QR --yes --key " + key, list},
		{"muster status --url " + d.admin.url + " --token " + key, list}, {"muster-vendor status --token " + key, list},
		{"muster project edit Team --yes --password " + key, list}, {"muster serve --activation-link " + key, list},
	}
	d.refuses(calls...)
	for _, c := range calls {
		if _, stderr, _ := d.run(c.line); strings.Contains(stderr, key) {
			t.Errorf("the refusal shows the secret: %s", stderr)
		}
	}
	d.succeeds(
		call{"echo " + d.admin.token + " >token && muster project list --token token --url " + d.admin.url, "Spare"},
		call{"MUSTER_LICENSE_KEY=" + key + " muster run -- echo runs", "runs"},
		call{"muster seats --key - <Team.key", "Team/item-1"},
	)
}

// The proxy stands for the network: it gets each request for another machine.
func TestSecretsStayOffTheNetwork(t *testing.T) { // [OPS-11]
	var requests atomic.Int32
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		requests.Add(1)
		w.WriteHeader(http.StatusForbidden)
	}))
	defer proxy.Close()
	d := newDesk(t)
	d.env = append(d.env, "http_proxy="+proxy.URL)
	const far, noTLS = "http://far.invalid:48080", "has no TLS"
	d.refuses(
		call{"MUSTER_TOKEN=t muster status --url " + far, "give --allow-http or MUSTER_ALLOW_HTTP=true"},
		call{"MUSTER_VENDOR_TOKEN=t MUSTER_VENDOR_URL=" + far + " muster-vendor status", "MUSTER_VENDOR_ALLOW_HTTP=true"},
		call{"muster-bench load --key @Team.key --product Team --module QR --token-file password --yes --admin " + far, noTLS},
		call{"echo t | muster-vendor host add far --address " + far, noTLS},
		call{`muster activate "$(sed 's,http://[^/]*,` + far + `,' link-12)" --yes`, noTLS},
		call{"muster activation set 11 --vendor " + far, noTLS},
		call{"muster sign-on set " + far + " --client-id c --admins a --secret-file password", noTLS},
	)
	// 0.0.0.0 reaches this machine, but is no loopback address, which Go would exempt from the proxy.
	d.succeeds(call{`mkdir own && cp muster-data/local.token own && sed s/127.0.0.1/0.0.0.0/ muster-data/admin.url >own/admin.url
muster project list --data own`, "Spare"})
	if n := requests.Load(); n != 0 {
		t.Errorf("the proxy got %d requests", n)
	}
	through := "through the proxy " + proxy.Listener.Addr().String()
	d.refuses(
		call{"MUSTER_TOKEN=t muster status --allow-http --url " + far, through},
		call{"MUSTER_TOKEN=t MUSTER_ALLOW_HTTP=true muster status --url " + far, through},
	)
	d.succeeds(call{"muster activation set 11 --trust-any --vendor " + far, "11"})
}
