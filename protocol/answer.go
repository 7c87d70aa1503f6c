package protocol

// Answer is one message from the server. Slices that DecodeAnswer sets are
// borrowed from the buffer it read.
type Answer struct {
	Kind uint8
	// ID is the id of the request answered.
	ID uint32
	// Seq is the last sequence number of the stream that the server has taken:
	// everything up to it is counted, durable and may be forgotten [CLI-3]. In
	// OutOfStep it is the number that the server expects next.
	Seq uint32
	// Stream and Token are set in Granted and Refused when the device has one.
	Stream uint32
	Token  uint64
	// Time is the server's clock in unix milliseconds (Granted, Pong).
	Time uint64
	// Code and Item say why (Refused, Verdict); Item also names the item in Granted.
	Code Code
	Item uint32
	// ItemName is "LicenseId/ItemId" of the item that Refused or Verdict is about, if any.
	ItemName []byte
	// Receipt says that a report was counted (Receipt) [LEDG-4]; package license reads it.
	Receipt []byte
	// Grant and Certificate are opaque here; package license reads them.
	// Certificate is empty when the device said that it holds it already.
	Grant       []byte
	Certificate []byte
	// RetryAfter is in milliseconds (Busy, Waiting, and Refused with a Place).
	RetryAfter uint32
	// Challenge is what the check-in that is answered has to show when it is sent
	// again (NoStream), 0 if that would not help.
	Challenge uint64
	// DeviceKey is what new streams of the same device prove themselves with (Granted)
	// [CLI-10], 0: the stream has not proved to be of the device itself.
	DeviceKey uint64
	// Position is a place in the server's ledger (Granted). The device shows the newest one at its
	// next check-in [LEDG-3]; only the server reads it.
	Position []byte
	// LabelMark says whether the server wants a label of the device, and which one it has
	// (Granted, Refused), see the function of that name; 0: it wants none.
	LabelMark uint32
	// Limited says that the device can use no more of the item than Credit before it reports: so
	// many uses are set aside for it now (Granted, Accepted, Receipt) [SCAN-4].
	Limited bool
	Credit  uint32
	// Flags follow the credit (Accepted, Receipt). So with flags a credit is read, 0 where the license has none.
	Flags ReportFlags
	// Remaining are the uses that are left of the quota, if HasRemaining (Granted, Accepted, Receipt). They
	// follow the flags, and only a request with [TermRemaining] gets them [VAL-1].
	HasRemaining bool
	Remaining    uint64
	// QueuePosition is the device's position in the queue for a seat, from 1, and Place what it has to show to keep
	// it (Refused, Waiting). Position 0 in Waiting means: check in now [WAIT-1].
	QueuePosition uint32
	Place         []byte
	// Reason is why a request was refused (Refused, Verdict), and Ended are the grants that end with the refusal of a
	// check-in. A check-in gets them only with [TermReasons].
	Reason Reason
	Ended  []EndedGrant
	// Seats is set in SeatList only.
	Seats *SeatList
}

// ReportFlags tell a device more about the item of its report. It ignores those that it does not know.
type ReportFlags uint32

// QuotaUsedUp says that the quota of a scan or page item is used up. The grant stays valid [SCAN-2].
const QuotaUsedUp ReportFlags = 1 << 0

// SeatKept answers a release beyond the license's FreeCap: the seat stays taken until its grant would have ended [DEV-6].
const SeatKept ReportFlags = 1 << 1

// AppendAnswer appends a as a message.
func AppendAnswer(dst []byte, a *Answer) []byte {
	switch a.Kind {
	case KindAccepted:
		dst = appendUint(appendAnswerHead(dst, 3+a.creditFields(), a), uint64(a.Seq))
		return appendCredit(dst, a)
	case KindOutOfStep:
		dst = appendAnswerHead(dst, 3, a)
		return appendUint(dst, uint64(a.Seq))
	case KindReceipt:
		dst = appendBin(appendUint(appendAnswerHead(dst, 4+a.creditFields(), a), uint64(a.Seq)), a.Receipt)
		return appendCredit(dst, a)
	case KindGranted:
		return appendGranted(dst, a)
	case KindRefused:
		return appendRefused(dst, a)
	case KindWaiting:
		return appendPlace(appendAnswerHead(dst, 5, a), a)
	case KindPong:
		return appendUint(appendAnswerHead(dst, 3, a), a.Time)
	case KindBusy:
		return appendUint(appendAnswerHead(dst, 3, a), uint64(a.RetryAfter))
	case KindNoStream:
		return appendUint(appendAnswerHead(dst, 3, a), a.Challenge)
	case KindVerdict:
		return appendVerdict(dst, a)
	case KindSeatList:
		return appendSeatList(dst, a)
	}
	return appendAnswerHead(dst, 2, a)
}

// AppendAccepted appends the usual answer to a report, without the cost of an [Answer].
func AppendAccepted(dst []byte, id, seq uint32) []byte {
	return appendUint(appendUint(append(dst, 0x93, KindAccepted), uint64(id)), uint64(seq))
}

func appendGranted(dst []byte, a *Answer) []byte {
	fields := byte(12)
	switch {
	case a.HasRemaining:
		fields = 14
	case a.Limited:
		fields = 13
	}
	dst = appendStream(appendAnswerHead(dst, fields, a), a)
	dst = appendUint(appendUint(dst, a.Time), uint64(a.Item))
	dst = appendUint(appendBin(appendBin(dst, a.Grant), a.Certificate), a.DeviceKey)
	dst = appendUint(appendBin(dst, a.Position), uint64(a.LabelMark))
	if a.Limited {
		dst = appendUint(dst, uint64(a.Credit))
	} else if a.HasRemaining {
		dst = append(dst, msgpackNil)
	}
	if a.HasRemaining {
		dst = appendUint(dst, a.Remaining)
	}
	return dst
}

func appendVerdict(dst []byte, a *Answer) []byte {
	fields := byte(5)
	if a.Reason != (Reason{}) {
		fields = 8
	}
	dst = appendUint(appendAnswerHead(dst, fields, a), uint64(a.Code))
	dst = appendBin(appendString(dst, a.ItemName), a.Certificate)
	if fields > 5 {
		dst = appendReason(dst, &a.Reason)
	}
	return dst
}

func appendRefused(dst []byte, a *Answer) []byte {
	fields := 8
	switch {
	case len(a.Ended) > 0:
		fields = 16
	case a.Reason != (Reason{}):
		fields = 15
	case len(a.Place) > 0:
		fields = 12
	case a.LabelMark != 0:
		fields = 9
	}
	dst = appendStream(appendUint(append(appendArray(dst, fields), a.Kind), uint64(a.ID)), a)
	dst = appendUint(appendUint(dst, uint64(a.Code)), uint64(a.Item))
	if dst = appendString(dst, a.ItemName); fields > 8 {
		dst = appendUint(dst, uint64(a.LabelMark))
	}
	if fields > 9 {
		dst = appendPlace(dst, a)
	}
	if fields > 12 {
		dst = appendReason(dst, &a.Reason)
	}
	if fields > 15 {
		dst = appendEnded(dst, a.Ended)
	}
	return dst
}

func appendPlace(dst []byte, a *Answer) []byte {
	return appendBin(appendUint(appendUint(dst, uint64(a.QueuePosition)), uint64(a.RetryAfter)), a.Place)
}

// creditFields is how many of credit, flags and remaining uses an Accepted or a Receipt has.
func (a *Answer) creditFields() byte {
	switch {
	case a.HasRemaining:
		return 3
	case a.Flags != 0:
		return 2
	case a.Limited:
		return 1
	}
	return 0
}

func appendCredit(dst []byte, a *Answer) []byte {
	fields := a.creditFields()
	if fields > 0 {
		dst = appendUint(dst, uint64(a.Credit))
	}
	if fields > 1 {
		dst = appendUint(dst, uint64(a.Flags))
	}
	if fields > 2 {
		dst = appendUint(dst, a.Remaining)
	}
	return dst
}

func appendAnswerHead(dst []byte, fields byte, a *Answer) []byte {
	return appendUint(append(dst, 0x90|fields, a.Kind), uint64(a.ID))
}

func appendStream(dst []byte, a *Answer) []byte {
	dst = appendUint(dst, uint64(a.Seq))
	dst = appendUint(dst, uint64(a.Stream))
	return appendUint(dst, a.Token)
}

// DecodeAnswer decodes the first message of b into a and returns the bytes behind it.
func DecodeAnswer(b []byte, a *Answer) (rest []byte, err error) {
	c := cursor{b: b}
	fields := c.array("message")
	*a = Answer{Kind: uint8(min(c.uint("type"), 255)), ID: c.uint32("request id")}
	known := 2
	switch a.Kind {
	case KindAccepted:
		a.Seq = c.uint32("sequence")
		known = c.remaining(a, fields, c.flags(a, fields, c.credit(a, fields, 3)))
	case KindOutOfStep:
		known = 3
		a.Seq = c.uint32("sequence")
	case KindReceipt:
		a.Seq = c.uint32("sequence")
		a.Receipt = c.blob(MaxRecord, "receipt")
		known = c.remaining(a, fields, c.flags(a, fields, c.credit(a, fields, 4)))
	case KindGranted:
		known = c.granted(a, fields)
	case KindRefused:
		known = c.refused(a, fields)
	case KindWaiting:
		known = 5
		c.place(a)
	case KindPong:
		known = 3
		a.Time = c.uint("time")
	case KindBusy:
		known = 3
		a.RetryAfter = c.uint32("retry after")
	case KindNoStream:
		known = 3
		a.Challenge = c.uint("challenge")
	case KindVerdict:
		known = 5
		a.Code = Code(c.uint16("code"))
		a.ItemName = c.blob(MaxString, "item name")
		a.Certificate = c.blob(MaxRecord, "certificate")
		if fields > 7 {
			known, a.Reason = 8, c.reason()
		}
	case KindSeatList:
		known, a.Seats = 6, c.seatList()
	case KindTooLarge:
	default:
		c.fail("type")
	}
	if fields < known {
		c.fail("message")
	}
	c.skip(fields-known, "trailing fields")
	if c.fault != "" {
		return nil, &MalformedError{a.Kind, c.fault}
	}
	return b[c.at:], nil
}

// granted returns how many of a message's fields it knows.
func (c *cursor) granted(a *Answer, fields int) (known int) {
	c.stream(a)
	a.Time = c.uint("time")
	a.Item = c.uint32("item")
	a.Grant = c.blob(MaxRecord, "grant")
	a.Certificate = c.blob(MaxRecord, "certificate")
	if known = 9; fields > 9 { // an older server sends none
		known, a.DeviceKey = 10, c.uint("device key")
	}
	if fields > 10 {
		known, a.Position = 11, c.blob(MaxString, "ledger position")
	}
	if fields <= 11 {
		return known
	}
	if a.LabelMark = c.uint32("label mark"); fields > 13 && c.null() { // no credit
		return c.remaining(a, fields, 13)
	}
	return c.remaining(a, fields, c.credit(a, fields, 12))
}

// refused returns how many of a message's fields it knows.
func (c *cursor) refused(a *Answer, fields int) (known int) {
	c.stream(a)
	a.Code = Code(c.uint16("code"))
	a.Item = c.uint32("item")
	a.ItemName = c.blob(MaxString, "item name")
	if known = 8; fields > 8 {
		known, a.LabelMark = 9, c.uint32("label mark")
	}
	if fields > 11 {
		known = 12
		c.place(a)
	}
	if fields > 14 {
		known, a.Reason = 15, c.reason()
	}
	if fields > 15 {
		known, a.Ended = 16, c.ended()
	}
	return known
}

func (c *cursor) place(a *Answer) {
	a.QueuePosition, a.RetryAfter = c.uint32("queue position"), c.uint32("ask again")
	a.Place = c.blob(MaxString, "place")
}

// VisitAnswers decodes all messages of an opened Reply record into a, one after
// the other, and calls visit with it for each; it is valid until visit returns.
func VisitAnswers(plain []byte, a *Answer, visit func(*Answer)) (err error) {
	for rest := plain; len(rest) > 0; {
		if rest, err = DecodeAnswer(rest, a); err != nil {
			return err
		}
		visit(a)
	}
	return nil
}

// credit reads what is set aside, if a message says it behind so many fields, and returns how many are known then.
func (c *cursor) credit(a *Answer, fields, before int) (known int) {
	if fields <= before {
		return before
	}
	a.Limited, a.Credit = true, c.uint32("credit")
	return before + 1
}

// flags reads the flags, if a message has them behind so many fields, and returns how many are known then.
func (c *cursor) flags(a *Answer, fields, before int) (known int) {
	if fields <= before {
		return before
	}
	a.Flags = ReportFlags(c.uint32("flags"))
	return before + 1
}

// remaining reads the remaining uses, if a message has them behind so many fields, and returns how many are known then.
func (c *cursor) remaining(a *Answer, fields, before int) (known int) {
	if fields <= before {
		return before
	}
	a.HasRemaining, a.Remaining = true, c.uint("remaining")
	return before + 1
}

func (c *cursor) stream(a *Answer) {
	a.Seq = c.uint32("sequence")
	a.Stream = c.uint32("stream")
	a.Token = c.uint("token")
}
