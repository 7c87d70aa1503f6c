package sale

import "testing"

// [FILE-6]
func TestLicenseHasOnlyTermsThatItsServerKnows(t *testing.T) {
	s := newShop(t)
	const order = `"template": "forever", "hosted": false`
	e := s.sell(order)
	s.want("for any server", termsOf(e.Items, "UpdatesUntil"), "app 2027-12-30")
	e = s.amend(e, `"serverVersion": "0.2.0"`)
	s.want("for an old server", termsOf(e.Items, "UpdatesUntil"), "app")
	s.want("left out", spaced(e.LeftOut), "[UpdatesUntil: 2027-12-30 of item app]")
	refuse(s, s.amending(e), `"terms": {"Machine": "bound"}`, "have the customer upgrade")
	e = s.amend(e, `"serverVersion": "", "terms": {"Machine": "bound"}`)
	s.want("after the upgrade", termsOf(e.Items, "Machine"), "app bound")
}

func TestServerVersionIsStoredAsItsRelease(t *testing.T) {
	s := newShop(t)
	for given, want := range map[string]string{" ": "", "ec3f8f0": "0.2.0 (ec3f8f0)", "muster 99.1.0 linux": "99.1.0"} {
		s.want(given, s.sell(ownServers+`, "serverVersion": "`+given+`"`).ServerVersion, want)
	}
	refuse(s, s.TakeOrder, maria+ownServers+`, "serverVersion": "latest"`, "is no release of muster")
}
