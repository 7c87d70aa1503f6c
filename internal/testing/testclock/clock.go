// Package testclock keeps tests independent of today's date. It names days relative to today, and builds programs whose
// wall clock is shifted.
//
// Pass the flag of [BuildFlag] to the go command, and run the program with [Variable] set to the result of [ShiftTo].
// The flag replaces one file of package time, so the first such build compiles nearly everything again. Programs
// that were built without it ignore the variable. Timers, testing/synctest and the times of files stay as they are.
//
// The go command replaces no file in its module cache. So Go has to be installed, not downloaded by GOTOOLCHAIN.
package testclock

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"time"
)

// Variable names the environment variable with the seconds that time.Now adds.
const Variable = "TEST_CLOCK_SHIFT"

// The changes to time.go.
const (
	reading        = "func Now() Time {\n\tsec, nsec, mono := runtimeNow()\n"
	shiftedReading = reading + "\tif !runtimeIsBubbled() {\n\t\tsec += clockShift\n\t}\n"
	imports        = "\nimport (\n"
	declaration    = `
var linkedClockShift string

var clockShift = func() int64 {
	text, given := syscall.Getenv("` + Variable + `")
	if !given {
		text = linkedClockShift
	}
	seconds, _ := atoi(text)
	return int64(seconds)
}()
`
)

// BuildFlag writes an overlay for package time into dir, and returns the flag that makes the go command use it.
func BuildFlag(dir string) (string, error) {
	root, err := exec.Command("go", "env", "GOROOT").Output()
	if err != nil {
		return "", fmt.Errorf("go env GOROOT: %w", err)
	}
	original := filepath.Join(strings.TrimSpace(string(root)), "src", "time", "time.go")
	source, err := os.ReadFile(original)
	if err != nil {
		return "", err
	}
	if !strings.Contains(string(source), reading) {
		return "", fmt.Errorf("time.Now has changed in %s; adapt internal/testing/testclock to this version of Go", original)
	}
	changes := strings.NewReplacer(reading, shiftedReading, imports, imports+"\t\"syscall\"\n")
	shifted, overlay := filepath.Join(dir, "time.go"), filepath.Join(dir, "overlay.json")
	if err := os.WriteFile(shifted, []byte(changes.Replace(string(source))+declaration), 0o644); err != nil {
		return "", err
	}
	text, err := json.Marshal(map[string]map[string]string{"Replace": {original: shifted}})
	if err != nil {
		return "", err
	}
	return "-overlay=" + overlay, os.WriteFile(overlay, text, 0o644)
}

// LinkFlag returns a flag of the go command that gives programs a shift for when they run without [Variable].
func LinkFlag(seconds int64) string {
	return fmt.Sprint("-ldflags=-s -X time.linkedClockShift=", seconds)
}

// ShiftTo returns the value of [Variable] with which clocks show the given moment now, and run on from there.
func ShiftTo(moment time.Time) (seconds int64, err error) {
	var now syscall.Timeval // the caller's own time.Now may be shifted
	if err := syscall.Gettimeofday(&now); err != nil {
		return 0, fmt.Errorf("reading the machine's clock: %w", err)
	}
	return moment.Unix() - int64(now.Sec), nil
}
