package protocol

import (
	"encoding/binary"
	"fmt"
	"slices"
)

// UUID is a client UUID as it travels: 16 bytes.
type UUID = [16]byte

// Request is one message from a device. Every slice in it is borrowed: from the
// buffer it was decoded from, and from its Decoder's arenas.
//
// All changes a device asks for share one sequence: Stream, Token, Seq and Tag
// are in every check-in, report and release.
type Request struct {
	Kind uint8
	// ID is the request id; the answer repeats it.
	ID uint32
	// UUID is the client UUID [CLI-4].
	UUID UUID
	// Stream is the stream number the server gave, 0 at first contact [CLI-9].
	Stream uint32
	// From is where a Seats request goes on, see [SeatList.Next].
	From uint32
	// Token proves the stream: a PRF of (uuid, stream, generation).
	Token uint64
	// Seq is the sequence number of this change in its stream. A check-in with
	// 0 asks for a stream, or for the place in one after a restored backup.
	Seq uint32
	// Tag is a random number drawn when the change was made and kept through
	// every resend. It tells a resend from a clone [CLI-5].
	Tag uint32
	// Terms are those of a report or a release. A check-in has its terms in CheckIn.
	Terms Terms
	// Item is the ordinal of the item that a report or release is about.
	Item uint32
	// Lines are what a report counts.
	Lines []Line
	// Position is a position in the server's ledger, from the last grant. The first report on a
	// connection shows it, for check-ins may be rare [HA-10]. A check-in has its position in CheckIn.
	// Of a Wait, it is the place in the queue.
	Position []byte
	// UserMachine is in the check-ins and releases of a user, see the function of that name; 0 in others [USER-1].
	UserMachine uint64
	// CheckIn is set for a check-in and a probe only.
	CheckIn *CheckIn
	// Padding makes a check-in longer by a last field of so many bytes that is
	// skipped: an answer by datagram is never longer than its request. It is not
	// read back.
	Padding int
}

// Line is one count of a report [CLI-3].
type Line struct {
	Slot   uint32 // unix seconds / SlotSeconds
	Module uint16 // module ordinal from the grant
	Count  uint32 // scans or pages, at most MaxLineCount
}

// CheckIn is what a device asks for [CLI-1].
type CheckIn struct {
	Product     []byte
	Version     uint32 // major version
	Edition     []byte
	Deployment  []byte
	Modules     [][]byte // names, at most MaxModules
	ChargeWay   uint8    // 0: any
	Validation  []byte   // domain, application id or process name [PRJ-5]
	Instances   uint32   // for concurrent-instance, else 0
	BootClock   uint64   // milliseconds since the device started
	KnownCert   uint64   // first 8 bytes of the SHA-256 of the proof that the device holds, 0: none
	Challenge   uint64   // the one of a NoStream that this check-in was answered with before, else 0
	DeviceKey   uint64   // proves a new stream to be of the device [CLI-10], 0: none
	Position    []byte   // of the server's ledger, as the last grant came with it [LEDG-3]
	Terms       Terms    // of licenses, that the application holds to by itself
	Machine     uint64   // mark of the application's machine, 0: it does not tell [CLI-13]
	Label       []byte   // what people call the device, see [LabelMark]; nil: as before, empty: none any more
	Released    uint32   // day of the application's release, since 1970; 0: not stated [OWN-1]
	BorrowUntil uint64   // unix seconds; 0: the seat is not to be borrowed [BORROW-1]
	Wait        uint32   // seconds that the application will still wait for a seat [WAIT-1]
	Place       []byte   // in the queue, as the server last gave it
	Origin      []byte   // host of the page that asks, as its browser tells; not in the message, nil: no page [WEB-2]
	Partial     bool     // of a probe only: an empty product, version, edition, deployment or validation value fits any
}

// Terms are terms of licenses that a server can't enforce alone. An application says which
// of them it knows.
type Terms uint32

// The terms, frozen.
const (
	TermCredit    Terms = 1 << iota // the application uses no more than was set aside for it [SCAN-4]
	TermExtended                    // it reads the second version of an item's terms
	TermRemaining                   // it wants to know the remaining uses [VAL-1]
	TermReasons                     // it reads the reason and the ended grants of a refusal [SOLD-2], [SOLD-4]
	TermWholeSeat                   // of a release: no program of the device keeps a grant for the seat [SOLD-6]
	TermLabel                       // it has a label, and checks in again with it at once after a refusal that asks for it
	TermProcess                     // the validation value is the name of its process, which the SDK has filled in [PRJ-5]
)

// Domain is that of the page that asks: what it says of itself counts only where its browser
// tells nothing [WEB-2].
func (in *CheckIn) Domain() []byte {
	if in.Origin != nil {
		return in.Origin
	}
	return in.Stated()
}

// Stated is the validation value that the application has chosen, if any. It is only for muster itself.
func (in *CheckIn) Stated() []byte {
	if in.Terms&TermProcess != 0 {
		return nil
	}
	return in.Validation
}

// Decoder decodes messages into arenas that it reuses: no allocation in steady
// state. What it returned is valid until Reset.
type Decoder struct {
	lines    []Line
	checkIns []CheckIn
	modules  [][]byte
}

// Grow makes room for so many lines of reports.
func (d *Decoder) Grow(lines int) {
	d.lines = slices.Grow(d.lines, lines)
	clear(d.lines[len(d.lines):cap(d.lines)])
}

// Decoded is how far the arenas of a Decoder are in use.
type Decoded struct{ lines, checkIns, modules uint32 }

// Decoded is what is in use now.
func (d *Decoder) Decoded() Decoded {
	return Decoded{uint32(len(d.lines)), uint32(len(d.checkIns)), uint32(len(d.modules))}
}

// Rewind gives back what has been used since. Requests decoded since are dead then.
func (d *Decoder) Rewind(to Decoded) {
	d.lines, d.checkIns, d.modules = d.lines[:to.lines], d.checkIns[:to.checkIns], d.modules[:to.modules]
}

// Reset gives the arenas back. Requests decoded before are dead then.
func (d *Decoder) Reset() { d.Rewind(Decoded{}) }

// MalformedError says which field of which message could not be read. Kind is 0
// in a handshake, and when the type itself could not be read.
type MalformedError struct {
	Kind  uint8
	Field string
}

// Error names the field.
func (e *MalformedError) Error() string {
	if e.Kind == 0 {
		return fmt.Sprintf("field %q is missing, of the wrong type or out of bounds", e.Field)
	}
	return fmt.Sprintf("message type %d: field %q is missing, of the wrong type or out of bounds", e.Kind, e.Field)
}

// Request decodes the first message of b into r and returns the bytes behind it.
func (d *Decoder) Request(b []byte, r *Request) (rest []byte, err error) {
	if n := d.usualReport(b, r); n > 0 {
		return b[n:], nil
	}
	c := cursor{b: b}
	fields := c.array("message")
	*r = Request{}
	r.Kind, r.ID = uint8(min(c.uint("type"), 255)), c.uint32("request id")
	known := 2
	switch r.Kind {
	case KindReport, KindReportReceipt:
		known = 9
		c.change(r)
		r.Item = c.uint32("item")
		d.reportLines(&c, r)
		if fields > 9 {
			known, r.Position = 10, c.blob(MaxString, "ledger position")
		}
		if fields > 10 {
			known, r.Terms = 11, Terms(c.uint32("terms"))
		}
	case KindCheckIn:
		c.change(r)
		known = d.checkIn(&c, r, fields)
	case KindRelease:
		known = 8
		c.change(r)
		r.Item = c.uint32("item")
		if fields > 8 {
			known, r.Terms = 9, Terms(c.uint32("terms"))
		}
		if fields > 9 {
			known, r.UserMachine = 10, c.uint("user machine")
		}
	case KindSeats:
		known, r.Item, r.From = 4, c.uint32("item"), c.uint32("from")
	case KindPing:
	case KindProbe:
		known = d.probe(&c, r, fields)
	case KindWait:
		known = 4
		c.uuid(r)
		r.Position = c.blob(MaxString, "place")
	default:
		c.fail("type")
	}
	if fields < known {
		c.fail("message")
	}
	c.skip(fields-known, "trailing fields")
	if c.fault != "" {
		return nil, &MalformedError{r.Kind, c.fault}
	}
	return b[c.at:], nil
}

func (c *cursor) uuid(r *Request) {
	if id := c.blob(16, "client uuid"); len(id) == 16 {
		r.UUID = UUID(id)
	} else {
		c.fail("client uuid")
	}
}

// change reads the five fields that every change begins with.
func (c *cursor) change(r *Request) {
	c.uuid(r)
	r.Stream = c.uint32("stream")
	r.Token = c.uint("token")
	r.Seq = c.uint32("sequence")
	r.Tag = c.uint32("tag")
}

func (d *Decoder) reportLines(c *cursor, r *Request) {
	n := c.array("lines")
	if n > MaxReportLines {
		c.fail("lines")
		return
	}
	first := len(d.lines)
	for range n {
		fields := c.array("line")
		line := Line{Slot: c.uint32("slot"), Module: c.uint16("module"), Count: c.uint32("count")}
		if line.Count > MaxLineCount {
			c.fail("count")
		}
		if fields < 3 {
			c.fail("line")
		}
		c.skip(fields-3, "line")
		if c.fault != "" {
			return
		}
		d.lines = append(d.lines, line)
	}
	r.Lines = d.lines[first:len(d.lines):len(d.lines)]
}

// use reads the eight fields that say what an application asks for.
func (d *Decoder) use(c *cursor, in *CheckIn) {
	in.Product = c.blob(MaxString, "product")
	in.Version = c.uint32("version")
	in.Edition = c.blob(MaxString, "edition")
	in.Deployment = c.blob(MaxString, "deployment")
	n := c.array("modules")
	if n > MaxModules {
		c.fail("modules")
		return
	}
	first := len(d.modules)
	for range n {
		d.modules = append(d.modules, c.blob(MaxString, "module"))
	}
	in.Modules = d.modules[first:len(d.modules):len(d.modules)]
	in.ChargeWay = uint8(min(c.uint("charge way"), 255))
	in.Validation = c.blob(MaxString, "validation value")
	in.Instances = c.uint32("instances")
}

// probe returns how many of a message's fields it knows.
func (d *Decoder) probe(c *cursor, r *Request, fields int) (known int) {
	c.uuid(r)
	in := CheckIn{Partial: c.uint("partial") != 0}
	d.use(c, &in)
	if known = 12; fields > 12 {
		known, in.Released = 13, c.uint32("released")
	}
	d.checkIns = append(d.checkIns, in)
	r.CheckIn = &d.checkIns[len(d.checkIns)-1]
	return known
}

// checkIn returns how many of a message's fields it knows.
func (d *Decoder) checkIn(c *cursor, r *Request, fields int) (known int) {
	var in CheckIn
	d.use(c, &in)
	in.BootClock = c.uint("boot clock")
	in.KnownCert = c.uint("known certificate")
	in.Challenge = c.uint("challenge")
	if known = 18; fields > 19 { // an older device ends with the challenge, or with padding
		known = 20
		c.skip(1, "padding")
		in.DeviceKey = c.uint("device key")
	}
	if fields > 20 {
		known, in.Position = 21, c.blob(MaxString, "ledger position")
	}
	if fields > 21 { // of any length: a label that can't be kept is no reason to refuse the device
		known, in.Label = 22, c.blob(MaxRecord, "label")
	}
	if fields > 22 {
		known, in.Terms = 23, Terms(c.uint32("terms"))
	}
	if fields > 23 {
		known, in.Machine = 24, c.uint("machine")
	}
	if fields > 24 {
		known, in.Released = 25, c.uint32("released")
	}
	if fields > 25 {
		known, in.BorrowUntil = 26, c.uint("borrow until")
	}
	if fields > 26 {
		known, in.Wait = 27, c.uint32("wait")
	}
	if fields > 27 {
		known, in.Place = 28, c.blob(MaxString, "place")
	}
	if fields > 28 {
		known, r.UserMachine = 29, c.uint("user machine")
	}
	d.checkIns = append(d.checkIns, in)
	r.CheckIn = &d.checkIns[len(d.checkIns)-1]
	return known
}

// AppendRequest appends r as a message. Lengths above the limits are the
// caller's fault and come back from the server as malformed.
func AppendRequest(dst []byte, r *Request) []byte {
	switch r.Kind {
	case KindReport, KindReportReceipt:
		return appendReport(dst, r)
	case KindCheckIn:
		return appendCheckIn(dst, r)
	case KindRelease:
		return appendRelease(dst, r)
	case KindProbe:
		return appendProbe(dst, r)
	case KindSeats:
		dst = appendUint(append(appendArray(dst, 4), r.Kind), uint64(r.ID))
		return appendUint(appendUint(dst, uint64(r.Item)), uint64(r.From))
	case KindWait:
		dst = appendUint(append(appendArray(dst, 4), r.Kind), uint64(r.ID))
		return appendBin(appendBin(dst, r.UUID[:]), r.Position)
	}
	return appendUint(append(dst, 0x92, r.Kind), uint64(r.ID))
}

func appendRelease(dst []byte, r *Request) []byte {
	fields := 8
	switch {
	case r.UserMachine != 0:
		fields = 10
	case r.Terms != 0:
		fields = 9
	}
	dst = appendUint(appendChange(appendArray(dst, fields), r), uint64(r.Item))
	if fields > 8 {
		dst = appendUint(dst, uint64(r.Terms))
	}
	if fields > 9 {
		dst = appendUint(dst, r.UserMachine)
	}
	return dst
}

func appendReport(dst []byte, r *Request) []byte {
	fields := 9
	switch {
	case r.Terms != 0:
		fields = 11
	case len(r.Position) > 0:
		fields = 10
	}
	dst = appendChange(appendArray(dst, fields), r)
	dst = appendUint(dst, uint64(r.Item))
	dst = appendArray(dst, len(r.Lines))
	for _, l := range r.Lines {
		dst = appendUint(append(dst, 0x93), uint64(l.Slot))
		dst = appendUint(dst, uint64(l.Module))
		dst = appendUint(dst, uint64(l.Count))
	}
	if fields > 9 {
		dst = appendBin(dst, r.Position)
	}
	if fields > 10 {
		dst = appendUint(dst, uint64(r.Terms))
	}
	return dst
}

func appendChange(dst []byte, r *Request) []byte {
	dst = appendUint(append(dst, r.Kind), uint64(r.ID))
	dst = appendBin(dst, r.UUID[:])
	dst = appendUint(dst, uint64(r.Stream))
	dst = appendUint(dst, r.Token)
	dst = appendUint(dst, uint64(r.Seq))
	return appendUint(dst, uint64(r.Tag))
}

func appendProbe(dst []byte, r *Request) []byte {
	var partial uint64
	if r.CheckIn.Partial {
		partial = 1
	}
	fields := 12
	if r.CheckIn.Released != 0 {
		fields++
	}
	dst = appendBin(appendUint(append(appendArray(dst, fields), r.Kind), uint64(r.ID)), r.UUID[:])
	if dst = appendUse(appendUint(dst, partial), r.CheckIn); fields > 12 {
		dst = appendUint(dst, uint64(r.CheckIn.Released))
	}
	return dst
}

func appendUse(dst []byte, in *CheckIn) []byte {
	dst = appendString(dst, in.Product)
	dst = appendUint(dst, uint64(in.Version))
	dst = appendString(dst, in.Edition)
	dst = appendString(dst, in.Deployment)
	dst = appendArray(dst, len(in.Modules))
	for _, m := range in.Modules {
		dst = appendString(dst, m)
	}
	dst = appendUint(dst, uint64(in.ChargeWay))
	dst = appendString(dst, in.Validation)
	return appendUint(dst, uint64(in.Instances))
}

func appendCheckIn(dst []byte, r *Request) []byte {
	in, fields := r.CheckIn, 24
	switch {
	case r.UserMachine != 0:
		fields = 29
	case in.Released != 0 || in.BorrowUntil != 0 || in.Wait != 0 || len(in.Place) > 0:
		fields = 28
	}
	dst = appendUse(appendChange(appendArray(dst, fields), r), in)
	dst = appendUint(appendUint(appendUint(dst, in.BootClock), in.KnownCert), in.Challenge)
	dst = appendBin(dst, make([]byte, r.Padding))
	dst = appendBin(appendUint(dst, in.DeviceKey), in.Position)
	if in.Label == nil { // nothing new
		dst = append(dst, msgpackNil)
	} else {
		dst = appendString(dst, in.Label)
	}
	if dst = appendUint(appendUint(dst, uint64(in.Terms)), in.Machine); fields == 24 {
		return dst
	}
	dst = appendUint(appendUint(dst, uint64(in.Released)), in.BorrowUntil)
	dst = appendBin(appendUint(dst, uint64(in.Wait)), in.Place)
	if fields > 28 {
		dst = appendUint(dst, r.UserMachine)
	}
	return dst
}

// usualMax is the length of the longest usual report, and of what uint32At looks at behind it.
const usualMax = 2 + 5 + 18 + 5 + 9 + 5 + 5 + 5 + 2 + 5 + 3 + 5 + 4

// usualReport decodes a report of one line, which nearly all requests are, and returns its
// length; 0: b begins with something else, or with something wrong, and a cursor has to read
// it. It takes a quarter of a cursor's time, since it asks late whether all was right.
func (d *Decoder) usualReport(b []byte, r *Request) (n int) {
	if len(b) < 2 || cap(b) < usualMax || b[0] != 0x99 || b[1] != KindReport {
		return 0
	}
	end := len(b)
	b = b[:usualMax] // bytes past the end are read, but do not affect the result
	id, at := uint32At(b, 2)
	if b[at] != 0xc4 || b[at+1] != 16 {
		return 0
	}
	r.UUID = UUID(b[at+2:])
	stream, at := uint32At(b, at+18)
	if b[at] != 0xcf {
		return 0
	}
	token := binary.BigEndian.Uint64(b[at+1:])
	seq, at := uint32At(b, at+9)
	tag, at := uint32At(b, at)
	item, at := uint32At(b, at)
	if b[at] != 0x91 || b[at+1] != 0x93 {
		return 0
	}
	slot, at := uint32At(b, at+2)
	module, at := uint32At(b, at)
	count, at := uint32At(b, at)
	if at == 0 || at > end || module >= 1<<16 || count > MaxLineCount {
		return 0
	}
	d.lines = append(d.lines, Line{slot, uint16(module), count})
	r.Kind, r.ID, r.Stream, r.Token, r.Seq, r.Tag = KindReport, id, stream, token, seq, tag
	r.Item, r.Lines = item, d.lines[len(d.lines)-1:len(d.lines):len(d.lines)]
	r.Terms, r.From, r.Position, r.UserMachine, r.CheckIn, r.Padding = 0, 0, nil, 0, nil, 0
	return at
}

// uint32At reads an unsigned integer of a usual report, in one of the forms that 32 bits need;
// next is 0 if there is none. At 0 the report's array begins, which is none either, so a fault
// stays one.
func uint32At(b []byte, at int) (v uint32, next int) {
	first := b[at]
	if first < 0x80 {
		return uint32(first), at + 1
	}
	v = binary.BigEndian.Uint32(b[at+1:])
	switch first {
	case 0xce:
		return v, at + 5
	case 0xcd:
		return v >> 16, at + 3
	case 0xcc:
		return v >> 24, at + 2
	}
	return 0, 0
}
