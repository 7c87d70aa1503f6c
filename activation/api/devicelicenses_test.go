package api

import (
	"strings"
	"testing"
	"time"

	"muster/activation/signer"
	"muster/activation/store"
	"muster/license"
)

func deviceCode(n byte) string {
	return license.DeviceCode{Client: license.UUID{n}, Machine: 0x0101_0101_0101_0101 * uint64(n)}.String()
}

// licensed has a customer get a device license.
func (b *bed) licensed(e *Entitlement, in NewDeviceLicense) (l DeviceLicense) {
	b.t.Helper()
	b.callAs(b.customers, e.Code, "POST", "licenses/"+e.License+"/device-licenses", in, 200, &l)
	return l
}

func (b *bed) notLicensed(e *Entitlement, in NewDeviceLicense, kind, says string) {
	b.t.Helper()
	if text := b.refused(b.customers, e.Code, "POST", "licenses/"+e.License+"/device-licenses", in, kind); !strings.Contains(text, says) {
		b.t.Errorf("%+v: %q lacks %q", in, text, says)
	}
}

// grantOf verifies a device license as its machine does.
func (b *bed) grantOf(l DeviceLicense) (g *license.Grant) {
	b.t.Helper()
	err := b.Store.Read(b.t.Context(), func(tx *store.Tx) error {
		ring, err := signer.Ring(tx)
		if err != nil {
			return err
		}
		text, err := license.ParseDeviceLicense(l.Text)
		if err != nil {
			return err
		}
		proof, err := license.ParseProof(text.Proof)
		if err == nil {
			g, err = proof.Verify(text.Grant, l.Device, &license.Wanted{Product: "DBR"}, ring)
		}
		return err
	})
	if err != nil {
		b.t.Fatal(err)
	}
	return g
}

func TestDeviceLicensesAndMoves(t *testing.T) { // [ALONE-2] [ALONE-3] [ALONE-4]
	b := newBed(t)
	e := b.sold("200001", `, "devices": true`)
	b.call("PATCH", "entitlements/"+e.License, `{"terms": {"Quota": 2}, "reason": "two tills"}`, 200, nil)
	first := b.licensed(&e, NewDeviceLicense{Code: deviceCode(1), Label: "Till 1"})
	if g := b.grantOf(first); g.Machine != 0x0101_0101_0101_0101 || g.Flags&license.GrantDeviceLicense == 0 || g.LicenseID != e.License {
		t.Errorf("the grant is %+v", g)
	}
	b.now = b.now.Add(time.Hour)
	first.IssuedBefore = true
	if again := b.licensed(&e, NewDeviceLicense{Code: deviceCode(1)}); again != first {
		t.Errorf("the same machine got %+v, and then %+v", first, again)
	}
	b.licensed(&e, NewDeviceLicense{Code: deviceCode(2)})
	b.notLicensed(&e, NewDeviceLicense{Code: deviceCode(3)}, "invalid", "all 2 seats")
	b.notLicensed(&e, NewDeviceLicense{Code: deviceCode(3), Replaces: 1}, "invalid", "why the license moves")
	b.notLicensed(&e, NewDeviceLicense{Code: deviceCode(3), Replaces: 9, Reason: "new hardware"}, "invalid", "holds no seat")
	b.licensed(&e, NewDeviceLicense{Code: deviceCode(3), Replaces: 1, Reason: "new hardware"})
	b.notLicensed(&e, NewDeviceLicense{Code: deviceCode(1)}, "invalid", "all 2 seats")
	b.notLicensed(&e, NewDeviceLicense{Code: deviceCode(4), Replaces: 2, Reason: "new hardware"}, "invalid", "none is left")

	var list DeviceLicenseList
	b.call("GET", "entitlements/"+e.License+"/device-licenses?limit=2&code="+deviceCode(3), nil, 200, &list)
	if len(list.Licenses) != 2 || list.Next != 2 || list.Licenses[0].Replaces != 1 || list.Licenses[0].Text != "" || list.Items[0].Left != 0 || !list.Items[0].Holds {
		t.Errorf("the list is %+v", list)
	}
	b.call("PATCH", "entitlements/"+e.License, `{"terms": {"Values": "MaxCores=16"}, "reason": "an upgrade"}`, 200, nil)
	renewed := b.licensed(&e, NewDeviceLicense{Code: deviceCode(2)})
	if cores, _ := b.grantOf(renewed).Values.Lookup("MaxCores"); renewed.Serial != 4 || cores != "16" {
		t.Errorf("after a change of the terms: %+v with %q", renewed, cores)
	}
	if again := b.licensed(&e, NewDeviceLicense{Code: deviceCode(2), Reissue: true}); again.Serial != 5 || again.IssuedBefore {
		t.Errorf("reissued while all seats are taken: %+v", again)
	}
}

// A quota is handed out by a server or by device licenses, never by both. [ALONE-4]
func TestServersOrDevices(t *testing.T) {
	b := newBed(t)
	servers, devices := b.sold("200001", ""), b.sold("200002", `, "devices": true`)
	b.notLicensed(&servers, NewDeviceLicense{Code: deviceCode(1)}, "conflict", "is for a license server")
	b.refused(b.customers, devices.Code, "POST", "licenses/"+devices.License+"/activation", `{"servers": "`+one+`"}`, "conflict")

	b.call("PATCH", "entitlements/"+servers.License, `{"devices": true, "reason": "no server"}`, 200, nil)
	b.licensed(&servers, NewDeviceLicense{Code: deviceCode(1)})
	b.refused(b.staff, localToken, "PATCH", "entitlements/"+servers.License, `{"devices": false, "reason": "a server"}`, "conflict")

	b.call("POST", "entitlements/"+servers.License+"/state", NewState{State: Revoked, Reason: "not paid"}, 200, nil)
	b.notLicensed(&servers, NewDeviceLicense{Code: deviceCode(2)}, "conflict", "is revoked")
}

func TestDeviceEntitlementInATable(t *testing.T) {
	b := newBed(t)
	e := b.sold("200001", `, "devices": true`)
	export := request("GET", "entitlements?format=csv", nil)
	export.Header.Set("Authorization", "Bearer "+localToken)
	table := strings.Replace(b.send(b.staff, export).Body.String(), e.License, "copy", 1)
	b.importOnce(table, func() {})
	if b.call("GET", "entitlements/copy", nil, 200, &e); e.License != "copy" || !e.Devices {
		t.Errorf("%s came back as %+v", table, e)
	}
}

func TestDamagedDeviceLicensesAreFound(t *testing.T) {
	for damage, want := range map[string]string{
		"SELECT 1": "",
		"UPDATE device_license_texts SET text = (SELECT text FROM device_license_texts WHERE id = 1)": "device license 2 of",
		"DELETE FROM device_license_texts WHERE id = 1; DELETE FROM device_licenses WHERE id = 1":     "is missing",
	} {
		b := newBed(t)
		e := b.sold("200001", `, "devices": true`)
		b.licensed(&e, NewDeviceLicense{Code: deviceCode(1)})
		b.licensed(&e, NewDeviceLicense{Code: deviceCode(2)})
		if err := b.Store.Write(t.Context(), func(tx *store.Tx) error { return tx.Run(damage) }); err != nil {
			t.Fatal(err)
		}
		if err := b.Store.Read(t.Context(), CheckFiles); (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v", damage, err)
		}
	}
}

// One customer can't use up the signatures of all. [VEND-5]
func TestDeviceLicensesOfAnHour(t *testing.T) {
	b := newBed(t)
	e := b.sold("200001", `, "devices": true`)
	b.call("PUT", "signer/limit", SignerLimit{Hourly: 12}, 200, nil)
	for n := range byte(3) {
		b.licensed(&e, NewDeviceLicense{Code: deviceCode(n + 1)})
	}
	b.notLicensed(&e, NewDeviceLicense{Code: deviceCode(4)}, "too-many", "3 device licenses within an hour")
	b.call("POST", "entitlements/"+e.License+"/device-licenses", NewDeviceLicense{Code: deviceCode(4)}, 200, nil)
	b.now = b.now.Add(time.Hour)
	b.licensed(&e, NewDeviceLicense{Code: deviceCode(5)})
}

func TestDeviceLicenseAheadAndLonger(t *testing.T) { // [ALONE-4] [PER-1]
	b := newBed(t) // on December 17
	e := b.sold("200001", `, "devices": true,
		"items": [{"ItemId": "monthly", "Product": "DBR", "ChargeWay": "scan", "Quota": 100, "Every": "month"}]`)
	b.licensed(&e, NewDeviceLicense{Code: deviceCode(1), Item: "readers", LastDay: "2027-01-31"})
	ahead := b.licensed(&e, NewDeviceLicense{Code: deviceCode(1), Item: "monthly", Uses: 7, LastDay: "2027-01-31"})
	if g := b.grantOf(ahead); g.Issued != b.now.Unix() || license.DayBefore(g.ActiveUntil) != "2027-01-31" {
		t.Errorf("the grant lasts from %d to %d, want from now to the end of January", g.Issued, g.ActiveUntil)
	}
	var list DeviceLicenseList
	b.call("GET", "entitlements/"+e.License+"/device-licenses?code="+deviceCode(1), "", 200, &list)
	if m := list.Items[1]; m.Left-m.LeftNext != 7 || !strings.Contains(m.Allows, "13 quotas in all") {
		t.Errorf("%+v, want 7 uses taken from the next of 13 quotas", m)
	}
	if day := list.Items[0].EarlyLastDay; day != "2027-01-31" {
		t.Errorf("the form offers the last day %q, want that of the machine's license", day)
	}
	if l := b.licensed(&e, NewDeviceLicense{Code: deviceCode(1), Item: "readers"}); l.LastDay != "2027-12-23 UTC" {
		t.Errorf("without a last day, it lasts until %s, want the end of the grace", l.LastDay)
	}
	var preview Amended
	b.call("PATCH", "entitlements/"+e.License, `{"terms": {"UpdatesUntil": "2027-01-31", "Undated": "allowed"}, "preview": true}`, 200, &preview)
	if len(preview.Losses) != 2 {
		t.Errorf("the losses are %q, want the updates of both items", preview.Losses)
	}
}
