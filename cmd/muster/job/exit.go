package job

import (
	"errors"
	"fmt"
	"io/fs"
	"os/exec"

	"github.com/spf13/cobra"

	"muster/client"
	"muster/client/spool"
	"muster/license"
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
	if noRoom(err) {
		return ExitNoRoom
	}
	return ExitFailed
}

// noRoom says whether all seats are taken, or the quota or the credit is used up.
func noRoom(err error) bool {
	return client.CodeOf(err) == protocol.LimitExceeded || errors.Is(err, client.ErrCredit)
}

// refused says whether a server has decided against a request. After other errors, a stored grant still serves.
func refused(err error) bool {
	code := client.CodeOf(err)
	return code != protocol.OK && code != protocol.NotServing
}

// needsOtherItem says whether an item of another charge way may have what a check-in has asked for.
func needsOtherItem(err error) bool {
	code := client.CodeOf(err)
	return code == protocol.ChargeWayMismatch || code == protocol.NothingFits
}

// unanswered marks the error of a request that no server has decided. A proxy may have answered in its place.
type unanswered struct{ error }

func (u unanswered) Unwrap() error { return u.error }

// markUnanswered takes the error of a request, which may be nil.
func markUnanswered(err error) error {
	local := errors.Is(err, license.ErrGrant) || errors.Is(err, client.ErrNotKept) ||
		errors.Is(err, client.ErrServerClock) || errors.Is(err, client.ErrFIPSOnly) || errors.Is(err, spool.ErrHeld)
	if err == nil || refused(err) || local {
		return err
	}
	return unanswered{err}
}

func serverAway(err error) bool { return errors.As(err, new(unanswered)) }

// owned marks the commands of this package.
const owned = "job"

// Owns says whether [ExitCode] applies to a command's errors, also to those in its flags.
func Owns(cmd *cobra.Command) bool { return cmd.Annotations[owned] != "" }
