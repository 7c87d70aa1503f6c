package spool_test

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"muster/client"
	"muster/client/spool"
	"muster/internal/files"
	"muster/internal/testing/proof"
	"muster/license"
	"muster/protocol"
)

// The last Send of a program waits for no other process that is offline too.
func TestHurryBehindAnother(t *testing.T) {
	s := startServer()
	dir := t.TempDir()
	sp := granted(t, s, dir)
	check(sp.Add("", 1))
	s.Close()
	check(os.MkdirAll(filepath.Join(dir, "9"), 0o700)) // there were nine processes once
	defer must(files.OS{}.Lock(filepath.Join(dir, "turn"))).Close()
	sp.Hurry()
	ctx, cancel := context.WithTimeout(t.Context(), 8*time.Second)
	defer cancel()
	if err := sp.Send(ctx); err == nil || ctx.Err() != nil {
		t.Errorf("Send returned %v, after all its time: %v", err, ctx.Err() != nil)
	}
}

// A process that was stopped while it looked for a folder keeps the others for no longer than their calls may take.
func TestSendBehindAStoppedProcess(t *testing.T) {
	s := startServer()
	defer s.Close()
	dir := t.TempDir()
	sp := granted(t, s, dir)
	for _, ended := range []string{"2", "3"} {
		check(os.MkdirAll(filepath.Join(dir, ended), 0o700))
		check(os.WriteFile(filepath.Join(dir, ended, "sheet-1"), nil, 0o600)) // an idle folder needs no lock
	}
	defer must(files.OS{}.Lock(filepath.Join(dir, "lock"))).Close()
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if err := sp.Send(ctx); !errors.Is(err, context.Canceled) || strings.Count(err.Error(), "holds") != 1 {
		t.Errorf("error %v, want the end of the context, once", err)
	}
}

// Hurry also ends the wait of a call that is sending what all processes have counted.
func TestHurryDuringSend(t *testing.T) {
	s := startServer(license.Field{Name: "Credit", Value: "100"})
	dir := t.TempDir()
	sp := must(spool.Open(spool.Options{Dir: dir, LicenseKey: s.Key, Vendor: s.Ring, Use: scan, Timeout: time.Hour}))
	must(sp.CheckIn(t.Context()))
	check(sp.Add("QR", 1))
	s.Close()
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	sent := make(chan error, 1)
	go func() { sent <- sp.Send(ctx) }()
	proof.Until(t, "it sends", func() bool { return isLocked(filepath.Join(dir, "25", "sending")) })
	sp.Hurry()
	select {
	case err := <-sent:
		if err == nil {
			t.Error("all is sent, to no server")
		}
	case <-time.After(20 * time.Second):
		t.Error("Send goes on")
		cancel()
		<-sent
	}
	check(sp.Close())
}

func isLocked(path string) bool {
	lock, err := files.OS{}.Lock(path)
	if err == nil {
		check(lock.Close())
	}
	return errors.Is(err, files.ErrLocked)
}

// Each process that takes a stream outdates the challenges of the others, and in a hurry they don't wait for their turn.
func TestCheckInAmongProcessesInAHurry(t *testing.T) {
	s, dir := oneSeat(t), t.TempDir()
	must(s.open(t, dir).CheckIn(t.Context()))
	for overtaken, want := range map[int]error{20: nil, 1000: client.ErrCrowded} {
		crowd := s.through(t, func(r *protocol.Request, ask func() *protocol.Answer) error {
			overtaken--
			if overtaken >= 0 {
				r.CheckIn.Challenge = 0
			}
			ask()
			return nil
		})
		_, err := s.open(t, dir, crowd).CheckIn(t.Context())
		if !errors.Is(err, want) {
			t.Errorf("error %v, want %v", err, want)
		}
	}
}
