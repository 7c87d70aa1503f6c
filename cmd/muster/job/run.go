package job

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"runtime"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"muster/internal/cli"
	"muster/internal/machine"
	"muster/internal/remote"
	"muster/license"
)

const (
	// jobVariable has the job's entry in the pool, for the commands inside of the job.
	jobVariable = "MUSTER_JOB"
	// vendorVariable has the job's vendor keys for them, with blanks between them.
	vendorVariable = "MUSTER_JOB_VENDOR_KEYS"
	// noLimit is the wait without --wait.
	noLimit = 365 * 24 * time.Hour
)

// runner is one "muster run".
type runner struct {
	request
	modules     []string
	wait        time.Duration
	waitGiven   bool
	keepRunning bool

	program *exec.Cmd
	signals <-chan os.Signal
}

// RunCommand makes the command "muster run".
func RunCommand() *cobra.Command {
	r := &runner{}
	cmd := &cobra.Command{
		Use:   "run [flags] -- PROGRAM [ARGUMENT...]",
		Short: "Wait for a seat, run a program, and give the seat back",
		Long: `Wait for a seat, hold it while a program runs, and give it back.
Input, output and the exit code pass through. In the program, "muster use" and "muster run" belong to the job.

Under floating and server licenses, each job takes a seat of its own. One job at a time can use a seat that an
application has borrowed on this machine, if the flags ask for the same version and modules.
Under all other licenses, a machine's jobs are one device, which keeps its seat. With --user, that seat is the person's.

Each --module takes the seat of an add-on, or the tokens of a module, beside the job's own seat. The job gets all of
them or none, and holds none while it waits for its start. It is paused while any of them is missing.

Signals go to the program, and on Linux SIGTERM also goes to its children. If the program ends after a signal, its
children get SIGTERM, and SIGKILL 10 seconds later; the job holds the seat until then. After an ordinary end they
continue without a seat. On macOS, start a script's last command with exec.
A signal to the whole job arrives once. It can arrive twice without /bin/sh, or in a process that has left the process
group. In a terminal's foreground, SIGINT and SIGQUIT reach the program only from the keyboard.

If the grant ends, as under a closed lid or in an outage, the job is paused until it has a seat again. It waits as long
as --wait says; by default up to 3 minutes for the server, and without limit for a seat. Windows can't pause a job, and
waits 3 seconds. If the time is over or the license is revoked, the job gets SIGTERM, and SIGKILL 10 seconds later.
With --keep-running it is neither paused nor ended, and queues for a seat again.
In CI, give a limit such as --wait 30m, since a paused job keeps its runner. --wait 0s also stops the job from queueing
at its start: it fails whenever all seats are taken.

A project that allows only some processes has to list the program's name, or "muster".

If "muster run" is killed, Linux kills the program but not its children, and Windows ends them all. On macOS they
continue. Once all have ended, the next job on this machine gets the seat. Otherwise the seat ends with its grant.

Own exit codes:
  123  the license was lost, and the program was ended
  124  no seat came free in time, or the quota is used up
  125  no license, no server, or a wrong flag
  126  the program can't be run
  127  the program was not found`,
		Example: "  export MUSTER_LICENSE_KEY=muster1...\n  muster run --wait 30m -- make all\n" +
			"  muster run --module CFD --module FEA -- ./solve",
		Args: cobra.MinimumNArgs(1),
		RunE: r.run,
	}
	r.addFlags(cmd)
	f := cmd.Flags()
	f.SetInterspersed(false) // flags after the program are its own
	cli.PassesArgs(cmd)
	f.StringSliceVar(&r.modules, "module", nil, "modules to hold as features: add-ons, or modules of a token pool")
	f.DurationVar(&r.wait, "wait", 0,
		"how long to wait for a seat and for the server; 0s means not at all (default: only for a seat, without limit)")
	f.BoolVar(&r.keepRunning, "keep-running", false, "let the program continue if the license is lost")
	return cmd
}

func (r *runner) run(cmd *cobra.Command, args []string) error {
	if err := r.prepare(cmd, args); err != nil {
		return err
	}
	r.signals = catchSignals()
	h, signal, err := r.getSeats()
	if signal == nil && err == nil {
		signal, err = r.runProgram(h)
	}
	if h != nil {
		h.leave()
	}
	if signal != nil {
		return endBy(signal)
	}
	return err
}

// prepare finds the mistakes that should not cost a wait.
func (r *runner) prepare(cmd *cobra.Command, args []string) error {
	if r.wait < 0 {
		return remote.Usage("--wait is a time such as 30m, or 0s")
	}
	if slices.Contains(r.modules, noModule) {
		return remote.Usage("--module has an empty name: name the module as the license does")
	}
	r.waitGiven = cmd.Flags().Changed("wait")
	if !r.waitGiven {
		r.wait = noLimit
	}
	if err := r.readKeys(cmd); err != nil {
		return err
	}
	if license.IsDeviceLicense(r.key) {
		return remote.Usage("a job needs a license server, so a device license does not fit: give a license key")
	}
	path, err := exec.LookPath(args[0])
	if err != nil {
		return cannotStart(err)
	}
	r.program = &exec.Cmd{Path: path, Args: args, Stdin: cmd.InOrStdin(), Stdout: cmd.OutOrStdout(), Stderr: r.stderr}
	machine.ActFor(args[0])
	return r.joinParent()
}

// joinParent makes a nested job a part of its parent. The variable alone is no proof: sbatch copies it to other jobs.
func (r *runner) joinParent() error {
	parent, pid, found := r.surroundingJob()
	if !found || !runsBelow(pid) {
		return nil
	}
	return r.join(parent)
}

// getSeats waits for the seats, unless a signal comes first. The caller leaves a holding that is not nil, in any case.
func (r *runner) getSeats() (h *holding, signal os.Signal, err error) {
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	done := make(chan struct{})
	go func() {
		defer close(done)
		f := search{request: &r.request, began: time.Now(), wait: r.wait, patient: r.waitGiven}
		h, err = f.findAll(ctx, r.modules)
	}()
	select {
	case signal = <-r.signals:
		cancel()
		<-done
	case <-done:
	}
	return h, signal, err
}

// runProgram runs the program under its seats. It returns the signal that has ended it, or else its [Ended].
func (r *runner) runProgram(h *holding) (os.Signal, error) {
	// Linux sends the parent-death signal when the thread ends that has started the program.
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	changes := make(chan change)
	status := &jobStatus{request: &r.request, changes: changes}
	for _, s := range h.seats {
		defer s.hold(func(ctx context.Context) { r.watch(ctx, s, status) })()
	}
	r.program.Env = append(os.Environ(), keyVariable+"="+r.key, jobVariable+"="+h.base.entry.path,
		vendorVariable+"="+r.vendorWords())
	untie, err := tie(r.program, h.seats[0].entry.lock)
	if err != nil {
		return nil, fmt.Errorf("the program can't be tied to its seat: %w", err)
	}
	return r.supervise(changes, untie)
}

func (r *runner) supervise(changes <-chan change, untie func()) (os.Signal, error) {
	v := &supervisor{program: r.program, signals: r.signals, changes: changes}
	leftBehind, err := v.run()
	if !v.interrupted {
		untie()
	}
	if len(leftBehind) > 0 {
		r.say(`the program's children %v go on without a seat: if they need one, end the script with "wait"`, leftBehind)
	}
	if err != nil {
		return nil, err
	}
	return outcome(v.program.ProcessState)
}

// outcome is the signal that has ended a process, or else its [Ended]; both are nil after a success.
func outcome(state *os.ProcessState) (os.Signal, error) {
	if signal := fatalSignal(state); signal != nil || state.Success() {
		return signal, nil
	}
	return nil, Ended(state.ExitCode())
}
