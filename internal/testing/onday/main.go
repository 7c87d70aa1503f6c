// Command onday runs a command whose Go programs and tests see another day.
//
//	go run ./internal/testing/onday +400 make test
//	go run ./internal/testing/onday 2028-02-29 go test ./license
//	go run ./internal/testing/onday 2030-12-31T23:59:00Z make proofs
//
// That holds for everything that the command builds with the go command; see package testclock. Programs in other languages
// keep the machine's clock, unless libfaketime is preloaded: FAKETIME is set for it.
package main

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"time"

	"muster/internal/testing/testclock"
)

func main() {
	if err := run(os.Args[1:]); err != nil {
		fmt.Fprintln(os.Stderr, "onday:", err)
		os.Exit(1)
	}
}

func run(args []string) error {
	if len(args) < 2 {
		return errors.New(`give a day and a command, as in "+400 make test"`)
	}
	moment, err := parseDay(args[0], time.Now().UTC())
	if err != nil {
		return err
	}
	dir, err := os.MkdirTemp("", "muster-onday-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	env, err := environment(dir, moment)
	if err != nil {
		return err
	}
	fmt.Fprintln(os.Stderr, "onday: it is", moment.Format(time.RFC3339))
	command := exec.Command(args[1], args[2:]...)
	command.Env, command.Stdin, command.Stdout, command.Stderr = env, os.Stdin, os.Stdout, os.Stderr
	return command.Run()
}

// parseDay reads a number of days ahead, a day, or a moment. A day begins at midnight, UTC.
func parseDay(text string, now time.Time) (time.Time, error) {
	if days, err := strconv.Atoi(text); err == nil && strings.HasPrefix(text, "+") {
		return now.AddDate(0, 0, days), nil
	}
	for _, layout := range []string{time.DateOnly, time.RFC3339} {
		if moment, err := time.Parse(layout, text); err == nil {
			return moment, nil
		}
	}
	return time.Time{}, fmt.Errorf("%q is no day; write +400, 2028-02-29 or 2028-02-29T23:59:00Z", text)
}

func environment(dir string, moment time.Time) ([]string, error) {
	overlay, err := testclock.BuildFlag(dir)
	if err != nil {
		return nil, err
	}
	shift, err := testclock.ShiftTo(moment)
	if err != nil {
		return nil, err
	}
	flags, err := exec.Command("go", "env", "GOFLAGS").Output()
	if err != nil {
		return nil, fmt.Errorf("go env GOFLAGS: %w", err)
	}
	// -count=1: the cache of test results does not know the day. The linked shift is for programs that a test starts
	// with an empty environment, and the variable for those that it links with flags of its own.
	goflags := fmt.Sprintf("GOFLAGS=%s -count=1 '%s' '%s'", bytes.TrimSpace(flags), overlay, testclock.LinkFlag(shift))
	return append(os.Environ(), goflags, fmt.Sprint(testclock.Variable, "=", shift), fmt.Sprintf("FAKETIME=%+d", shift)), nil
}
