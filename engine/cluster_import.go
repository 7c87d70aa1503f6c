package engine

import (
	"encoding/binary"
	"encoding/hex"
	"math"
	"slices"

	"muster/protocol"
)

// A part of a cluster that separates from the others may lack reports that those have acknowledged. They are
// merged later, and each counts once [HA-10]. For that, the part keeps two kinds of notes:
//
//   - The shared totals: those that it had in common with the others when it separated, and all that was merged
//     since. Uses that the others have beyond these are uncounted.
//   - The first report of each stream afterwards. The device may have sent it to the others before, without
//     getting the answer. A device begins with the report that was not answered, and keeps its tag.
//
// After a restore, two parts may have different histories without such a separation [HA-12]. Then an export names
// the fork, and has only the uses since. Each fork has its own shared totals, which begin at zero and never expire.
//
// The notes are counter rows, so that they are replicated, checkpointed and reused without a table of their own:
//
//	span        project, item     bucket         module       values
//	spanShared  their ordinals    see sharedKey  its ordinal  sharedUses, sharedLines
//	spanFirst   half of the UUID  report's tag   0, 1, …      firstElsewhere, firstOf, two parts
const (
	sharedUses  = 0
	sharedLines = 1

	firstElsewhere = 0 // 1: the others have counted the report
	firstOf        = 1 // item << 32 | project, by their ordinals, if it was counted here; else 0
	firstParts     = 2 // from here on two values for each part, see part.values
)

// mergeSeconds is for how long the counts of the others can be merged. Afterwards the rows of the notes are reused.
const mergeSeconds = 2 * LateSeconds

// separatedAtKey names the row with the second at which this part separated.
var separatedAtKey = counterKey{bucket: ^uint32(0), span: spanShared}

// sharedKey names the shared totals of a day, 0: of all days. The upper half of the bucket tells forks apart.
func sharedKey(k counterKey, day uint32, fork uint64) counterKey {
	k.span, k.bucket = spanShared, day
	if fork > 0 {
		k.bucket |= uint32(1+fork%(math.MaxUint16-1)) << 16
	}
	return k
}

// expires says whether a row is a note that is reused after mergeSeconds.
func (k *counterKey) expires() bool {
	return k.span == spanFirst || k.span == spanShared && k.bucket <= math.MaxUint16
}

// firstKey names the first row of the note of a first report.
func firstKey(uuid *[16]byte, tag uint32) counterKey {
	return counterKey{project: le.Uint32(uuid[8:]), item: le.Uint32(uuid[12:]), bucket: tag, span: spanFirst}
}

// Uncounted is what a server has counted, for one that went on without it.
type Uncounted struct {
	Counts []Counted `json:"counts"` // the node's counts, by item, project and module
	// The newest change of each application that was used since, as 40 hexadecimal digits.
	Last []LastChange `json:"last"`
	// After a restore: the last journal entry that the node and its cluster have in common. The counts are those since.
	Fork uint64 `json:"fork,omitempty"`
}

// Counted is the uses of an item through a project.
type Counted struct {
	Item    string `json:"item"`             // the item, as LicenseId/ItemId
	Project string `json:"project"`          // the project's id, such as 200001-100001
	Module  string `json:"module,omitempty"` // the module that was used; missing for none in particular
	Day     uint32 `json:"day,omitempty"`    // the day, counted from 1 January 1970; missing for the sum of all days
	Uses    uint64 `json:"uses"`             // the number of scans or pages
	Lines   uint64 `json:"lines,omitempty"`  // the number of report lines; only in the sum of all days
}

// LastChange names the newest change of a stream: client UUID and tag.
type LastChange [20]byte

// MarshalText implements [encoding.TextMarshaler].
func (l LastChange) MarshalText() ([]byte, error) { return hex.AppendEncode(nil, l[:]), nil }

// UnmarshalText implements [encoding.TextUnmarshaler].
func (l *LastChange) UnmarshalText(text []byte) error {
	if len(text) != 2*len(l) {
		return hex.ErrLength
	}
	_, err := hex.Decode(l[:], text)
	return err
}

// eachUse visits what was counted for items, projects and modules, in all and on each day since one.
func (c *Core) eachUse(since int64, visit func(k counterKey, day uint32, uses, lines uint64)) {
	first, last := Day.At(since-LateSeconds), Day.At(c.now)
	for _, total := range c.counters.keys.totals[Scope{}] {
		k := c.counter(total).key
		if !c.counters.counts(k, Uses) || c.counters.value(k, valueUses) == 0 {
			continue
		}
		visit(k, 0, c.counters.value(k, valueUses), c.counters.value(k, valueReports))
		for day := first; day <= last; day++ {
			row, at := seriesKey(k.project, k.item, k.module, Uses, Day, day)
			if uses := c.counters.value(row, int(at)); uses > 0 {
				visit(k, day, uses, 0)
			}
		}
	}
}

// Separate notes the totals, before this core goes on without others. They may not fit into one journal entry:
// whenever the batch is full, next writes it and begins another one. What was noted before an error is not noted again.
func (c *Core) Separate(next func() error) (err error) {
	hasRoom := func() bool {
		if err == nil && c.Full() {
			err = next()
		}
		return err == nil
	}
	c.eachUse(c.now, func(k counterKey, day uint32, uses, lines uint64) {
		if hasRoom() {
			c.noteShared(sharedKey(k, day, 0), uses, lines)
		}
	})
	// The first reports after an earlier separation are in those totals, and must not be shared again.
	for row := range c.counters.counterTable.Rows() {
		k := c.counter(row).key
		if k.span == spanFirst && k.module == 0 && c.counters.value(k, firstElsewhere) == 0 && hasRoom() {
			c.count(k, firstElsewhere, 1)
		}
	}
	if err == nil {
		c.count(separatedAtKey, 0, uint64(c.now)-c.counters.value(separatedAtKey, 0))
		c.counters.separatedAt, c.counters.notesFrom = uint32(c.now), 0
	}
	return err
}

// noteShared notes that so much was counted, and returns how much more that is than before.
func (c *Core) noteShared(k counterKey, uses, lines uint64) (moreUses, moreLines uint64) {
	before := c.counters.valuesOf(k)
	moreUses, moreLines = uses-min(uses, before[sharedUses]), lines-min(lines, before[sharedLines])
	if moreUses > 0 || moreLines > 0 {
		c.count(k, sharedUses, moreUses)
		c.count(k, sharedLines, moreLines)
	}
	return moreUses, moreLines
}

// isFirst says whether a report may have been sent to the others before this part separated.
func (c *Core) isFirst(row *deviceRow) bool {
	return c.counters.separatedAt != 0 && (row.lastSeen < c.counters.separatedAt || row.lastSeq == 0) && c.second < c.counters.separatedAt+LateSeconds
}

// countedElsewhere says whether a first report was counted by the others, and merged.
func (c *Core) countedElsewhere(r *protocol.Request) bool {
	return c.counters.value(firstKey(&r.UUID, r.Tag), firstElsewhere) > 0
}

// part is what a report counts of a module on a day.
type part struct {
	module, day uint16
	lines       uint32
	uses        uint64
}

// values packs a part into two values of a row. The second is never 0.
func (p part) values() (uses, rest uint64) {
	return p.uses, uint64(p.lines)<<32 | uint64(p.module)<<16 | uint64(p.day)
}

// partOf is the inverse of part.values.
func partOf(uses, rest uint64) part {
	return part{module: uint16(rest >> 16), day: uint16(rest), lines: uint32(rest >> 32), uses: uses}
}

// partsOf sums up the lines of a report.
func partsOf(r *protocol.Request) (parts []part) {
	for _, l := range r.Lines {
		next := part{module: l.Module, day: uint16(min(Day.At(int64(l.Slot)*protocol.SlotSeconds), math.MaxUint16))}
		i := slices.IndexFunc(parts, func(p part) bool { return p.module == next.module && p.day == next.day })
		if i < 0 {
			i, parts = len(parts), append(parts, next)
		}
		parts[i].lines, parts[i].uses = parts[i].lines+1, parts[i].uses+uint64(l.Count)
	}
	return parts
}

// noteFirst notes what a first report counts.
func (c *Core) noteFirst(r *protocol.Request, project uint32) {
	k := firstKey(&r.UUID, r.Tag)
	if c.counters.value(k, firstOf) > 0 {
		return
	}
	for parts := range slices.Chunk(partsOf(r), (counterValues-firstParts)/2) {
		c.count(k, firstOf, uint64(r.Item)<<32|uint64(project))
		for i, p := range parts {
			uses, rest := p.values()
			c.count(k, uint8(firstParts+2*i), uses)
			c.count(k, uint8(firstParts+2*i+1), rest)
		}
		k.module++
	}
}

// MergeLast notes which reports the others have counted that devices may send here too, or have sent. It comes
// before Merge, in as many edits as it takes.
func (c *Core) MergeLast(list []LastChange, fork uint64) {
	if c.counters.separatedAt == 0 { // no report was noted as a first one
		return
	}
	for _, l := range list {
		uuid := [16]byte(l[:16])
		k := firstKey(&uuid, binary.BigEndian.Uint32(l[16:]))
		if c.counters.value(k, firstElsewhere) > 0 {
			continue
		}
		c.count(k, firstElsewhere, 1)
		c.shareFirst(k, fork)
	}
}

// shareFirst adds a first report that both sides have counted to the shared totals, so that Merge leaves it out.
func (c *Core) shareFirst(k counterKey, fork uint64) {
	for v := c.counters.valuesOf(k); v[firstOf] > 0; v = c.counters.valuesOf(k) {
		for i := firstParts; i < counterValues && v[i+1] > 0; i += 2 {
			p := partOf(v[i], v[i+1])
			of := counterKey{project: uint32(v[firstOf]), item: uint32(v[firstOf] >> 32), module: p.module}
			c.count(sharedKey(of, 0, fork), sharedUses, p.uses)
			c.count(sharedKey(of, 0, fork), sharedLines, uint64(p.lines))
			c.count(sharedKey(of, uint32(p.day), fork), sharedUses, p.uses)
		}
		k.module++
	}
}

// CanMerge says whether this core can still tell what others have counted from what it has.
func (c *Core) CanMerge() bool {
	return c.counters.value(separatedAtKey, 0)+mergeSeconds > uint64(c.now)
}

// Unknown lists the items, projects and modules of others that are not known here.
func (c *Core) Unknown(list []Counted) (unknown []string) {
	for _, u := range list {
		if _, missing := c.keyOf(u); missing != "" && !slices.Contains(unknown, missing) {
			unknown = append(unknown, missing)
		}
	}
	return unknown
}

// keyOf is under what something is counted, or what is missing for that.
func (c *Core) keyOf(u Counted) (k counterKey, missing string) {
	known := c.Edit.Current()
	item, hasItem := known.ItemByName(u.Item)
	project, hasProject := known.Project(u.Project)
	module := slices.Index(known.Modules, u.Module)
	switch {
	case !hasItem:
		return k, "item " + u.Item
	case !hasProject:
		return k, "project " + u.Project
	case module < 0:
		return k, "module " + u.Module
	}
	return counterKey{project: project.Ordinal, item: item.Ordinal, module: uint16(module)}, ""
}

// Merge counts what others have counted and this core has not, and returns how many uses that are. It passes
// over what is not known here, and over days before those that Separate noted: reports for them came too late
// everywhere. The same again counts nothing.
func (c *Core) Merge(list []Counted, fork uint64) (uses uint64) {
	noted := Day.At(int64(c.counters.value(separatedAtKey, 0)) - LateSeconds)
	for _, u := range list {
		k, missing := c.keyOf(u)
		if missing != "" || u.Day > math.MaxUint16 || fork == 0 && u.Day > 0 && u.Day < noted {
			continue
		}
		moreUses, moreLines := c.noteShared(sharedKey(k, u.Day, fork), u.Uses, u.Lines)
		switch {
		case moreUses == 0 && moreLines == 0:
		case u.Day > 0:
			c.countCell(c.counters.series(k.project, k.item, k.module, Uses, Day, u.Day), moreUses)
		default:
			uses += moreUses
			for _, of := range []counterKey{k, {item: k.item}} {
				c.count(of, valueUses, moreUses)
				c.count(of, valueReports, moreLines)
			}
		}
	}
	return uses
}
