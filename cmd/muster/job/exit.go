package job

import (
	"errors"
	"fmt"
	"io/fs"
	"os/exec"

	"github.com/spf13/cobra"

	"muster/client"
	"muster/protocol"
)

// Exit codes of the commands' own failures. Those from 124 on are as in timeout and env.
const (
	ExitLost      = 123 // the program was ended because its license was lost
	ExitNoRoom    = 124 // no seat came free in time, or the quota is used up
	ExitFailed    = 125 // any other failure: no license, no server, a wrong flag
	ExitCannotRun = 126
	ExitNotFound  = 127
)

// Ended is the exit code of a job's program. It is passed on without a message.
type Ended int

func (e Ended) Error() string { return fmt.Sprint("the program ended with code ", int(e)) }

// failure is an error with an exit code of its own.
type failure struct {
	error
	code int
}

// cannotStart is the failure of a program that did not start.
func cannotStart(err error) error {
	if errors.Is(err, exec.ErrNotFound) || errors.Is(err, fs.ErrNotExist) {
		return failure{err, ExitNotFound}
	}
	return failure{err, ExitCannotRun}
}

// ExitCode is the code with which a command of this package ends after an error of its own.
func ExitCode(err error) int {
	if f := (failure{}); errors.As(err, &f) {
		return f.code
	}
	if client.CodeOf(err) == protocol.LimitExceeded || errors.Is(err, client.ErrCredit) {
		return ExitNoRoom
	}
	return ExitFailed
}

// owned marks the commands of this package.
const owned = "job"

// Owns says whether [ExitCode] applies to a command's errors, also to those in its flags.
func Owns(cmd *cobra.Command) bool { return cmd.Annotations[owned] != "" }
