package job

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"runtime"
	"time"

	"github.com/spf13/cobra"

	"muster/internal/remote"
	"muster/license"
)

const (
	// jobVariable has the job's directory, for "muster use".
	jobVariable = "MUSTER_JOB"
	// vendorVariable has the job's vendor keys for "muster use", with blanks between them.
	vendorVariable = "MUSTER_JOB_VENDOR_KEYS"
	// stopTime is how long a program has to end after its license was lost.
	stopTime = 10 * time.Second
	// noLimit is the wait without --wait.
	noLimit = 365 * 24 * time.Hour
)

// runner is one "muster run".
type runner struct {
	request
	wait        time.Duration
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
		Long: `Wait for a seat, hold it while a program runs, and give it back. Each job takes a seat of its own.
Input, output, signals and the exit code pass through. In the program, "muster use" counts for the job.
Signals go to the program. On Linux, if SIGTERM ends it, its children then get SIGTERM too. Elsewhere, start a script's
last command with exec. In a terminal's foreground, SIGINT and SIGQUIT reach the program only from the keyboard.

If the license is lost, as after a revocation or an outage that outlasts the grant, the program gets SIGTERM, and
SIGKILL 10 seconds later. With --keep-running it goes on, and the job queues for a seat again.

If "muster run" is killed, Linux kills the program but not its children, and Windows ends them all. On macOS they go
on. Once all have ended, the next job on this machine takes over the seat. Otherwise the seat ends with its grant.

Own exit codes:
  123  the license was lost, and the program was ended
  124  no seat came free in time, or the quota is used up
  125  no license, no server, or a wrong flag
  126  the program can't be run
  127  the program was not found`,
		Example: "  export MUSTER_LICENSE_KEY=muster1...\n  muster run --wait 30m -- make all",
		Args:    cobra.MinimumNArgs(1),
		RunE:    r.run,
	}
	r.addFlags(cmd)
	f := cmd.Flags()
	f.SetInterspersed(false) // flags after the program are its own
	f.DurationVar(&r.wait, "wait", 0, "how long to wait for a seat; 0s means not at all (default: no limit)")
	f.BoolVar(&r.keepRunning, "keep-running", false, "let the program go on if the license is lost")
	return cmd
}

func (r *runner) run(cmd *cobra.Command, args []string) error {
	if err := r.prepare(cmd, args); err != nil {
		return err
	}
	r.signals = catchSignals()
	s, signal, err := r.getSeat()
	if signal == nil && err == nil {
		signal, err = r.runProgram(s)
	}
	if s != nil {
		s.leave()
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
	if !cmd.Flags().Changed("wait") {
		r.wait = noLimit
	}
	if err := r.readKeys(cmd); err != nil {
		return err
	}
	if license.IsDeviceLicense(r.key) {
		return remote.Usage("each job is a device of its own, so a device license does not fit: give a license key")
	}
	path, err := exec.LookPath(args[0])
	if err != nil {
		return cannotStart(err)
	}
	r.program = &exec.Cmd{Path: path, Args: args, Stdin: cmd.InOrStdin(), Stdout: cmd.OutOrStdout(), Stderr: r.stderr}
	return nil
}

// getSeat waits for a seat, unless a signal comes first. The caller leaves a seat that is not nil, in any case.
func (r *runner) getSeat() (s *seat, signal os.Signal, err error) {
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	done := make(chan struct{})
	go func() {
		defer close(done)
		if err = r.findProduct(ctx); err != nil {
			return
		}
		if s, err = newSeat(&r.request); err == nil {
			err = s.await(ctx, r.wait)
		}
	}()
	select {
	case signal = <-r.signals:
		cancel()
		<-done
	case <-done:
	}
	return s, signal, err
}

// runProgram runs the program under a seat. It returns the signal that has ended it, or else its [Ended].
func (r *runner) runProgram(s *seat) (os.Signal, error) {
	// Linux sends the parent-death signal when the thread ends that has started the program.
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	lost := make(chan error, 1)
	defer s.hold(func(reason error) { r.noteLoss(reason, lost) })()
	r.program.Env = append(os.Environ(), keyVariable+"="+r.key, jobVariable+"="+s.dir.path,
		vendorVariable+"="+r.vendorWords())
	untie, err := tie(r.program, s.dir.lock)
	if err != nil {
		return nil, fmt.Errorf("the program can't be tied to its seat: %w", err)
	}
	defer untie()
	if err := r.program.Start(); err != nil {
		return nil, cannotStart(err)
	}
	if err := r.accompany(lost); err != nil {
		return nil, err
	}
	return outcome(r.program.ProcessState)
}

func (r *runner) noteLoss(reason error, lost chan<- error) {
	if r.keepRunning {
		r.warn(fmt.Errorf("the program goes on without a license: %w", reason))
		return
	}
	select {
	case lost <- reason:
	default:
	}
}

// accompany passes signals on until the program has ended. It ends the program if the license is lost.
func (r *runner) accompany(lost <-chan error) (err error) {
	ended := make(chan error, 1)
	go func() { ended <- r.program.Wait() }()
	var kill <-chan time.Time
	below := children{}
	for process := r.program.Process; ; {
		select {
		case signal := <-r.signals:
			below.note(process.Pid)
			passOn(signal, process)
		case reason := <-lost:
			err = failure{fmt.Errorf("the program was ended, because its license is lost: %w", reason), ExitLost}
			below.note(process.Pid)
			askToEnd(process)
			lost, kill = nil, time.After(stopTime)
		case <-kill:
			_ = process.Kill() // it may just have ended
		case waited := <-ended:
			below.follow(r.program.ProcessState, err != nil)
			if err == nil && !errors.As(waited, new(*exec.ExitError)) {
				return waited
			}
			return err
		}
	}
}

// outcome is the signal that has ended a process, or else its [Ended]; both are nil after a success.
func outcome(state *os.ProcessState) (os.Signal, error) {
	if signal := fatalSignal(state); signal != nil || state.Success() {
		return signal, nil
	}
	return nil, Ended(state.ExitCode())
}
