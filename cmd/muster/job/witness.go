package job

import (
	"io"
	"os"
	"os/exec"
	"time"
)

// signalSpread is how long a sender may take to signal all processes of a job.
const signalSpread = 200 * time.Millisecond

// witness is an idle process beside the program. It shows whether a signal went only to "muster run", or to the whole
// job, as those of timeout, Slurm and systemd do. Passing on the second kind would deliver it twice.
//
// The kernel does not tell a process who else got a signal. A separate process group for the program would hide it
// from the terminal, and from a SIGKILL to the group. On a system without a shell, the witness sees no signals.
type witness struct {
	pid   int // 0: it does not run
	input io.Closer
	ended chan os.Signal // the signal that has ended it, or nil

	last   os.Signal
	lastAt time.Time
}

func (w *witness) start() {
	cmd := &exec.Cmd{Path: shell, Args: []string{"sh", "-c", "ulimit -c 0; exec cat"}, Env: []string{}}
	input, err := cmd.StdinPipe()
	if shell == "" || err != nil || cmd.Start() != nil {
		return
	}
	ended := make(chan os.Signal, 1)
	w.pid, w.input, w.ended = cmd.Process.Pid, input, ended
	go func() {
		_ = cmd.Wait() // the state has the signal
		ended <- fatalSignal(cmd.ProcessState)
	}()
}

// noteEnd takes a value of the channel ended. After a signal, it starts the next witness.
func (w *witness) noteEnd(s os.Signal) {
	w.pid = 0
	if s != nil {
		w.start()
		w.last, w.lastAt = s, time.Now()
	}
}

// saw says whether the witness also got a signal that this process has just received.
func (w *witness) saw(s os.Signal) bool {
	if s == w.last && time.Since(w.lastAt) < signalSpread {
		return true
	}
	if w.pid == 0 {
		return false
	}
	select {
	case w.last = <-w.ended:
		w.pid = 0
	case <-time.After(signalSpread):
		w.last = w.stop() // on a busy machine, its signal may still be pending
	}
	w.start()
	w.lastAt = time.Now()
	return s == w.last
}

// stop ends the witness. It returns the signal that has ended it first, or nil.
func (w *witness) stop() os.Signal {
	if w.pid == 0 {
		return nil
	}
	resume(w.pid)
	_ = w.input.Close()
	w.pid = 0
	return <-w.ended
}
