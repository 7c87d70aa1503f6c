// Command muster-bench measures a muster server. For operators, "load" drives a server, its own or another one,
// and "diff" compares two reports. The other commands are measurements for contributors; without a
// command, it measures the standard loads of docs/internals/PERFORMANCE.md.
//
// The package turns flags into a measurement of package bench/lab and prints its report. The
// server under test, and the bare servers that it is compared with, are child
// processes; hidden commands of this program are the bare ones.
//
// Exit code 1 says that a measurement did not come to its end, or that the server
// counted something else than it told the devices; 2 is a wrong command line.
package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"muster/bench/lab"
	"muster/internal/build"
	"muster/internal/cli"
	"muster/internal/fips"
	"muster/internal/input"
	"muster/internal/remote"
	"muster/internal/terminal"
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	os.Exit(run(ctx, os.Args[1:], os.Stdout, os.Stderr))
}

// Exit codes.
const (
	exitOK     = 0
	exitFailed = 1 // the measurement did not come to an end, or the audit failed
	exitUsage  = 2 // the command line is wrong
)

// run executes one command line and returns the exit code.
func run(ctx context.Context, args []string, stdout, stderr io.Writer) int {
	p := &program{out: stdout, err: stderr}
	root := p.root()
	root.SetOut(stdout)
	root.SetErr(stderr)
	command, err := cli.Execute(ctx, root, args)
	if err == nil {
		return exitOK
	}
	fmt.Fprintln(terminal.Wrapping(stderr), "muster-bench:", err)
	if p.began && !errors.As(err, new(remote.UsageError)) {
		return exitFailed
	}
	if !strings.Contains(err.Error(), "--help") {
		fmt.Fprintf(stderr, "Run %q for how it is used.\n", command.CommandPath()+" --help")
	}
	return exitUsage
}

// program is one run of the tool.
type program struct {
	out, err io.Writer
	began    bool // the command line was right
}

// does makes a function the work of a command. Its errors are no faults of the
// command line.
func (p *program) does(work func(ctx context.Context, args []string) error) func(*cobra.Command, []string) error {
	return func(cmd *cobra.Command, args []string) error {
		p.began = true
		if err := fips.CheckDeviceProtocol(); err != nil && cmd.Name() != "diff" {
			return err
		}
		return work(cmd.Context(), args)
	}
}

func (p *program) root() *cobra.Command {
	root := p.standardCommand()
	root.Version = build.Version()
	root.SetVersionTemplate(build.Text("muster-bench"))
	root.SilenceErrors, root.SilenceUsage = true, true
	root.AddCommand(p.loadCommand(), p.diffCommand(), p.attackCommand(), p.widthCommand(), p.sizesCommand())
	root.AddCommand(p.hostedCommand())
	root.AddCommand(p.labCommands()...)
	root.AddCommand(p.echoCommand(), p.udpEchoCommand(), p.httpEchoCommand(), p.brakeCommand(), p.attackerCommand())
	cli.Finish(root, helpGroups)
	return input.Commands(root)
}

var helpGroups = []cli.Group{
	{Title: "Load tests", Commands: []string{"load", "diff"}},
	{Title: "Measurements for contributors", Commands: []string{
		"ways", "morning", "overload", "cluster", "growth", "width", "sizes", "hosted", "admin", "edits", "http",
		"datagrams", "loops", "peers", "releases", "goals", "attack",
	}},
	{Title: "This program", Commands: []string{"help", "completion"}},
}

// site are the flags of every command that starts a server of its own.
type site struct {
	lab.Site
	self string // this program
}

func (s *site) flags(f *pflag.FlagSet) {
	s.self, _ = os.Executable() // an error: --muster has to be given
	f.StringVar(&s.Muster, "muster", filepath.Join(filepath.Dir(s.self), "muster"), "muster program to measure")
	f.StringVar(&s.Dir, "dir", "", "directory on the disk to measure; the server's data stays only if it was empty "+
		"(default: a temporary directory)")
	f.StringArrayVar(&s.Args, "serve-flag", nil, "flag for muster serve, such as --serve-flag=--loops=2 (repeatable)")
}

// prepare makes the directory. In one that has files, it makes a temporary one [ACT-7], which remove takes away.
func (s *site) prepare() (remove func(), err error) {
	if entries, _ := os.ReadDir(s.Dir); s.Dir != "" && len(entries) == 0 {
		return func() {}, os.MkdirAll(s.Dir, 0o700)
	}
	s.Dir, err = os.MkdirTemp(s.Dir, "muster-bench-")
	return func() { os.RemoveAll(s.Dir) }, err
}

// rounds are the flags of everything that is measured in rounds.
type rounds struct {
	rounds int
	time   time.Duration
	only   string
}

func (r *rounds) flags(f *pflag.FlagSet) {
	f.IntVar(&r.rounds, "rounds", 5, "number of rounds; the results are medians")
	f.StringVar(&r.only, "only", "", "run only measurements whose name contains this text")
	f.DurationVar(&r.time, "time", 5*time.Second, "duration of one measurement")
}

func (r *rounds) check() error {
	if r.rounds < 1 || r.time <= 0 {
		return errors.New("--rounds and --time must be above 0")
	}
	return nil
}
