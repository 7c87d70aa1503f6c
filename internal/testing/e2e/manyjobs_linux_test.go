package e2e

import (
	"encoding/csv"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"muster/internal/testing/proof"
)

// programCensus counts the programs that run at once, as the kernel sees them.
type programCensus struct {
	mu            sync.Mutex
	running       []int
	started, most int
}

// add notes a program that has started, and returns its number, from 1.
func (c *programCensus) add(pid int) int {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.running = slices.DeleteFunc(append(c.running, pid), func(pid int) bool { return !isRunning(pid) })
	c.started, c.most = c.started+1, max(c.most, len(c.running))
	return c.started
}

// TestManyJobs starts 200 jobs at once on 10 seats. It kills 10 programs, and 10 "muster run".
func TestManyJobs(t *testing.T) { // [TOOL-1] [SOLD-3]
	proof.Long(t)
	const jobs, seats, work = 200, 10, 100 * time.Millisecond
	w := newWorld(t)
	h := newJobHost(t, w.importItems(floatingSeats(strconv.Itoa(seats))))
	var census programCensus
	var all sync.WaitGroup
	queued := make(chan struct{})
	for range jobs {
		j := h.start("muster run --wait 2m " + waitingProgram)
		all.Go(func() {
			pid := j.pid()
			n := census.add(pid)
			<-queued
			time.Sleep(work)
			end := "signal: killed"
			switch {
			case pid == 0:
			case n%20 == 3:
				_ = j.Process.Kill()
			case n%20 == 13:
				_ = syscall.Kill(pid, syscall.SIGKILL)
			default:
				end = "exit status 0"
				j.in.Close()
			}
			j.wantEnd(t, end)
		})
	}
	if !proof.Eventually(t.Context(), func() bool { return h.seats().Waiting == jobs-seats }) {
		t.Errorf("not all other jobs wait: %+v", h.seats())
	}
	close(queued)
	all.Wait()
	if census.most != seats {
		t.Errorf("%d programs ran at once, want %d", census.most, seats)
	}
	h.wantUsed(0)

	data := " --format csv --data " + w.config.Data
	for line, column := range map[string]string{
		"muster report --period term":                                                     "used",
		"muster statistics --item 1001/seats --days 2 --measure concurrency":              "concurrency",
		"muster statistics --item 1001/seats --days 2 --measure concurrency --grain slot": "concurrency",
	} {
		if got := h.largest(line+data, column); got != seats {
			t.Errorf("$ %s\nshows at most %d as %s, want %d", line, got, column, seats)
		}
	}
}

// largest is the largest number in a column of the CSV that a line prints.
func (h *jobHost) largest(line, column string) (most int) {
	out, err := h.command(line).Output()
	if err != nil {
		h.t.Fatalf("$ %s: %v", line, err)
	}
	rows, err := csv.NewReader(strings.NewReader(string(out))).ReadAll()
	if err != nil || !slices.Contains(rows[0], column) {
		h.t.Fatalf("$ %s: %v, want a column %s in\n%.600s", line, err, column, out)
	}
	for _, row := range rows[1:] {
		n, _ := strconv.Atoi(row[slices.Index(rows[0], column)])
		most = max(most, n)
	}
	return most
}
