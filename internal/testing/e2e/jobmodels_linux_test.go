package e2e

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"muster/client"
	"muster/client/spool"
	"muster/internal/testing/proof"
	"muster/license"
)

func deviceSeats(quota string) []license.Field {
	return item("workstations", "device-yearly", quota,
		license.Field{Name: "Tolerance", Value: "0"}, license.Field{Name: "FreeCap", Value: "0"})
}

func usesWithCredit(quota string) []license.Field {
	return item("uses", "scan", quota,
		license.Field{Name: "Tolerance", Value: "0"}, license.Field{Name: "Credit", Value: "20"})
}

// runAtOnce starts jobs that find a seat without waiting. They run until end is called.
func (h *jobHost) runAtOnce(n int, arguments string) (end func()) {
	h.t.Helper()
	var jobs []*job
	for range n {
		jobs = append(jobs, h.start("muster run --wait 0s "+arguments))
	}
	for _, j := range jobs {
		j.pid()
	}
	return func() {
		h.t.Helper()
		for _, j := range jobs {
			j.in.Close()
			j.wantEnd(h.t, "exit status 0")
		}
	}
}

// checkedIn opens a directory below the one that a pattern names, as an application does.
func (h *jobHost) checkedIn(w *world, pattern, below string) *spool.Spool {
	h.t.Helper()
	h.ends(125, "modules", "muster use --modules none") // makes the directories
	dirs, _ := filepath.Glob(filepath.Join(h.state, "muster", pattern))
	vendor := &license.KeyRing{}
	if err := vendor.Add(w.vendor.Public()); err != nil || len(dirs) != 1 {
		h.t.Fatal(dirs, err)
	}
	s, err := spool.Open(spool.Options{
		Dir: filepath.Join(dirs[0], below), LicenseKey: h.key, Vendor: vendor, Use: client.Use{Product: "DBR"},
	})
	if err == nil {
		_, err = s.CheckIn(h.t.Context())
	}
	if err != nil {
		h.t.Fatal(err)
	}
	return s
}

func TestJobsShareDeviceSeat(t *testing.T) { // [SEAT-5]
	t.Parallel()
	h := newJobHost(t, newWorld(t).importItems(deviceSeats("5")))
	h.ends(0, "keeps its seat", "muster run muster use")
	h.runAtOnce(3, waitingProgram)()
	h.ends(0, "", "muster use")
	h.wantUsed(1)
	for range 2 {
		newJobHost(t, h.key).ends(0, "", "muster run --user anna muster use")
	}
	h.wantUsed(2)
}

func TestJobsUnderMixedLicenses(t *testing.T) { // [SEAT-5]
	t.Parallel()
	h := newJobHost(t, newWorld(t).importItems(floatingSeats("2"), deviceSeats("1")))
	defer h.runAtOnce(3, waitingProgram)() // on the device seat
	other := newJobHost(t, h.key)
	end := other.runAtOnce(2, waitingProgram)
	waiter := other.start("muster run true")
	waiter.says(t, "waiting for a seat")
	end()
	waiter.wantEnd(t, "exit status 0")
	h.ends(0, "0 of 2 in use", "muster seats")
}

func TestJobsShareCredit(t *testing.T) { // [SEAT-5] [SCAN-4]
	t.Parallel()
	h := newJobHost(t, newWorld(t).importItems(usesWithCredit("100")))
	h.ends(124, "at most 20 uses at once", "muster use 25")
	h.runAtOnce(5, "sh -c 'muster use 15 && echo $$ && cat'")()
	h.ends(0, "", "muster use 20")
	h.ends(124, "the rest of the quota is less than 6", "muster use 6")
	h.ends(0, "", "muster use 5")
}

func TestJobsOfUserOnAllowList(t *testing.T) { // [SEAT-5] [USER-2]
	t.Parallel()
	w := newWorld(t)
	h := newJobHost(t, w.importItems(floatingSeats("2")))
	key, _ := license.ParseLicenseKey(h.key)
	edit := "muster project edit " + key.ProjectID + " --json --data " + w.config.Data
	h.ends(0, "anna@*", edit+" --device-labels --allow 'anna@*'")
	defer h.runAtOnce(2, "--user Anna sh -c 'muster use && echo $$ && cat'")()
	h.wantUsed(2)
	h.ends(125, "allow list", "muster run --user bob true")
}

func TestNestedJob(t *testing.T) { // [SEAT-5]
	t.Parallel()
	h := newJobHost(t, newWorld(t).importItems(floatingSeats("1")))
	h.ends(0, "1 of 1 in use", "muster run sh -c 'muster run --wait 0s muster use && muster seats'")
	h.wantUsed(0)

	j := h.startScript("echo $MUSTER_JOB; mkfifo up; muster run --wait 0s sh -c 'echo >up; cat <&9' 2>log & read x <up")
	h.ends(124, "error 120", "MUSTER_JOB="+j.line()+" muster run --wait 0s true")
	j.wantEnd(t, "exit status 0")
	h.ends(124, "error 120", "muster run --wait 0s true") // the nested job has outlived its parent
	j.in.Close()
	proof.Until(t, "the nested job ends", func() bool {
		records, _ := filepath.Glob(filepath.Join(h.state, "muster", "*", "*.use"))
		return len(records) == 0
	})
	h.wantUsed(0)
}

func TestJobOnBorrowedSeat(t *testing.T) { // [SEAT-5] [BORROW-1]
	t.Parallel()
	w := newWorld(t)
	h := newJobHost(t, w.importItems(append(floatingSeats("1"), license.Field{Name: "Borrow", Value: "7d"})))
	app := h.checkedIn(w, "DBR-*", "")
	if _, err := app.Borrow(t.Context(), time.Now().Add(24*time.Hour)); err != nil {
		t.Fatal(err)
	}
	app.Close()
	end := h.runAtOnce(1, "muster run --wait 0s "+waitingProgram)
	h.ends(124, "error 120", "muster run --wait 0s true")
	end()
	h.wantUsed(1)
}

// TestJobDirectoriesOfEarlierRelease: 1.0.0 left device seats and credit in the pool.
func TestJobDirectoriesOfEarlierRelease(t *testing.T) { // [SEAT-5]
	t.Parallel()
	upgraded := func(item []license.Field) *jobHost {
		w := newWorld(t)
		h := newJobHost(t, w.importItems(item))
		h.checkedIn(w, "DBR_jobs-*", "1").Close()
		return h
	}
	upgraded(deviceSeats("1")).runAtOnce(2, waitingProgram)()
	upgraded(usesWithCredit("40")).ends(0, "", "muster run sh -c 'muster use 20 && muster use 15' && muster use 5")

	h := upgraded(deviceSeats("5"))
	machine, _ := filepath.Glob(filepath.Join(h.state, "muster", "DBR-*"))
	if err := os.RemoveAll(machine[0]); err != nil {
		t.Fatal(err)
	}
	h.ends(0, "", "muster run true")
	h.wantUsed(1)
}

func TestRunWaitsForServer(t *testing.T) { // [WAIT-1]
	proof.Slow(t)
	t.Parallel()
	r := rehearse(t, "--model=floating")
	h := newJobHost(t, r.key)
	r.step("away")
	h.ends(125, "no license server answered", "muster run true")
	h.ends(125, "no license server answered", "muster run --wait 1s true")
	fresh, named := h.start("muster run --wait 5m true"), h.start("muster run --wait 5m --product Reader true")
	fresh.says(t, "waiting for the license server")
	named.says(t, "waiting for the license server")
	r.step("back")
	fresh.wantEnd(t, "exit status 0")
	named.wantEnd(t, "exit status 0")
}

// Each user keeps their own devices, and gets the seat of another user's killed job without waiting.
func TestJobDeviceNeverPassesToAnotherUser(t *testing.T) { // [STAT-6]
	t.Parallel()
	w := newWorld(t)
	h := newJobHost(t, w.importItems(floatingSeats("1")))
	key, _ := license.ParseLicenseKey(h.key)
	h.ends(0, "device labels", "muster project edit "+key.ProjectID+" --device-labels --data "+w.config.Data)
	j := h.start("muster run --user Anna " + waitingProgram)
	j.pid()
	_ = j.Process.Kill()
	j.in.Close()
	j.wantEnd(t, "signal: killed")
	for _, user := range []string{"bob", "anna", "bob"} {
		h.ends(0, "", "muster run --wait 0s --user "+user+" muster use")
	}
	h.wantUsed(0)
	h.ends(0, "anna bob .", "muster device use --format csv --data "+w.config.Data+
		` | sed 1d | cut -d, -f3 | cut -d@ -f1 | tr A-Z a-z | sort | tr '\n' ' '; echo .`)
}
