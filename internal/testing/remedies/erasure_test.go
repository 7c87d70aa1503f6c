package remedies

import (
	"muster/activation/api"
	"muster/internal/testing/proof"
)

// Refusals that the vendor's staff get around the erasure of a buyer.

var erasureRows = []row{{
	name: "staff remove a buyer", hosted: true, given: start, try: staff("customer remove " + firstBuyer),
	advice: remedies{"muster-vendor customer erase " + firstBuyer: eraseBuyer}, then: all(erasureEnds, start),
}, {
	name: "staff ask for an erasure too early", hosted: true, try: staff("customer erasure " + firstBuyer),
	advice: remedies{"muster-vendor customer erase " + firstBuyer: eraseBuyer}, then: erasureEnds,
}, {
	name: "staff remove a host during an erasure", hosted: true, try: staff("host remove host1"),
	given:  all(refundAndStopHost, eraseBuyer),
	advice: remedies{"start the host and wait": startHostAgain, "add another server under its name": replaceLostHost},
	then:   all(erasureEnds, staff("host remove host1")),
}}

const firstBuyer = "C000001"

var eraseBuyer = staff("customer erase " + firstBuyer)

func erasureEnds(s *scene) error {
	proof.Until(s.t, "the erasure ends", func() bool { return staffNoted("customer erasure "+firstBuyer)(s) == nil })
	return nil
}

func refundAndStopHost(s *scene) error {
	s.must(s.vendor.SetState(s.names["LICENSE"], api.Revoked))
	return s.server.Stop()
}

func startHostAgain(s *scene) error { return s.server.Start() }

func replaceLostHost(s *scene) error {
	next, err := s.vendor.StartServer("next")
	s.must(err)
	s.vendor.Hosts = append(s.vendor.Hosts, next)
	s.must(s.vendor.Connect("host1", next, true))
	return delivered(s)
}
