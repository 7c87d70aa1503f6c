package sale

import (
	"testing"

	"muster/activation/signer"
	"muster/activation/store"
)

// hostFile is the license as its host would get it now.
func (s *shop) hostFile(e Entitlement) signer.Entitlement {
	s.t.Helper()
	file, err := s.record(e).ForHost(serverC, s.Unix())
	s.must(err)
	return file
}

// [HOST-6]
func TestHostedGrantsLast30DaysUnlessTheVendorChooses(t *testing.T) {
	s := newShop(t)
	for order, want := range map[string]string{
		`"template": "forever"`:                                 "app 30d",
		`"template": "forever", "terms": {"OfflineFor": "90d"}`: "app 90d",
		`"template": "monthly"`:                                 "app", // its seats last 30 days
	} {
		s.want(order, termsOf(s.hostFile(s.sell(order)).Items, "OfflineFor"), want)
	}
}

// [SALE-4]
func TestHostServesTheWeekForAPaymentAsPaidTime(t *testing.T) {
	s := newShop(t)
	onHost := func(e Entitlement) string { return termsOf(s.hostFile(e).Items, "Expiry", "Grace") }
	e := s.sell(`"template": "basic"`)
	s.want("paid until 31 January", onHost(e), "app 2027-02-07 0s")
	s.want("canceled", onHost(s.amend(e, `"canceled": true`)), "app 2027-01-31 0s")
	s.want("a template that is not recurring", onHost(s.sell(`"template": "monthly"`)), "app 2027-01-30 7d")
}

// [HOST-3] [HOST-7]
func TestLicenseIsServedInOnePlaceAtMost(t *testing.T) {
	s := newShop(t)
	e := s.deliver(s.sell(`"template": "monthly"`))
	onHost := func() string { return termsOf(s.hostFile(e).Items, "Revoked") }
	s.setState(e, "suspended")
	s.want("revoked on the host while it is suspended", onHost(), "app true")
	s.setState(e, "active")
	s.want("served by the host", onHost(), "app")
	s.want("revoked on the server that it has left", termsOfFile(s.file(s.activate(e, serverA)), "Revoked"), "app true")

	s.update(e, func(_ *store.Tx, r *Record) error {
		r.Hosting.Moved = true
		return nil
	})
	s.want("revoked on the host that it has left", onHost(), "app true")
	s.want("served by the server", termsOfFile(s.file(s.activate(e, serverA)), "Revoked"), "app")
}

// [HOST-2]
func TestHostedItemCannotNeedAnotherLicense(t *testing.T) {
	s := newShop(t)
	const needsOther, words = `"terms": {"DependsOn": "L1/base"}`, "add the item to license L1 instead"
	refuse(s, s.TakeOrder, maria+`"template": "monthly", `+needsOther, words)
	refuse(s, s.amending(s.sell(`"template": "monthly"`)), needsOther, words)
	refuse(s, s.amending(s.sell(ownServers+", "+needsOther)), `"hosted": true`, words)
}

func TestOnlyAnActiveLicenseWaitsForItsFirstHost(t *testing.T) {
	s := newShop(t)
	e := s.sell(`"template": "monthly"`)
	s.want("a new sale", *e.Hosting, Hosting{Waiting: s.now})
	s.want("after a refund", *s.setState(e, "revoked").Hosting, Hosting{})
	s.deliver(s.setState(e, "active"))
	s.want("a refund on a host", *s.setState(e, "revoked").Hosting,
		Hosting{Host: testHost, Project: s.record(e).Project().ID(), Waiting: s.now})
}

func TestSaleDrawsOneSignatureAndARefundNone(t *testing.T) {
	s := newShop(t)
	left := func() float64 {
		return get(s, func(tx *store.Tx) (signer.Limit, error) {
			return signer.LimitOf(tx, signer.PaidDevices, s.Unix())
		}).Left
	}
	full := left()
	e := s.sell(`"template": "monthly"`)
	s.want("drawn by the sale", full-left(), 1.0)
	s.amend(e, `"articles": 2`)
	s.want("after a change for the same file", full-left(), 1.0)
	s.setState(s.deliver(e), "revoked")
	s.want("after a refund", full-left(), 1.0)
}

func TestStaffLearnThatASaleHasStoppedTheSigner(t *testing.T) {
	s := newShop(t)
	s.write(func(tx *store.Tx) error { return signer.Resume(tx, 2, s.Unix()) })
	s.sell(`"template": "trial"`)
	s.want("with a signature left", s.mails(Entitlement{}), "")
	s.sell(`"template": "trial"`)
	s.want("after the last one", s.mails(Entitlement{}), "signer.stopped staff")
}

// [HOST-4]
func TestKeyIsReadyOnceTheHostHasItsPassword(t *testing.T) {
	for _, c := range []struct {
		name  string
		state HostState
		want  bool
	}{
		{"before the first file", HostState{}, false},
		{"a new password is due", HostState{Arrived: 1, KeyFrom: 1, NewKey: true}, false},
		{"its file is on the way", HostState{Arrived: 1, KeyFrom: 2}, false},
		{"its file has arrived", HostState{Arrived: 2, KeyFrom: 2}, true},
	} {
		if got := c.state.HasKey(); got != c.want {
			t.Errorf("%s: HasKey is %t, want %t", c.name, got, c.want)
		}
	}
}
