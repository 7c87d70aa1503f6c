package sale

import (
	"errors"
	"strings"
	"testing"

	"muster/activation/store"
)

// noteRefused makes a request that fails, and notes that as the API does.
func noteRefused[In, Out any](
	s *shop, take func(*store.Tx, In) (Out, error), note func(*store.Tx, In, error) error, members string,
) {
	s.t.Helper()
	_, refusal := try(s, take, members)
	if refusal == nil {
		s.t.Fatalf("%s: got no refusal, want one", members)
	}
	do(s, func(tx *store.Tx, in In) (any, error) { return nil, note(tx, in, refusal) }, members)
}

// retry tries all refused facts again.
func (s *shop) retry() error {
	return s.Store.Write(s.t.Context(), func(tx *store.Tx) error {
		ids, err := RefusedFacts(tx, 0, 100)
		for _, id := range ids {
			err = errors.Join(err, s.RetryFacts(tx, id))
		}
		return err
	})
}

const paidGold = `"template": "gold", "state": "paid", "paidUntil": "2027-01-31"`

// [SALE-9]
func TestNewestRefusedFactsAreTriedAgain(t *testing.T) {
	s := newShop(t)
	for _, members := range []string{
		facts(1, "12-02", paidGold+`, "articles": 3`), facts(1, "12-01", paidGold), facts(2, "12-01", `"order": ""`),
	} {
		noteRefused(s, s.TakeFacts, s.NoteRefusedFacts, members)
	}
	s.want("the list", s.undeliveredNames(), "order 1")
	do(s, s.PutTemplate, article("gold", testArticles["basic"]))
	s.must(s.retry())
	s.want("the list once the template exists", s.undeliveredNames(), "")
	s.want("the templates sold", s.column("SELECT doc ->> '$.articles' FROM entitlements"), "3")
}

// [ACT-4]
func TestRetrySellsNothingBesideACorrectedArticle(t *testing.T) {
	s := newShop(t)
	noteRefused(s, s.TakeFacts, s.NoteRefusedFacts, facts(1, "12-01", paidGold+`, "line": ""`))
	do(s, s.TakeFacts, facts(1, "12-01", paidGold+`, "line": "", "template": "basic"`))
	do(s, s.PutTemplate, article("gold", testArticles["basic"]))
	refusal := s.retry()
	wantRefusal(t, "the retry", refusal, "the order has a license of another one")
	id := s.undelivered()[0].ID
	s.write(func(tx *store.Tx) error { return NoteRetry(tx, id, refusal) })
	s.want("the reason in the list", s.undelivered()[0].Reason, ProblemOf(refusal).Detail)
}

func TestStoppedLicenseIsUndeliveredOnlyAfterANewPayment(t *testing.T) {
	s := newShop(t)
	const paid = paidGold + `, "template": "basic"`
	s.setState(do(s, s.TakeFacts, facts(1, "12-01", paid)).Entitlement, "suspended")
	noteRefused(s, s.TakeFacts, s.NoteRefusedFacts, facts(1, "12-02", paid))
	s.want("after the same facts", s.undeliveredNames(), "")
	noteRefused(s, s.TakeFacts, s.NoteRefusedFacts, facts(1, "12-03", paid+`, "paidUntil": "2027-02-28"`))
	s.want("after a payment", s.undeliveredNames(), "order 1")

	s.setState(s.sell(`"order": "2", "template": "basic"`), "suspended")
	noteRefused(s, s.TakeFacts, s.NoteRefusedFacts, facts(2, "12-01", paid))
	s.want("after the first facts of a sale", s.undeliveredNames(), "order 2, order 1")
}

// [SALE-7]
func TestRefusedFactsDoNotBringAnErasedBuyerBack(t *testing.T) {
	s := newShop(t)
	s.erase(s.pay("12-01", "basic", "2027-01-31").Organization)
	noteRefused(s, s.TakeFacts, s.NoteRefusedFacts, facts(1, "12-02", paidGold))
	s.want("the list", s.undeliveredNames(), "order 1")
	s.want("it has the address", strings.Contains(s.column("SELECT doc FROM undelivered_orders"), "maria@"), false)
}

// [SALE-9]
func TestRefusedOrderIsListedUntilItIsSold(t *testing.T) {
	s := newShop(t)
	for _, order := range []string{`"order": "1"`, `"order": ""`, `"order": "2", "draft": true`} {
		noteRefused(s, s.TakeOrder, s.NoteRefusedOrder, maria+`"template": "gold", `+order)
	}
	s.want("the list", s.undeliveredNames(), "order 1")
	do(s, s.PutTemplate, article("gold", testArticles["basic"]))
	s.sell(`"order": "1", "template": "gold"`)
	s.want("the list after the sale", s.undeliveredNames(), "")
}

// [SALE-9]
func TestRenewalIsListedUntilItsBuyerHasIt(t *testing.T) {
	s := newShop(t)
	e := s.sell(`"order": "1", "template": "monthly"`)
	renew := func() string {
		_, refusal := try(s, s.amending(e), `"months": 1`)
		s.write(func(tx *store.Tx) error { return s.NoteRenewal(tx, e.License, &Amendment{Months: 1}, refusal) })
		return s.undeliveredNames()
	}
	s.setState(e, "suspended")
	s.want("a renewal while it is suspended", renew(), "order 1")
	s.setState(e, "active")
	s.want("once it is active", s.undeliveredNames(), "")

	s.setState(e, "revoked")
	s.want("a refused renewal", renew(), "order 1")
	s.setState(e, "active")
	s.want("once it is active, but not renewed", s.undeliveredNames(), "order 1")
	s.want("after the renewal", renew(), "")
}
