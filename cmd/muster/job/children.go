package job

import (
	"bytes"
	"os"
	"path/filepath"
	"slices"
	"strconv"
)

// process is an entry of the system's process list.
type process struct {
	pid, parent int
	zombie      bool
}

// descendants lists the processes below this one, parents first. It leaves out the given ones with their children.
// Only Linux shows them.
func descendants(except ...int) (found []process) {
	byParent := processesByParent()
	for queue := byParent[os.Getpid()]; len(queue) > 0; queue = queue[1:] {
		if p := queue[0]; !slices.Contains(except, p.pid) {
			found, queue = append(found, p), append(queue, byParent[p.pid]...)
			delete(byParent, p.pid) // the list was not read at one moment, so it may have a cycle
		}
	}
	return found
}

// runsBelow says whether a process is an ancestor of this one. Without a process list, it assumes that.
func runsBelow(ancestor int) bool {
	if !hasProcessList() {
		return true
	}
	p, found := readProcess(os.Getppid())
	for found && p.pid != ancestor {
		p, found = readProcess(p.parent)
	}
	return found
}

// hasProcessList says whether /proc exists, and belongs to the PID namespace of this process.
func hasProcessList() bool {
	self, _ := os.Readlink("/proc/self")
	return self == strconv.Itoa(os.Getpid())
}

func processesByParent() map[int][]process {
	if !hasProcessList() {
		return nil
	}
	byParent := map[int][]process{}
	paths, _ := filepath.Glob("/proc/[0-9]*")
	for _, path := range paths {
		pid, _ := strconv.Atoi(filepath.Base(path))
		if p, found := readProcess(pid); found {
			byParent[p.parent] = append(byParent[p.parent], p)
		}
	}
	return byParent
}

func readProcess(pid int) (p process, found bool) {
	const state, parent, threads = 0, 1, 17 // fields after the name, see proc_pid_stat(5)
	stat, _ := os.ReadFile("/proc/" + strconv.Itoa(pid) + "/stat")
	fields := bytes.Fields(stat[bytes.LastIndexByte(stat, ')')+1:])
	if len(fields) <= threads {
		return p, false
	}
	p.pid = pid
	p.parent, _ = strconv.Atoi(string(fields[parent]))
	p.zombie = string(fields[state]) == "Z" && string(fields[threads]) == "1" // the state is that of the first thread
	return p, true
}

func runningOf(list []process) (pids []int) {
	for _, p := range list {
		if !p.zombie {
			pids = append(pids, p.pid)
		}
	}
	return pids
}
