package sim

import (
	"encoding/json"
	"math/rand/v2"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"muster/internal/testing/proof"
)

// plant is a known bug: its name, a file of the product, and texts in it with
// what replaces them.
type plant []string

// plants are bugs that lose what was acknowledged or count it twice.
var plants = []plant{
	{
		"answer before the entry is durable", "engine/decider/cycle.go",
		"	y.commit()\n	if y.err != nil {\n		return y.err\n	}\n	for _, w := range work {", "	early = work\n	y.commit()\n	for _, w := range early {",
		"	start := time.Now()\n	index, err := y.journal.Append(", "	if grants {\n		<-y.signed\n		grants = false\n	}\n	for _, w := range early {\n		w.Answer()\n	}\n	early = nil\n	start := time.Now()\n	index, err := y.journal.Append(",
		"func (y *Cycle) begin() {", "var early []Work\n\nfunc (y *Cycle) begin() {",
	},
	{
		"append without sync", "storage/journal/journal.go",
		"	if err := j.file.Sync(); err != nil {\n		return 0, j.poison(\"sync\", err)\n	}\n	j.at =", "	j.at =",
	},
	{
		"answer although the sync failed", "storage/journal/journal.go",
		"		return 0, j.poison(\"sync\", err)\n	}\n	j.at =", "	}\n	j.at =",
	},
	{
		"sequence outside the entry: replay does not bring it back", "engine/effect_device.go",
		"	d.lastSeq, d.lastTag, d.project, d.lastSeen = e.seq,", "	if !c.leading {\n		return d\n	}\n	d.lastSeq, d.lastTag, d.project, d.lastSeen = e.seq,",
	},
	{
		"checkpoint one entry short", "storage/checkpoint.go",
		"= c.complete, start.Index\n", "= c.complete, start.Index+1\n",
	},
	{
		"page copied ahead of the journal", "engine/decider/cycle.go",
		"	y.commit()\n	if y.err != nil {\n		return y.err\n	}\n	for _, w", "	y.stepCheckpoint()\n	y.commit()\n	if y.err != nil {\n		return y.err\n	}\n	for _, w",
	},
	{
		"replay applied twice to pages of a checkpoint", "engine/table/table.go",
		"	if t.loaded != nil && index <= t.loaded[p] {\n		return unsafe.Pointer(&t.trash)", "	if t.loaded != nil && index < t.loaded[p] {\n		return unsafe.Pointer(&t.trash)",
	},
	{
		"a checkpoint leaves a page out", "storage/checkpoint.go",
		"		if c.err == nil {\n			c.err = c.writePages(", "		if c.err == nil && n > 8 {\n			c.err = c.writePages(",
	},
	{
		"after a failed checkpoint the next one has only what changed since", "storage/checkpoint.go",
		"			c.whole = true\n", "",
	},
	{
		"a generation goes before the manifest names the next one", "storage/checkpoint.go",
		"	if err := replaceFile(c.disk, manifestName,", "	_ = c.generations.Retain(c.manifest.generation)\n	if err := replaceFile(c.disk, manifestName,",
	},
	{
		"journal released too early", "storage/checkpoint.go",
		"c.release(needed)", "c.release(needed+1000)",
	},
	{
		"a resent change counts again", "engine/stream.go",
		"	case r.Seq > d.lastSeq:\n		return standsAhead", "	case r.Seq == d.lastSeq && r.Tag == d.lastTag && r.Tag%4 == 0:\n		return standsNext\n	case r.Seq > d.lastSeq:\n		return standsAhead",
	},
	{
		"an operator's edit that is not in the journal", "engine/core_edits.go",
		"data: data}\n	c.body = e.append(c.body)\n	e.apply(c)", "data: data}\n	if key.Kind != catalog.ObjectProject {\n		c.body = e.append(c.body)\n	}\n	e.apply(c)",
	},
	{
		"an operator's edit that a checkpoint leaves out", "engine/core_state.go",
		"Objects: c.objects.TakeDirty(),\n", "Objects: slices.DeleteFunc(c.objects.TakeDirty(), func(o catalog.Object) bool { return o.Key.Kind == catalog.ObjectProject && o.Index%3 == 0 }),\n",
		"import (\n", "import (\n	\"slices\"\n",
	},
	{
		"the spool replaces a file without sync", "internal/files/files.go",
		"	if err == nil {\n		err = f.Sync()\n	}\n", "",
	},
	{
		"the spool replaces a file without sync of the directory", "internal/files/files.go",
		"	return d.SyncDir(filepath.Dir(path))\n}\n\n// MakeDir", "	return nil\n}\n\n// MakeDir",
	},
	{
		"the spool removes a sheet before the report is kept", "client/spool/folder.go",
		"	f.spent = append(f.spent, sheetName(f.sheets[0].Number))\n", "	_ = f.disk.Remove(f.file(sheetName(f.sheets[0].Number)))\n",
	},
	{
		"a sheet that was taken counts again", "client/spool/folder.go",
		"number <= f.kept.Taken:", "number < f.kept.Taken:",
	},
	{
		"the spool uses more than was set aside for it", "client/spool/folder.go",
		"uint64(line.Count) > f.left(limit) {", "uint64(line.Count) > f.left(limit)+20 {",
	},
	{
		"a credit is not in the journal", "engine/scan_credit.go",
		"	c.write(&c.creditIndex.effect)\n", "	if c.index%16 > 0 {\n		c.body = e.append(c.body)\n	}\n	c.creditIndex.effect.apply(c)\n",
	},
	{
		"the client sends before it keeps", "client/queue.go",
		"		if err := c.store(); err != nil {\n			return err\n		}\n		r := c.request", "		r := c.request",
	},
}

// limitPlants are bugs that only full tables show. [SOLD-5]
var limitPlants = []plant{
	noSeriesPlant, noReservePlant,
	{
		"history is given up without a mark", "engine/counter_retention.go",
		"			c.raiseMark(horizonsKey, uint8(t), c.counter(row).key.bucket+1)\n", "",
	},
	{
		"records are given up without a mark", "engine/stats_records.go",
		"uint8(from.kind), uint32(from.day)+1)", "uint8(from.kind), 0)",
	},
}

// These two are for the judge of the promises as well.
var (
	noSeriesPlant = plant{
		"a full table records no more series", "engine/counter.go",
		"c.leading && !c.givenUp(k):", "c.leading && (k.span < spanSeries || c.rowsTaken() < c.limit):",
	}
	noReservePlant = plant{
		"a full table has no stream for a known device", "engine/stream.go",
		"c.newRow(further, c.streamsMax())", "c.newRow(further, 0)",
	}
)

// latePlants need full tables and reports that are weeks late, as the model has them.
var latePlants = []plant{
	{
		"a full table gives up the slots of floating seats", "engine/counter_retention.go",
		"35 * oneDay, 35 * oneDay}", "35 * oneDay, oneDay}",
	},
	{
		"a row of slots is reused while reports can name it", "engine/slot_index.go",
		"max(0, s.now-LateSeconds)", "s.now+86400",
	},
	{
		"a replay counts in a row that was given up", "engine/counter.go",
		"ok && !c.derived && c.counter(row).key != k:", "false:",
	},
}

// spacePlants are bugs that only deletions and nearly full disks show. [OPS-10]
var spacePlants = []plant{
	{
		"each erasure begins the purge again", "storage/purge.go",
		"p.erasure <= done {", "p.erasure != erasure {",
	},
	{
		"no purge on a low disk", "server/diskguard.go",
		"	if g.pause > 0 {", "	if g.pause > 0 || g.low {",
	},
	{
		"no checkpoint on a low disk", "engine/decider/cycle.go",
		"	return fits\n", "	return fits && !y.diskLow.Load()\n",
	},
	{
		"a low disk does not release the journal", "server/diskguard.go",
		"	case g.nearFloor():", "	case false:",
	},
}

// clusterPlants are bugs that only several nodes show.
var clusterPlants = []plant{
	{
		"an entry is taken as final before a majority has it", "storage/cluster/participant.go",
		"		p.waiting = &proposed{index: index, term: p.Leading(), settle: settle}\n", "		p.waiting = &proposed{index: index, term: p.Leading(), settle: func(error) {}}\n		settle(nil)\n",
	},
	{
		"a leader that was replaced keeps what it decided last", "storage/cluster/participant.go",
		"			return nil\n		}\n		p.settle(ErrInDoubt)\n", "			return nil\n		}\n		p.settle(nil)\n",
	},
	{
		"a batch of an earlier term is proposed in a later one", "storage/cluster/participant.go",
		"	if p.told == 0 || p.behind.Load() > 0 {", "	if p.told == 0 {",
	},
	{
		"messages leave before the vote in them is on disk", "storage/cluster/raft.go",
		"		early := r.leads && !voted", "		early := true || r.leads && !voted",
	},
	{
		"entries of a leader that was replaced stay in the log", "storage/raftlog/log.go",
		"		for len(r.open) > 0 && r.open[len(r.open)-1].Index >= entry.Index {\n", "		for len(r.open) > 0 && r.open[len(r.open)-1].Index > entry.Index {\n",
	},
}

// formPlants are bugs that only a pair or a witness shows.
var formPlants = []plant{
	{
		"a main answers before its standby has the entry", "storage/cluster/member.go",
		"	return acked >= index\n", "	return acked+1 >= index\n",
	},
	{
		"a main leads again that was replaced by its standby", "storage/cluster/participant.go",
		"	return (s.Standby == 0 || s.heard) && ", "	return s != nil && ",
	},
	{
		"the main wins against its promoted standby", "storage/cluster/members.go",
		`		return "~"`, `		return "!"`,
	},
	{
		"a witness keeps leading", "storage/cluster/raft.go",
		"	if r.config.Witness && r.leads {\n", "	if r.config.Witness && r.leads && r.config.ID == 0 {\n",
	},
}

// epochPlants are bugs that only recovered nodes show, and those that they went on without.
var epochPlants = []plant{
	{
		"devices do not carry the epoch", "engine/cluster.go",
		"	if !c.cluster.epoch.told() {\n", "	if len(position) > 0 || !c.cluster.epoch.told() {\n",
	},
	{
		"a node takes no notice of a later epoch", "engine/cluster.go",
		"		c.cluster.newerEpoch.Store(&e)\n", "",
	},
	{
		"a recovered node drops what it did not know to be final", "storage/store.go",
		"			durable = raftlog.All\n", "			_ = raftlog.All\n",
	},
}

// copyPlants are bugs that only a cloned machine shows, or one that was put back to a snapshot.
var copyPlants = []plant{
	{
		"a node votes that lacks what it had acknowledged", "storage/cluster/outdated.go",
		"pb.MsgTimeoutNow:\n		return true\n", "pb.MsgTimeoutNow:\n		return lost\n",
		"	if len(missing) > 0 || ", "	if len(missing) > 9 || ",
	},
	{
		"a node gives up final changes for the entries of a leader", "storage/cluster/raft.go",
		"r.diverged || r.contradicts(m) {", "r.diverged {",
	},
	{
		"a node gives up final changes for a whole state", "storage/cluster/reigns.go",
		"known []Reign) bool {\n", "known []Reign) bool {\n	reigns = nil\n",
	},
	{
		"only final entries are compared by their times", "storage/cluster/history.go",
		"	case e.index > r.config.Log.Last():\n", "	case e.index > final:\n",
		"	if m.GetType() == pb.MsgHeartbeat {\n		return r.hasOther(named)\n	}\n", "",
	},
	{
		"a restored main serves beside a standby that has more", "storage/cluster/raft.go",
		"	if r.diverged || r.contradicts(m) {", "	if r.diverged || m.GetType() == pb.MsgApp && r.contradicts(m) {",
		"	if m.GetType() == pb.MsgAppResp {\n		r.heard", "	if m.GetType() != pb.MsgHup {\n		r.heard",
	},
	{
		"an import after a restore takes the totals", "storage/cluster/imports.go",
		"wentOn && fork < p.Shared)", "wentOn && fork < 1)",
	},
	{
		"a purge drops the uses that an export needs", "storage/export.go",
		"r.add(c.Time, uses)", "r.add(c.Time, uses[:0])",
	},
}

// raftPlants show in elections, of which the simulation without states has more.
var raftPlants = []plant{
	{
		"a vote is not written before it is given", "storage/cluster/raft.go",
		"		if rd.MustSync {\n", "		if len(rd.Entries) > 0 {\n",
	},
}

// TestPlantedBugs builds the product with one known bug at a time and wants the
// simulation to find it.
func TestPlantedBugs(t *testing.T) {
	proof.Long(t) // it builds the product a dozen times
	if proof.Race {
		t.Skip("the simulation under the race detector is TestSimulation")
	}
	type search struct {
		plant
		room, test string
	}
	var searches []search
	add := func(room, test string, list ...plant) {
		for _, p := range list {
			searches = append(searches, search{p, room, test})
		}
	}
	add(".", "^TestSimulation$", slices.Concat(plants, limitPlants, spacePlants)...)
	add(".", "^TestModel$", latePlants...)
	add("../judge", "^TestPromises$", noSeriesPlant, noReservePlant)
	add(".", "^TestCluster$", slices.Concat(clusterPlants, formPlants, epochPlants, copyPlants)...)
	add("../../storage/cluster", "^TestNodesAgree$", raftPlants...)
	// With a budget of time each run takes others of them.
	rand.Shuffle(len(searches), func(i, j int) { searches[i], searches[j] = searches[j], searches[i] })
	for n := range proof.Rounds(len(searches)) {
		if n == len(searches) {
			break
		}
		s := searches[n]
		t.Run(s.plant[0], func(t *testing.T) { s.mustBeCaught(t, s.room, "-failfast", "-run", s.test, "-seeds", "1000") })
	}
}

var simFinding = regexp.MustCompile(
	`after \d+ seeds and [^:]+: seed .*|panic: .*|--- FAIL: Test(NodesAgree|Model)/.*|\d+ seeds break: .*`)

// TestPlantsFit: what the plants replace is in the code. The long run also compiles them, since
// TestPlantedBugs may take only a few.
func TestPlantsFit(t *testing.T) {
	all := slices.Concat(plants, limitPlants, spacePlants, latePlants, clusterPlants, formPlants, epochPlants, copyPlants,
		raftPlants)
	compiled := proof.Sample(len(all), 12)
	for i, p := range all {
		t.Run(p[0], func(t *testing.T) {
			overlay := p.overlay(t)
			if testing.Short() || !slices.Contains(compiled, i) {
				return
			}
			build := exec.Command("go", "build", "-overlay", overlay, "muster/"+path.Dir(p[1]))
			if out, err := build.CombinedOutput(); err != nil {
				t.Errorf("%v\n%s", err, out)
			}
		})
	}
}

// source is the file with the bug in it.
func (p plant) source(t *testing.T) (path, source string) {
	t.Helper()
	path = must(filepath.Abs(filepath.Join("..", "..", p[1])))
	source = string(must(os.ReadFile(path)))
	for edit := range slices.Chunk(p[2:], 2) {
		if n := strings.Count(source, edit[0]); n != 1 {
			t.Fatalf("%s has changed: the text %q stands there %d times", p[1], edit[0], n)
		}
		source = strings.Replace(source, edit[0], edit[1], 1)
	}
	return path, source
}

// overlay is a file that makes the go command use the source with the bug.
func (p plant) overlay(t *testing.T) string {
	path, source := p.source(t)
	dir := t.TempDir()
	patched, overlay := filepath.Join(dir, "patched.go"), filepath.Join(dir, "overlay.json")
	write := func(path string, data []byte) {
		if err := os.WriteFile(path, data, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	write(patched, []byte(source))
	write(overlay, must(json.Marshal(map[string]map[string]string{"Replace": {path: patched}})))
	return overlay
}

func (p plant) mustBeCaught(t *testing.T, room string, test ...string) {
	search := exec.Command("go", append([]string{"test", "-overlay", p.overlay(t), "-count=1", "-timeout", "0", "-vet=off", room}, test...)...)
	search.Env = append(os.Environ(), "MUSTER_PROOF_TIME=") // it searches until it has found the bug
	out, err := search.CombinedOutput()
	found := simFinding.Find(out)
	if err == nil || found == nil {
		t.Fatalf("not caught: %v\n%s", err, out)
	}
	t.Logf("%s", found)
}
