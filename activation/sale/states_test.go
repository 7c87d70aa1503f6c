package sale

import "testing"

func TestRefusedChangesOfState(t *testing.T) {
	s := newShop(t)
	e := s.sell(`"template": "monthly"`)
	refuse(s, s.settingState(e), `"state": "draft"`, "it can become suspended, revoked or ended")
	s.setState(e, "ended")
	refuse(s, s.settingState(e), `"state": "active"`, "extend it with a later last day instead")
	s.setState(e, "revoked")
	refuse(s, s.settingState(e), `"state": "suspended"`, "it can become active")
}

func TestReinstatedLicenseKeepsAnItemThatWasRevokedBefore(t *testing.T) {
	s := newShop(t)
	e := s.amend(s.sell(`"template": "bundle"`), `"items": [{"ItemId": "ocr", "Revoked": "true"}]`)
	s.want("revoked", termsOf(s.setState(e, "revoked").Items, "Revoked"), "ocr true, app true")
	s.want("active again", termsOf(s.setState(e, "active").Items, "Revoked"), "ocr true, app")
}

func TestEndedLicenseGetsItsGraceBackWithARenewal(t *testing.T) {
	s := newShop(t)
	standing := func(e Entitlement) string { return spaced(e.State, termsOf(e.Items, "Expiry", "Grace")) }
	e := s.sell(`"template": "monthly", "terms": {"Grace": "3d"}`)
	s.want("ended by the staff", standing(s.setState(e, "ended")), "ended app 2026-12-31 0s")
	s.want("a note", standing(s.amend(e, `"note": "called"`)), "ended app 2026-12-31 0s")
	s.want("a renewal", standing(s.amend(e, `"months": 1`)), "active app 2027-01-31 3d")

	s.amend(e, `"terms": {"Grace": "0s"}`)
	s.pass(40)
	s.want("a later lapse restores nothing", standing(s.amend(e, `"months": 1`)), "active app 2027-03-08 0s")
}

// Both items have ended by the time of the renewal, but only one had when the staff ended the license.
func TestRenewalAfterAnEarlyEndLeavesOnlyItemsThatWereOver(t *testing.T) {
	s := newShop(t)
	item := func(id, expiry string) string {
		return `{"ItemId": "` + id + `", "Product": "DBR", "ChargeWay": "scan", "Quota": 1, "Expiry": "` + expiry + `"}`
	}
	e := s.sell(`"firstDay": "2026-01-01", "items": [` +
		item("over", "2026-06-30") + "," + item("in-grace", "2026-12-28") + "," + item("running", "2027-06-30") + "]")
	s.setState(e, "ended")
	s.pass(10)
	s.want("the last days", lastDays(s.amend(e, `"months": 1`)),
		"over 2026-06-30, in-grace 2027-01-28, running 2027-01-31")
}

// [HOST-6]
func TestProgramLearnsWhyItIsNotServed(t *testing.T) {
	for want, change := range map[string]func(*Record){
		"":                                       func(*Record) {},
		"was refunded or canceled; ask Acme":     func(e *Record) { e.State = Revoked },
		"is suspended; ask Acme":                 func(e *Record) { e.State = Suspended },
		"ended on 1970-01-10; renew it with":     func(e *Record) { e.State = Ended },
		"pay the open invoice":                   func(e *Record) { e.GraceEnd, e.Recurring = day, true },
		"it was a trial; buy a license":          func(e *Record) { e.GraceEnd, e.Trial = day, "first" },
		"get a device license":                   func(e *Record) { e.Hosting, e.Devices = nil, true },
		"your organization's own license server": func(e *Record) { e.Hosting.Moved = true },
	} {
		e := &Record{State: Active, Expires: 10 * day, GraceEnd: 10 * day, Hosting: &HostState{}}
		change(e)
		wantRefusal(t, "the program", e.CheckServed("Acme", day), want)
	}
}
