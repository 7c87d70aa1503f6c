package spool

import (
	"maps"
	"os"
	"os/signal"
	"slices"
	"sync"
	"syscall"
	"time"
)

// WithCloseAtSignal calls [App.Close] at SIGTERM, SIGHUP and Ctrl-C, and then ends the program by that signal. A second
// signal ends it at once.
//
// It is for programs that don't handle these signals. Go runs no deferred call at a signal, and does not tell a library
// whether the program handles one. A program that does, as by [signal.NotifyContext], calls Close itself.
func WithCloseAtSignal() Option { return func(o *StartOptions) { o.AtSignal = true } }

// signalWatch closes applications at a signal. It listens while there are any.
type signalWatch struct {
	mu      sync.Mutex
	apps    map[*App]bool
	signals chan os.Signal
}

var atSignal = signalWatch{apps: map[*App]bool{}}

const hangUp = syscall.Signal(1) // not all platforms name it

func (w *signalWatch) add(a *App) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.apps[a] = true
	if w.signals != nil {
		return
	}
	w.signals = make(chan os.Signal, 1)
	for _, s := range []os.Signal{syscall.SIGTERM, os.Interrupt, hangUp} {
		if !signal.Ignored(s) { // as under nohup
			signal.Notify(w.signals, s)
		}
	}
	go w.wait(w.signals)
}

func (w *signalWatch) remove(a *App) {
	w.mu.Lock()
	defer w.mu.Unlock()
	delete(w.apps, a)
	if len(w.apps) == 0 && w.signals != nil {
		signal.Stop(w.signals)
		close(w.signals)
		w.signals = nil
	}
}

func (w *signalWatch) wait(signals chan os.Signal) {
	got, open := <-signals
	if !open {
		return
	}
	signal.Stop(signals)
	w.mu.Lock()
	apps := slices.Collect(maps.Keys(w.apps))
	w.mu.Unlock()
	var closing sync.WaitGroup
	for _, a := range apps {
		closing.Go(func() { _ = a.Close() }) // which reports what fails
	}
	closing.Wait()
	if self, err := os.FindProcess(os.Getpid()); err == nil && self.Signal(got) == nil {
		time.Sleep(time.Second) // until the signal arrives
	}
	os.Exit(128 + int(got.(syscall.Signal))) // Windows can't send it, and the first process of a container ignores it
}
