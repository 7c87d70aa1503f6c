package main

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"muster/client"
	"muster/client/spool"
	"muster/license"
	"muster/sdk/native"
)

// doTerms does the operations of version 3.
func doTerms(ctx context.Context, s *spool.Spool, q *question, answer map[string]any) (err error) {
	switch q.Op {
	case "grant":
		err = describe(s.Grant(), answer)
	case "remaining":
		answer["remaining"], answer["left"] = figure(s.Remaining()), figure(s.Left())
	case "borrow":
		_, err = s.Borrow(ctx, time.Unix(q.Until, 0))
	case "wait":
		waiting = &waiter{}
		go waiting.run(s, time.Duration(q.Seconds)*time.Second)
	case "waiting":
		err = waiting.describe(answer)
	case "deviceCode":
		answer["code"], err = spool.DeviceCode(q.Product, func(o *spool.StartOptions) { o.Dir = q.Directory })
	case "ownCode":
		answer["code"] = s.DeviceCode()
	default:
		err = errors.New("unknown op " + q.Op)
	}
	return err
}

func figure(uses uint64, known bool) int64 {
	if !known {
		return -1
	}
	return int64(uses)
}

func number(yes bool) int { return map[bool]int{true: 1}[yes] }

func describe(g *license.Grant, answer map[string]any) error {
	if g == nil {
		return &native.Fault{Code: native.NoGrant, What: "there is no grant", Remedy: "check in"}
	}
	var values []string
	texts := g.Values.Map()
	for _, name := range slices.Sorted(maps.Keys(texts)) {
		values = append(values, name+"="+texts[name])
	}
	maps.Copy(answer, map[string]any{
		"item": g.LicenseID + "/" + g.ItemID, "edition": g.Edition, "values": strings.Join(values, ","),
		"activeUntil": g.ActiveUntil, "updatesUntil": g.UpdatesUntil, "borrowFor": g.BorrowFor,
		"every":         g.Every.String(),
		"borrowed":      number(g.Flags&license.GrantBorrowed != 0),
		"deviceLicense": number(g.Flags&license.GrantDeviceLicense != 0),
	})
	return nil
}

// waiter is a check-in that waits for a seat in the background.
type waiter struct {
	mu        sync.Mutex
	positions []string
	ended     bool
	err       error
}

var waiting *waiter

func (w *waiter) run(s *spool.Spool, d time.Duration) {
	_, err := s.WaitForSeat(context.Background(), client.Wait{For: d, Position: func(position int) {
		w.mu.Lock()
		defer w.mu.Unlock()
		w.positions = append(w.positions, strconv.Itoa(position))
	}})
	w.mu.Lock()
	defer w.mu.Unlock()
	w.ended, w.err = true, err
}

func (w *waiter) describe(answer map[string]any) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	answer["positions"], answer["granted"] = strings.Join(w.positions, ","), number(w.ended)
	return w.err
}
