package main

import (
	"bufio"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"time"

	"muster/internal/build"
)

// object is a line to or from a driver.
type object map[string]any

// driver is one process of an application that uses the SDK under test.
type driver struct {
	command *exec.Cmd
	in      io.WriteCloser
	out     *bufio.Reader
	stderr  strings.Builder
}

// answerMax is how long a driver may take for an answer. Calls have time-outs of their own.
const answerMax = 2 * time.Minute

// startDriver starts a driver by a command line, with words put before it, such as "unshare".
func startDriver(line string, before ...string) (*driver, error) {
	words := append(before, "sh", "-c", "exec "+line)
	d := &driver{command: exec.Command(words[0], words[1:]...)}
	d.command.Stderr = &d.stderr
	ownGroup(d.command)
	out, err := d.command.StdoutPipe()
	if err != nil {
		return nil, err
	}
	if d.in, err = d.command.StdinPipe(); err != nil {
		return nil, err
	}
	d.out = bufio.NewReader(out)
	return d, d.command.Start()
}

// ask sends a line and waits for its answer. io.EOF: the driver ended.
func (d *driver) ask(question object) (answer object, err error) {
	if err := json.NewEncoder(d.in).Encode(question); err != nil {
		return nil, io.EOF
	}
	late := time.AfterFunc(answerMax, d.kill)
	line, err := d.out.ReadBytes('\n')
	if !late.Stop() {
		return nil, fmt.Errorf("no answer to %v within %v", question["op"], answerMax)
	}
	if err != nil {
		return nil, io.EOF
	}
	if err := json.Unmarshal(line, &answer); err != nil {
		return nil, fmt.Errorf("the driver's answer to %v is no JSON object: %q", question["op"], line)
	}
	return answer, nil
}

// wait waits for the end of a process that was killed.
func (d *driver) wait() {
	_, _ = io.Copy(io.Discard, d.out)
	_ = d.command.Wait()
}

// quit tells the driver to end by itself.
func (d *driver) quit() error {
	d.in.Close()
	late := time.AfterFunc(answerMax, d.kill)
	defer late.Stop()
	_, _ = io.Copy(io.Discard, d.out)
	if err := d.command.Wait(); err != nil {
		return fmt.Errorf("the driver did not end well: %w\n%s", err, d.stderr.String())
	}
	return nil
}

// memory is a directory in memory where there is one: what is tested does not depend on the
// speed of a disk.
func memory() string {
	const path = "/dev/shm"
	if info, err := os.Stat(path); err == nil && info.IsDir() {
		return path
	}
	return os.TempDir()
}

const (
	roundsEach = 9 // processes of each SDK
	addsEach   = 200
)

// cost is what an SDK takes from its host. Times are in microseconds.
type cost struct {
	load, checkIn, add float64
	memoryKiB, threads float64 // more than before the library was loaded
}

// measureAll prints a table of costs. The SDKs take turns, so that a busy moment of the
// machine meets all of them.
//
// A driver that is measured knows two more operations: "load" uses the library for the first
// time and answers {"microseconds": …}, with "linked": 1 if it was loaded with the program; "time" adds "count" times 1 and answers the median,
// {"nanoseconds": …}.
func (s *suite) measureAll(lines []string) error {
	names, all := make([]string, len(lines)), make([][]cost, len(lines))
	for range roundsEach {
		for i, line := range lines {
			of, err := introduce(line)
			if err != nil {
				return err
			}
			names[i] = of.name
			c, err := measured(of, s.directory)
			if err != nil {
				return fmt.Errorf("%s: %w", of.name, err)
			}
			all[i] = append(all[i], c)
		}
	}
	where := s.directory
	if where == "" {
		where = "memory"
	}
	fmt.Printf("%s, commit %.7s, %s/%s with %d processors. Of %d processes each: the shortest times, the most memory and threads. Add is the median of %d calls. Directory: %s\n\n",
		time.Now().Format(time.DateOnly), build.Commit(), runtime.GOOS, runtime.GOARCH, runtime.NumCPU(), roundsEach, addsEach, where)
	fmt.Println("| SDK | load | open and first check-in | add | memory | threads |\n|---|---|---|---|---|---|")
	for i, costs := range all {
		by := func(of func(cost) float64) func(a, b cost) int {
			return func(a, b cost) int { return cmp.Compare(of(a), of(b)) }
		}
		least := func(of func(cost) float64) float64 { return of(slices.MinFunc(costs, by(of))) }
		most := func(of func(cost) float64) float64 { return of(slices.MaxFunc(costs, by(of))) }
		fmt.Printf("| %s | %.1f ms | %.0f ms | %.0f µs | %.0f MiB | %.0f |\n", names[i],
			least(func(c cost) float64 { return c.load / 1000 }), least(func(c cost) float64 { return c.checkIn / 1000 }),
			least(func(c cost) float64 { return c.add }), most(func(c cost) float64 { return c.memoryKiB / 1024 }),
			most(func(c cost) float64 { return c.threads }))
	}
	return nil
}

func measured(of sdk, directory string) (c cost, err error) {
	w, err := newWorld(of, 1)
	if err != nil {
		return c, err
	}
	defer func() { err = errors.Join(err, w.close()) }()
	defer recovered(&err)
	if directory != "" {
		must(os.RemoveAll(w.home))
		w.home, err = os.MkdirTemp(directory, "muster-measure-")
		must(err)
	}
	d := w.device("d", "licenseKey", w.server.LicenseKey())
	d.do("sdk")
	memory, threads := d.uses()
	loaded := d.do("load")
	c.load = loaded["microseconds"].(float64)
	if loaded["linked"] != nil { // it was there from the start: the whole program counts
		memory, threads = 0, 1
	}
	began := time.Now()
	d.do("open")
	d.do("checkIn")
	c.checkIn = float64(time.Since(began).Microseconds())
	c.add = d.do("time", "module", "QR", "count", addsEach)["nanoseconds"].(float64) / 1000
	memoryNow, threadsNow := d.uses()
	c.memoryKiB, c.threads = memoryNow-memory, threadsNow-threads
	d.end()
	return c, nil
}

// uses reads how much memory and how many threads a process has.
func (d *device) uses() (memoryKiB, threads float64) {
	text, err := os.ReadFile(filepath.Join("/proc", strconv.Itoa(d.command.Process.Pid), "status"))
	if err != nil {
		panic(cannot{fmt.Errorf("measuring needs Linux: %w", err)})
	}
	for line := range strings.Lines(string(text)) {
		name, value, _ := strings.Cut(line, ":")
		number, _ := strconv.ParseFloat(strings.Fields(value + " 0")[0], 64)
		switch name {
		case "VmRSS":
			memoryKiB = number
		case "Threads":
			threads = number
		}
	}
	return memoryKiB, threads
}
