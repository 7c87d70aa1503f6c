package admin

import (
	"encoding/csv"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"time"

	"golang.org/x/text/encoding/unicode"

	"muster/protocol"
)

const statistics = "/api/v1/statistics"

func (b *bed) statistics(query string) (s Statistics) {
	b.t.Helper()
	b.call(localToken, "GET", statistics+"?"+query, noBody, ok, &s)
	return s
}

// totalOf is the sum of all lines of a statistic.
func totalOf(s Statistics) (n uint64) {
	for _, line := range s.Series {
		n += line.Total
	}
	return n
}

// denied has a device ask for what no item is for.
func (b *bed) denied(project string) {
	b.t.Helper()
	r := protocol.Request{Kind: protocol.KindCheckIn, ID: 1, UUID: [16]byte{8}, Tag: 1, CheckIn: &protocol.CheckIn{Product: []byte("NONE")}}
	if a := b.device(project, r); a.Kind != protocol.KindRefused {
		b.t.Fatalf("answered %d", a.Kind)
	}
}

// The numbers are those that were reported, by every measure, grain and period.
func TestStatistics(t *testing.T) { // [STAT-1] [STAT-2] [STAT-3]
	b := newBed(t)
	project := b.imported()
	b.scans(project, 5)
	b.denied(project)
	b.Time = b.Time.Add(24 * time.Hour)
	b.scansAgain(project, 7)
	today := b.Time.Format(time.DateOnly)
	long := b.Time.AddDate(0, 0, -60).Format(time.DateOnly)
	for query, want := range map[string]uint64{
		"to=" + today: 12, "to=" + long: 0,
		"": 12, "measure=uses&grain=hour&days=2": 12, "grain=slot&days=2": 12, "days=1": 7, "days=all": 12, "from=" + today + "&to=" + today: 7,
		"project=" + project: 12, "item=1001/scan": 12, "item=1001/device-yearly": 0, "project=" + project + "&item=1001/scan&days=7": 12,
		"measure=devices&project=" + project: 2, "measure=devices&item=1001/scan&days=1": 1, "measure=new-devices&project=" + project: 1,
		"measure=authorizations": 1, "measure=denials": 1, "measure=denials&days=1": 0,
	} {
		s := b.statistics(query)
		if got := totalOf(s); got != want {
			t.Errorf("%s: %d, want %d", query, got, want)
		}
		for _, line := range s.Series {
			if len(line.Values) != len(s.Times) {
				t.Errorf("%s: %d values at %d times", query, len(line.Values), len(s.Times))
			}
		}
	}
	if s := b.statistics("to=" + long); len(s.Times) != 30 {
		t.Errorf("%d days until %s", len(s.Times), long)
	}
	s := b.statistics("days=3&accumulated=true")
	if !slices.Equal(s.Series[0].Values, []uint64{0, 5, 12}) || s.Series[0].Name != "QR" || s.Times[2] != b.Time.Unix()/86400*86400 {
		t.Errorf("accumulated: %+v", s)
	}
	if s := b.statistics("measure=denials"); s.Series[0].Name != "106" && s.Series[0].Text == "" {
		t.Errorf("denials: %+v", s.Series)
	}
	var totals Totals
	b.call(localToken, "GET", "/api/v1/totals?project="+project, noBody, ok, &totals)
	if totals.Uses[0] != (DataTotal{Name: "QR", Text: "", Total: 12}) || totals.Devices != 1 || totals.Authorizations != 1 || totals.Denials[0].Total != 1 {
		t.Errorf("totals %+v", totals)
	}
}

// scansAgain reports for the device of scans, as its second change.
func (b *bed) scansAgain(project string, count uint32) {
	b.t.Helper()
	b.report(project, b.lastReport, count)
}

// Days of a time zone are made of the same hours [STAT-3]; the portal and the CLI ask for
// those of the zone that is set.
func TestStatisticsByZone(t *testing.T) {
	b := newBed(t)
	project := b.imported()
	b.Time = time.Date(2026, 11, 23, 23, 30, 0, 0, time.UTC) // Tuesday already in Berlin and Kolkata
	b.scans(project, 5)
	b.Time = b.Time.Add(19 * time.Hour) // 18:30 UTC: midnight in Kolkata
	b.scansAgain(project, 7)
	day := func(s Statistics, i int) string { return time.Unix(s.Times[i], 0).UTC().Format(time.DateTime) }
	for zone, want := range map[string]string{
		"UTC": "2026-11-23 00:00:00 [5 7]", "Europe/Berlin": "2026-11-23 00:00:00 [0 12]", "America/New_York": "2026-11-23 05:00:00 [5 7]",
		"Asia/Kolkata": "2026-11-23 18:30:00 [12 0]", // the hour from 23:30 on is that of the day before
	} {
		s := b.statistics("days=2&zone=" + zone)
		if zone == "Europe/Berlin" {
			want = "2026-11-22 23:00:00 [0 12]"
		}
		if got := fmt.Sprint(day(s, 0), " ", s.Series[0].Values); got != want || s.Zone != zone || totalOf(s) != 12 {
			t.Errorf("%s: %s, want %s", zone, got, want)
		}
		if all := b.statistics("days=all&zone=" + zone); totalOf(all) != 12 {
			t.Errorf("%s: %d in all", zone, totalOf(all))
		}
	}
	for _, query := range []string{"zone=Mars", "zone=Local", "zone=Europe/Berlin&measure=devices&project=" + project, "zone=Europe/Berlin&days=401"} {
		b.refused(localToken, "GET", statistics+"?"+query, noBody, 400, "bad-parameter")
	}
	r := request(localToken, "GET", statistics+"?days=2&format=csv&zone=Europe/Berlin", noBody)
	if rows, err := io.ReadAll(b.send(r).Body); err != nil || !strings.Contains(string(rows), "2026-11-24T00:00:00+01:00,12") {
		t.Errorf("CSV: %v\n%s", err, rows)
	}

	var zone Zone
	if b.call(localToken, "GET", "/api/v1/server/zone", noBody, ok, &zone); zone.Zone != "UTC" {
		t.Errorf("before it is set: %+v", zone)
	}
	b.refused(localToken, "PUT", "/api/v1/server/zone", jsonBody(`{"zone": "Berlin"}`), 422, "invalid")
	b.call(localToken, "PUT", "/api/v1/server/zone", jsonBody(`{"zone": "Europe/Berlin"}`), ok, nil)
	if b.call(localToken, "GET", "/api/v1/server/zone", noBody, ok, &zone); zone.Zone != "Europe/Berlin" {
		t.Errorf("after: %+v", zone)
	}
}

func TestStatisticsRefused(t *testing.T) {
	b := newBed(t)
	b.imported()
	for _, query := range []string{
		"measure=scans", "grain=week", "days=0", "days=x", "days=7&from=2026-11-01", "from=yesterday", "to=2026-13-01", "from=2026-11-24&to=2026-11-01",
		"measure=devices&item=1001/scan&grain=hour", "measure=devices", "measure=concurrency", "grain=slot&days=36", "grain=slot&days=65535", "accumulated=yes", "format=xml",
	} {
		b.refused(localToken, "GET", statistics+"?"+query, noBody, 400, "bad-parameter")
	}
	b.refused(localToken, "GET", statistics+"?project=2001-9", noBody, 404, "not-found")
	b.refused(localToken, "GET", statistics+"?item=1001/none", noBody, 422, "unknown-item")
	b.refused(localToken, "GET", statistics+"?period=all", noBody, 400, "unknown-parameter")
}

// CSV is what a spreadsheet reads.
func TestStatisticsCSV(t *testing.T) { // [STAT-2]
	b := newBed(t)
	project := b.imported()
	b.scans(project, 5)
	r := request(localToken, "GET", statistics+"?days=2&format=csv", noBody)
	answer := b.send(r)
	rows, err := csv.NewReader(answer.Body).ReadAll()
	if err != nil || answer.Header.Get("Content-Type") != "text/csv; charset=utf-8" {
		t.Fatal(err, answer.Header)
	}
	want := [][]string{{"time", "QR"}, {"2026-11-22T00:00:00Z", "0"}, {"2026-11-23T00:00:00Z", "5"}}
	if fmt.Sprint(rows) != fmt.Sprint(want) {
		t.Errorf("%v, want %v", rows, want)
	}
}

func TestRecords(t *testing.T) { // [STAT-1] [STAT-4]
	b := newBed(t)
	project := b.imported()
	b.scans(project, 5)
	b.denied(project)
	path := "/api/v1/projects/" + project + "/records/"
	for kind, want := range map[string]string{
		"reports": "report 1001/scan 5 QR 0", "authorizations": "authorization 1001/scan 0  0", "denials": "denial 1001/scan 0  106",
	} {
		var list RecordList
		b.call(localToken, "GET", path+kind, noBody, ok, &list)
		if len(list.Records) != 1 {
			t.Errorf("%s: %d records", kind, len(list.Records))
			continue
		}
		rec := list.Records[0]
		if got := fmt.Sprintf("%s %s %d %s %d", rec.Kind, rec.Item, rec.Count, rec.Module, rec.Code); got != want || !rec.Time.Equal(b.Time) || rec.Device == "" || rec.Project != project {
			t.Errorf("%s: %q, want %q: %+v", kind, got, want, rec)
		}
		b.call(localToken, "GET", path+kind+"?day=2026-11-22", noBody, ok, &list)
		if len(list.Records) != 0 {
			t.Errorf("%s of another day: %d", kind, len(list.Records))
		}
	}
	var list RecordList
	b.call(localToken, "GET", path+"reports?item=1001/device-yearly", noBody, ok, &list)
	if len(list.Records) != 0 {
		t.Errorf("of another item: %d", len(list.Records))
	}
	b.refused(localToken, "GET", path+"refunds", noBody, 404, "not-found")
	b.refused(localToken, "GET", path+"reports?limit=2001", noBody, 400, "bad-parameter")

	var history RecordList
	b.call(localToken, "GET", "/api/v1/devices/"+uuidText([16]byte{9})+"/history", noBody, ok, &history)
	if len(history.Records) != 2 {
		t.Errorf("history: %+v", history)
	}
	b.refused(localToken, "GET", "/api/v1/devices/"+uuidText([16]byte{7})+"/history", noBody, 404, "not-found")
	b.refused(localToken, "GET", "/api/v1/devices/"+uuidText([16]byte{9})+"/history?days=37", noBody, 400, "bad-parameter")
}

func TestDeviceSearch(t *testing.T) { // [OPS-1]
	b := newBed(t)
	project := b.imported()
	for i := range 7 {
		b.seated(project, byte(i))
	}
	var list []string
	for after := uint32(0); ; {
		var page DevicePage
		b.call(localToken, "GET", fmt.Sprintf("/api/v1/devices?search=ab00&item=1001/device-yearly&state=held&limit=3&after=%d", after), noBody, ok, &page)
		for _, d := range page.Devices {
			list = append(list, d.UUID.String()[34:])
		}
		if after = page.Next; after == 0 {
			break
		}
	}
	if got := strings.Join(list, " "); got != "00 01 02 03 04 05 06" {
		t.Errorf("found %s", got)
	}
	for query, want := range map[string]int{"search=AB000000-0000-0000-0000-000000000005": 1, "search=AC": 0, "state=blocked": 0, "state=clone": 0, "item=1001/scan": 0, "": 7} {
		var page DevicePage
		b.call(localToken, "GET", "/api/v1/devices?"+query, noBody, ok, &page)
		if len(page.Devices) != want {
			t.Errorf("%s: %d devices, want %d", query, len(page.Devices), want)
		}
	}
	for _, query := range []string{"state=lost", "after=x", "limit=501"} {
		b.refused(localToken, "GET", "/api/v1/devices?"+query, noBody, 400, "bad-parameter")
	}
}

// A raw spreadsheet has the column names and times of the API.
func TestStatisticsAsRawSpreadsheet(t *testing.T) {
	b := newBed(t)
	b.scans(b.imported(), 10)
	r := httptest.NewRequest(http.MethodGet,
		"http://10.0.0.5:48080/api/v1/statistics?days=1&item=1001/scan&format=spreadsheet-raw", nil)
	r.Header.Set("Authorization", "Bearer "+localToken)
	text, err := io.ReadAll(unicode.UTF16(unicode.LittleEndian, unicode.ExpectBOM).NewDecoder().Reader(b.send(r).Body))
	const want = "time\tQR\r\n" + `"=""2026-11-23T00:00:00Z"""` + "\t10\r\n" // the time stays a text
	if err != nil || string(text) != want {
		t.Errorf("got %q, %v; want %q", text, err, want)
	}
}

// A spreadsheet is for people: it has days that a chart can use, and a name that says what is in it.
func TestStatisticsAsSpreadsheet(t *testing.T) {
	b := newBed(t)
	b.scans(b.imported(), 10)
	r := httptest.NewRequest(http.MethodGet, "http://10.0.0.5:48080/api/v1/statistics?days=2&item=1001/scan&format=spreadsheet", nil)
	r.Header.Set("Authorization", "Bearer "+localToken)
	answer := b.send(r)
	text, err := io.ReadAll(unicode.UTF16(unicode.LittleEndian, unicode.ExpectBOM).NewDecoder().Reader(answer.Body))
	if want := "day\tQR\r\n2026-11-22\t0\r\n2026-11-23\t10\r\n"; err != nil || string(text) != want {
		t.Errorf("%q, %v; want %q", text, err, want)
	}
	if name := answer.Header.Get("Content-Disposition"); !strings.Contains(name, "muster-uses-1001-scan-2026-11-22-to-2026-11-23.csv") {
		t.Error(name)
	}
}
