// Talks with a server as devices of a release do, and prints what both said, for
// [muster/internal/testing/released]. It is built in the tree of that release.
//
//	talk LICENSE-KEY VENDOR-KEY-FILE PRODUCT...
package main

import (
	"context"
	"encoding/json"
	"log"
	"os"

	"muster/client"
	"muster/license"
	"muster/protocol"
)

type exchange struct {
	What    string
	Request []byte // the message, in the encoding of the release
	Kind    uint8  // of the answer, like all below
	Code    uint16
	Seq     uint32
	Stream  uint32
	Item    uint32
	Seconds int64 // that the grant lasts
}

func main() {
	log.SetFlags(0)
	key, err := license.ParseLicenseKey(os.Args[1])
	check(err)
	text, err := os.ReadFile(os.Args[2])
	check(err)
	vendor, err := license.ParsePublicKey(text)
	check(err)
	ring := &license.KeyRing{}
	check(ring.Add(vendor))
	var list []exchange
	for i, product := range os.Args[3:] {
		uuid := protocol.UUID{0xfe, byte(i)}
		conn, err := client.Dial(context.Background(), key, uuid, client.Ticket{})
		check(err)
		talk := func(what string, r protocol.Request) (got protocol.Answer) {
			r.ID, r.UUID = uint32(len(list)), uuid
			check(conn.Write(&r))
			check(conn.Read(func(a *protocol.Answer) { got = *a }))
			if got.Challenge != 0 {
				r.CheckIn.Challenge = got.Challenge
				check(conn.Write(&r))
				check(conn.Read(func(a *protocol.Answer) { got = *a }))
				r.CheckIn.Challenge = 0
			}
			e := exchange{What: product + ": " + what, Request: protocol.AppendRequest(nil, &r), Kind: got.Kind, Code: uint16(got.Code), Seq: got.Seq, Stream: got.Stream, Item: got.Item}
			if got.Kind == protocol.KindGranted {
				proof, err := license.ParseProof(got.Certificate)
				check(err)
				g, err := proof.Verify(got.Grant, uuid, &license.Wanted{Product: product, Deployment: "server"}, ring)
				check(err)
				e.Seconds = g.ActiveUntil - g.Issued
			}
			list = append(list, e)
			return got
		}
		a := talk("check in", protocol.Request{Kind: protocol.KindCheckIn, Tag: 1, CheckIn: &protocol.CheckIn{
			Product: []byte(product), Deployment: []byte("server"), Validation: []byte("www.example.com"), Instances: 1,
		}})
		if a.Kind == protocol.KindGranted {
			next := protocol.Request{Stream: a.Stream, Token: a.Token, Item: a.Item}
			next.Kind, next.Seq, next.Tag, next.Lines = protocol.KindReport, 1, 2, []protocol.Line{{Slot: uint32(a.Time / 1000 / protocol.SlotSeconds), Count: 7}}
			talk("report", next)
			talk("the same report again", next)
			next.Kind, next.Seq, next.Tag, next.Lines = protocol.KindRelease, 2, 3, nil
			talk("release", next)
		}
		conn.Close()
	}
	out := json.NewEncoder(os.Stdout)
	out.SetIndent("", " ")
	check(out.Encode(list))
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
