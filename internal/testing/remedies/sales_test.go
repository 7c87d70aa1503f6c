package remedies

import (
	"encoding/json"
	"strings"
	"time"

	"muster/activation/api"
	"muster/protocol"
)

// Refusals about sales and payments that a buyer, the staff or their shop get.

var saleRows = []row{{
	name: "buyer's license has ended", hosted: true, code: protocol.Expired, given: lapsed, try: start,
	advice: remedies{"renew it with": change("--months 1")},
}, {
	name: "buyer was refunded", hosted: true, code: protocol.InvalidItem, given: becomes("revoked"), try: start,
	advice: remedies{"ask Acme Inc": becomes("active")},
}, {
	name: "buyer is suspended", hosted: true, code: protocol.ProjectDisabled, given: becomes("suspended"), try: start,
	advice: remedies{"ask Acme Inc": becomes("active")},
}, {
	name: "renewal after a refund", hosted: true, given: all(sellsYear(""), becomes("revoked")), try: change("--months 1"),
	advice: remedies{
		"make it active first": all(becomes("active"), change("--months 1")), "sell a new one": sellsYear(""),
	}, then: start,
}, {
	name: "upgrade of a lapsed license", hosted: true, given: lapsed, try: change("--template floating --articles 1"),
	advice: remedies{"a last day in the future": change("--last-day DAY+30")}, then: start,
}, {
	name: "renewal without an end", hosted: true, try: change("--months 12"),
	advice: remedies{"change its quota": change("--term Quota=2"), "its template": change("--template floating --articles 2")},
	then:   all(start, another(start)),
}, {
	name: "renewal of a used-up pack", hosted: true, given: all(sellsPack, start, report(9)), try: change("--months 12"),
	advice: remedies{"raise the quota with it": change("--months 12 --term Quota=20"), "sell another pack": sellsPack},
	then:   start,
}, {
	name: "trial for longer", hosted: true, given: sells("--template trial"), try: change("--months 12"),
	advice: remedies{"change its template": change("--template subscription --articles 1")}, then: start,
}, {
	name: "order with other terms", hosted: true, given: sellsYear("--order 1"), try: sellsYear("--order 1 --articles 2"),
	advice: remedies{
		"change that license": change("--articles 2"), "another order number": sellsYear("--order 2 --articles 2"),
		"or line": sellsYear("--order 1 --articles 2 --line 2"),
	}, then: all(start, another(start)),
}, {
	name: "order of another buyer", hosted: true, given: sellsYear("--order 1 --name Ada"), try: sellsYear("--order 1 --name Ben"),
	advice: remedies{
		"another order number": sellsYear("--order 2 --name Ben"),
		"customer number":      sellsYear("--order 1 --name Ben --organization 7"),
	}, then: start,
}, {
	name: "order that is a draft", hosted: true, given: sellsYear("--order 1 --draft"), try: sellsYear("--order 1"),
	advice: remedies{"hand it out": becomes("active")}, then: all(sellsYear("--order 1"), start),
}, {
	name: "guest with a known number", hosted: true, given: sellsYear("--organization 0 --name Ada"), try: benPays("0"),
	advice: remedies{
		"leave the number out": benPays(""),
		"add ben@example.org":  all(staff("customer set 0 --contact buyer@example.org --contact ben@example.org"), benPays("0")),
	}, then: start,
}, {
	name: "payment while suspended", hosted: true, given: all(benPays(""), becomes("suspended"), wait(time.Minute)),
	try: benPays(""), advice: remedies{"make it active": all(becomes("active"), benPays(""))}, then: start,
}, {
	name: "facts for two licenses", hosted: true, try: benPays("7"),
	given:  all(sellsYear("--order 1 --organization 7"), sellsYear("--order 1 --organization 7 --license second")),
	advice: remedies{"another order number": all(change("--order 2"), benPays("7"))}, then: start,
}}

var (
	lapsed    = sellsYear("--first-day DAY-500")
	sellsPack = sells("--template pay-per-use --term Quota=10")
)

func sellsYear(flags string) step { return sells("--template subscription --articles 1 " + flags) }
func change(flags string) step    { return all(staff("license change LICENSE "+flags), delivered) }
func becomes(state string) step {
	return all(staff("license state LICENSE --to "+state), delivered)
}

// sells makes a sale by command. The scene goes on with its license.
func sells(flags string) step {
	return func(s *scene) error {
		var out strings.Builder
		if err := s.runVendor("license create --json --contact buyer@example.org "+flags, &out); err != nil {
			return err
		}
		var sold api.Entitlement
		_, answer, _ := strings.Cut(out.String(), "{") // notes come first
		s.must(json.NewDecoder(strings.NewReader("{" + answer)).Decode(&sold))
		return s.goOnWith(sold)
	}
}

// benPays states the facts of order 1, with a customer number or none.
func benPays(number string) step {
	return func(s *scene) error {
		ben := api.Customer{Organization: number, Name: "Ben", Contacts: []string{"ben@example.org"}}
		facts := api.Facts{Order: "1", Customer: ben, Template: "subscription", State: "paid", AsOf: s.vendor.Now()}
		var taken api.FactsTaken
		if err := s.vendor.Call("POST", "sale-facts", facts, &taken); err != nil {
			return err
		}
		return s.goOnWith(taken.Entitlement)
	}
}

func (s *scene) goOnWith(sold api.Entitlement) error {
	s.names["LICENSE"], s.options.LicenseKey = sold.License, sold.Code
	return delivered(s)
}
