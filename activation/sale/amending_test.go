package sale

import (
	"strings"
	"testing"
)

const ownServers = `"template": "monthly", "hosted": false`

func TestRefusedAmendments(t *testing.T) {
	s := newShop(t)
	e := s.activate(s.sell(ownServers+`, "serversMax": 2`), serverA, serverB)
	for change, words := range map[string]string{
		`"serversMax": 1`:             "move it to fewer servers first",
		`"serversMax": 6`:             "1 to 5 servers",
		`"movesMax": -1`:              "expected 0 to 1000",
		`"supportEnd": "soon"`:        "supportEnd",
		`"devices": true`:             "can't change between servers and single devices",
		`"hosted": true`:              "move it between your host and the customer's server",
		`"overwriteHost": true`:       "is on no host",
		`"canceled": true`:            "is not recurring",
		`"terms": {"Product": "OCR"}`: "there is no product",

		`"reason": "` + strings.Repeat("x", NoteMax+1) + `"`: "at most 4000 bytes",
	} {
		refuse(s, s.amending(e), change, words)
	}
}

func TestAmendmentChangesOnlyWhatItNames(t *testing.T) {
	s := newShop(t)
	e := s.sell(ownServers + `, "order": "1", "note": "new", "supportEnd": "2027-06-30"`)
	for _, c := range []struct{ change, want string }{
		{``, "1 0 1 new 2027-06-30"},
		{`"serversMax": 3, "movesMax": 4`, "3 4 1 new 2027-06-30"},
		{`"order": "2", "note": "called"`, "3 4 2 called 2027-06-30"},
		{`"supportEnd": "2028-06-30"`, "3 4 2 called 2028-06-30"},
		{`"supportEnd": ""`, "3 4 2 called"},
	} {
		e = s.amend(e, c.change)
		s.want("after "+c.change, spaced(e.ServersMax, e.MovesMax, e.Order, e.Note, e.SupportEnd), c.want)
	}
}

// [SALE-1]
func TestAnotherOrderNumberForgetsTheFactsOfTheFormerOne(t *testing.T) {
	s := newShop(t)
	e := s.amend(s.pay("12-20", "basic", "2027-01-20"), `"order": "2"`)
	s.want("the line", e.Line, "")
	taken := do(s, s.TakeFacts, facts(2, "12-01", `"template": "basic", "state": "paid", "paidUntil": "2027-03-01"`))
	s.want("older facts of the new order", spaced(taken.Outcome, taken.Entitlement.License), "changed "+e.License)
}

// [FILE-3]
func TestNewTermsReachServersAsTheNextFile(t *testing.T) {
	s := newShop(t)
	e := s.sell(ownServers)
	s.want("a file before the activation", do(s, s.amending(e), `"articles": 2`).File != nil, false)
	s.activate(e, serverA)
	s.want("a file for a note", do(s, s.amending(e), `"note": "called"`).File != nil, false)
	s.amend(e, `"articles": 3`)
	f := s.file(e)
	s.want("the file", spaced(f.Revision, f.ServerUUIDs, termsOfFile(f, "Quota")), spaced(2, servers{serverA}, "app 3"))
	s.want("mails", s.mails(e), "entitlement.created maria, license.issued maria")
}

func TestNewTermsReachDevicesAsTheNextRevision(t *testing.T) {
	s := newShop(t)
	e := s.issueDeviceLicense(s.sell(`"template": "monthly", "devices": true`))
	s.want("the revision", s.amend(e, `"articles": 3`).Revision, uint32(2))
	s.want("mails", s.mails(e), "entitlement.created maria, license.issued maria")
}

// [HOST-3]
func TestHostGetsOnlyChangesThatConcernIt(t *testing.T) {
	s := newShop(t)
	e := s.sell(`"template": "monthly"`)
	for change, want := range map[string]bool{
		`"note": "called"`: false, `"articles": 2`: true, `"order": "7"`: true, `"overwriteHost": true`: true,
	} {
		s.amend(s.deliver(e), change)
		s.want("a delivery after "+change, s.hostLacksChange(e), want)
	}
	s.setState(s.deliver(e), "suspended")
	s.want("a delivery after a suspension", s.hostLacksChange(e), true)
}

func TestPreviewNamesLossesAndChangesNothing(t *testing.T) {
	s := newShop(t)
	e := s.sell(`"template": "monthly", "articles": 5`)
	preview := do(s, s.amending(e), `"articles": 2, "preview": true`)
	s.want("the losses", spaced(preview.Losses), "[item app: the quota falls from 5 to 2]")
	s.want("the stored license", termsOf(s.record(e).Items, "Quota"), "app 5")
}

func TestLicenseOutlivesAModuleOfItsProduct(t *testing.T) {
	s := newShop(t)
	e := s.sell(`"template": "pro"`)
	do(s, s.PutProduct, `"code": "DBR", "modules": ["Basic"]`)
	s.want("a renewal", s.amend(e, `"months": 1`).LastDay, "2027-02-28")
	refuse(s, s.amending(e), `"terms": {"Modules": "Pro"}`, `has no module "Pro"`)
}

func TestRenewalStartsTheRemindersAgain(t *testing.T) {
	s := newShop(t)
	e := s.sell(`"template": "monthly", "lastDay": "2026-12-31"`)
	s.amend(e, `"lastDay": "2027-01-10"`)
	s.pass(10)
	s.want("mails", s.mails(e),
		"entitlement.created maria, license.issued maria, license.expiring maria, license.expiring maria")
}
