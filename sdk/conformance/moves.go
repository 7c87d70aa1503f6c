package main

import (
	"errors"
	"net/http"

	"muster/activation/api"
	"muster/activation/signer"
	"muster/license"
	"muster/license/issue"
)

// The cases of this file move a hosted license to another server. [HOST-4]

// replaceHost gives the licenses to a new server, where their items have other numbers. The former host keeps running.
func (s *shop) replaceHost() {
	other, err := s.StartServer("other")
	must(err)
	s.Hosts = append(s.Hosts, other)
	moved := s.sold
	must(s.Call(http.MethodPatch, "hosts/host1", api.HostChange{Closed: new(true)}, nil))
	must(s.Connect("spare", other, false))
	for range 2 { // they take the numbers that the items have had
		s.sell(issue.Perpetual, "1")
		must(s.SetState(s.sold.License, api.Revoked))
	}
	must(s.Call(http.MethodDelete, "hosts/spare", nil, nil))
	must(s.Connect("host1", other, true))
	s.sold = moved
	until("the license arrives", func() bool { return s.hosting().Waiting.IsZero() })
}

func (s *shop) counted(want uint64) {
	if used := s.use().Used; used != want {
		fail("the host has counted %d, want %d", used, want)
	}
}

// otherHost: the new host gets the usage that waits, under its own number of the item.
func otherHost(s *shop) {
	s.sell("pay-per-use", "100")
	d := s.launched("d", s.sold.Code)
	device := d.do("ownCode")["code"]
	s.replaceHost()
	must(s.Hosts[0].Stop())
	d.do("add", "module", "", "count", 3)
	d.do("checkIn")
	d.do("send")
	s.counted(3)
	d.end()
	must(s.StopPortal())
	d = s.launched("d", "")
	d.do("checkIn")
	d.answers("ownCode", "code", device)
}

// adderMoves: sums from before the move count on the new host.
func adderMoves(s *shop) {
	s.sell("pay-per-use", "100")
	d := s.launched("d", s.sold.Code)
	d.do("hold", "module", "", "count", 7)
	s.replaceHost()
	must(s.Hosts[0].Stop())
	d.do("checkIn")
	d.do("release") // writes the sums, and sends
	s.counted(7)
}

// exitAfterMove: a program that knows the new key and has the former host's grant sends its last usage to the new host.
func exitAfterMove(s *shop) {
	if s.w.sdk.phone {
		panic(cannot{errors.New("the system ends an app without a signal or an exit")})
	}
	s.sell("pay-per-use", "100")
	d := s.launched("d", s.sold.Code)
	d.do("checkIn") // with the label, so that the next run has none to make
	d.end()
	anna := s.device("d", "")
	anna.do("launch", "user", "anna")
	s.replaceHost()
	must(s.Hosts[0].Stop())
	anna.do("checkIn") // keeps the new key for all users
	anna.end()

	d = s.launched("d", "")
	d.do("hold", "module", "", "count", 7)
	if _, err := d.ask(object{"op": "throw"}); err == nil {
		fail("the driver answers to throw")
	}
	d.status()
	s.launched("d", "").do("send") // a busy machine may leave the sending to the next run
	s.counted(7)
}

// answerLostInMove: the former host has counted a report, and its answer is lost. The new host does not count it too.
func answerLostInMove(s *shop) {
	way := s.wayToHost()
	defer way.close()
	s.sell("pay-per-use", "100")
	d := s.launched("d", s.sold.Code)
	d.do("checkIn") // with the label, so that the background work has none to make
	d.do("add", "module", "", "count", 1)
	d.do("send")
	s.replaceHost()
	way.loseAnswers()
	d.do("add", "module", "", "count", 5)
	d.try("send") // it waits for the former host first, and may run out of time
	d.do("add", "module", "", "count", 2)
	d.do("send")
	s.counted(2)
}

// wayToHost puts a network before the host, for the license keys of later sales.
func (s *shop) wayToHost() *network {
	host := s.Hosts[0]
	way, err := openNetwork([]license.Address{{Transport: "http", HostPort: host.Config.HTTP}}, 1)
	must(err)
	addresses := object{"addresses": []string{"http://" + way.addresses[0].HostPort}}
	must(host.Call(http.MethodPut, "server/addresses", addresses, nil))
	return way
}

// creditStays: the former host has charged a credit, so the new host does not count its uses too.
func creditStays(s *shop) {
	sold, err := s.Sell("pay-per-use", "maria@example.org", signer.Terms{"Quota": "100", "Credit": "20"})
	must(err)
	s.sold = sold
	d := s.launched("d", s.sold.Code)
	s.replaceHost()
	d.do("add", "module", "", "count", 3)
	must(s.Hosts[0].Stop())
	d.do("checkIn")
	d.do("add", "module", "", "count", 2)
	d.do("send")
	s.counted(2)
}

// newHostIsFull: the grant of the former host serves while the new one gives none, also after a restart.
func newHostIsFull(s *shop) {
	d := s.launched("d", s.sold.Code)
	s.replaceHost()
	s.launched("other", s.sold.Code).end()
	must(s.Hosts[0].Stop())
	if _, code := d.try("checkIn"); code != "LIMIT_EXCEEDED" && code != "UNREACHABLE" {
		fail("checkIn gave %q, want the refusal of the new host or the silence of the former one", code)
	}
	d.reason("")
	d.end()
	s.launched("d", "")
}
