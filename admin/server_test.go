package admin

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"muster/admin/admintest"
	"muster/internal/backups"
	"muster/license"
)

const addresses = "/api/v1/server/addresses"

func TestServerView(t *testing.T) { // [SRV-1] [OPS-1]
	b := newBed(t)
	b.scans(b.imported(), 1)
	var s Server
	b.call(localToken, "GET", "/api/v1/server", noBody, ok, &s)
	want := Server{
		UUID: b.Identity.UUID().String(), Binding: "key", Version: "test", State: "serving", StateText: "devices are served", Ready: true, Started: admintest.Noon,
		DeviceAddress: "[::]:4808", HandshakeKey: "010203" + strings.Repeat("00", 29),
		Clock:     Clock{Time: admintest.Noon},
		Addresses: Addresses{Addresses: []string{"tcp://10.0.0.5:4808"}, Default: true},
		Counts:    &Counts{LicenseFiles: 1, Items: 2, Projects: 1, Devices: 1, Streams: 1},
		Backup:    &backups.Status{Schedule: backups.Schedule{Every: "daily", Keep: 7}},
		Limits:    s.Limits, // see TestAlertOfLimit
	}
	if diff := cmp.Diff(want, s); diff != "" {
		t.Error(diff)
	}
}

// Each node of a cluster may answer with a handshake key of its own: that of its host and port, or
// of its host behind a proxy. [HA-5]
func TestKeyOfCluster(t *testing.T) {
	b := newBed(t)
	id := b.imported()
	one, two := [32]byte{1}, [32]byte{2}
	b.Nodes = []license.Address{
		{Transport: "tcp", HostPort: "one:4808", HandshakeKey: one}, {Transport: "tcp", HostPort: "two:4808", HandshakeKey: two},
		{Transport: "http", HostPort: "one:4880", HandshakeKey: one}, {Transport: "http", HostPort: "two:4880", HandshakeKey: two},
	}
	keys := func() (keys [][32]byte) {
		var k LicenseKey
		b.call(localToken, "GET", projects+"/"+id+"/key", noBody, ok, &k)
		got, err := license.ParseLicenseKey(k.LicenseKey)
		if err != nil {
			t.Fatal(err)
		}
		for _, a := range got.Addresses {
			keys = append(keys, a.HandshakeKey)
		}
		return keys
	}
	if got := keys(); !slices.Equal(got, [][32]byte{one, two, one, two}) {
		t.Errorf("the addresses of the nodes have the keys %x", got)
	}
	b.call(localToken, "PUT", addresses, jsonBody(`{"addresses": ["https://two/devices", "http://one:4880", "https://elsewhere"]}`), ok, nil)
	if got := keys(); !slices.Equal(got, [][32]byte{two, one, b.Identity.HandshakeKey}) {
		t.Errorf("the addresses that were set have the keys %x", got)
	}
}

func TestKey(t *testing.T) { // [PRJ-3] [PRJ-4]
	b := newBed(t)
	id := b.imported()
	var k LicenseKey
	b.call(localToken, "GET", projects+"/"+id+"/key", noBody, ok, &k)
	got, err := license.ParseLicenseKey(k.LicenseKey)
	if err != nil {
		t.Fatal(err)
	}
	password := b.Catalog().Projects[1].Password
	want := license.LicenseKey{ProjectID: id, OrganizationID: "2001", Password: password, Addresses: []license.Address{
		{Transport: "tcp", HostPort: "10.0.0.5:4808", HandshakeKey: b.Identity.HandshakeKey},
	}}
	if diff := cmp.Diff(want, got); diff != "" || len(k.Warnings) != 0 {
		t.Errorf("%s, warnings %q", diff, k.Warnings)
	}
	b.call(localToken, "PUT", addresses, jsonBody(`{"addresses": ["tcp://licenses.example.com:4808", "tcp://[2001:db8::1]:4809"]}`), ok, nil)
	b.call(localToken, "PATCH", projects+"/"+id, jsonBody(`{"password": "hush"}`), ok, nil)
	b.call(localToken, "GET", projects+"/"+id+"/key", noBody, ok, &k)
	if got, err = license.ParseLicenseKey(k.LicenseKey); err != nil {
		t.Fatal(err)
	}
	if got.Password != "hush" || len(got.Addresses) != 2 || got.Addresses[1].HostPort != "[2001:db8::1]:4809" {
		t.Errorf("key %+v", got)
	}
	b.refused(localToken, "GET", projects+"/2001-0/key", noBody, 404, "not-found")
}

// A port that listens on one address has that in the default key, wherever the admin port is. [PRJ-4]
func TestDefaultKeyHasTheListenAddress(t *testing.T) {
	b := newBed(t)
	id := b.imported()
	for _, c := range []struct{ listen, http, want string }{
		{"10.9.0.2:4808", "http://10.9.0.3:4880", "tcp://10.9.0.2:4808 http://10.9.0.3:4880"},
		{"[2001:db8::2]:4808", "http://[::]:4880", "tcp://[2001:db8::2]:4808 http://10.0.0.5:4880"},
		{"0.0.0.0:4808", "", "tcp://10.0.0.5:4808"},
	} {
		b.TCP, b.HTTP = c.listen, c.http
		var k LicenseKey
		b.call(localToken, "GET", projects+"/"+id+"/key", noBody, ok, &k)
		if got := strings.Join(k.Addresses, " "); got != c.want {
			t.Errorf("listen %q, http %q: the key has %s, want %s", c.listen, c.http, got, c.want)
		}
	}
}

// What makes a key useless is said with it. [PRJ-4]
func TestKeyWarnings(t *testing.T) {
	b := newBed(t)
	id := b.imported()
	r := request(localToken, "GET", projects+"/"+id+"/key", noBody)
	for _, c := range []struct {
		name, host, devices, change, warning string
		days                                 int
	}{
		{"loopback name", "localhost:48080", ":4808", "", "own machine only", 0},
		{"loopback address", "[::1]:48080", ":4808", "", "own machine only", 0},
		{"device port", "10.0.0.5:48080", "127.0.0.1:4808", "", "own machine only", 0},
		{"disabled", "10.0.0.5:48080", ":4808", `{"disabled": true}`, "162", 0},
		{"nothing in force", "10.0.0.5:48080", ":4808", `{"disabled": false}`, "no item", 500},
	} {
		t.Run(c.name, func(t *testing.T) {
			b.t = t
			b.TCP, b.Time = c.devices, admintest.Noon.AddDate(0, 0, c.days)
			if c.change != "" {
				b.call(localToken, "PATCH", projects+"/"+id, jsonBody("%s", c.change), ok, nil)
			}
			r.Host = c.host
			var k LicenseKey
			b.answer(r, &k)
			if len(k.Warnings) != 1 || !strings.Contains(k.Warnings[0], c.warning) {
				t.Errorf("warnings %q, want one about %q", k.Warnings, c.warning)
			}
		})
	}
	b.t, b.TCP = t, "127.0.0.1:4808"
	var set Addresses
	b.call(localToken, "PUT", addresses, jsonBody(`{"addresses": ["10.0.0.5"]}`), ok, &set)
	if !strings.Contains(set.Warnings[0], "--listen") {
		t.Errorf("warnings %q, want one about --listen", set.Warnings)
	}
}

// Addresses that were set before there was a cluster lead to one of its nodes alone.
func TestAddressOfOneNode(t *testing.T) {
	b := newBed(t)
	for _, host := range []string{"license-a:4808", "license-b:4808"} {
		b.Nodes = append(b.Nodes, license.Address{Transport: "tcp", HostPort: host, HandshakeKey: b.Identity.HandshakeKey})
	}
	for set, want := range map[string]string{
		`"tcp://license-a:4808"`: "not to tcp://license-b:4808", `"tcp://licenses.example.com:4808"`: "", `"tcp://license-a:4808", "tcp://license-b:4808"`: "", "": "",
	} {
		b.call(localToken, "PUT", addresses, jsonBody(`{"addresses": [%s]}`, set), ok, nil)
		var s Server
		b.call(localToken, "GET", "/api/v1/server", noBody, ok, &s)
		if got := strings.Join(s.Addresses.Warnings, " "); want == "" && got != "" || !strings.Contains(got, want) {
			t.Errorf("%s: %q", set, got)
		}
	}
}

// An address that this server does not serve is named when it is set: license keys lead there from then on. [PRJ-4]
func TestAddressesThatLeadNowhere(t *testing.T) {
	b := newBed(t)
	for _, c := range []struct{ address, http, want string }{
		{"http://10.0.0.5:4808", "", "start the server with --http"},
		{"http://10.0.0.5:4808", "http://[::]:4880", "HTTP has port 4880"},
		{"tcp://10.0.0.5:4880", "http://[::]:4880", "tcp:// and udp:// have port 4808"},
		{"http://10.0.0.5:4880", "http://[::]:4880", ""},
		{"https://10.0.0.5", "http://[::]:4880", ""},
		{"tcp://10.0.0.5:443", "", ""},
	} {
		b.HTTP = c.http
		var a Addresses
		b.call(localToken, "PUT", addresses, jsonBody(`{"addresses": [%q]}`, c.address), ok, &a)
		if got := strings.Join(a.Warnings, "\n"); strings.Contains(got, "leads devices nowhere") != (c.want != "") || !strings.Contains(got, c.want) {
			t.Errorf("%s, HTTP at %q: %q, want %q", c.address, c.http, got, c.want)
		}
	}
}

func TestKeyBeforePort(t *testing.T) {
	b := newBed(t)
	id := b.imported()
	b.TCP = ""
	b.refused(localToken, "GET", projects+"/"+id+"/key", noBody, 503, "not-ready")
	b.call(localToken, "PUT", addresses, jsonBody(`{"addresses": ["tcp://10.0.0.5:4808"]}`), ok, nil)
	b.call(localToken, "GET", projects+"/"+id+"/key", noBody, ok, nil)
}

func TestAddresses(t *testing.T) { // [PRJ-4]
	b := newBed(t)
	b.HTTP = "https://[::]:4880"
	var a Addresses
	b.call(localToken, "PUT", addresses, jsonBody(`{"addresses": ["tcp://a.example:1", "tcp://127.0.0.1:65535"]}`), ok, &a)
	if a.Default || !slices.Equal(a.Addresses, []string{"tcp://a.example:1", "tcp://127.0.0.1:65535"}) || len(a.Warnings) != 3 || !strings.Contains(a.Warnings[1], "served by HTTP too") {
		t.Errorf("addresses %+v", a) // warnings of loopback, of the missing address for pages, and that keys changed [PRJ-3]
	}
	a = Addresses{}
	b.call(localToken, "PUT", addresses, jsonBody(`{"addresses": []}`), ok, &a)
	if !a.Default || !slices.Equal(a.Addresses, []string{"tcp://10.0.0.5:4808", "https://10.0.0.5:4880"}) {
		t.Errorf("back to the default: %+v", a)
	}
	a = Addresses{}
	b.call(localToken, "PUT", addresses, jsonBody(`{"addresses": []}`), ok, &a)
	if len(a.Warnings) != 0 {
		t.Errorf("nothing changed: %q", a.Warnings)
	}
}

func TestAddressesAreCompleted(t *testing.T) {
	b := newBed(t)
	var a Addresses
	b.call(localToken, "PUT", addresses, jsonBody(`{"addresses": ["a.example", "b.example:1", "udp://c.example", "[2001:db8::1]", "https://d.example"]}`), ok, &a)
	if want := []string{"tcp://a.example:4808", "tcp://b.example:1", "udp://c.example:4808", "tcp://[2001:db8::1]:4808", "https://d.example"}; !slices.Equal(a.Addresses, want) {
		t.Errorf("%q, want %q", a.Addresses, want)
	}
}

func TestAddressesRefused(t *testing.T) {
	b := newBed(t)
	b.refused(localToken, "PUT", addresses, jsonBody(`{}`), 422, "invalid")
	for _, address := range []string{
		"", "a b", "udp://a.example:4808", "ftp://a.example", "https://a.example:0", "https://a.example/a b", "tcp://", "tcp://:4808", "tcp://a.example:0",
		"tcp://a.example:65536", "tcp://a.example:port", "tcp://a.example:4808/", "tcp://a b:4808", "tcp://2001:db8::1:4808",
		"tcp://0.0.0.0:4808", "tcp://[::]:4808", "tcp://user@a.example:4808", "tcp://" + strings.Repeat("a", 254) + ":1",
	} {
		b.refused(localToken, "PUT", addresses, jsonBody(`{"addresses": [%q]}`, address), 422, "invalid-address")
	}
	b.refused(localToken, "PUT", addresses, jsonBody(`{"addresses": ["tcp://a:1", "tcp://a:1"]}`), 422, "invalid-address")
	b.refused(localToken, "PUT", addresses, jsonBody(`{"addresses": ["tcp://a:1"%s]}`, strings.Repeat(`, "tcp://b:1"`, 16)), 422, "invalid-address")
}

// Pages reach a server by HTTP, also below a path of a proxy [WEB-1] [PRJ-3].
func TestAddressesOfHTTP(t *testing.T) {
	b := newBed(t)
	b.HTTP = "http://[::]:4880"
	project := b.imported()
	var a Addresses
	b.call(localToken, "PUT", addresses, jsonBody(`{"addresses": ["https://licenses.example.com/dls/", "http://10.0.0.7:4880"]}`), ok, &a)
	if len(a.Warnings) != 1 {
		t.Errorf("warnings %q, want one that keys changed", a.Warnings)
	}
	var key LicenseKey
	b.call(localToken, "GET", "/api/v1/projects/"+project+"/key", noBody, ok, &key)
	parsed, err := license.ParseLicenseKey(key.LicenseKey)
	if err != nil || fmt.Sprint(parsed.Addresses[0], parsed.Addresses[1]) != "https://licenses.example.com:443/dls http://10.0.0.7:4880" {
		t.Errorf("the key has %v, %v", parsed.Addresses, err)
	}
	b.call(localToken, "PUT", addresses, jsonBody(`{"addresses": ["http://licenses.example.com"]}`), ok, &a)
	if !strings.Contains(strings.Join(a.Warnings, " "), "not protected by TLS") {
		t.Errorf("http on the internet: %q", a.Warnings)
	}
}

func TestVendorKeys(t *testing.T) { // [FILE-5]
	b := newBed(t)
	other := newBed(t).Vendor
	public, err := other.Public().MarshalText()
	if err != nil {
		t.Fatal(err)
	}
	var added AddedVendorKey
	b.call(localToken, "POST", "/api/v1/vendor-keys", text(public), created, &added)
	if !added.Added || added.ID != other.ID || added.Source != "added" {
		t.Errorf("added %+v", added)
	}
	b.call(localToken, "POST", "/api/v1/vendor-keys", text(public), ok, &added)
	if added.Added {
		t.Errorf("added twice: %+v", added)
	}
	var list VendorKeyList
	b.call(localToken, "GET", "/api/v1/vendor-keys", noBody, ok, &list)
	sources := map[string]string{}
	for _, k := range list.VendorKeys {
		sources[k.ID] = k.Source
	}
	if diff := cmp.Diff(map[string]string{other.ID: "added", b.Vendor.ID: "configured"}, sources); diff != "" {
		t.Error(diff)
	}
	b.Vendor = other
	b.imported() // what the new key signed is believed
	key := "/api/v1/vendor-keys/" + other.ID
	b.refused(localToken, "DELETE", key, noBody, 409, "conflict") // the license rests on it
	b.refused(localToken, "DELETE", key+"?suspend=1", noBody, 400, "bad-parameter")
	b.call(localToken, "DELETE", key+"?suspend=true", noBody, gone, nil)
	b.refused(localToken, "DELETE", key+"?suspend=true", noBody, 404, "not-found")
	b.refused(localToken, "POST", "/api/v1/license-files", text(b.licenseText("7009", "2001")), 422, "unknown-key")
	b.call(localToken, "POST", "/api/v1/vendor-keys", text(public), created, &added)
	renamed := bytes.Replace(public, []byte("Vendor: "), []byte("Vendor: The "), 1)
	b.refused(localToken, "POST", "/api/v1/vendor-keys", text(renamed), 422, "bad-value") // trusted already, under another name
	b.refused(localToken, "POST", "/api/v1/vendor-keys", text([]byte("no key")), 422, "syntax")
	b.refused(localToken, "POST", "/api/v1/vendor-keys", jsonBody(`{}`), 415, "unsupported-media-type")
}
