package license

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
)

func dayOf(t testing.TB, text string) int64 {
	t.Helper()
	unix, err := ParseTime(text, false)
	if err != nil {
		t.Fatal(err)
	}
	return unix
}

// extendedWorld has a device license for an item with extended terms. older is the proof for older SDKs.
func extendedWorld(t testing.TB) (w *grantWorld, older Proof) {
	w = newGrantWorld(t)
	f := exampleFile(t)
	f.ServerUUIDs = append(f.ServerUUIDs, w.proof.Server.UUID())
	it := &f.Items[0]
	it.Values, it.Every = Values{{"MaxCores", "16"}, {"Region", "Süd = EU"}}, EveryMonth
	it.UpdatesUntil = dayOf(t, "2028-01-01")
	mustSign(t, f)
	older, w.proof.Certificate = Proof{w.proof.Server, f.Certificate(0)}, f.ExtendedCertificates()[0]
	g := w.grants[2]
	g.Project, g.BootClock, g.Flags, g.Credit, g.Machine = "", 0, GrantDeviceLicense, 500, 0x1111_2222_3333_4444
	w.grants = []Grant{g}
	w.seal()
	return w, older
}

func TestExtendedTermsReachTheDevice(t *testing.T) { // [VAL-1] [OWN-1]
	w, older := extendedWorld(t)
	verify := func(p Proof, released string) (*Grant, error) {
		wanted := *grantWanted
		wanted.Released = uint32(dayOf(t, released) / day)
		return p.Verify(w.signed(0), grantClient, &wanted, ringOf(t, acmeKey()))
	}
	g, err := verify(w.proof, "2027-12-31")
	if err != nil {
		t.Fatal(err)
	}
	if region, _ := g.Values.Lookup("Region"); region != "Süd = EU" || g.Every != EveryMonth || g.Edition != "mobile" {
		t.Errorf("the grant is %+v", g)
	}
	if _, err := verify(w.proof, "2028-01-01"); !errors.Is(err, ErrUpdatesEnded) || !strings.Contains(err.Error(), "2027-12-31") {
		t.Errorf("a later release: %v", err)
	}
	if _, err := verify(older, "2028-01-01"); !errors.Is(err, ErrTermsHidden) {
		t.Errorf("with the proof for older SDKs: %v", err)
	}
}

func TestExtendedTermsInTheText(t *testing.T) {
	for way, terms := range map[string][]string{
		"scan":   {"Values: MaxCores=16, Note=a = b", "UpdatesUntil: 2027-12-31", "Every: year"},
		"server": {"UpdatesUntil: 9999-12-31", "Borrow: 14d"},
	} {
		it, err := parseTerms(way, terms...)
		if err != nil {
			t.Fatal(err)
		}
		var written []string
		for _, f := range it.Fields() {
			if firstSigners[f.Name] == signer4 {
				written = append(written, f.Name+": "+f.Value)
			}
		}
		if diff := cmp.Diff(terms, written); diff != "" {
			t.Errorf("(-read +written):\n%s", diff)
		}
	}
	long := strings.Repeat("x", valueTextMax)
	for _, c := range []struct{ way, term, want string }{
		{"scan", "Values: a", "write it as MaxCores=16"},
		{"scan", "Values: a=1, a=2", "names a twice"},
		{"scan", "Values: a b=1", "is not a name"},
		{"scan", "Values: a=", "needs 1 to 200 bytes"},
		{"scan", "Values: a=" + strings.Repeat("ü", 101), "needs 1 to 200 bytes"},
		{"scan", "Values: a=" + long + ", b=" + long + ", c=" + long, "at most 512"},
		{"scan", "Values: a=1" + strings.Repeat(", a=1", ValuesMax), "at most 32"},
		{"scan", "UpdatesUntil: 2027-12-31T12:00:00Z", "is not a day"},
		{"scan", "UpdatesUntil: 1969-12-31", "is not a day"},
		{"scan", "Every: week", "choose one of month, year"},
		{"server", "Every: month", "for scan and page only"},
		{"server", "Borrow: 36h", "whole days"},
		{"server", "Borrow: 0d", "above zero"},
		{"device-yearly", "Borrow: 1d", "the concurrent ones only"},
	} {
		if _, err := parseTerms(c.way, c.term); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s with %.40s: %v, want %q", c.way, c.term, err, c.want)
		}
	}
}

func TestQuotaPeriods(t *testing.T) { // [PER-1]
	it := Item{Start: dayOf(t, "2026-07-15")}
	for _, c := range []struct {
		every        Every
		at, from, to string
	}{
		{EveryMonth, "2028-02-29T23:59:59Z", "2028-02-01", "2028-03-01"},
		{EveryMonth, "2027-01-01", "2027-01-01", "2027-02-01"},
		{EveryYear, "2027-06-30T23:59:59Z", "2026-07-01", "2027-07-01"},
		{EveryYear, "2027-07-01", "2027-07-01", "2028-07-01"},
		{0, "2027-07-01", "1970-01-01", "1970-01-01"},
	} {
		it.Every = c.every
		if got := it.PeriodAt(dayOf(t, c.at)); got != (QuotaPeriod{dayOf(t, c.from), dayOf(t, c.to)}) {
			t.Errorf("every %v at %s: %v to %v", c.every, c.at, time.Unix(got.From, 0).UTC(), time.Unix(got.To, 0).UTC())
		}
	}
}

func TestLastPeriod(t *testing.T) { // [PER-2]
	for _, c := range []struct {
		every                   Every
		start, expiry, from, to string
	}{
		{EveryYear, "2027-01-01", "2028-01-01", "2027-01-01", "2028-01-08"},
		{EveryYear, "2027-03-10", "2028-03-10T12:00:00Z", "2027-03-01", "2028-03-18"},
		{EveryYear, "2027-03-31", "2028-04-01", "2027-03-01", "2028-04-08"},
		{EveryYear, "2027-03-01", "2028-04-01", "2028-03-01", "2029-03-01"},
		{EveryYear, "2027-03-10", "2027-03-20", "2027-03-01", "2028-03-01"},
		{EveryMonth, "2027-01-01", "2027-04-01", "2027-03-01", "2027-04-08"},
		{EveryMonth, "2027-01-10", "2027-04-10", "2027-04-01", "2027-05-01"},
	} {
		it := Item{Every: c.every, Start: dayOf(t, c.start), Expiry: dayOf(t, c.expiry), Grace: defaultGrace}
		want := QuotaPeriod{dayOf(t, c.from), dayOf(t, c.to)}
		for _, at := range []int64{want.From, it.Expiry - 1, it.Expiry, it.End() + 999*day} {
			if got, next := it.PeriodAt(at), it.NextPeriod(at); got != want || next != 0 {
				t.Errorf("%v at %s: period %v and next %d, want %v and none", c, FormatTime(at), got, next, want)
			}
		}
		if next := it.NextPeriod(want.From - 1); next != want.From {
			t.Errorf("%v: the last period follows at %s", c, FormatTime(next))
		}
	}
}

func TestDeviceCode(t *testing.T) { // [ALONE-1]
	code := DeviceCode{grantClient, 0x1111_2222_3333_4444}
	text := code.String()
	for _, typed := range []string{
		text, strings.ToLower(strings.ReplaceAll(text, "-", " ")), "\ufeff" + strings.ReplaceAll(text, "0", "o") + "\r\n",
		"https://licenses.example/device?code=" + text,
	} {
		if got, err := ParseDeviceCode(typed); err != nil || got != code {
			t.Errorf("%q: %v, %v", typed, got, err)
		}
	}
	for i := range text {
		for _, digit := range deviceCodeAlphabet + "U" {
			wrong := text[:i] + string(digit) + text[i+1:]
			if _, err := ParseDeviceCode(wrong); err == nil && wrong != text {
				t.Fatalf("%s was read", wrong)
			}
		}
	}
	for _, wrong := range []string{"", text[:20], text + DeviceCode{}.String()} {
		if _, err := ParseDeviceCode(wrong); KindOf(err) != Syntax {
			t.Errorf("%.60q: %v", wrong, err)
		}
	}
}

func TestDeviceLicenseVectors(t *testing.T) {
	w, older := extendedWorld(t)
	proof, _ := w.proof.AppendBinary(nil)
	hidden, _ := older.AppendBinary(nil)
	l := DeviceLicense{proof, w.signed(0)}
	text := l.String()
	for _, copied := range []string{text, "\ufeff\"" + strings.ToUpper(text[:70]) + "\r\n " + text[70:] + "\"\n"} {
		if got, err := ParseDeviceLicense(copied); err != nil || !cmp.Equal(got, l) || !IsDeviceLicense(copied) {
			t.Errorf("%.30q: %v", copied, err)
		}
	}
	for wrong, kind := range map[string]ErrorKind{
		text[:len(text)-1]: BadChecksum, text[:40] + "0" + text[41:]: BadChecksum, deviceLicenseHead: BadChecksum,
		"musterdevice2abc": UnsupportedVersion, exampleKey().String(): Syntax, strings.Repeat(text, 500): TooLarge,
	} {
		if _, err := ParseDeviceLicense(wrong); KindOf(err) != kind {
			t.Errorf("%.30q: %v", wrong, err)
		}
	}
	g := &w.grants[0]
	goldenVectors(t, "terms_license", object{
		"vendor":      object{"key_id": acmeKey().ID, "public_key": octets(acmeKey().Public().Key)},
		"client_uuid": octets(grantClient[:]), "machine": fmt.Sprintf("%016x", g.Machine),
		"device_code": DeviceCode{grantClient, g.Machine}.String(), "device_license": text,
		"proof": octets(proof), "proof_of_version_1": octets(hidden), "signed": octets(l.Grant),
		"grant": grantVector(g), "credit": g.Credit,
		"terms": object{
			"updates_until": dayOf(t, "2028-01-01"), "borrow": 0, "every": uint8(EveryMonth),
			"values": object{"MaxCores": "16", "Region": "Süd = EU"},
		},
	})
}

// The longest device license that a server can issue is one that devices read.
func TestDeviceLicenseLimit(t *testing.T) {
	w := newGrantWorld(t)
	f, name := exampleFile(t), strings.Repeat("n", 29)
	it := f.Items[0]
	g := Grant{Project: strings.Repeat("p", 97), LicenseID: name, ItemID: name, Credit: 1}
	it.Modules, it.Versions = nil, nil
	for i := range ListMax {
		it.Modules, it.Versions = append(it.Modules, fmt.Sprintf("%s%03d", name, i)), append(it.Versions, uint16(i))
		g.Modules = append(g.Modules, GrantModule{1, it.Modules[i]})
	}
	it.Values = slices.Repeat(Values{{"name", strings.Repeat("v", ValuesBytesMax/ValuesMax-4)}}, ValuesMax)
	f.Items, f.KeyID, f.CertificateSignature = slices.Repeat([]Item{it}, ItemsMax), acmeKey().ID, make([]byte, 64)
	proof, err := (&Proof{w.proof.Server, f.ExtendedCertificates()[0]}).AppendBinary(nil)
	if err != nil {
		t.Fatal(err)
	}
	grant := make([]byte, SignedGrantSize(len(g.AppendBinary(nil)), pathMax))
	if _, err := ParseDeviceLicense(DeviceLicense{proof, grant}.String()); err != nil {
		t.Error(err)
	}
}

// A device could not enforce such a term.
func TestItemTermsWithAnUnknownValueAreRefused(t *testing.T) {
	for want, change := range map[string]func(*ItemTerms){
		"11 is not a charge way":          func(it *ItemTerms) { it.ChargeWay = ConcurrentInstance + 1 },
		"3 is not a period":               func(it *ItemTerms) { it.Every = EveryYear + 1 },
		"start: lies outside of all time": func(it *ItemTerms) { it.Start = -1 },
		"grace: lies outside of all time": func(it *ItemTerms) { it.Grace = math.MaxInt64 },
	} {
		terms := exampleFile(t).Items[0].extendedTerms()
		change(&terms)
		_, err := parseItemTerms(terms.appendBinary(nil))
		wantError(t, "the leaf", err, want)
	}
}
