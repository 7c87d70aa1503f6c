package protocol

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

// What every SDK has to derive from a user's name, and the messages of a user. [USER-1] [USER-2]
func TestUserVectors(t *testing.T) {
	var users []object
	for _, u := range []struct {
		organization, name, label string
		mark                      uint64
	}{
		{"2001", "anna", "laptop", 0x0123456789abcdef},
		{"2001", "  ANNA ", "", 0},
		{"2002", "anna", "laptop", 0},
		{"", `CORP\Anna Lee`, "PC-7", 0},
		{"2001", "ÄIİß\u00a0", "Süd", 0},
		{"2001", " " + strings.Repeat("X", UserMax), "a" + strings.Repeat("🙂", 20), 0},
	} {
		if err := CheckUser(u.name); err != nil {
			t.Errorf("%q: %v", u.name, err)
		}
		uuid := UserUUID(u.organization, u.name)
		users = append(users, object{
			"organization": u.organization, "given": u.name, "name": UserName(u.name), "client_uuid": octets(uuid[:]),
			"device_label": u.label, "label": UserLabel(u.name, u.label), "device_uuid": octets(exampleUUID[:]),
			"machine": octets64(u.mark), "user_machine": octets64(UserMachine(uuid, exampleUUID, u.mark)),
		})
	}
	refused := []string{" ", "anna\n", "\tanna", "an\u0085na", strings.Repeat("x", UserMax+1), strings.Repeat("ä", 33)}
	for _, name := range refused {
		if CheckUser(name) == nil {
			t.Errorf("the name %q is accepted", name)
		}
	}
	goldenVectors(t, "user", object{"users": users, "refused_names": refused, "requests": userRequestVectors(t)})
}

func userRequestVectors(t *testing.T) (vectors []object) {
	const machine = 0xfedcba9876543211
	anna := UserUUID("2001", "anna")
	checkIn := func(label []byte) Request {
		in := &CheckIn{Product: []byte("barcode-reader"), Label: label, Terms: TermCredit | TermLabel}
		return Request{Kind: KindCheckIn, ID: 1, UUID: anna, Tag: 9, CheckIn: in, UserMachine: machine}
	}
	release := func(terms Terms) Request {
		return Request{
			Kind: KindRelease, ID: 5, UUID: anna, Stream: 1, Token: 2, Seq: 4, Tag: 6, Item: 5, Terms: terms,
			UserMachine: machine,
		}
	}
	for _, e := range []example[Request]{
		{"check-in of a user, which leaves its label out", checkIn(nil)},
		{"check-in of a user, with its label", checkIn([]byte("anna@laptop"))},
		{"release of a user", release(0)},
		{"release of a user's whole seat", release(TermWholeSeat)},
	} {
		message := AppendRequest(nil, &e.message)
		byOracle, _ := oracleRequest(t, message)
		read := []Request{decodeRequest(t, message), byOracle}
		if diff := cmp.Diff([]Request{e.message, e.message}, read, sameText); diff != "" {
			t.Errorf("%s (-sent +read):\n%s", e.name, diff)
		}
		fields := requestVector(&e.message)
		fields["user_machine"] = octets64(e.message.UserMachine)
		vectors = append(vectors, object{"name": e.name, "message": octets(message), "fields": fields})
	}
	return vectors
}
