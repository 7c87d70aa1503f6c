package engine

import (
	"errors"

	"muster/engine/catalog"
	"muster/engine/table"
)

// Tables of the state, as numbered in page headers and on disk.
const (
	tableMeta = iota
	tableDevices
	tableSeats
	tableCounters
	tableSlots
	tableDetails
	tableMinutes
	tableLabels
	tableCredits
	tableMachines
	tableUse
	tableRefusals
	tableShortages
	tableHolds
	// Tables is the number of tables.
	Tables
)

// state is what all parts of the core share: the tables, and the batch that changes them.
type state struct {
	tables *table.Set

	metaTable, deviceTable, seatTable, counterTable, slotTable      table.Table
	detailTable, minuteTable, labelTable, creditTable, machineTable table.Table
	useTable, refusalTable, shortageTable, holdTable                table.Table

	derived bool   // what follows from rows and objects is kept up
	leading bool   // entries are decided here, not replayed, so missing rows are created
	fault   error  // what a replayed effect rests on is not there
	index   uint64 // of the entry being decided or replayed
	time    int64  // of the batch, unix nanoseconds
	now     int64  // the same in seconds
	second  uint32 // the same as rows hold it
	body    []byte // effects of the batch
}

func (s *state) editDevice(n uint32) *deviceRow { return (*deviceRow)(s.deviceTable.Edit(n, s.index)) }
func (s *state) editCounter(n uint32) *counterRow {
	return (*counterRow)(s.counterTable.Edit(n, s.index))
}
func (s *state) slotRow(n uint32) *slotRow    { return (*slotRow)(s.slotTable.At(n)) }
func (s *state) device(n uint32) *deviceRow   { return (*deviceRow)(s.deviceTable.At(n)) }
func (s *state) seatRow(n uint32) *seatRow    { return (*seatRow)(s.seatTable.At(n)) }
func (s *state) counter(n uint32) *counterRow { return (*counterRow)(s.counterTable.At(n)) }
func (s *state) labelRow(n uint32) *labelRow  { return (*labelRow)(s.labelTable.At(n)) }

// place says where a seat is: a primary device row, or with the high bit set,
// seat row · seatsPerRow + number.
type place uint32

const inSeats place = 1 << 31

func (s *state) seatAt(p place) *seat {
	if p&inSeats == 0 {
		return &s.device(uint32(p)).seat
	}
	n := uint32(p &^ inSeats)
	return &s.seatRow(n / seatsPerRow).seats[n%seatsPerRow]
}

func (s *state) editSeat(p place) *seat {
	if p&inSeats == 0 {
		return &s.editDevice(uint32(p)).seat
	}
	n := uint32(p &^ inSeats)
	row := (*seatRow)(s.seatTable.Edit(n/seatsPerRow, s.index))
	return &row.seats[n%seatsPerRow]
}

// applyTime keeps the time of the last entry: the clock never runs backwards for
// decisions, not over a restart either, unless SetBack has taken it back.
func (s *state) applyTime(time int64) {
	(*metaRow)(s.metaTable.Edit(0, s.index)).time = time
}

func (s *state) begin(index uint64, time int64) {
	s.index, s.time = index, time
	s.now = time / 1e9
	s.second = uint32(s.now)
}

// UnixNano is the batch's time in unix nanoseconds: what the journal entry carries.
func (s *state) UnixNano() int64 { return s.time }

// Unix is the batch's time in unix seconds.
func (s *state) Unix() int64 { return s.now }

// Index is the journal index of the batch under way, or of the last one.
func (s *state) Index() uint64 { return s.index }

// Full says that the batch should be closed: its entry is long enough.
func (s *state) Full() bool { return len(s.body) >= BatchBytesMax }

// CheckpointStart is what a pass begins with.
type CheckpointStart struct {
	Index   uint64 // every effect up to here will be in the checkpoint
	Whole   bool   // it has all pages and objects, not only changed ones
	Rows    [Tables]uint32
	Objects []catalog.Object // by kind and id
}

// BeginCheckpoint starts a pass over what has changed since the pass before, or over
// everything. Call it between batches, when all that was decided is durable; then call
// Step of [Core.Tables] until it is done.
func (c *Core) BeginCheckpoint(whole bool) CheckpointStart {
	if whole {
		c.tables.MarkAll()
		c.objects.MarkAll()
	}
	return CheckpointStart{
		Index: c.index, Whole: whole,
		Rows: [Tables]uint32(c.tables.Begin(c.index)), Objects: c.objects.TakeDirty(),
	}
}

// StateBytes is what all pages take.
func (c *Core) StateBytes() int64 { return int64(c.tables.Pages()) * table.PageBytes }

// CheckpointBytes is about what a checkpoint that begins now takes on the disk. An eighth is added for keys and headers.
func (c *Core) CheckpointBytes(whole bool) int64 {
	all, dirty := c.objects.Bytes()
	if whole {
		return (all + c.StateBytes()) * 9 / 8
	}
	return (dirty + int64(c.tables.Dirty())*table.PageBytes) * 9 / 8
}

// ErrInDoubt is what a change ends with when the journal failed while it was
// written: it may be there after the next start, or not.
var ErrInDoubt = errors.New("it is in doubt whether it was made; look when the server runs again, before you repeat it")

// Journal is the log that the decider writes to.
type Journal interface {
	// Buffer returns an empty buffer to build the next entry's body in, so that
	// the body is written from where it was built.
	Buffer() []byte
	// Append returns once the entry is durable. An error means that it is in
	// doubt: the process must end before any answer of the batch leaves.
	Append(kind uint8, term uint64, time int64, body []byte) (index uint64, err error)
}

// Checkpointer writes checkpoints. One pass at a time; the decider calls it
// between batches, and only Finish may take long.
type Checkpointer interface {
	// Whole reports whether the next pass has to copy everything, not only what has
	// changed: no pass is under way.
	Whole() bool
	// Begin starts a pass.
	Begin(start CheckpointStart)
	// Buffer returns room for a step, or false while the disk is behind.
	Buffer() (pages []table.Page, ids []table.PageID, ok bool)
	// Write takes the first n pages of the last Buffer.
	Write(n int)
	// Finish ends the pass: done is called with its outcome, from any goroutine. After
	// an error the next pass has to be a whole one: what this one copied may be lost.
	Finish(done func(error))
}
