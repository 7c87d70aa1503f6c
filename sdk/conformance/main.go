package main

import (
	"bytes"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"
)

func main() {
	s := suite{}
	var drivers []string
	flag.Func("driver", "`command` that starts the driver of your SDK; without it, those of this repository are built and tested",
		func(line string) error {
			drivers = append(drivers, line)
			return nil
		})
	only := flag.String("sdk", "", "which of them, by `name`s with commas between, such as go,python")
	flag.StringVar(&s.sources, "sources", "", "take them from this `directory` with an earlier release, and leave out the cases that it lacks")
	flag.StringVar(&s.only, "case", "", "run only cases with this `text` in their name; \"network lives\" and \"home lives\" are random")
	flag.IntVar(&s.lives, "lives", 20, "how many random lives of each kind, each from its seed")
	flag.Uint64Var(&s.seed, "seed", 1, "the first seed")
	flag.UintVar(&s.sample, "sample", 1, "run only every `n`th case, other ones for each seed and SDK")
	table := flag.String("table", "", "write the result as a table into this Markdown `file`")
	flag.BoolVar(&s.measure, "measure", false, "measure what the SDK costs its host, instead of testing it")
	flag.BoolVar(&s.offline, "offline", false, "measure short programs without a server, instead of testing")
	flag.DurationVar(&s.busy, "busy", 0, "count fast on a slow line for this `time`, instead of testing")
	flag.IntVar(&s.backlog, "backlog", 0, "deliver the usage of `n` offline runs, instead of testing")
	flag.StringVar(&s.directory, "directory", "", "`directory` for the clients that are measured; the default is in memory")
	flag.Parse()
	if err := run(&s, drivers, *only, *table); err != nil {
		fmt.Fprintln(os.Stderr, "conformance:", err)
		os.Exit(1)
	}
}

func run(s *suite, lines []string, only, table string) error {
	if signal.Ignored(os.Interrupt) { // as in a background job of a shell. Drivers would inherit that
		signal.Notify(make(chan os.Signal, 1), os.Interrupt)
	}
	if len(lines) == 0 {
		dir, err := os.MkdirTemp("", "muster-drivers-")
		if err != nil {
			return err
		}
		defer os.RemoveAll(dir)
		if lines, err = buildOwn(s.sources, dir, only); err != nil {
			return err
		}
	}
	if s.sources != "" {
		if err := keepCasesOf(s.sources); err != nil {
			return err
		}
	}
	isLives := slices.ContainsFunc(lifeKinds, func(kind lifeKind) bool { return strings.Contains(kind.name, s.only) })
	if !isLives && !slices.ContainsFunc(cases, func(one namedCase) bool { return strings.Contains(one.name, s.only) }) {
		return fmt.Errorf("no case has %q in its name", s.only)
	}
	switch {
	case s.offline:
		return measureOffline(lines)
	case s.measure:
		return s.measureAll(lines)
	case s.busy > 0:
		return measureEach(lines, busyHead, busy(s.busy))
	case s.backlog > 0:
		return measureEach(lines, backlogHead, backlog(s.backlog))
	}
	if err := s.testAll(lines); err != nil {
		return err
	}
	var failed []error
	for _, column := range s.columns {
		failed = append(failed, column.failures...)
	}
	if table != "" {
		if err := s.write(table); err != nil {
			return err
		}
	}
	return errors.Join(failed...) // once more at the end, where one looks first
}

// keepCasesOf leaves out the cases that the suite of an earlier release lacks. They show faults that were fixed since.
func keepCasesOf(sources string) error {
	files, _ := filepath.Glob(filepath.Join(sources, "sdk", "conformance", "*.go")) // the pattern is valid
	var text []byte
	for _, file := range files {
		more, err := os.ReadFile(file)
		if err != nil {
			return err
		}
		text = append(text, more...)
	}
	cases = slices.DeleteFunc(cases, func(one namedCase) bool {
		newer := one.name != poolCase && !bytes.Contains(text, []byte(strconv.Quote(one.name)))
		if newer {
			fmt.Printf("left out, because it is newer: %s\n", one.name)
		}
		return newer
	})
	return nil
}

// suite is one run over some SDKs.
type suite struct {
	sources string // of the SDKs; "" for this repository
	only    string
	lives   int
	seed    uint64
	sample  uint
	columns []column

	measure   bool
	offline   bool
	busy      time.Duration
	backlog   int
	directory string
}

// column is the outcome for one SDK.
type column struct {
	sdk                sdk
	passed             int // cases
	lives, livesPassed int
	exceptions         []exception
	failures           []error
}

// exception is a case that failed, or does not apply to an SDK.
type exception struct{ name, reason string }

const (
	good   = "✓"
	bad    = "✗"
	absent = "–"
)

// sdksMax is how many SDKs are tested side by side. Their cases wait for the most part.
const sdksMax = 4

// testAll fills the columns. With several SDKs, the lines of each are printed when it is done.
func (s *suite) testAll(lines []string) error {
	s.columns = make([]column, len(lines))
	sdks := make([]sdk, len(lines))
	for i, line := range lines {
		var err error
		if sdks[i], err = introduce(line); err != nil {
			return err
		}
	}
	errs, turns := make([]error, len(lines)), make(chan struct{}, sdksMax)
	var testing sync.WaitGroup
	for i, one := range sdks {
		one.partner = partnerOf(one, sdks)
		turns <- struct{}{}
		testing.Go(func() {
			defer func() { <-turns }()
			var held strings.Builder
			out := io.Writer(&held)
			if len(lines) == 1 {
				out = os.Stdout
			}
			s.columns[i], errs[i] = s.test(one, s.casesOf(i), out)
			fmt.Print(held.String())
		})
	}
	testing.Wait()
	return errors.Join(errs...)
}

// casesOf are the chosen cases for the SDK in a column.
func (s *suite) casesOf(column int) (chosen []namedCase) {
	for i, one := range cases {
		sampled := s.sample <= 1 || (s.seed+uint64(column+i))%uint64(s.sample) == 0
		if sampled && strings.Contains(one.name, s.only) {
			chosen = append(chosen, one)
		}
	}
	return chosen
}

// startBeside starts the cases that wait in real time, and returns where their results arrive.
func startBeside(of sdk, chosen []namedCase) map[string]chan error {
	results := map[string]chan error{}
	for _, one := range chosen {
		if slices.Contains([]string{awayCase, missingCase, slowCase, suspendCase, distantCase, projectCase, electionCase}, one.name) {
			ended := make(chan error, 1)
			results[one.name] = ended
			go func() { ended <- runCase(of, one.run) }()
		}
	}
	return results
}

// test runs cases and the random lives against one SDK.
func (s *suite) test(of sdk, chosen []namedCase, out io.Writer) (c column, err error) {
	c.sdk = of
	fmt.Fprintf(out, "%s\n", c.sdk.name)
	beside := startBeside(c.sdk, chosen)
	for _, one := range chosen {
		began := time.Now()
		if ended := beside[one.name]; ended != nil {
			err = <-ended
		} else {
			err = runCase(c.sdk, one.run)
		}
		result, missing := good, cannot{}
		switch {
		case errors.As(err, &missing):
			result = absent
			c.exceptions = append(c.exceptions, exception{one.name, err.Error()})
		case err != nil:
			result = bad
			c.exceptions = append(c.exceptions, exception{one.name, "**failed**"})
			c.failures = append(c.failures, fmt.Errorf("%s, %s: %w", c.sdk.name, one.name, err))
		default:
			c.passed++
		}
		fmt.Fprintf(out, "  %s %s (%.1f s)\n", result, one.name, time.Since(began).Seconds())
		if err != nil {
			fmt.Fprintf(out, "      %v\n", strings.ReplaceAll(err.Error(), "\n", "\n      "))
		}
	}
	for _, kind := range lifeKinds {
		if !strings.Contains(kind.name, s.only) || s.lives == 0 {
			continue
		}
		if err := s.allLives(&c, kind, out); err != nil {
			return c, err
		}
	}
	return c, nil
}

// partnerOf finds the driver of another core with the same default directories: Java shares those of the Go core.
func partnerOf(one sdk, all []sdk) string {
	isJava := func(s sdk) bool { return s.name == "Java" }
	isGoCore := func(s sdk) bool { return slices.Contains([]string{"Go", "C and C++", "Python", "C#"}, s.name) }
	for _, other := range all {
		if isJava(one) && isGoCore(other) || isGoCore(one) && isJava(other) {
			return other.line
		}
	}
	return ""
}

// introduce asks a driver what it is.
func introduce(line string) (sdk, error) {
	d, err := startDriver(line)
	if err != nil {
		return sdk{}, err
	}
	answer, err := d.ask(object{"op": "sdk"})
	name, _ := answer["name"].(string)
	processes, ok := answer["processes"].(float64)
	if err == nil && (name == "" || !ok || processes < 0) {
		err = fmt.Errorf("it answers %v to {\"op\": \"sdk\"}; it needs a name and a number of processes", answer)
	}
	if err != nil {
		d.kill()
		d.wait()
		return sdk{}, fmt.Errorf("the driver %q: %w\n%s", line, err, d.stderr.String())
	}
	version, _ := answer["version"].(float64)
	return sdk{
		name: name, line: line, processes: int(processes), version: int(version),
		phone: answer["phone"] == 1.0, features: answer["features"] == 1.0, datagrams: answer["datagrams"] == 1.0,
	}, d.quit()
}

func runCase(of sdk, f func(*world)) (err error) {
	w, err := newWorld(of, 1)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, w.close()) }()
	defer recovered(&err)
	f(w)
	return nil
}

// lifeKind is a kind of random lives.
type lifeKind struct {
	name   string
	worlds int // servers that run side by side
	play   func(w *world, seed uint64) error
}

// Home lives wait for the most part.
var lifeKinds = []lifeKind{{"network lives", 2, (*world).life}, {"home lives", 4, (*world).homeLife}}

// allLives plays one life after the other, in some worlds side by side.
func (s *suite) allLives(c *column, kind lifeKind, out io.Writer) error {
	var (
		mu             sync.Mutex
		worlds         sync.WaitGroup
		next           int
		errs           []error
		passed, failed int
		missing        cannot
		started        = time.Now()
		told           = started
	)
	play := func() error {
		w, err := newWorld(c.sdk, s.seed)
		if err != nil {
			return err
		}
		for {
			mu.Lock()
			n := next
			next++
			if time.Since(told) > 30*time.Second {
				told = time.Now()
				fmt.Fprintf(os.Stderr, "    life %d of %d\n", n, s.lives)
			}
			mu.Unlock()
			if n >= s.lives {
				return w.close()
			}
			seed := s.seed + uint64(n)
			err := kind.play(w, seed)
			mu.Lock()
			if err == nil {
				passed++
			} else if !errors.As(err, &missing) {
				failed++
				c.failures = append(c.failures, fmt.Errorf("%s, %s, seed %d: %w", c.sdk.name, kind.name, seed, err))
				fmt.Fprintf(out, "      seed %d: %v\n", seed, err)
			}
			mu.Unlock()
			w.forget()
		}
	}
	for range min(kind.worlds, s.lives) {
		worlds.Go(func() {
			err := play()
			mu.Lock()
			defer mu.Unlock()
			errs = append(errs, err)
		})
	}
	worlds.Wait()
	if missing.error != nil {
		c.exceptions = append(c.exceptions, exception{kind.name, missing.Error()})
		fmt.Fprintf(out, "  %s %s\n      %v\n", absent, kind.name, missing)
		return errors.Join(errs...)
	}
	c.lives, c.livesPassed = c.lives+passed+failed, c.livesPassed+passed
	result := map[bool]string{true: good, false: bad}[failed == 0]
	fmt.Fprintf(out, "  %s %s: %d of %d (%.0f s)\n", result, kind.name, passed, s.lives, time.Since(started).Seconds())
	return errors.Join(errs...)
}

// own are the SDKs of this repository. Each has a script driver.sh in its folder of sdk/
// that builds its driver in a directory, and says on its last line how to start it. A
// script that ends with 3 lacks a tool, and says which.
var own = []string{"go", "c", "python", "java", "android", "dotnet", "typescript", "react-native"}

const exitMissing = 3

// buildOwn builds the drivers that were chosen, from a source tree; "" is the current directory.
func buildOwn(sources, dir, only string) (lines []string, err error) {
	chosen := own
	if only != "" {
		chosen = strings.Split(only, ",")
	}
	for _, name := range chosen {
		script := filepath.Join("sdk", name, "driver.sh")
		if name == "go" {
			script = "sdk/conformance/driver.sh"
		}
		if _, err := os.Stat(filepath.Join(sources, script)); err != nil {
			return nil, fmt.Errorf("%w: run this at the top of the repository, with names of %v", err, own)
		}
		var out, faults bytes.Buffer
		c := exec.Command("sh", filepath.ToSlash(script), filepath.ToSlash(filepath.Join(dir, name)))
		c.Dir, c.Stdout, c.Stderr = sources, &out, &faults
		err := c.Run()
		switch {
		case err != nil && c.ProcessState.ExitCode() == exitMissing && os.Getenv("SDKS") != "required":
			fmt.Printf("skipped: %s\n", strings.TrimSpace(faults.String()))
			continue
		case err != nil:
			return nil, fmt.Errorf("%s: %w\n%s%s", script, err, out.Bytes(), faults.Bytes())
		}
		said := strings.Split(strings.TrimSpace(out.String()), "\n")
		lines = append(lines, said[len(said)-1])
	}
	return slices.Clip(lines), nil
}
