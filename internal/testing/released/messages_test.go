package released

import (
	"io"
	"net"
	"strings"
	"testing"
	"time"

	"muster/license"
	"muster/protocol"
)

// exchange is a message of a device, in the encoding of its release, and what the server
// answered.
type exchange struct {
	What    string
	Request []byte
	Kind    uint8
	Code    uint16
	Seq     uint32
	Stream  uint32
	Item    uint32
	Seconds int64 // that a grant lasts
}

// converse says what devices said, and compares the answers. Each product had a device and
// a connection of its own.
func (s *server) converse(t *testing.T, list []exchange) {
	t.Helper()
	var d *device
	product := ""
	for i := range list {
		was := &list[i]
		if of, _, _ := strings.Cut(was.What, ":"); of != product {
			product, d = of, s.greet(t)
		}
		a := d.say(was.Request)
		if a.Challenge != 0 {
			t.Errorf("%s: a first contact needs a second message, which older clients do not send", was.What)
			a = d.say(challenged(t, was.Request, a.Challenge))
		}
		is := exchange{was.What, was.Request, a.Kind, uint16(a.Code), a.Seq, a.Stream, a.Item, 0}
		if a.Kind == protocol.KindGranted {
			is.Seconds = s.lasts(t, was.Request, &a)
		}
		if is.Kind != was.Kind || is.Code != was.Code || is.Seq != was.Seq || is.Stream != was.Stream || is.Item != was.Item {
			t.Errorf("%s is answered %+v, it was %+v", was.What, is, *was)
		}
		if is.Seconds < was.Seconds {
			t.Errorf("%s: the device works offline for %d seconds, it was %d", was.What, is.Seconds, was.Seconds)
		}
	}
}

// challenged is a check-in that shows the word which it was answered with.
func challenged(t *testing.T, message []byte, word uint64) []byte {
	t.Helper()
	r := decoded(t, message)
	r.CheckIn.Challenge = word
	return protocol.AppendRequest(nil, r)
}

func decoded(t *testing.T, message []byte) *protocol.Request {
	t.Helper()
	r := &protocol.Request{}
	if _, err := new(protocol.Decoder).Request(message, r); err != nil {
		t.Fatal(err)
	}
	return r
}

// lasts verifies the grant of a check-in as its device does, and returns for how many seconds
// it lasts offline.
func (s *server) lasts(t *testing.T, message []byte, a *protocol.Answer) int64 {
	t.Helper()
	vendor, err := license.ParsePublicKey(read(t, s.VendorKey()))
	if err != nil {
		t.Fatal(err)
	}
	ring, r := &license.KeyRing{}, decoded(t, message)
	if err := ring.Add(vendor); err != nil {
		t.Fatal(err)
	}
	proof, err := license.ParseProof(a.Certificate)
	if err != nil {
		t.Fatal(err)
	}
	g, err := proof.Verify(a.Grant, r.UUID, &license.Wanted{Product: string(r.CheckIn.Product), Deployment: string(r.CheckIn.Deployment)}, ring)
	if err != nil {
		t.Fatal(err)
	}
	return g.ActiveUntil - g.Issued
}

// device is a connection that sends messages as they are.
type device struct {
	t       *testing.T
	conn    net.Conn
	session *protocol.Session
	nonce   [protocol.NonceBytes]byte
}

func (s *server) greet(t *testing.T) *device {
	t.Helper()
	key, err := license.ParseLicenseKey(s.Key)
	if err != nil {
		t.Fatal(err)
	}
	d := &device{t: t}
	if d.conn, err = net.Dial("tcp", key.Addresses[0].HostPort); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { d.conn.Close() })
	if err := d.conn.SetDeadline(time.Now().Add(time.Minute)); err != nil { // ends a failure
		t.Fatal(err)
	}
	hello, pending, err := protocol.AppendHello(nil, key.Addresses[0].HandshakeKey, &protocol.Hello{
		Project: key.ProjectID, Organization: key.OrganizationID, Password: key.Password,
	})
	if err != nil {
		t.Fatal(err)
	}
	reply, err := pending.OpenReply(d.exchange(hello))
	if err != nil || reply.Code != protocol.OK {
		t.Fatalf("handshake: %v, %v", reply, err)
	}
	d.session = reply.Session()
	return d
}

// exchange sends a record and returns the next one.
func (d *device) exchange(record []byte) []byte {
	d.t.Helper()
	if _, err := d.conn.Write(record); err != nil {
		d.t.Fatal(err)
	}
	head := make([]byte, protocol.HeaderBytes)
	if _, err := io.ReadFull(d.conn, head); err != nil {
		d.t.Fatal(err)
	}
	_, size, err := protocol.Header(head)
	if err != nil {
		d.t.Fatal(err)
	}
	answer := append(head, make([]byte, size-len(head))...)
	if _, err := io.ReadFull(d.conn, answer[len(head):]); err != nil {
		d.t.Fatal(err)
	}
	return answer
}

// say sends one message and returns its answer.
func (d *device) say(message []byte) (a protocol.Answer) {
	d.t.Helper()
	d.nonce[0]++
	plain, err := d.session.OpenReply(nil, d.exchange(d.session.FinishRequest(append(protocol.BeginRequest(nil), message...), 0, &d.nonce)))
	if err != nil {
		d.t.Fatal(err)
	}
	if _, err := protocol.DecodeAnswer(plain, &a); err != nil {
		d.t.Fatal(err)
	}
	return a
}
