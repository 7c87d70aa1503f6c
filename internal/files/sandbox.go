package files

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"
)

// CheckSandbox fails for a path that can't keep files because of the sandbox of a systemd service: a private temporary
// folder (PrivateTmp), or a hidden one (ProtectHome). The path need not exist.
func CheckSandbox(path string) error {
	mounts, err := os.ReadFile("/proc/self/mountinfo")
	if err != nil {
		return nil // not Linux
	}
	point, source := mountOf(string(mounts), resolve(path))
	switch {
	case strings.Contains(source, "/systemd-private-"):
		return fmt.Errorf("systemd deletes what the service writes into %s when it stops (PrivateTmp)", point)
	case strings.HasSuffix(source, "/systemd/inaccessible/dir"):
		return fmt.Errorf("systemd hides %s from the service (ProtectHome or InaccessiblePaths)", point)
	}
	return nil
}

// ExplainSandbox adds the cause to the error of a data directory that a systemd service may not use.
func ExplainSandbox(dir string, err error) error {
	if errors.Is(err, syscall.EROFS) && os.Getenv("INVOCATION_ID") != "" { // systemd sets it for each service
		return fmt.Errorf("%w; %s", err, SandboxRemedy(dir))
	}
	if hidden := CheckSandbox(dir); hidden != nil && errors.Is(err, fs.ErrPermission) {
		return fmt.Errorf("%w; %v, so choose a directory elsewhere", err, hidden)
	}
	return err
}

// resolve follows the links of a path as far as it can be read.
func resolve(path string) string {
	if whole, err := filepath.Abs(path); err == nil {
		path = whole
	}
	resolved, err := filepath.EvalSymlinks(path)
	if stop, ok := errors.AsType[*fs.PathError](err); ok {
		return stop.Path
	}
	return resolved
}

// mountOf returns the mount point that holds a path, and the folder of its file system that is mounted there.
// See proc_pid_mountinfo(5). Of several mounts at one point, the last is on top.
func mountOf(mountinfo, path string) (point, source string) {
	for line := range strings.Lines(mountinfo) {
		fields := strings.Fields(line)
		if len(fields) < 5 {
			continue
		}
		at := strings.ReplaceAll(fields[4], `\040`, " ")
		if len(at) >= len(point) && strings.HasPrefix(path+"/", strings.TrimSuffix(at, "/")+"/") {
			point, source = at, fields[3]
		}
	}
	return point, source
}

// SandboxRemedy says how a systemd service gets to write into a folder. Without the "-", the service does not start
// while the folder's disk is away.
func SandboxRemedy(folder string) string {
	return fmt.Sprintf("under systemd, make the folder, add ReadWritePaths=-%s to the service, and restart it", folder)
}
