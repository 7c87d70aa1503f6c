package sale

import (
	"fmt"
	"testing"

	"muster/activation/store"
)

// offer lets visitors start so many trials a day.
func (s *shop) offer(daily int) TrialOffer {
	s.t.Helper()
	do(s, s.PutTemplate, article("trial", fmt.Sprintf(`"dailyTrials": %d, %s`, daily, testArticles["trial"])))
	return get(s, func(tx *store.Tx) (TrialOffer, error) { return TrialOfferOf(tx, "trial") })
}

func (s *shop) startTrial(address string) Entitlement {
	s.t.Helper()
	offer := s.offer(100)
	return s.deliver(get(s, func(tx *store.Tx) (Entitlement, error) { return s.StartTrial(tx, offer, address) }))
}

// [SALE-6]
func TestTrialIsOfferedOnlyOnRequestAndWithAMailServer(t *testing.T) {
	s := newShop(t)
	find := func(tx *store.Tx, _ struct{}) (TrialOffer, error) { return TrialOfferOf(tx, "trial") }
	refuse(s, find, "", "is not offered")
	s.want("the days of the offer", s.offer(5).Days, 30)

	s.setMailServer(nil)
	refuse(s, find, "", "is not offered")
	offered := article("trial", `"dailyTrials": 5, `+testArticles["trial"])
	s.want("the warnings", spaced(do(s, s.PutTemplate, offered).Warnings),
		"[visitors can't start this trial until you set a mail server]")
	refuse(s, s.PutTemplate, offered+`, "dailyTrials": 1001`, "expected 0 to 1000")
	refuse(s, s.PutTemplate, offered+`, "hosted": false`, "only a hosted trial")
	refuse(s, s.PutTemplate, offered+`, "movesMax": 1`, "without moves")
}

// [SALE-6]
func TestMailboxGetsOneTrial(t *testing.T) {
	s := newShop(t)
	trial, offer := s.startTrial("maria@example.org"), s.offer(100)
	earlier := func(tx *store.Tx, in struct{ Address string }) (*Entitlement, error) {
		return s.EarlierTrial(tx, offer, in.Address)
	}
	s.want("the same address gets its code again", do(s, earlier, `"address": "Maria@example.org"`).Code, trial.Code)
	refuse(s, earlier, `"address": "maria+2@example.org"`, "has had its trial")
	s.want("another mailbox has had one", do(s, earlier, `"address": "eve@example.org"`) != nil, false)
}

// [SALE-5] [SALE-6]
func TestPurchaseContinuesTheTrialOfItsAddress(t *testing.T) {
	s := newShop(t)
	trial := s.startTrial("maria@example.org")
	e := s.sell(`"template": "forever"`)
	s.want("license and code", spaced(e.License, e.Code), spaced(trial.License, trial.Code))
	s.want("the customer", spaced(e.Organization, e.Customer), spaced(trial.Organization, "Maria"))
	s.want("the host's file", termsOf(s.hostFile(e).Items, "Quota", "Revoked"), "app-2 1, app 5 true")
	s.want("a second purchase continues it too", s.sell(`"template": "forever"`).License == trial.License, false)
}

// [ACT-4]
func TestSalesThatLeaveATrialAlone(t *testing.T) {
	s := newShop(t)
	do(s, s.PutProduct, `"code": "OCR"`)
	trial := s.startTrial("maria@example.org")
	for _, order := range []string{
		`"hosted": false`, `"draft": true`, `"template": "trial"`, `"license": "L1"`, `"firstDay": "2027-02-01"`,
		`"terms": {"Product": "OCR"}`, `"customer": {"contacts": ["maria+2@example.org"]}`,
	} {
		s.want("continued by "+order, s.sell(`"template": "monthly", `+order).License == trial.License, false)
	}
	s.setState(trial, "suspended")
	s.want("continued while it is suspended", s.sell(`"template": "monthly"`).License == trial.License, false)
}

// [ACT-4]
func TestOrderGivesNoNameToACustomerWhoHasBought(t *testing.T) {
	s := newShop(t)
	nameless := s.sellTo(`"contacts": ["maria@example.org"]`)
	s.want("the same customer", s.sell(`"template": "monthly"`).Organization == nameless.Organization, false)
}

// [SALE-1]
func TestOnlyTheLostPurchaseContinuesATrialAfterARestore(t *testing.T) {
	s := newShop(t)
	trial := s.startTrial("maria@example.org")
	const purchase = `"order": "1", "template": "monthly"`
	s.loseToRestore(func() Entitlement { return s.sell(purchase) })
	s.want("continued by another order", s.sell(`"order": "2", "template": "monthly"`).License == trial.License, false)
	s.want("the lost purchase", s.sell(purchase).License, trial.License)
}
