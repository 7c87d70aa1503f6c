package terminal

import "golang.org/x/sys/unix"

func readProcess(pid int) (p process, found bool) {
	info, err := unix.SysctlKinfoProc("kern.proc.pid", pid)
	if err != nil {
		return p, false
	}
	return process{unix.ByteSliceToString(info.Proc.P_comm[:]), int(info.Eproc.Ppid), int(info.Eproc.Tpgid)}, true
}
