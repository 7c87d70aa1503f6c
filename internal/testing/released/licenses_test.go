package released

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"text/tabwriter"
	"time"

	"muster/bench"
	"muster/internal/testing/proof"
	"muster/internal/testing/testclock"
	"muster/license"
	"muster/protocol"
)

// files are licenses as vendors order them: the release whose tool has the flags, and the flags.
var files = []struct {
	since license.Release
	terms string
}{
	{license.Release1, "--charge-way device-yearly"},
	{license.Release1, "--charge-way device-yearly --free-cap 0"},
	{license.Release1, "--charge-way device-yearly --offline-for 3d"},
	{license.Release1, "--charge-way device-yearly --offline-for 3d --free-cap 5"},
	{license.Release1, "--charge-way device-yearly --offline-for 7d --free-cap 5"},
	{license.Release1, "--charge-way device-monthly --offline-for 7d"},
	{license.Release2, "--charge-way device-yearly --offline-for 3d --at 2026-12-21"},
	{license.Release3, "--charge-way device-yearly --offline-for 3d --machine any"},
	{license.Release3, "--charge-way device-yearly --offline-for 7d --free-cap 5 --machine any"},
	{license.Release3, "--charge-way device-yearly --machine bound"},
	{license.Release3, "--charge-way device-yearly --machine any"},
	{license.Release1, "--charge-way scan"},
	{license.Release3, "--charge-way scan --slot-ceiling 500"},
	{license.Release3, "--charge-way scan --standby quorum"},
	{license.Release3, "--charge-way scan --credit 5"},
	{license.Release4, "--charge-way scan --every month"},
	{license.Release4, "--charge-way device-yearly --values MaxCores=16"},
	{license.Release4, "--charge-way device-yearly --updates-until 2027-12-31"},
	{license.Release4, "--charge-way concurrent-device --borrow 14d"},
}

// TestLicensesOnServers imports license files of every release's tools on the server of every release.
// testdata/licenses.txt shows whether it takes them and what they mean there. On today's server, a file must mean what
// it meant on the server of its own release, unless its row ends in a reason. [FILE-6]
func TestLicensesOnServers(t *testing.T) {
	proof.Long(t)
	dir := t.TempDir()
	first, old := programsOf(t, license.Release1)
	if !old {
		return // programsOf has said why
	}
	first.must(t, dir, "muster-vendor", "keygen", "--vendor", "Acme Inc", "--out", "vendor.key")
	servers, uuids := serverOfEachRelease(t, read(t, filepath.Join(dir, "vendor.key.pub")))
	want := string(read(t, filepath.Join("testdata", "licenses.txt")))
	reasons := reasonsIn(want)

	var table strings.Builder
	out := tabwriter.NewWriter(&table, 0, 0, 2, ' ', 0)
	fmt.Fprint(out, "tool\tterms")
	for r := license.Release1; r <= license.Today; r++ {
		fmt.Fprintf(out, "\tserver %d", r)
	}
	for tool := license.Release1; tool <= license.Today; tool++ {
		p, _ := programsOf(t, tool)
		for i, f := range files {
			if tool < f.since {
				continue
			}
			id := fmt.Sprintf("%d%02d", tool, i)
			args := strings.Fields("draft --key vendor.key --organization 200001 --bindings key --product reader --quota 5000 --start 2026-01-01 --expiry " + testclock.FarDay + " -o draft.lic --license-id " + id + " " + f.terms)
			os.Remove(filepath.Join(dir, "draft.lic"))
			p.must(t, dir, "muster-vendor", args...)
			var cells []string
			for n, s := range servers {
				os.Remove(filepath.Join(dir, "license.lic"))
				p.must(t, dir, "muster-vendor", "activate", "--key", "vendor.key", "draft.lic", "-o", "license.lic", "--uuid", uuids[n])
				cells = append(cells, s.meaning(t, id, f.terms, read(t, filepath.Join(dir, "license.lic"))))
			}
			row := fmt.Sprintf("%d\t%s", tool, strings.TrimPrefix(f.terms, "--charge-way "))
			fmt.Fprintf(out, "\n%s\t%s", row, strings.Join(cells, "\t"))
			if own, now := cells[tool-1], cells[license.Today-1]; own != now {
				fmt.Fprint(out, reasonMark+reasons[row])
				if reasons[row] == "" {
					t.Errorf("tool %s means %q today, want %q as on its own server", row, now, own)
				}
			}
		}
	}
	fmt.Fprintln(out)
	if err := out.Flush(); err != nil {
		t.Fatal(err)
	}
	if got := table.String(); got != want {
		t.Errorf("licenses have another meaning:\n%s\nwant:\n%s", got, want)
	}
}

// reasonMark stands before the reason at the end of a row.
const reasonMark = "  # "

// reasonsIn returns the reasons of a table, by the first two cells of their rows with a tab between them.
func reasonsIn(table string) map[string]string {
	reasons := map[string]string{}
	for _, m := range regexp.MustCompile(`(?m)^(\d+) +(.+?)  .*`+reasonMark+`(.*)$`).FindAllStringSubmatch(table, -1) {
		reasons[m[1]+"\t"+m[2]] = m[3]
	}
	return reasons
}

// serverOfEachRelease starts servers that trust a key.
func serverOfEachRelease(t *testing.T, key []byte) (servers []*server, uuids []string) {
	t.Helper()
	for r := license.Release1; r <= license.Today; r++ {
		p, _ := programsOf(t, r)
		s := &bench.Server{Dir: t.TempDir()}
		write(t, s.VendorKey(), key)
		if err := s.Restart(bench.ServerOptions{Binary: p.path("muster"), CPU: -1, Stderr: os.Stderr}); err != nil {
			t.Fatal(err)
		}
		t.Cleanup(s.Kill)
		server := &server{s, p, ""}
		var is struct{ UUID string }
		if _, text := server.port(t).get(t, "/api/v1/server"); json.Unmarshal(text, &is) != nil {
			t.Fatalf("%s", text)
		}
		servers, uuids = append(servers, server), append(uuids, is.UUID)
	}
	return servers, uuids
}

// meaning is what a license file is worth on a server: for how many days a device works offline, whether its seat is free
// when it gives it back, whether a copy on another machine is served, and how many of 1200 scans in a moment count.
func (s *server) meaning(t *testing.T, id, terms string, text []byte) string {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	var imported struct{ Project string }
	answer, err := s.Send(ctx, "POST", "/api/v1/license-files?project=new&name="+id, "text/plain", text)
	if err != nil && strings.Contains(err.Error(), "is not a field that this version") {
		return "refused"
	}
	if err != nil {
		t.Fatal(err)
	}
	var key struct{ LicenseKey string }
	if err := json.Unmarshal(answer, &imported); err != nil {
		t.Fatal(err)
	}
	if _, text := s.port(t).get(t, "/api/v1/projects/"+imported.Project+"/key"); json.Unmarshal(text, &key) != nil {
		t.Fatalf("%s", text)
	}
	s.Key = key.LicenseKey
	in := protocol.CheckIn{Product: []byte("reader"), Deployment: []byte("desktop"), Instances: 1, Machine: 0x0001_0002_0003_0004, Terms: protocol.TermCredit | protocol.TermExtended}
	uuid := protocol.UUID{0xfd, id[0], id[1], id[2]}
	checkIn := func(d *device, in protocol.CheckIn, tag uint32) (message []byte, a protocol.Answer) {
		message = protocol.AppendRequest(nil, &protocol.Request{Kind: protocol.KindCheckIn, UUID: uuid, Tag: tag, CheckIn: &in})
		if a = d.say(message); a.Challenge != 0 {
			message = challenged(t, message, a.Challenge)
			a = d.say(message)
		}
		return message, a
	}
	d := s.greet(t)
	message, a := checkIn(d, in, 1)
	if a.Kind != protocol.KindGranted {
		return fmt.Sprintf("answered %d %d", a.Kind, a.Code)
	}
	lasts := fmt.Sprintf("%d days", (s.lasts(t, message, &a)+43_200)/86_400)
	next := protocol.Request{UUID: uuid, Stream: a.Stream, Token: a.Token, Item: a.Item, Seq: 1, Tag: 2}
	if way, _, _ := strings.Cut(strings.TrimPrefix(terms, "--charge-way "), " "); way == license.Scan.String() {
		next.Kind, next.Lines = protocol.KindReport, []protocol.Line{{Slot: uint32(a.Time / 1000 / protocol.SlotSeconds), Count: 1200}}
		if reported := d.say(protocol.AppendRequest(nil, &next)); reported.Kind != protocol.KindAccepted {
			return fmt.Sprintf("answered %d %d", reported.Kind, reported.Code)
		}
		if lasts += fmt.Sprintf(", %d of 1200 count", s.counted(t, id).Uses); a.Limited {
			lasts += fmt.Sprintf(", %d set aside", a.Credit)
		}
		return lasts
	}
	copied := in
	copied.Machine = 0x0005_0006_0007_0008
	if _, a := checkIn(s.greet(t), copied, 9); a.Kind != protocol.KindGranted {
		lasts += ", no copies"
	}
	next.Kind = protocol.KindRelease
	if released := d.say(protocol.AppendRequest(nil, &next)); released.Kind != protocol.KindAccepted {
		return fmt.Sprintf("answered %d %d", released.Kind, released.Code)
	}
	if s.counted(t, id).Held > 0 {
		lasts += ", seat waits"
	}
	return lasts
}

// counted is what the server counts for the item of a license.
func (s *server) counted(t *testing.T, id string) (usage struct{ Uses, Held uint64 }) {
	t.Helper()
	items, err := s.Counts(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	for _, i := range items {
		if i.Name == id+"/item-1" {
			usage.Uses, usage.Held = i.Usage.Uses, i.Usage.Held
		}
	}
	return usage
}
