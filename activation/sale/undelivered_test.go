package sale

import (
	"math"
	"strconv"
	"strings"
	"testing"

	"muster/activation/store"
)

func (s *shop) undelivered() []UndeliveredOrder {
	return get(s, func(tx *store.Tx) ([]UndeliveredOrder, error) { return s.UndeliveredOrders(tx, math.MaxInt64, 100) })
}

// undeliveredNames are those of the list, the newest first.
func (s *shop) undeliveredNames() string {
	var names []string
	for _, u := range s.undelivered() {
		names = append(names, u.Name())
	}
	return strings.Join(names, ", ")
}

func (s *shop) dismissing(u UndeliveredOrder) func(*store.Tx) error {
	return func(tx *store.Tx) error { return s.Dismiss(tx, strconv.FormatInt(u.ID, 10)) }
}

func (s *shop) shopFails(order, reason string) {
	s.t.Helper()
	s.write(func(tx *store.Tx) error { return s.NoteShopFailure(tx, ShopFailure{order, reason}) })
}

// [SALE-9] [ACT-3]
func TestUndeliveredOrdersAreOneLastingProblem(t *testing.T) {
	s := newShop(t)
	s.shopFails("1", "no such template")
	s.want("one order", get(s, s.UndeliveredProblems)[0].Text, "order 1 is paid, but not delivered")
	s.shopFails("2", "no such template")
	s.want("two orders", get(s, s.UndeliveredProblems)[0].Text, "2 paid orders are not delivered, such as order 2")
	s.shopFails("1", "")
	s.shopFails("2", "")
	s.want("problems once the failures are over", len(get(s, s.UndeliveredProblems)), 0)
}

func TestStaffAreToldOfAnUndeliveredOrderWeekly(t *testing.T) {
	s := newShop(t)
	s.shopFails("1", "no such template")
	for _, c := range []struct{ days, mails int }{{0, 1}, {6, 1}, {1, 2}} {
		s.pass(c.days)
		s.write(s.TellUndelivered)
		s.want(spaced("emails on", s.now), strings.Count(s.mails(Entitlement{}), "server.warning staff"), c.mails)
	}
}

func TestDismissedOrderReturnsOnlyWithAnotherRequest(t *testing.T) {
	s := newShop(t)
	s.shopFails("1", "no such template")
	dismiss := s.dismissing(s.undelivered()[0])
	s.write(dismiss)
	wantRefusal(t, "a second dismissal", s.Store.Write(t.Context(), dismiss), "no undelivered order has the id")
	s.shopFails("1", "no such template")
	s.want("after the same failure", s.undeliveredNames(), "")
	s.shopFails("1", "no buyer")
	s.want("after another failure", s.undeliveredNames(), "order 1")
}

func TestDismissalIsRememberedFor90Days(t *testing.T) {
	s := newShop(t)
	s.shopFails("1", "no such template")
	s.write(s.dismissing(s.undelivered()[0]))
	for _, c := range []struct {
		days int64
		want string
	}{{90, ""}, {91, "order 1"}} {
		s.write(func(tx *store.Tx) error { return ForgetDismissed(tx, s.Unix()+c.days*day) })
		s.shopFails("1", "no such template")
		s.want(spaced("the same failure after", c.days, "days"), s.undeliveredNames(), c.want)
	}
}
