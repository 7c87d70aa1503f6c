package job

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"syscall"
	"time"
)

const (
	// stopTime is how long processes have between SIGTERM and SIGKILL.
	stopTime = 10 * time.Second
	// childPoll is how often a job that ends looks for remaining children.
	childPoll = 100 * time.Millisecond
)

// supervisor runs a program with all its children [SEAT-5]. They share the process group of "muster run", and often
// that of its caller. So each gets its signals by its process id.
type supervisor struct {
	program *exec.Cmd
	signals <-chan os.Signal
	changes <-chan change

	witness witness
	foreign []int // children of a shell that has replaced itself with "muster run"

	interrupted bool         // by a signal or a lost license: the children then end with the program
	terminated  map[int]bool // processes that have got SIGTERM
	killAt      time.Time
	overdue     <-chan time.Time // fires at killAt
	paused      <-chan time.Time // fires when the pause is repeated; nil while the job runs
	loss        error
}

// run returns when the job is over. leftBehind are the children that outlive a program which has ended by itself.
func (v *supervisor) run() (leftBehind []int, err error) {
	v.foreign, v.terminated = runningOf(descendants()), map[int]bool{}
	childEnded := adoptOrphans()
	if err := v.start(); err != nil {
		return nil, cannotStart(err)
	}
	v.witness.start()
	defer v.witness.stop()
	if err := v.awaitProgram(childEnded); err != nil && !errors.As(err, new(*exec.ExitError)) {
		return nil, err
	}
	v.interrupted = v.interrupted || fatalSignal(v.program.ProcessState) != nil
	leftBehind = v.awaitChildren()
	return leftBehind, v.loss
}

// start starts the program. A script without "#!" goes to the shell, as with execvp.
func (v *supervisor) start() error {
	p := v.program
	err := p.Start()
	if !errors.Is(err, syscall.ENOEXEC) || !isText(p.Path) {
		return err
	}
	v.program = &exec.Cmd{
		Path: shell, Args: append([]string{shell, "--", p.Path}, p.Args[1:]...), Env: p.Env,
		Stdin: p.Stdin, Stdout: p.Stdout, Stderr: p.Stderr, SysProcAttr: p.SysProcAttr,
	}
	return v.program.Start()
}

// isText tells a script from a program for another system.
func isText(path string) bool {
	f, err := os.Open(path)
	if err != nil {
		return false
	}
	defer f.Close()
	start := make([]byte, 80)
	n, _ := f.Read(start)
	return !bytes.Contains(start[:n], []byte{0})
}

// awaitProgram passes signals on until the program has ended. It follows the changes of the license.
func (v *supervisor) awaitProgram(childEnded <-chan os.Signal) error {
	ended := make(chan error, 1)
	go func() { ended <- v.program.Wait() }()
	defer v.unpause() // the children of a killed program
	var collect <-chan time.Time
	for {
		select {
		case s := <-v.signals:
			v.passOn(s, v.program.Process)
			if v.paused != nil && asksToEnd(s) {
				v.endSoon()
			}
		case s := <-v.witness.ended:
			v.witness.noteEnd(s)
		case c := <-v.changes:
			v.follow(c)
		case <-v.paused:
			v.pause()
		case <-v.overdue:
			_ = v.program.Process.Kill() // it may just have ended
		case <-childEnded:
			if collect == nil {
				collect = time.After(look) // one reading of the process list serves many orphans
			}
		case <-collect:
			collect = nil
			v.collectOrphans()
		case err := <-ended:
			return err
		}
	}
}

func (v *supervisor) endForLoss(reason error) {
	v.loss = failure{fmt.Errorf("the program was ended, because its license is lost: %w", reason), ExitLost}
	children := v.children()
	askToEnd(v.program.Process)
	v.terminate(children)
	v.endSoon()
}

// passOn sends a signal to the program, which is nil after its end. SIGTERM also goes to the children, since a shell
// runs its trap only after the current command. Processes that got the signal from its sender are left out.
func (v *supervisor) passOn(s os.Signal, program *os.Process) {
	v.interrupted = true
	toGroup := fromTerminal(s) || v.witness.saw(s)
	var children []int
	if s == syscall.SIGTERM {
		children = v.children() // before a trap starts its cleanup
	}
	if program != nil && (!toGroup || !inOwnGroup(program.Pid)) {
		_ = program.Signal(s) // it may just have ended
	}
	for _, pid := range children {
		v.terminated[pid] = toGroup && inOwnGroup(pid)
	}
	v.terminate(children)
}

// terminate sends SIGTERM to the processes that have not got it yet.
func (v *supervisor) terminate(pids []int) {
	for _, pid := range pids {
		if !v.terminated[pid] {
			v.terminated[pid] = true
			send(pid, syscall.SIGTERM)
		}
	}
}

// awaitChildren follows the end of the program, and returns the children that still run. After an ordinary end they
// may be daemons, such as those of ssh or Gradle. Waiting for these would hold the seat forever.
func (v *supervisor) awaitChildren() []int {
	left := v.childrenAt(time.Now().Add(look)) // a signal to the whole job may reach this process last
	if !v.interrupted || len(left) == 0 {
		return left
	}
	if v.killAt.IsZero() {
		v.killAt = time.Now().Add(stopTime)
	}
	if len(v.terminated) == 0 { // else newer children belong to a cleanup
		v.terminate(left)
	}
	return v.kill(v.childrenAt(v.killAt))
}

// kill returns the children that survive SIGKILL, such as those of another user.
func (v *supervisor) kill(left []int) []int {
	for end := time.Now().Add(stopTime); len(left) > 0 && time.Now().Before(end); {
		for _, pid := range left {
			send(pid, syscall.SIGKILL)
		}
		left = v.childrenAt(time.Now().Add(childPoll))
	}
	return left
}

// childrenAt waits until no child runs, or until a deadline. It returns those that run then.
func (v *supervisor) childrenAt(deadline time.Time) []int {
	for {
		left := v.children()
		if len(left) == 0 || !time.Now().Before(deadline) {
			return left
		}
		select {
		case s := <-v.signals:
			v.passOn(s, nil)
		case <-time.After(childPoll):
			v.collectOrphans()
		}
	}
}

// children are the running processes of the job, without the program.
func (v *supervisor) children() []int {
	all := runningOf(descendants(append([]int{v.witness.pid}, v.foreign...)...))
	return slices.DeleteFunc(all, func(pid int) bool { return pid == v.program.Process.Pid })
}

// collectOrphans removes the zombies that this process has inherited.
func (v *supervisor) collectOrphans() {
	for _, p := range descendants(v.program.Process.Pid, v.witness.pid) {
		if p.zombie && p.parent == os.Getpid() {
			collectZombie(p.pid)
		}
	}
}
