// Package engine is the decision core: who may use what, and what was counted. It is
// pure. Time, memory and keys come in as arguments; it opens no file and no socket.
//
// # What a caller does
//
// A [Core] belongs to one goroutine, the decider. Its caller, in order:
//
//  1. New makes an empty core.
//  2. Tables().SetRows, Tables().Load and LoadObject take over a checkpoint.
//  3. Replay applies every journal entry behind it, in order.
//  4. Start derives the rest (the index, seat counts, the catalog), and the core can
//     decide.
//  5. For each batch: Begin with the time and a buffer; Decide requests, or run edits
//     (methods of Core.Edit); Close, which returns the
//     batch's effects. They are one journal entry: the caller writes and syncs it,
//     and has SignGrants sign meanwhile.
//  6. Publish, once the entry is durable: readers see the new numbers. Only then may
//     answers leave. If the write failed, the core must not be used any more.
//  7. Between batches BeginCheckpoint and Tables().Step copy what has changed.
//
// [Core.Catalog], [Core.Tallies] and the Usage of items may be read by anyone.
//
// # One check-in, one report
//
// A check-in comes as a [Decision]: the request, and the project and password
// generation of its ticket. checkIn finds the stream that it continues (findStream), checks the project's
// rules (admit), and looks for an item (find): terms first ([catalog.Project.Permits]), then quota (room).
// authorize writes the outcome as effects: a stream row if the device has none, its seat, the counters, a
// record among the latest ones, and a leaf in the batch's tree of grants. Close adds the tree's root; its
// signature makes all grants of the batch good. A refusal leaves its denial, and a stream only for a known device.
//
// A report is the hot path: no allocation, no index. Its stream number is its row. next
// checks token and sequence: the next number is taken, the last one again is answered
// as before, and nothing else counts. countReport dates its lines, finds their counters
// (lineCells, behind a small cache), and writes one effect. Applied, it
// steps the stream, refreshes the seat and adds to quota, total, slot, hour and day. Because
// sequence and counts are one effect in one entry, a report counts once or not at all.
//
// # Effects and state
//
// An effect says what was decided, not what was asked, so replay needs no clock, no
// catalog and no randomness. Every change of a row or an object is an effect's apply,
// in life and in replay alike; see effect.go. Two fields say
// what an apply does besides: with derived it updates indexes and sums too, and with leading it
// creates rows that are missing. While a start replays the journal, both are false; on a node that
// follows another one, only derived is true.
// No apply reads one page to decide what to write to another: so a checkpoint is correct although
// rows change while it is copied ([muster/engine/table]).
//
// # Words
//
//   - stream: one application of a client UUID, with a sequence and a token [CLI-9].
//   - seat: a client's place on one item through one project; held until it ends.
//   - user: a client UUID that stands for a person, on several machines [USER-1].
//   - share: what is used of an item through one project [PRJ-7].
//   - credit: uses of an item that are set aside for a stream before they happen [SCAN-4].
//   - loan: why a seat is held without contact: it is borrowed, or has a device license.
//   - hold: a module of a token pool, or a number of instances, for which a seat has grants [MOD-3], [INST-4].
//   - pool: items whose quotas add up; demand: their held, awaited and refused seats [STAT-7].
//   - slot: three minutes of the UTC day; hour and day have their usual meaning.
//   - series: a measure by slot, hour or day [STAT-1]; total: since the beginning.
//   - detail: one of the latest reports, check-ins or refusals.
//   - grant: what a device is given, signed; see package license.
//
// # Files
//
// The first word of a file's name is its subject.
//
//   - core: the core and its parts, its tables, its clock, its trace for the log, and where a request begins
//   - rows: the layout of rows, the limits of the tables, and which rows a full table reuses
//   - effect: what the journal holds
//   - stream: which stream a request continues, and how a revision reaches it (stream_recall.go)
//   - checkin: a check-in, the item that it gets, and its signed grant
//   - quota: whether an item has room, what counts against its quota, and quotas that start again
//   - report, counter, slot: a report, the counters that it adds to, and the slots in which a seat was counted
//   - scan: uses that are set aside, above the ceiling, or rejected afterwards
//   - seat: the holders of seats, how a seat ends, moves or is freed, and named users
//   - hold: the modules and instances of a seat, and the tokens of each module
//   - queue: devices that wait for a seat, and the seats that are kept for them
//   - loan: seats that are held without contact, by borrowing or by a device license
//   - device: what operators read and change of single devices
//   - stats: statistics, records, demand, refusals, use by device, and the last use of old passwords
//   - ledger: the ledger, usage statements, and other copies of the server's data
//   - cluster: epochs, upgrades node by node, and the counts of a part that was cut off
//
// docs/internals/ARCHITECTURE.md says what other packages do.
package engine
