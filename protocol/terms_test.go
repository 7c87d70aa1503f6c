package protocol

import (
	"bytes"
	"testing"

	"github.com/google/go-cmp/cmp"
)

// Messages that wait, borrow, state a release or ask for the remaining uses. [WAIT-1] [BORROW-1] [OWN-1] [VAL-1]
func TestTermsVectors(t *testing.T) {
	place, filler := bytes.Repeat([]byte{0xe1}, 24), bytes.Repeat([]byte{0xb2}, 40)
	checkIn := func(in CheckIn) Request {
		in.Product, in.Terms = []byte("barcode-reader"), TermCredit|TermExtended|TermRemaining
		return Request{Kind: KindCheckIn, ID: 1, UUID: exampleUUID, Tag: 9, CheckIn: &in}
	}
	var requests []object
	for _, e := range []example[Request]{
		{"check-in that waits", checkIn(CheckIn{Released: 20878, Wait: 600, Place: place})},
		{"check-in that borrows", checkIn(CheckIn{BorrowUntil: 1804000000})},
		{"probe with a release", Request{Kind: KindProbe, ID: 2, UUID: exampleUUID, CheckIn: &CheckIn{Released: 20878}}},
		{"report that asks for the remaining uses", Request{
			Kind: KindReport, ID: 3, UUID: exampleUUID, Stream: 1, Token: 2, Seq: 3, Tag: 4, Item: 5,
			Lines: []Line{{9_800_000, 1, 7}}, Terms: TermRemaining,
		}},
		{"release of the whole seat", Request{
			Kind: KindRelease, ID: 5, UUID: exampleUUID, Stream: 1, Token: 2, Seq: 4, Tag: 6, Item: 5,
			Terms: TermWholeSeat,
		}},
		{"wait", Request{Kind: KindWait, ID: 4, UUID: exampleUUID, Position: place}},
	} {
		message := AppendRequest(nil, &e.message)
		byOracle, _ := oracleRequest(t, message)
		read := []Request{decodeRequest(t, message), byOracle}
		if diff := cmp.Diff([]Request{e.message, e.message}, read, sameText); diff != "" {
			t.Errorf("%s (-sent +read):\n%s", e.name, diff)
		}
		requests = append(requests, object{"name": e.name, "message": octets(message), "fields": requestVector(&e.message)})
	}
	answers := []example[Answer]{
		{"granted, without a credit", Answer{
			Kind: KindGranted, ID: 1, Stream: 1, Item: 5, Grant: filler, HasRemaining: true, Remaining: 5_000_000_000,
		}},
		{"granted, with a credit", Answer{
			Kind: KindGranted, ID: 1, Stream: 1, Item: 5, Grant: filler, Limited: true, Credit: 9, HasRemaining: true, Remaining: 90,
		}},
		{"accepted", Answer{Kind: KindAccepted, ID: 3, Seq: 3, Limited: true, HasRemaining: true, Remaining: 83}},
		{"receipt", Answer{Kind: KindReceipt, ID: 3, Seq: 3, Receipt: filler, Limited: true, HasRemaining: true}},
		{"refused, with a place", Answer{
			Kind: KindRefused, ID: 1, Code: LimitExceeded, Item: 5, ItemName: []byte("1001/seats"),
			QueuePosition: 300, RetryAfter: 5000, Place: place,
		}},
		{"refused, with a reason", Answer{
			Kind: KindRefused, ID: 1, Code: LimitExceeded, Item: 5, Reason: Reason{CauseCap, 3, 1_806_537_600},
		}},
		{"refused, with ended grants", Answer{
			Kind: KindRefused, ID: 1, Code: InvalidItem, Item: 5, Ended: []EndedGrant{{5, 2}, {70_000, 9}},
		}},
		{"verdict, with a reason", Answer{
			Kind: KindVerdict, ID: 2, Code: LimitExceeded, Reason: Reason{CauseQuota, 5_000_000_000, 0},
		}},
		{"waiting", Answer{Kind: KindWaiting, ID: 4, QueuePosition: 2, RetryAfter: 1000, Place: place}},
		{"waiting, check in now", Answer{Kind: KindWaiting, ID: 4}},
	}
	for _, e := range answers {
		message := AppendAnswer(nil, &e.message)
		byOracle, _ := oracleAnswer(t, message)
		read := []Answer{decodeAnswer(t, message), byOracle}
		if diff := cmp.Diff([]Answer{e.message, e.message}, read, sameText); diff != "" {
			t.Errorf("%s (-sent +read):\n%s", e.name, diff)
		}
	}
	goldenVectors(t, "terms", object{"requests": requests, "answers": answerVectors(answers)})
}
