package engine

import (
	"unsafe"

	"muster/engine/table"
)

// deviceRow is one stream of a client UUID. The first row of a UUID, the one the
// index knows, is its primary: it also holds the UUID's seats and flags. The
// client UUID of a row changes only when it was silent for at least a day, see reuse.
type deviceRow struct {
	uuid       [16]byte
	generation uint16 // of the stream's token
	flags      uint16
	lastSeq    uint32
	lastTag    uint32
	lastSeen   uint32 // unix seconds
	firstSeen  uint16 // day
	project    uint16 // ordinal of the project last used
	seat       seat   // primary: the first seat
	moreSeats  uint32 // primary: seat row + 1 of further seats, 0: none
	nextStream uint32 // row + 1 of the UUID's next stream, 0: none
}

// Flags of a device row. All belong to the stream, except flagBlocked: that belongs to the UUID and
// is set in its primary row.
const (
	flagForgiven = 1 << iota // a restored backup was forgiven once [CLI-5]
	flagClone                // presented in an interleaved way: 151 until cleared [CLI-5]
	flagBlocked              // blocked by the operator [DEV-5]
	flagSecondary
	flagRetired  // the stream made room for another, or was recalled; its token is dormant [CLI-9]
	flagResumed  // with flagRetired: it asked for its place and may go on
	flagUnproven // the stream has not proved to be of the device that first had the UUID [CLI-10]
	flagRemoved  // the operator has removed the client; set in its primary row

	markShift = 8 // the next seven bits are the mark of revisions, see stream_recall.go
	markBits  = 0x7f << markShift

	flagWoken = 1 << 15 // the stream's last change was the first since it was resumed, see stream_resume.go
)

// seat is a client UUID's place on one item through one project. A client holds
// at most one seat on an item at a time [CLI-9]; its other places on the item
// say on which days it came through another project. A seat stays after it
// ended, so that late reports find the item that granted it.
type seat struct {
	item        uint32 // ordinal, 0: free place
	activeUntil uint32 // unix seconds, end of the grant; the seat is held until then unless its flags end it
	days        uint32 // bit n: a report counted on the day lastDay - n
	lastDay     uint16 // newest day a report counted
	project     uint16 // ordinal
	detail      uint16 // instances or tokens of concurrent-instance; with seatSingle see there
	flags       uint16
}

// The states of a seat, on an item that takes seats. The first four count against the quota.
//
//	state      flag           meaning
//	held       none           check-ins renew it, and reports too if the item counts devices
//	surplus    seatSurplus    beyond a limit; it ends with its grant
//	leaving    seatLeaving    given back beyond FreeCap; it ends with its grant
//	dismissed  seatDismissed  freed by the operator; it ends with its grant
//	released   seatReleased   given back, and free
//	freed      seatFreed      freed by the operator, and free
//	beside     seatBeside     only the record of a grant: the seat is held through another project
//	expired    any            activeUntil has passed
//
// The transitions:
//
//	any         -> held                 a granted check-in (takeSeat)
//	first four  -> beside               the seat moves to another project (moveSeat)
//	last four   -> beside               a granted check-in whose seat stays in another project (takeSeat)
//	held       <-> surplus              a ranking (markSeat)
//	first four  -> released or leaving  the device gives it back (giveBack)
//	first four  -> freed or dismissed   the operator frees it (FreeSeat), or a successor comes (vacate)
//	any         -> expired              time passes
//
// Surplus, leaving and dismissed can apply together. A borrowed seat stays surplus through a check-in.
const (
	seatUsed     = 1 << iota // a report came: first use is past [DEV-1]
	seatReleased             // given back by the device [CLI-6]
	seatFreed                // freed by the operator [DEV-4]
	seatBeside               // no seat: granted while the client holds one through another project
	// seatSingle: it counts as one. Of an item that counts devices, detail is the day
	// on which its last grant ends; of scans and pages it is the seat's pace.
	seatSingle
	seatLeaving // given back by the device, and held until its grant ends [DEV-6]
	// paceFlags are, of scans and pages, no flags but the end of the pace.
	paceFlags     = 0xffc0
	seatUnproven  = 1 << 6 // of other items: taken by a stream that has not proved to be of the device
	seatSurplus   = 1 << 7 // of other items: beyond a limit, and not renewed [SEAT-1]
	seatDismissed = 1 << 8 // of other items: freed by the operator, and held until its grant ends [SEAT-3]

	// seatEnded are those with which a seat is not held, though its grant may last.
	seatEnded = seatReleased | seatFreed | seatBeside
)

// seatRow holds further seats of one client UUID.
type seatRow struct {
	next  uint32 // seat row + 1, 0: none
	seats [seatsPerRow]seat
}

const seatsPerRow = 3

// holdRow has holds of one client, see hold.go. It belongs to the client's primary row for good.
type holdRow struct {
	owner uint32 // primary device row
	holds [holdsPerRow]hold
}

const holdsPerRow = 5

// counterRow counts for one key; what each value means depends on the key's span.
type counterRow struct {
	key    counterKey
	values [counterValues]uint64
}

const counterValues = 6

// slotRow remembers in which slots a seat was counted, for items that count
// devices or instances a slot. See slot_rows.go.
type slotRow struct {
	owner  uint32 // place of the seat
	item   uint32 // of the seat then; the place may have gone to another item
	bucket uint32 // slot / slotsPerRow; of a packed row, the last one
	span   uint32 // buckets of a packed row; 0: it is a bitmap
	bits   slotBits
}

// slotsPerRow is how many slots a bucket has, somewhat over 19 hours; the
// bitmaps of a seat are used again in a circle that is longer than 30 days [SLOT-1].
const (
	slotsPerRow    = 384
	slotRowsCircle = LateSeconds/180/slotsPerRow + 2
)

// counterKey names a counter row.
type counterKey struct {
	project uint32 // ordinal, 0: all projects
	item    uint32 // ordinal
	bucket  uint32
	module  uint16 // ordinal, 0: all modules
	span    uint16
}

// record is one line of the latest reports, check-ins and refusals of a
// project and day [STAT-1], [STAT-4].
type record struct {
	uuid   [16]byte
	time   uint32 // unix seconds, 0: free place
	slot   uint32 // that a report's first line names
	count  uint32 // scans or pages of a report, instances of a check-in, cause of a denial
	item   uint16 // ordinal, 0: none
	detail uint16 // module ordinal of a report or [SeveralModules], code of a denial
}

// recordRow holds the records of a detail page.
type recordRow [recordsPerRow]record

const recordsPerRow = 2

// metaRow is the single row of the meta table.
type metaRow struct {
	chain [32]byte // hash chain over the grant batches
	time  int64    // of the last entry, unix nanoseconds
	steps uint32   // how often the operator accepted an earlier clock
	back  uint32   // sum of the differences, seconds
	_     [16]byte
}

// minuteRow is a closed minute of the ledger, or the hash of a full block of them.
type minuteRow struct {
	hash [32]byte
	time int64 // when the minute was closed, unix seconds
	_    [24]byte
}

// labelRow is half of the label that a device has sent: each label takes two rows, which
// belong to the device's primary row for good.
type labelRow struct {
	owner   uint32 // primary device row
	mark    uint32 // of the label, see [protocol.LabelMark]
	project uint16 // ordinal of the one through which it came
	text    [labelHalf]byte
}

// creditRow is what is set aside of an item for a stream, see scan_credit.go.
type creditRow struct {
	stream  uint32 // device row
	item    uint32 // ordinal, 0: the row has no owner
	project uint32 // ordinal
	until   uint32 // unix seconds, end of the newest grant, or of its period
	uses    uint32 // that the device may have without having reported them
	over    uint32 // 1: the grant is over, and the uses are charged
	_       [40]byte
}

// machineRow holds the machine marks for eight device rows. A client's mark is in the place of its primary row.
type machineRow [machinesPerRow]uint64

const machinesPerRow = 8

const (
	rowsPerLabel = 2
	labelHalf    = 54 // bytes; twice that is more than protocol.LabelMax
)

// useKey names a device's use of an item through a project.
type useKey struct {
	uuid          [16]byte
	item, project uint16 // ordinals; the item is 0 for refusals that name none
}

// useRow is what a device did in the day or month of its page, see stats_deviceuse.go. A free row has no project.
type useRow struct {
	useKey
	booked    uint32 // uses that can't be rejected: unreported credits, device licenses and accepted disputes
	reported  uint64 // uses that happened in the period, without the rejected ones
	arrived   uint64 // the same for uses whose reports arrived in the period
	disputed  uint64 // undecided uses
	held      uint32 // seconds of each instance, added up until heldUntil
	heldUntil uint32 // unix seconds; it may lie ahead
	waited    uint32 // seconds
	refusals  uint32
}

// refusalKey names a device in a project.
type refusalKey struct {
	uuid    [16]byte
	project uint32 // ordinal
}

// refusalRow is a device's latest series of denials, see stats_refusals.go. An askedRow follows it.
type refusalRow struct {
	refusalKey
	item        uint32 // ordinal, 0: none
	since, last uint32 // unix seconds
	times       uint32
	code, cause uint16
	served      bool
	_           [23]byte
}

// askedRow has the value that a refused device asked for.
type askedRow struct {
	length uint8
	text   [63]byte
}

const rowsPerRefusal = 2

// shortageRow says when an item had no room for a device, see stats_shortages.go. Times are unix seconds.
type shortageRow struct {
	seatKey
	last, lastOverQuota uint32
	seats, wantedUntil  uint32 // its demand
	_                   [28]byte
}

// Every row overlays 64 bytes exactly.
var (
	_ = [1]struct{}{}[unsafe.Sizeof(deviceRow{})-table.RowBytes]
	_ = [1]struct{}{}[unsafe.Sizeof(seatRow{})-table.RowBytes]
	_ = [1]struct{}{}[unsafe.Sizeof(holdRow{})-table.RowBytes]
	_ = [1]struct{}{}[unsafe.Sizeof(counterRow{})-table.RowBytes]
	_ = [1]struct{}{}[unsafe.Sizeof(metaRow{})-table.RowBytes]
	_ = [1]struct{}{}[unsafe.Sizeof(slotRow{})-table.RowBytes]
	_ = [1]struct{}{}[unsafe.Sizeof(recordRow{})-table.RowBytes]
	_ = [1]struct{}{}[unsafe.Sizeof(minuteRow{})-table.RowBytes]
	_ = [1]struct{}{}[unsafe.Sizeof(labelRow{})-table.RowBytes]
	_ = [1]struct{}{}[unsafe.Sizeof(creditRow{})-table.RowBytes]
	_ = [1]struct{}{}[unsafe.Sizeof(machineRow{})-table.RowBytes]
	_ = [1]struct{}{}[unsafe.Sizeof(useRow{})-table.RowBytes]
	_ = [1]struct{}{}[unsafe.Sizeof(refusalRow{})-table.RowBytes]
	_ = [1]struct{}{}[unsafe.Sizeof(askedRow{})-table.RowBytes]
	_ = [1]struct{}{}[unsafe.Sizeof(shortageRow{})-table.RowBytes]
)
