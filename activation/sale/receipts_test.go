package sale

import (
	"encoding/json"
	"errors"
	"testing"

	"muster/activation/store"
)

// loseToRestore makes a sale or a change that only the host remembers. It returns the license as its buyer got it.
func (s *shop) loseToRestore(change func() Entitlement) Entitlement {
	s.t.Helper()
	backup := s.backup()
	e := change()
	receipt := s.record(e).Receipt()
	s.restore(backup)
	s.findOnHost(receipt)
	return e
}

func (s *shop) backup() []store.Row[Record] {
	return get(s, func(tx *store.Tx) ([]store.Row[Record], error) { return Records.All(tx, "true") })
}

// restore takes the licenses back to a backup.
func (s *shop) restore(backup []store.Row[Record]) {
	s.t.Helper()
	s.write(func(tx *store.Tx) error {
		var last int64
		for _, row := range backup {
			if err := Records.Put(tx, &row); err != nil {
				return err
			}
			last = max(last, row.ID)
		}
		return Records.Remove(tx, "id > ?", last)
	})
}

// findOnHost does what package hostsync does when a host has a newer file than this server.
func (s *shop) findOnHost(r Receipt) {
	s.t.Helper()
	text, err := json.Marshal(r)
	s.must(err)
	s.write(func(tx *store.Tx) error {
		return errors.Join(
			tx.Run("INSERT OR IGNORE INTO hosts (doc) VALUES (json_object('name', ?, 'server', ''))", testHost),
			tx.Run("INSERT INTO newer_files (license, host, receipt) VALUES (?, ?, ?)",
				r.License, testHost, string(text)),
			s.FollowReceipts(tx, testHost))
	})
}

// opens is the license that a code opens, "" for none.
func (s *shop) opens(code string) string {
	return get(s, func(tx *store.Tx) (string, error) {
		row, _, err := RecordOfCode(tx, code)
		return row.V.License, err
	})
}

// [SALE-1]
func TestRepeatedOrderFindsASaleThatARestoreHasLost(t *testing.T) {
	s := newShop(t)
	const order = `"order": "1", "line": "a", "template": "monthly"`
	lost := s.loseToRestore(func() Entitlement { return s.sell(order) })
	s.pass(3)
	for _, other := range []string{
		`"order": "2"`, `"line": "b"`, `"line": "", "template": "forever"`,
		`"customer": {"organization": "7", "name": "B"}`,
	} {
		s.want("found by "+other, s.sell(order+", "+other).License == lost.License, false)
	}
	e := s.sell(order)
	s.want("the same order", spaced(e.License, e.Code, e.LastDay), spaced(lost.License, lost.Code, lost.LastDay))
}

func TestLostSaleWithoutAnOrderNumberIsFoundOnlyByItsID(t *testing.T) {
	s := newShop(t)
	lost := s.loseToRestore(func() Entitlement { return s.sell(`"template": "monthly"`) })
	s.want("found by its template", s.sell(`"template": "monthly"`).License == lost.License, false)
	s.want("the code", s.sell(`"template": "monthly", "license": "`+lost.License+`"`).Code, lost.Code)
}

// [SALE-1]
func TestOrderRepeatedBeforeItsHostAnswersKeepsBothCodes(t *testing.T) {
	s := newShop(t)
	const order = `"order": "1", "template": "monthly"`
	lost := s.sell(order)
	receipt := s.record(lost).Receipt()
	s.restore(nil)
	again, other := s.sell(order), s.sell(`"order": "2", "template": "monthly"`)
	s.findOnHost(receipt)
	s.want("the first code opens", s.opens(lost.Code), lost.License)
	s.want("the second code opens", s.opens(again.Code), lost.License)
	s.want("the code of another order opens", s.opens(other.Code), other.License)
}

func TestReplacedCodeStaysReplacedAfterARestore(t *testing.T) {
	s := newShop(t)
	e := s.deliver(s.sell(`"template": "monthly"`))
	var newCode string
	s.loseToRestore(func() Entitlement {
		s.update(e, func(_ *store.Tx, r *Record) error {
			newCode = s.NewCode(r)
			return nil
		})
		return e
	})
	s.want("the former code opens", s.opens(e.Code), "")
	s.want("the new code opens", s.opens(newCode), e.License)
}

// [SALE-2]
func TestHostIsUpdatedOnceTheFactsHaveCaughtUp(t *testing.T) {
	s := newShop(t)
	e := s.deliver(s.pay("12-01", "basic", "2027-01-31"))
	newer := func() *Receipt { return get(s, s.record(e).NewerReceipt) }
	s.want("a newer file before the restore", newer() != nil, false)
	s.loseToRestore(func() Entitlement { return s.pay("12-10", "basic", "2027-02-28") })
	for _, c := range []struct {
		asOf     string
		caughtUp bool
	}{{"12-05", false}, {"12-15", true}} {
		s.pay(c.asOf, "basic", "2027-01-31")
		s.want("outdated with the facts of "+c.asOf, s.record(e).IsOutdatedBy(newer()), !c.caughtUp)
		s.want("a delivery after the facts of "+c.asOf, s.hostLacksChange(e), c.caughtUp)
	}
}
