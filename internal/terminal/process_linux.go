package terminal

import (
	"os"
	"strconv"
	"strings"
)

func readProcess(pid int) (p process, found bool) {
	const parent, foreground = 1, 5 // fields after the name, see proc_pid_stat(5)
	data, _ := os.ReadFile("/proc/" + strconv.Itoa(pid) + "/stat")
	stat := string(data)
	begin, end := strings.IndexByte(stat, '('), strings.LastIndexByte(stat, ')')
	fields := strings.Fields(stat[end+1:])
	if begin < 0 || len(fields) <= foreground {
		return p, false
	}
	p.name = stat[begin+1 : end]
	p.parent, _ = strconv.Atoi(fields[parent])
	p.foreground, _ = strconv.Atoi(fields[foreground])
	return p, true
}
