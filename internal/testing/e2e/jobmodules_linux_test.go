package e2e

import (
	"testing"

	"muster/internal/testing/proof"
	"muster/license"
	"muster/sdk/testserver"
)

// modulesHost is a machine with the key of a project whose items sell modules.
type modulesHost struct {
	*jobHost
	server *testserver.Server
}

// moduleItem is a strict item. Its terms are names and values in turn.
func moduleItem(id, way, quota string, terms ...string) []license.Field {
	fields := []license.Field{{Name: "Tolerance", Value: "0"}, {Name: "Versions", Value: "0"}}
	if way == "concurrent-device" {
		terms = append(terms, "OveruseBudget", "0")
	}
	for i := 0; i < len(terms); i += 2 {
		fields = append(fields, license.Field{Name: terms[i], Value: terms[i+1]})
	}
	return testserver.Item(id, "Cad", way, quota, fields...)
}

func floatingAddOn(id, module string, terms ...string) []license.Field {
	return moduleItem(id, "concurrent-device", "1", append(terms, "Modules", module, "DependsOn", "base")...)
}

func newModulesHost(t *testing.T, items ...[]license.Field) modulesHost {
	t.Helper()
	s, err := testserver.Start()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { s.Close() })
	key := s.Key()
	key.ProjectID, err = s.Import("1002", items...)
	if err != nil {
		t.Fatal(err)
	}
	return modulesHost{newJobHost(t, key.String()), s}
}

func (h modulesHost) wantTaken(want map[string]uint64) {
	h.t.Helper()
	for item, n := range want {
		if got, err := h.server.Seats(item); err != nil || got != n {
			h.t.Errorf("of %s, %d are taken, want %d; %v", item, got, n, err)
		}
	}
}

func TestRunHoldsAllModulesOrNone(t *testing.T) { // [MOD-2]
	proof.Slow(t)
	t.Parallel()
	h := newModulesHost(t, moduleItem("base", "concurrent-device", "3", "Modules", "none, Sketch"),
		floatingAddOn("cfd", "CFD"), floatingAddOn("fea", "FEA"))
	h.ends(0, "", "muster run --module CFD,Sketch --module FEA -- muster use --module CFD")
	h.ends(125, "Unsold", "muster run --module CFD,Unsold true")
	h.ends(125, "empty name", "muster run --module CFD,,FEA true")
	h.wantTaken(map[string]uint64{"base": 0, "cfd": 0, "fea": 0})

	end := h.runAtOnce(1, "--module FEA "+waitingProgram)
	h.ends(124, "all seats are taken", "muster run --wait 0s --module CFD,FEA true")
	waiter := h.start("muster run --module CFD,FEA " + waitingProgram)
	waiter.says(t, "waiting for a seat with FEA")
	h.wantTaken(map[string]uint64{"base": 1, "cfd": 0, "fea": 1})
	end()
	waiter.pid()
	h.wantTaken(map[string]uint64{"base": 1, "cfd": 1, "fea": 1})
	waiter.in.Close()
	waiter.wantEnd(t, "exit status 0")
	h.wantTaken(map[string]uint64{"base": 0, "cfd": 0, "fea": 0})
}

// The machine keeps its seat of the base, and each job takes a seat of the add-on.
func TestRunWithNodeLockedBase(t *testing.T) { // [SEAT-5]
	t.Parallel()
	h := newModulesHost(t, moduleItem("base", "device-yearly", "1", "Modules", "none"), floatingAddOn("cfd", "CFD"))
	end := h.runAtOnce(1, "--module CFD "+waitingProgram)
	h.ends(124, "all seats are taken", "muster run --wait 0s --module CFD true")
	end()
	h.wantTaken(map[string]uint64{"base": 1, "cfd": 0})
}

// Jobs that held their own tokens while they wait would leave too few for any of them.
func TestJobsTakeTurnsInPool(t *testing.T) { // [MOD-3]
	proof.Long(t) // waiters ask every few seconds
	t.Parallel()
	h := newModulesHost(t, moduleItem("pool", "concurrent-instance", "11", "Tokens", "none=2, CFD=8, FEA=5"))
	h.ends(125, "quota", "muster run --module CFD,FEA true")
	end := h.runAtOnce(1, "--module FEA "+waitingProgram)
	h.wantTaken(map[string]uint64{"pool": 7})
	var waiters []*job
	for range 5 {
		j := h.start("muster run --module CFD true")
		j.says(t, "waiting for a seat")
		waiters = append(waiters, j)
	}
	end()
	for _, j := range waiters {
		j.wantEnd(t, "exit status 0")
	}
	h.wantTaken(map[string]uint64{"pool": 0})
}

func TestJobIsPausedWithoutOneModule(t *testing.T) { // [MOD-2]
	proof.Long(t) // the shortest grant has 30 seconds
	t.Parallel()
	h := newModulesHost(t, moduleItem("base", "server", "1", "Modules", "none"),
		moduleItem("cfd", "server", "1", "Modules", "CFD", "DependsOn", "base", "ActiveTime", "30s"))
	j := h.start("muster run --wait 30m --module CFD " + waitingProgram)
	program := j.pid()
	h.server.Suspend()
	proof.Until(t, "the job is paused", func() bool { return isStopped(program) })
	h.server.Resume()
	j.says(t, "the program continues")
	j.in.Close()
	j.wantEnd(t, "exit status 0")
	h.wantTaken(map[string]uint64{"base": 0, "cfd": 0})
}

func TestRunStatesDayOfRelease(t *testing.T) { // [OWN-1]
	t.Parallel()
	h := newModulesHost(t, moduleItem("base", "concurrent-device", "1", "UpdatesUntil", "2026-06-30", "Undated", "refused"))
	h.ends(125, `"released"`, "muster run true")
	h.ends(125, "no day such as", "muster run --released soon true")
	h.ends(125, "newer", "muster run --released 2026-07-01 true")
	h.ends(0, "", "muster run --released 2026-06-30 muster use")
}
