package released

import (
	"context"
	"encoding/json"
	"fmt"
	"path/filepath"
	"reflect"
	"strconv"
	"strings"
	"testing"
	"time"

	"muster/internal/testing/testclock"
	"muster/license"
	"muster/protocol"
)

// licenseTerms are the flags of licenses as vendors order them, each after --charge-way.
var licenseTerms = []string{
	"device-yearly",
	"device-yearly --free-cap 0",
	"device-yearly --offline-for 3d",
	"device-yearly --offline-for 3d --free-cap 5",
	"device-yearly --offline-for 7d --free-cap 5",
	"device-monthly --offline-for 7d",
	"device-yearly --offline-for 3d --machine any",
	"device-yearly --offline-for 7d --free-cap 5 --machine any",
	"device-yearly --machine bound",
	"device-yearly --machine any",
	"scan",
	"scan --slot-ceiling 500",
	"scan --standby quorum",
	"scan --credit 5",
	"scan --every month",
	"device-yearly --values MaxCores=16",
	"device-yearly --updates-until 2027-12-31",
	"concurrent-device --borrow 14d",
}

// recordedLicense is an entry of licenses.json. The file of the first one is 100.lic in licenses.tar.gz.
type recordedLicense struct {
	Terms string `json:"terms"`
	Meant string `json:"meant"` // on the server of its own release
	// Means replaces Meant if the meaning was changed on purpose. It needs a Reason.
	Means  string `json:"means,omitempty"`
	Reason string `json:"reason,omitempty"`
}

func licenseID(index int) string { return strconv.Itoa(100 + index) }

// A license file of each release's tools means what it meant on the server of that release. [FILE-6]
func TestLicensesKeepTheirMeaning(t *testing.T) {
	withEach(t, "licenses.tar.gz", func(t *testing.T, r release) {
		s := serverOn(unpack(t, r.file("licenses.tar.gz")))
		s.serve(t, shifted(t))
		for i, l := range readJSON[[]recordedLicense](t, r.file("licenses.json")) {
			want := l.Meant
			if l.Reason != "" {
				want = l.Means
			}
			if got := s.meaning(t, licenseID(i), l.Terms); got != want {
				t.Errorf("%s means %q, want %q", l.Terms, got, want)
			}
		}
	})
}

// recordLicenses keeps an empty server with license files for it, and records what they mean there.
func recordLicenses(t *testing.T, p programs, r release) {
	t.Helper()
	s, keys := serverOn(t.TempDir()), t.TempDir()
	p.must(t, keys, "muster-vendor", "keygen", "--vendor", "Acme Inc", "--out", "vendor.key")
	write(t, s.VendorKey(), read(t, filepath.Join(keys, "vendor.key.pub")))
	s.serve(t, p)
	var is struct{ UUID string }
	s.port(t).asMachine(t).must(t, "GET", "server", "", &is)
	check(t, s.Stop(time.Minute))
	const draft = "draft --key vendor.key --organization 200001 --bindings key --product reader --quota 5000 " +
		"--start 2026-01-01 --expiry %s --license-id %s -o %[2]s.draft --charge-way %s"
	var list []recordedLicense
	for i, terms := range licenseTerms {
		id := licenseID(i)
		p.must(t, keys, "muster-vendor", strings.Fields(fmt.Sprintf(draft, testclock.FarDay, id, terms))...)
		p.must(t, keys, "muster-vendor", "activate", "--key", "vendor.key", "--uuid", is.UUID, id+".draft", "-o", filepath.Join(s.Dir, id+".lic"))
		list = append(list, recordedLicense{Terms: terms})
	}
	pack(t, s.Dir, r.file("licenses.tar.gz"))
	s.serve(t, p)
	for i := range list {
		list[i].Meant = s.meaning(t, licenseID(i), list[i].Terms)
	}
	writeJSON(t, r.file("licenses.json"), list)
}

// meaning is what a license file is worth on a server: for how many days a device works offline, whether its seat is free
// when it gives it back, whether a copy on another machine is served, and how many of 1200 scans in a moment count.
func (s *server) meaning(t *testing.T, id, terms string) string {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	var imported struct{ Project string }
	text := read(t, filepath.Join(s.Dir, id+".lic"))
	answer, err := s.Send(ctx, "POST", "/api/v1/license-files?project=new&name="+id, "text/plain", text)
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
	if way, _, _ := strings.Cut(terms, " "); way == license.Scan.String() {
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

// Each stored license file has the terms in force that the last release finds in it: its limit, overuse budget,
// modules, binding and all others. [FILE-6] [FILE-7]
func TestLicensesGrantWhatTheyDid(t *testing.T) {
	last, today := lastPrograms(t), todays(t)
	withEach(t, "licenses.tar.gz", func(t *testing.T, r release) {
		dir := unpack(t, r.file("licenses.tar.gz"))
		write(t, filepath.Join(dir, "every-way.lic"), read(t, r.file("license.lic")))
		files, err := filepath.Glob(filepath.Join(dir, "*.lic"))
		if err != nil || len(files) < 2 {
			t.Fatalf("found the license files %v: %v", files, err)
		}
		for _, file := range files {
			if got, want := today.termsInForce(t, file), last.termsInForce(t, file); !reflect.DeepEqual(got, want) {
				t.Errorf("%s has the terms\n%v\nwant\n%v", filepath.Base(file), got, want)
			}
		}
	})
}

// termsInForce are the items of a license file as "inspect" shows them, without the sentence for people.
func (p programs) termsInForce(t *testing.T, file string) []map[string]any {
	t.Helper()
	var view struct{ Items []map[string]any }
	check(t, json.Unmarshal([]byte(p.must(t, filepath.Dir(file), "muster-vendor", "inspect", "--json", file)), &view))
	for _, item := range view.Items {
		delete(item, "permits")
	}
	return view.Items
}
