package protocol

import (
	"bytes"
	"testing"

	"github.com/vmihailenco/msgpack/v5"
)

// oracle reads with msgpack/v5 what the hand-written decoder accepted. The
// library believes length prefixes, so it is only ever shown accepted bytes.
type oracle struct {
	t      *testing.T
	d      *msgpack.Decoder
	reader *bytes.Reader
}

func newOracle(t *testing.T, data []byte) *oracle {
	r := bytes.NewReader(data) // the decoder reads no further ahead than it decodes
	return &oracle{t, msgpack.NewDecoder(r), r}
}

func (o *oracle) must(err error) {
	o.t.Helper()
	if err != nil {
		o.t.Fatalf("accepted here, refused by msgpack/v5: %v", err)
	}
}

func (o *oracle) array() int {
	o.t.Helper()
	n, err := o.d.DecodeArrayLen()
	o.must(err)
	return n
}

func (o *oracle) uint() uint64 {
	o.t.Helper()
	v, err := o.d.DecodeUint64()
	o.must(err)
	return v
}

func (o *oracle) blob() []byte {
	o.t.Helper()
	b, err := o.d.DecodeBytes()
	o.must(err)
	return b
}

func (o *oracle) skip(n int) {
	o.t.Helper()
	for range n {
		o.must(o.d.Skip())
	}
}

// left passes so many elements, and says how many bytes are behind them.
func (o *oracle) left(skip int) int {
	o.skip(skip)
	return o.reader.Len()
}

func oracleRequest(t *testing.T, data []byte) (r Request, left int) {
	o := newOracle(t, data)
	fields := o.array()
	r.Kind, r.ID = uint8(o.uint()), uint32(o.uint())
	if r.Kind == KindProbe {
		copy(r.UUID[:], o.blob())
		partial := o.uint() != 0
		r.CheckIn = o.use()
		r.CheckIn.Partial = partial
		if fields > 12 {
			r.CheckIn.Released = uint32(o.uint())
		}
		return r, o.left(max(fields-13, 0))
	}
	if r.Kind == KindWait {
		copy(r.UUID[:], o.blob())
		r.Position = o.blob()
		return r, o.left(fields - 4)
	}
	if r.Kind != KindPing {
		copy(r.UUID[:], o.blob())
		r.Stream, r.Token, r.Seq, r.Tag = uint32(o.uint()), o.uint(), uint32(o.uint()), uint32(o.uint())
	}
	switch r.Kind {
	case KindCheckIn:
		r.CheckIn = o.checkIn()
	case KindReport, KindReportReceipt:
		r.Item = uint32(o.uint())
		for range o.array() {
			known := o.array() - 3
			r.Lines = append(r.Lines, Line{uint32(o.uint()), uint16(o.uint()), uint32(o.uint())})
			o.skip(known)
		}
		if fields > 9 {
			r.Position = o.blob()
		}
		if fields > 10 {
			r.Terms = Terms(o.uint())
		}
		return r, o.left(max(fields-11, 0))
	case KindRelease:
		r.Item = uint32(o.uint())
		if fields > 8 {
			r.Terms = Terms(o.uint())
			fields--
		}
		if fields > 8 {
			r.UserMachine = o.uint()
			fields--
		}
	}
	if r.Kind == KindCheckIn && fields > 19 {
		o.skip(1)
		if r.CheckIn.DeviceKey = o.uint(); fields > 20 {
			r.CheckIn.Position = o.blob()
		}
		if fields > 21 {
			r.CheckIn.Label = o.blob()
		}
		if fields > 22 {
			r.CheckIn.Terms = Terms(o.uint())
		}
		if fields > 23 {
			r.CheckIn.Machine = o.uint()
		}
		if fields > 24 {
			r.CheckIn.Released = uint32(o.uint())
		}
		if fields > 25 {
			r.CheckIn.BorrowUntil = o.uint()
		}
		if fields > 26 {
			r.CheckIn.Wait = uint32(o.uint())
		}
		if fields > 27 {
			r.CheckIn.Place = o.blob()
		}
		if fields > 28 {
			r.UserMachine = o.uint()
		}
		return r, o.left(max(fields-29, 0))
	}
	o.skip(fields - map[uint8]int{KindCheckIn: 18, KindRelease: 8, KindPing: 2}[r.Kind])
	return r, o.reader.Len()
}

func (o *oracle) checkIn() *CheckIn {
	in := o.use()
	in.BootClock, in.KnownCert, in.Challenge = o.uint(), o.uint(), o.uint()
	return in
}

func (o *oracle) use() *CheckIn {
	in := &CheckIn{Product: o.blob(), Version: uint32(o.uint()), Edition: o.blob(), Deployment: o.blob()}
	for range o.array() {
		in.Modules = append(in.Modules, o.blob())
	}
	in.ChargeWay = uint8(min(o.uint(), 255)) // an unknown one stays unknown
	in.Validation, in.Instances = o.blob(), uint32(o.uint())
	return in
}

func oracleAnswer(t *testing.T, data []byte) (a Answer, left int) {
	o := newOracle(t, data)
	fields := o.array()
	a.Kind, a.ID = uint8(o.uint()), uint32(o.uint())
	switch a.Kind {
	case KindAccepted:
		a.Seq = uint32(o.uint())
		return a, o.credit(&a, fields-3)
	case KindOutOfStep:
		a.Seq = uint32(o.uint())
	case KindReceipt:
		a.Seq, a.Receipt = uint32(o.uint()), o.blob()
		return a, o.credit(&a, fields-4)
	case KindGranted:
		a.Seq, a.Stream, a.Token = uint32(o.uint()), uint32(o.uint()), o.uint()
		a.Time, a.Item = o.uint(), uint32(o.uint())
		a.Grant, a.Certificate = o.blob(), o.blob()
		if fields > 9 {
			if a.DeviceKey = o.uint(); fields > 10 {
				a.Position = o.blob()
			}
			if fields > 11 {
				a.LabelMark = uint32(o.uint())
			}
			return a, o.credit(&a, fields-12)
		}
	case KindRefused:
		a.Seq, a.Stream, a.Token = uint32(o.uint()), uint32(o.uint()), o.uint()
		a.Code, a.Item, a.ItemName = Code(o.uint()), uint32(o.uint()), o.blob()
		if fields > 8 {
			a.LabelMark = uint32(o.uint())
		}
		if fields > 11 {
			a.QueuePosition, a.RetryAfter, a.Place = uint32(o.uint()), uint32(o.uint()), o.blob()
			return a, o.reason(&a, fields-12)
		}
		return a, o.left(max(fields-9, 0))
	case KindWaiting:
		a.QueuePosition, a.RetryAfter, a.Place = uint32(o.uint()), uint32(o.uint()), o.blob()
		return a, o.left(fields - 5)
	case KindPong:
		a.Time = o.uint()
	case KindBusy:
		a.RetryAfter = uint32(o.uint())
	case KindNoStream:
		a.Challenge = o.uint()
	case KindVerdict:
		a.Code, a.ItemName, a.Certificate = Code(o.uint()), o.blob(), o.blob()
		return a, o.reason(&a, fields-5)
	}
	o.skip(fields - len(answerFields[a.Kind]))
	return a, o.reader.Len()
}

// credit reads the credit, if so many fields are left.
func (o *oracle) credit(a *Answer, fields int) (left int) {
	if code, _ := o.d.PeekCode(); fields > 1 && a.Kind == KindGranted && code == msgpackNil {
		o.skip(1)
	} else if fields > 0 {
		a.Limited, a.Credit = true, uint32(o.uint())
	}
	if fields > 1 && a.Kind != KindGranted {
		a.Flags = ReportFlags(o.uint())
		fields--
	}
	if fields > 1 {
		a.HasRemaining, a.Remaining = true, o.uint()
		fields--
	}
	return o.left(max(fields-1, 0))
}

func oracleHello(t *testing.T, data []byte) Hello {
	o := newOracle(t, data)
	fields := o.array()
	h := Hello{string(o.blob()), string(o.blob()), string(o.blob()), o.blob(), nil}
	if fields > 4 {
		h.Proof = o.blob()
		fields--
	}
	o.skip(fields - 4)
	return h
}

func oracleHelloReply(t *testing.T, data []byte) *HelloReply {
	o := newOracle(t, data)
	fields := o.array()
	r := &HelloReply{Code(o.uint()), o.blob(), o.blob(), o.blob(), o.uint()}
	o.skip(fields - 5)
	return r
}

// reason reads the last fields of a refusal or a verdict.
func (o *oracle) reason(a *Answer, fields int) (left int) {
	if fields < 3 {
		return o.left(fields)
	}
	a.Reason = Reason{Cause(min(o.uint(), 255)), o.uint(), int64(o.uint())}
	if fields == 3 || a.Kind == KindVerdict {
		return o.left(fields - 3)
	}
	for range o.array() / 2 {
		a.Ended = append(a.Ended, EndedGrant{uint32(o.uint()), uint32(o.uint())})
	}
	return o.left(fields - 4)
}
