// Command runner runs a job of a CI runner under a floating license: it waits for a seat, runs the job, and gives
// the seat back. It shows how a Go program waits; for jobs, "muster run" does the same.
//
//	LICENSE_KEY=… VENDOR_KEY=… runner -product Compiler -dir state/slot-1 -wait 30m make all
//
// It ends with the job's exit code, or with 75 if it gets no seat.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"log"
	"os"
	"os/exec"
	"os/signal"
	"syscall"
	"time"

	"muster"
)

// exitNoSeat is EX_TEMPFAIL of sysexits.h: the job may be tried again.
const exitNoSeat = 75

var (
	product = flag.String("product", "", "the product, as in the license")
	version = flag.Uint("version", 0, "its major version")
	dir     = flag.String("dir", "", "`directory` for the license state; jobs that share one share a seat")
	wait    = flag.Duration("wait", 30*time.Minute, "how long to wait for a seat")
)

func main() {
	log.SetFlags(0)
	log.SetPrefix("runner: ")
	if flag.Parse(); flag.NArg() == 0 {
		log.Fatal("give the command of the job after the flags")
	}
	os.Exit(run(flag.Args()))
}

func run(command []string) int {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	app, err := muster.Start(os.Getenv("LICENSE_KEY"), os.Getenv("VENDOR_KEY"), *product,
		muster.WithVersion(uint32(*version)),
		muster.WithWaitForSeat(*wait, func(position int) { log.Printf("position %d in the queue", position) }),
		func(o *muster.StartOptions) { o.Dir, o.Context = *dir, ctx })
	if err != nil {
		log.Print(err)
		return exitNoSeat
	}
	defer app.Close()
	defer release(app)
	return exitCode(runJob(ctx, app, command))
}

// release gives the seat to the next job at once, also after a signal.
func release(app *muster.App) {
	ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
	defer cancel()
	if err := app.Release(ctx); err != nil {
		log.Print("the seat stays taken until its grant ends: ", err)
	}
}

// runJob runs a command for as long as the license allows it.
func runJob(ctx context.Context, app *muster.App, command []string) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	if err := use(app); err != nil {
		return err
	}
	go func() {
		for ctx.Err() == nil {
			select {
			case <-ctx.Done():
			case <-time.After(time.Minute):
				if err := use(app); err != nil {
					cancel(err)
				}
			}
		}
	}()
	job := exec.CommandContext(ctx, command[0], command[1:]...)
	job.Stdin, job.Stdout, job.Stderr = os.Stdin, os.Stdout, os.Stderr
	job.Cancel, job.WaitDelay = func() error { return job.Process.Signal(syscall.SIGTERM) }, 10*time.Second
	if err := job.Run(); ctx.Err() == nil {
		return err
	}
	return fmt.Errorf("the job was ended: %w", context.Cause(ctx))
}

// use counts that the seat is in use. Concurrent items need that once in each slot of 3 minutes.
func use(app *muster.App) error {
	if reason := app.Reason(); reason != nil {
		return reason
	}
	return app.Add("", 1)
}

func exitCode(err error) int {
	if exit := (*exec.ExitError)(nil); errors.As(err, &exit) && exit.Exited() {
		return exit.ExitCode()
	}
	if err != nil {
		log.Print(err)
		return 1
	}
	return 0
}
