package api

import (
	"slices"
	"strings"
	"testing"

	"muster/activation/outbox"
)

// Paid device licenses have their own limit, and a buyer reads nothing that is meant for the staff. [VEND-5]
func TestLaunchDay(t *testing.T) {
	b := newBed(t)
	b.call("PUT", "signer/limit", SignerLimit{1}, 200, nil)
	b.call("PUT", "templates/trial", `{"trial": true, "days": 10, "devices": true,
		"items": [{"ItemId": "a", "Product": "DBR", "ChargeWay": "device-monthly", "Quota": 1}]}`, 200, nil)
	var trial, next Entitlement
	for _, e := range []*Entitlement{&trial, &next} {
		b.call("POST", "entitlements", `{"customer": {"name": "Li"}, "template": "trial"}`, 201, e)
	}
	device := NewDeviceLicense{Code: deviceCode(1)}
	b.licensed(&trial, device)
	b.notLicensed(&next, device, "signer-stopped", "try again later")

	for range 20 {
		paid := b.sold("200001", `, "devices": true`)
		b.licensed(&paid, device)
	}
	late := b.sold("200001", `, "devices": true`)
	path := late.License + "/device-licenses"
	said := b.refused(b.customers, late.Code, "POST", "licenses/"+path, device, "signer-stopped")
	toStaff := b.refused(b.staff, localToken, "POST", "entitlements/"+path, device, "signer-stopped")
	if strings.Contains(said, "owner") || !strings.Contains(toStaff, "owner") {
		t.Errorf("the buyer reads %q, and the staff %q", said, toStaff)
	}
	var list MessageList
	b.call("GET", "messages", nil, 200, &list)
	alarms := slices.DeleteFunc(list.Messages, func(m outbox.Message) bool { return m.Type != outbox.Stopped })
	if len(alarms) != 2 {
		t.Errorf("%d messages say that the signer has stopped, want one for each limit", len(alarms))
	}
	b.call("PUT", "signer/limit", SignerLimit{1}, 200, nil)
	b.licensed(&late, device)
}
