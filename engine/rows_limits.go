package engine

import (
	"muster/engine/catalog"
	"muster/internal/calendar"
	"muster/protocol"
)

// Limits of the core. Each has a defined answer when it is reached.
const (
	// DevicesMax bounds the rows of the device table: rows are numbered in 27
	// bits of an index word. New devices are answered busy above the configured
	// limit, which may not exceed this.
	DevicesMax = 1<<27 - 2
	// StreamsMax is how many live streams one client UUID has [CLI-9]. For one
	// more, the one that was silent longest is retired.
	StreamsMax = 8
	// StreamRowsMax bounds the rows of one client UUID, retired streams included.
	// What a retired stream had counted is kept, so that its application, should
	// it come back, learns it. Beyond the bound the oldest one is forgotten.
	StreamRowsMax = 32
	// SeatsMax bounds the places of one client UUID, one for each item and project. A base with 64 add-ons fits [MOD-2].
	// Those that ended more than 30 days ago make room; a check-in that would need
	// one more is answered busy.
	SeatsMax = 1 + 42*seatsPerRow
	// HoldsMax bounds the modules of token pools and the numbers of instances for which one client UUID has grants. A
	// check-in that would need one more is answered busy.
	HoldsMax = 256
	// CounterRowsMax is the default of [Config.CountersMax], 1 GiB. Notes for others that were left come on top:
	// 64 bytes for each device that reports in the 30 days afterwards.
	CounterRowsMax = 1 << 24
	// DetailPagesMax is the default of [Config.RecordsMax], 256 MiB.
	DetailPagesMax = 1 << 16
	// UseRowsMax bounds the rows of served devices in a day or month; a device has one for each item and project.
	UseRowsMax = 50_000
	// RefusedMax bounds the latest refusals, the devices that found no room, and the rows of devices in a day or month
	// that were never served.
	RefusedMax = 10_000
	// QueueMax bounds the waiters of one item, and QueuesMax those of all. Beyond them a check-in is refused at once.
	QueueMax, QueuesMax = 10_000, 100_000
	// DeviceLicensesMax bounds the device licenses that a server keeps. Those that have ended make room.
	DeviceLicensesMax = 10_000
	// BatchBytesMax closes a batch early, well below the largest journal entry.
	BatchBytesMax = 4 << 20
	// choresPerBatch bounds the shares, loans or credits that a batch goes through unasked.
	choresPerBatch = 256
	// instancesMax bounds the instances of one device; a seat has 16 bits for them.
	instancesMax = 1<<16 - 1
	// CheckpointPages is how many pages one checkpoint step copies: a step stays
	// far below a millisecond.
	CheckpointPages = 64
	// LateSeconds is how far back a report line's slot may lie [SLOT-1].
	LateSeconds = 30 * calendar.DaySeconds
	// AheadSeconds is how far ahead of the server's clock a slot may lie [SLOT-1].
	AheadSeconds = 300
	// busyTableFull is the retry-after of a full table, in milliseconds.
	busyTableFull = 60_000
)

// One report must fit an entry many times over, or the limits contradict each other.
var _ [BatchBytesMax - 1024*(reportHeadBytes+protocol.MaxReportLines*reportLineBytes)]struct{}

// Limit is how full a table is [SOLD-5]. Used leaves out what can be reused, and can exceed Max.
type Limit struct {
	Name      string
	Used, Max uint64
}

// Limits lists the tables that all projects share. It runs in the decider.
func (c *Core) Limits() []Limit {
	slots := c.slotTable.Rows() - c.slotIndex.expired()
	places := uint64(max(c.config.DevicesMax, c.deviceTable.Rows())) + seatsPerRow*uint64(c.seatTable.Rows())
	return []Limit{
		{"devices", uint64(c.streamsInUse()), uint64(c.config.DevicesMax)},
		{"counters", uint64(c.counters.rowsInUse()), uint64(c.counters.limit)},
		{"slots", uint64(slots), slotRowsCircle * places},
		{"records", uint64(c.records.pagesInUse()), uint64(c.records.limit)},
		c.uses.limit(),
		{"items", uint64(c.objects.NextID(catalog.ObjectItem) - 1), catalog.ItemsMax},
		{"projects", uint64(c.objects.NextID(catalog.ObjectProject) - 1), catalog.ProjectsMax},
		{"modules", uint64(len(c.catalog.Modules) - 1), catalog.ModulesMax},
		{"waiters", uint64(c.queues.places), QueuesMax},
		{"device_licenses", uint64(c.deviceLicensesInUse()), DeviceLicensesMax},
	}
}
