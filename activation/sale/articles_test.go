package sale

import "testing"

// [SALE-5]
func TestScansOfATrialDoNotCountAgainstThePurchase(t *testing.T) {
	s := newShop(t)
	const scans = `"items": [{"ChargeWay": "scan", "Quota": 100`
	do(s, s.PutTemplate, article("try-scans", `"trial": true, "days": 14, `+scans))
	do(s, s.PutTemplate, article("scans", `"months": 12, `+scans))
	do(s, s.PutTemplate, article("more-scans", `"months": 12, "items": [{"ChargeWay": "scan", "Quota": 1000`))

	e := s.activate(s.sell(`"template": "try-scans", "hosted": false`), serverA)
	s.amend(e, `"template": "scans"`)
	s.want("the purchase counts under a new id", termsOfFile(s.file(e), "Quota", "Revoked"), "app-2 100, app 100 true")
	s.amend(e, `"template": "more-scans"`)
	s.want("an upgrade keeps that count", termsOfFile(s.file(e), "Quota", "Revoked"), "app-2 1000, app 100 true")
}

// [SALE-5]
func TestScansOfATrialDoNotReturnAfterAnArticleWithSeats(t *testing.T) {
	s := newShop(t)
	const scans = `"items": [{"ChargeWay": "scan", "Quota": 100`
	do(s, s.PutTemplate, article("try-scans", `"trial": true, "days": 14, `+scans))
	do(s, s.PutTemplate, article("scans", `"months": 12, `+scans))

	e := s.activate(s.sell(`"template": "try-scans", "hosted": false`), serverA)
	s.amend(e, `"template": "monthly"`)
	s.amend(e, `"template": "scans"`)
	s.want("the purchase counts under a new id", termsOfFile(s.file(e), "Revoked"), "app-3, app-2 true, app true")
	s.amend(e, `"template": "monthly"`)
	s.amend(e, `"template": "scans"`)
	s.want("a return keeps that count", termsOfFile(s.file(e), "Revoked"), "app-3, app-2 true, app true")
}

// [SALE-5]
func TestReturnToAFormerArticleContinuesItsItem(t *testing.T) {
	s := newShop(t)
	e := s.amend(s.sell(`"template": "monthly"`), `"template": "forever"`)
	s.want("the item of another charge way", termsOf(e.Items), "app-2")
	s.want("the item after the return", termsOf(s.amend(e, `"template": "monthly"`).Items), "app")
}

func TestUpgradeOfAPerpetualLicenseKeepsItsUpdates(t *testing.T) {
	s := newShop(t)
	do(s, s.PutTemplate, article("forever-pro", testArticles["forever"]+`, "Modules": "Pro"`))
	e := s.amend(s.sell(`"template": "forever", "firstDay": "2026-03-01"`), `"template": "forever-pro"`)
	s.want("the license", termsOf(e.Items, "Modules", "UpdatesUntil"), "app Pro 2027-02-28")
}

// [FILE-4]
func TestTrialIsExtendedOnlyOnce(t *testing.T) {
	s := newShop(t)
	do(s, s.PutTemplate, article("trial-pro", testArticles["trial"]+`, "Modules": "Pro"`))
	e := s.sell(`"template": "trial", "firstDay": "2026-12-31"`)
	refuse(s, s.amending(e), `"months": 1`, "to keep the code, change its template")
	s.amend(e, `"extendTrial": true`)
	e = s.amend(e, `"template": "trial-pro"`)
	s.want("as another trial", spaced(e.Trial, e.LastDay), "extended 2027-02-13")
	refuse(s, s.amending(e), `"extendTrial": true`, "is used; issue a full license; to keep the code")
}

// [ALONE-4]
func TestArticleMustGoOnCountingDeviceLicenses(t *testing.T) {
	s := newShop(t)
	sell := func(article string) Entitlement { return s.sell(`"devices": true, "template": "` + article + `"`) }
	refuse(s, s.amending(s.issueDeviceLicense(sell("monthly"))), `"template": "forever"`, "would not count")
	s.want("an unused license", s.amend(sell("monthly"), `"template": "forever"`).Template, "forever")
	s.want("a trial", s.amend(s.issueDeviceLicense(sell("trial")), `"template": "forever"`).Template, "forever")
}

func TestDependencyFollowsAnItemThatKeepsItsFormerID(t *testing.T) {
	s := newShop(t)
	do(s, s.PutTemplate, `"name": "suite", "months": 1, "items": [
		{"ItemId": "base", "Product": "DBR", "ChargeWay": "device-monthly", "Quota": 1},
		{"ItemId": "ocr", "Product": "DBR", "ChargeWay": "page", "Quota": 9, "DependsOn": "base"}]`)
	e := s.amend(s.sell(`"template": "monthly"`), `"template": "suite"`)
	s.want("the items and what they need", termsOf(e.Items, "DependsOn"), "app, ocr app")
}

func TestNewItemDoesNotGetTheIDOfAFormerOne(t *testing.T) {
	s := newShop(t)
	const both = `"items": [{"ItemId": "seats", "Product": "DBR", "ChargeWay": "device-monthly", "Quota": 1},
		{"ChargeWay": "scan", "Quota": 100`
	do(s, s.PutTemplate, article("try-both", `"trial": true, "days": 14, `+both))
	do(s, s.PutTemplate, article("both", `"months": 12, `+both))
	do(s, s.PutTemplate, article("pages", `"months": 12, "items": [{"ChargeWay": "page", "Quota": 100`))

	e := s.activate(s.sell(`"template": "try-both", "hosted": false`), serverA)
	s.want("the purchase", termsOf(s.amend(e, `"template": "both"`).Items), "seats, app-4")
	s.want("the item for pages", termsOf(s.amend(e, `"template": "pages"`).Items), "app-5")
}
