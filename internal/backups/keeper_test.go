package backups

import (
	"context"
	"errors"
	"io"
	"log/slog"
	"net/http/httptest"
	"os"
	"path/filepath"
	"testing"
	"time"

	"muster/internal/diskspace"
	"muster/internal/problems"
)

const mib = 1 << 20

// site is a server with a clock of its own. Its data directory is alone on a disk, beside used bytes of other files.
type site struct {
	*Keeper
	t       *testing.T
	state   State
	audited bool
	follows bool
	now     time.Time

	size        int // of a backup, in bytes
	total, used uint64
	leastFree   uint64
}

func newSite(t *testing.T) *site {
	s := &site{t: t, now: monday, size: 1000, total: 1024 * mib, leastFree: 1 << 62}
	folder := NewFolder("", t.TempDir(), "AB12")
	folder.Needs = func() uint64 { return 20 * mib }
	folder.Measure = func(string) (diskspace.Space, error) {
		free := s.total - s.used - diskspace.Used(folder.Data)
		s.leastFree = min(s.leastFree, free)
		return diskspace.Space{Free: free, Total: s.total}, nil
	}
	log := slog.New(slog.DiscardHandler)
	s.Keeper = &Keeper{Config: Config{Server: s, Folder: folder, Log: log, Problems: &problems.Board{}}}
	return s
}

func (s *site) State(context.Context) (State, error)          { return s.state, nil }
func (s *site) Audited(context.Context, string) (bool, error) { return s.audited, nil }
func (s *site) Leads() bool                                   { return !s.follows }
func (s *site) Zone(context.Context) *time.Location           { return time.UTC }
func (s *site) Clocks() (now, earlier time.Time)              { return s.now, s.now }

func (s *site) Edit(_ context.Context, change func(*State) *AuditEntry) error {
	change(&s.state)
	return nil
}

func (s *site) WriteBackup(_ context.Context, w io.Writer) error {
	_, err := io.CopyN(w, zeros{}, int64(s.size))
	return err
}

type zeros struct{}

func (zeros) Read(p []byte) (int, error) { return len(p), nil }

func (s *site) must(err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
}

func (s *site) choose(every string, keep int) {
	_, err := s.SetSchedule(httptest.NewRequest("PUT", "/", nil), Schedule{every, keep})
	s.must(err)
}

// pass lets the keeper look once after each of some steps.
func (s *site) pass(steps int, step time.Duration) {
	for range steps {
		s.now = s.now.Add(step)
		s.BackUpIfDue(s.t.Context())
	}
}

// want checks the number of backups, and the ids of the health problems.
func (s *site) want(when string, files int, problem string) {
	s.t.Helper()
	list, err := s.Folder.List()
	found := ""
	for _, p := range append(s.Failures(), s.Problems.List()...) {
		found += p.ID()
	}
	if err != nil || len(list) != files || found != problem {
		s.t.Errorf("%s: %d backups and the problem %q, want %d and %q; %v", when, len(list), found, files, problem, err)
	}
}

func TestNewServerWaitsForTheRegularHour(t *testing.T) { // [OPS-9]
	for created, hours := range map[time.Duration]int{0: 16, 16*time.Hour - time.Second: 25} {
		s := newSite(t)
		s.now = s.now.Add(created)
		s.must(s.Start(t.Context(), true))
		s.pass(1, time.Minute)
		s.must(s.Start(t.Context(), false))
		s.pass(hours-1, time.Hour-time.Minute)
		s.want("before 04:00", 0, "")
		s.pass(1, 2*time.Hour)
		s.want("after 04:00", 1, "")
		s.pass(30, day)
		s.want("a month later", KeepDefault, "")
	}
}

// The states are those that version 1.3.0 stores.
func TestScheduleAfterAnUpgrade(t *testing.T) { // [OPS-9]
	off, earlier := Schedule{Off, KeepDefault}, monday.Add(-day)
	for name, c := range map[string]struct {
		state   State
		audited bool
		want    string
	}{
		"nothing":                {State{}, false, Daily},
		"a manual backup":        {State{Status: Status{Schedule: off, Last: earlier}}, false, Daily},
		"off":                    {State{Status: Status{Schedule: off}}, false, Off},
		"off, in the audit log":  {State{Status: Status{Schedule: off, Last: earlier}}, true, Off},
		"off, with a number":     {State{Status: Status{Schedule: Schedule{Off, 3}, Last: earlier}}, false, Off},
		"off, after some nights": {State{Status: Status{Schedule: off, Last: earlier}, Scheduled: earlier}, false, Off},
		"weekly":                 {State{Status: Status{Schedule: Schedule{Weekly, 7}}}, false, Weekly},
	} {
		s := newSite(t)
		s.state, s.audited = c.state, c.audited
		for start := range 2 {
			s.must(s.Start(t.Context(), false))
			s.pass(1, time.Minute)
			s.NoteDownload(t.Context(), s.now)
			s.audited = false // the entry is pushed out
			if list, _ := s.Folder.List(); s.state.Every != c.want || (len(list) == 0) != (c.want == Off) {
				t.Errorf("%s, start %d: %s with %d backups, want %s", name, start, s.state.Every, len(list), c.want)
			}
		}
	}
}

func TestDefaultScheduleTakesASmallPartOfTheDisk(t *testing.T) { // [OPS-9]
	s := newSite(t)
	s.size = 20 * mib
	s.pass(5, day)
	s.want("by default", 3, "")
	s.choose(Daily, 5)
	s.pass(3, day)
	s.want("as chosen", 5, "")
}

func TestBackupsGiveWay(t *testing.T) { // [OPS-9]
	const crowded = "data-directory/backup-room"
	s := newSite(t)
	s.size, s.total = 10*mib, 95*mib
	s.choose(Daily, 7)
	s.pass(9, day)
	s.want("with room for 5", 5, crowded)
	s.used = 15 * mib
	s.pass(1, time.Minute)
	s.want("a minute after the data has grown", 4, crowded)
	s.size = 45 * mib
	s.pass(1, day)
	s.want("after a much larger backup", 2, crowded)
	if s.leastFree < s.Folder.Needs() {
		t.Errorf("backups have left %d MiB free", s.leastFree/mib)
	}

	s.pass(2, day)
	s.want("without room for a second one", 2, "backup"+crowded)
	s.size, s.total = mib, 1024*mib
	s.pass(1, Retry)
	s.want("with room", 3, "")
}

func TestFullDiskCostsNoSmallBackup(t *testing.T) {
	s := newSite(t)
	s.pass(7, day)
	s.used = s.total - mib
	s.pass(3, day)
	s.want("on a disk that others have filled", 7, "backup")
}

func TestBackupOfAnUpgradeExpires(t *testing.T) { // [OPS-7]
	for name, c := range map[string]struct {
		every string
		full  bool
		days  int // after which it is gone; 0: never
	}{
		"daily": {Daily, false, 3}, "weekly": {Weekly, false, 15}, "off": {Off, false, 3}, "failing": {Daily, true, 0},
	} {
		s := newSite(t)
		s.choose(c.every, 2)
		if c.full {
			s.used = s.total - mib
		}
		path := filepath.Join(s.Folder.Data, "format-13.backup")
		s.must(errors.Join(os.WriteFile(path, nil, 0o600), os.Chtimes(path, s.now, s.now)))
		for days := 1; days <= 30; days++ {
			s.pass(1, day)
			if gone := OfUpgrades(s.Folder.Data) == nil; gone != (c.days > 0 && days >= c.days) {
				t.Fatalf("%s: gone after %d days: %v", name, days, gone)
			}
		}
	}
}

func TestBackupsOfAFormerLeaderExpire(t *testing.T) { // [OPS-7]
	s := newSite(t)
	s.pass(3, day)
	s.follows = true
	s.pass(30, day)
	s.want("while no other node backs up", 1, "")
	s.state.Last = s.now
	s.pass(1, time.Minute)
	s.want("after a backup on the leader", 0, "")
}
