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
	"strings"
	"sync"
	"time"
)

func main() {
	s := suite{}
	line := flag.String("driver", "", "`command` that starts the driver of your SDK; without it, those of this repository are built and tested")
	only := flag.String("sdk", "", "which of them, by `name`s with commas between, such as go,python")
	flag.StringVar(&s.only, "case", "", "run only cases with this `text` in their name; \"lives\" are the random ones")
	flag.IntVar(&s.lives, "lives", 20, "how many random lives, each from its seed")
	flag.Uint64Var(&s.seed, "seed", 1, "the first seed")
	flag.UintVar(&s.sample, "sample", 1, "run only every `n`th case, other ones for each seed and SDK")
	table := flag.String("table", "", "write the result as a table into this Markdown `file`")
	flag.BoolVar(&s.measure, "measure", false, "measure what the SDK costs its host, instead of testing it")
	flag.BoolVar(&s.offline, "offline", false, "measure short programs without a server, instead of testing")
	flag.StringVar(&s.directory, "directory", "", "`directory` for the clients that are measured; the default is in memory")
	flag.Parse()
	if err := run(&s, *line, *only, *table); err != nil {
		fmt.Fprintln(os.Stderr, "conformance:", err)
		os.Exit(1)
	}
}

func run(s *suite, line, only, table string) error {
	if signal.Ignored(os.Interrupt) { // as in a background job of a shell. Drivers would inherit that
		signal.Notify(make(chan os.Signal, 1), os.Interrupt)
	}
	lines := []string{line}
	if line == "" {
		dir, err := os.MkdirTemp("", "muster-drivers-")
		if err != nil {
			return err
		}
		defer os.RemoveAll(dir)
		if lines, err = buildOwn(dir, only); err != nil {
			return err
		}
	}
	if !strings.Contains("lives", s.only) && !slices.ContainsFunc(cases, func(one namedCase) bool { return strings.Contains(one.name, s.only) }) {
		return fmt.Errorf("no case has %q in its name", s.only)
	}
	if s.offline {
		return measureOffline(lines)
	}
	if s.measure {
		return s.measureAll(lines)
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

// suite is one run over some SDKs.
type suite struct {
	only    string
	lives   int
	seed    uint64
	sample  uint
	columns []column

	measure   bool
	offline   bool
	directory string
}

// column is the outcome for one SDK.
type column struct {
	sdk        sdk
	passed     int    // cases
	lives      string // such as "20 of 20"; empty if none were run
	exceptions []exception
	failures   []error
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
	errs, turns := make([]error, len(lines)), make(chan struct{}, sdksMax)
	var testing sync.WaitGroup
	for i, line := range lines {
		turns <- struct{}{}
		testing.Go(func() {
			defer func() { <-turns }()
			var held strings.Builder
			out := io.Writer(&held)
			if len(lines) == 1 {
				out = os.Stdout
			}
			s.columns[i], errs[i] = s.test(line, s.casesOf(i), out)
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
		if slices.Contains([]string{awayCase, missingCase, slowCase, suspendCase}, one.name) {
			ended := make(chan error, 1)
			results[one.name] = ended
			go func() { ended <- runCase(of, one.run) }()
		}
	}
	return results
}

// test runs cases and the random lives against one SDK.
func (s *suite) test(line string, chosen []namedCase, out io.Writer) (column, error) {
	var c column
	var err error
	if c.sdk, err = introduce(line); err != nil {
		return c, err
	}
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
	if strings.Contains("lives", s.only) && s.lives > 0 {
		if err := s.allLives(&c, out); err != nil {
			return c, err
		}
	}
	return c, nil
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
	return sdk{name, line, int(processes), int(version), answer["phone"] == 1.0, answer["datagrams"] == 1.0}, d.quit()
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

// livesRow names the random lives in the output.
const livesRow = "random lives: kill -9 in two processes, over a bad network"

// worldsMax is how many servers run side by side.
const worldsMax = 2

// allLives plays one life after the other, in some worlds side by side.
func (s *suite) allLives(c *column, out io.Writer) error {
	var (
		mu      sync.Mutex
		worlds  sync.WaitGroup
		next    int
		errs    []error
		failed  int
		started = time.Now()
		told    = started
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
			if err := w.life(seed); err != nil {
				mu.Lock()
				failed++
				c.failures = append(c.failures, fmt.Errorf("%s, the life of seed %d: %w", c.sdk.name, seed, err))
				fmt.Fprintf(out, "      seed %d: %v\n", seed, err)
				mu.Unlock()
			}
			w.forget()
		}
	}
	for range worldsMax {
		worlds.Go(func() {
			err := play()
			mu.Lock()
			defer mu.Unlock()
			errs = append(errs, err)
		})
	}
	worlds.Wait()
	c.lives = fmt.Sprintf("%d of %d", s.lives-failed, s.lives)
	fmt.Fprintf(out, "  %s %s: %s (%.0f s)\n", map[bool]string{true: good, false: bad}[failed == 0], livesRow, c.lives, time.Since(started).Seconds())
	return errors.Join(errs...)
}

// own are the SDKs of this repository. Each has a script driver.sh in its folder of sdk/
// that builds its driver in a directory, and says on its last line how to start it. A
// script that ends with 3 lacks a tool, and says which.
var own = []string{"go", "c", "python", "java", "android", "dotnet", "typescript", "react-native"}

const exitMissing = 3

// buildOwn builds the drivers that were chosen.
func buildOwn(dir, only string) (lines []string, err error) {
	chosen := own
	if only != "" {
		chosen = strings.Split(only, ",")
	}
	for _, name := range chosen {
		script := filepath.Join("sdk", name, "driver.sh")
		if name == "go" {
			script = "sdk/conformance/driver.sh"
		}
		if _, err := os.Stat(script); err != nil {
			return nil, fmt.Errorf("%w: run this at the top of the repository, with names of %v", err, own)
		}
		var out, faults bytes.Buffer
		c := exec.Command("sh", filepath.ToSlash(script), filepath.ToSlash(filepath.Join(dir, name)))
		c.Stdout, c.Stderr = &out, &faults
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
