package sale

import "testing"

func TestServerVersionIsChecked(t *testing.T) { // [FILE-6]
	s := newShop(t)
	for given, want := range map[string]string{" ": "", "1.3.0": "1.3.0", "muster 99.1.0 linux": "99.1.0"} {
		s.want(given, s.sell(ownServers+`, "serverVersion": "`+given+`"`).ServerVersion, want)
	}
	refuse(s, s.TakeOrder, maria+ownServers+`, "serverVersion": "latest"`, "is no version of muster")
	refuse(s, s.TakeOrder, maria+ownServers+`, "serverVersion": "1.2.0"`, "upgrade that server")
	refuse(s, s.amending(s.sell(ownServers)), `"serverVersion": "1.2.0"`, "upgrade that server")
}

func TestStoredServerVersionMayStay(t *testing.T) { // [FILE-6]
	const stored = "0.2.0 (ec3f8f0)"
	e := Record{ServerVersion: stored}
	if err := e.setServerVersion(stored); err != nil || e.ServerVersion != stored {
		t.Errorf("got %q, %v; want %q", e.ServerVersion, err, stored)
	}
}
