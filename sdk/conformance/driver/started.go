package main

import (
	"cmp"
	"fmt"
	"os"
	"os/signal"
	"runtime"
	"strings"
	"syscall"
	"time"

	"muster/client/spool"
)

var (
	app     *spool.App // of "launch"
	signals = make(chan os.Signal, 16)
)

// doStarted does the operations of version 4, and says whether it knows this one.
func doStarted(s **spool.Spool, q *question, answer map[string]any) (known bool, err error) {
	switch q.Op {
	case "launch":
		if app, err = launch(q); err == nil {
			*s = app.Spool
		}
	case "heard":
		answer["events"] = heard(*s)
	case "hold":
		err = (*s).Adder(time.Hour).Add(q.Module, uint32(q.Count))
	case "handled":
		answer["signals"] = len(signals)
	case "throw":
		panic("the application fails")
	case "exit":
		_ = app.Close() // os.Exit runs no deferred call
		os.Exit(0)
	case "close", "end":
		if app == nil {
			return false, nil
		}
		err, app = app.Close(), nil
		answer["threads"] = goroutines()
	default:
		return false, nil
	}
	return true, err
}

func launch(q *question) (*spool.App, error) {
	options := []spool.Option{
		spool.WithVersion(q.Version), spool.WithModules(strings.FieldsFunc(q.Modules, isComma)...),
		spool.WithWaitForSeat(time.Duration(q.WaitForSeat)*time.Second, nil),
		spool.WithPortal(q.Portal), spool.WithUser(q.User),
		func(o *spool.StartOptions) { o.Dir, o.Label = q.Directory, cmp.Or(q.Label, o.Label) },
	}
	if q.KeepSeat == 1 {
		options = append(options, spool.WithKeepSeat())
	}
	if q.Handles == 1 {
		signal.Notify(signals, syscall.SIGTERM, os.Interrupt)
	} else {
		options = append(options, spool.WithCloseAtSignal())
	}
	return spool.Start(q.LicenseKey, q.VendorKey, q.Product, options...)
}

func isComma(r rune) bool { return r == ',' }

func heard(s *spool.Spool) string {
	var all []string
	for len(s.Events()) > 0 {
		e := <-s.Events()
		if e.Position > 0 {
			e.Kind += spool.EventKind(fmt.Sprint(" ", e.Position))
		}
		all = append(all, fmt.Sprint(e.Kind, ": ", e.Text))
	}
	return strings.Join(all, "|")
}

// goroutines counts those that the SDK has started. One that was told to end may need a moment to be scheduled.
func goroutines() (n int) {
	stacks := make([]byte, 1<<20)
	for range 500 {
		if n = strings.Count(string(stacks[:runtime.Stack(stacks, true)]), "created by muster/client"); n == 0 {
			break
		}
		time.Sleep(10 * time.Millisecond)
	}
	return n
}
