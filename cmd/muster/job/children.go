package job

import (
	"bytes"
	"os"
	"path/filepath"
	"strconv"
	"syscall"
)

// children are the processes below the program. A shell that SIGTERM ends leaves them running, without a seat.
//
// The program shares the process group of "muster run", so that terminals and batch systems reach both. A signal to
// that group would therefore also reach the caller.
type children map[int]*os.Process

// note adds the present descendants of a process. Only Linux shows them.
func (c children) note(program int) {
	byParent := processesByParent()
	for queue := byParent[program]; len(queue) > 0; queue = queue[1:] {
		pid := queue[0]
		queue = append(queue, byParent[pid]...)
		delete(byParent, pid) // the list was not read at one moment, so it may have a cycle
		if c[pid] == nil {
			c[pid], _ = os.FindProcess(pid) // it never fails on Unix, and stays this process if the id is used again
		}
	}
}

// follow ends the children of a program that SIGTERM or a lost license has ended. state may be nil.
func (c children) follow(state *os.ProcessState, lost bool) {
	if lost || state != nil && fatalSignal(state) == syscall.SIGTERM {
		for _, child := range c {
			_ = child.Signal(syscall.SIGTERM) // it may have ended
		}
	}
}

func processesByParent() map[int][]int {
	byParent := map[int][]int{}
	paths, _ := filepath.Glob("/proc/[0-9]*/stat")
	for _, path := range paths {
		stat, _ := os.ReadFile(path)
		fields := bytes.Fields(stat[bytes.LastIndexByte(stat, ')')+1:]) // after the name: the state and the parent
		if len(fields) < 2 {
			continue
		}
		pid, _ := strconv.Atoi(filepath.Base(filepath.Dir(path)))
		parent, _ := strconv.Atoi(string(fields[1]))
		byParent[parent] = append(byParent[parent], pid)
	}
	return byParent
}
