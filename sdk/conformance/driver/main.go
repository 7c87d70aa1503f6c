// Command driver is the Go SDK for the conformance suite: see ../doc.go.
package main

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"os"
	"slices"
	"strings"
	"time"

	"muster/client"
	"muster/client/spool"
	"muster/license"
	"muster/sdk/native"
)

type question struct {
	Op, Directory, LicenseKey, VendorKey, Product, Modules, ChargeWay, Edition, Deployment, Validation, Label, Module string

	Code, Released, Portal, User string

	Version, Instances             uint32
	Count, Until, Seconds          int64
	WaitForSeat, Handles, KeepSeat int64
}

func main() {
	in, out := json.NewDecoder(bufio.NewReader(os.Stdin)), json.NewEncoder(os.Stdout)
	var s *spool.Spool
	defer func() {
		if app != nil {
			_ = app.Close()
		}
	}()
	for {
		q := question{}
		if in.Decode(&q) != nil {
			return
		}
		answer := map[string]any{}
		if err := do(&s, &q, answer); err != nil {
			fault := native.Explain(err)
			answer = map[string]any{"error": fault.Code.Name(), "item": fault.Item, "text": fault.Error()}
		}
		_ = out.Encode(answer)
	}
}

func do(s **spool.Spool, q *question, answer map[string]any) (err error) {
	ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
	defer cancel()
	if known, err := doStarted(s, q, answer); known {
		return err
	}
	switch q.Op {
	case "feature", "featureValid", "featureAdd", "closeFeature":
		err = doFeature(*s, q, answer)
	case "sdk":
		answer["name"], answer["processes"], answer["version"], answer["datagrams"] = "Go", 0, 8, 1
		answer["features"] = 1
	case "open":
		*s, err = open(q)
	case "checkIn":
		_, err = (*s).CheckIn(ctx)
	case "valid":
		answer["valid"] = map[bool]int{true: 1}[(*s).Valid()]
		if reason := (*s).Reason(); reason != nil {
			answer["reason"], answer["text"] = native.Explain(reason).Code.Name(), native.Explain(reason).Error()
		}
	case "start":
		start(*s)
	case "events":
		answer["events"] = events(*s)
	case "addCode":
		var counted bool
		counted, err = (*s).AddCode(q.Module, q.Code)
		answer["counted"] = map[bool]int{true: 1}[counted]
	case "adder":
		err = addOften(*s, q.Module, q.Count)
	case "add":
		if q.Count < 1 || q.Count > 1<<32-1 { // the SDK takes an uint32, and 0 does nothing
			return &native.Fault{Code: native.BadCount, What: "no count", Remedy: "count from 1 on"}
		}
		err = add(*s, q.Module, uint32(q.Count))
	case "send":
		err = (*s).Send(ctx)
	case "release":
		err = (*s).Release(ctx)
	case "close":
		stop()
		err = (*s).Close()
	case "load":
		answer["microseconds"], answer["linked"] = 0, 1
	case "time":
		times := make([]int, q.Count)
		for i := range times {
			began := time.Now()
			if err := (*s).Add(q.Module, 1); err != nil {
				return err
			}
			times[i] = int(time.Since(began).Nanoseconds())
		}
		slices.Sort(times)
		answer["nanoseconds"] = times[len(times)/2]
	default:
		err = doTerms(ctx, *s, q, answer)
	}
	return err
}

// stop ends the background work.
var stop = func() {}

func start(s *spool.Spool) {
	var ctx context.Context
	ctx, stop = context.WithCancel(context.Background())
	go s.Run(ctx, func(error) {})
}

func events(s *spool.Spool) string {
	var kinds []string
	for len(s.Events()) > 0 {
		kinds = append(kinds, string((<-s.Events()).Kind))
	}
	return strings.Join(kinds, ",")
}

func addOften(s *spool.Spool, module string, times int64) (err error) {
	adder := s.Adder(0)
	for ; times > 0 && err == nil; times-- {
		err = adder.Add(module, 1)
	}
	return errors.Join(err, adder.Close())
}

// add counts, well or with a fault that the suite has to find.
func add(s *spool.Spool, module string, count uint32) error {
	switch os.Getenv("FAULT") {
	case "forgets":
		return nil
	case "doubles":
		if err := s.Add(module, count); err != nil {
			return err
		}
	}
	return s.Add(module, count)
}

func open(q *question) (*spool.Spool, error) {
	ring := &license.KeyRing{}
	key, err := license.ParsePublicKey([]byte(q.VendorKey))
	if err != nil {
		return nil, err
	}
	if err := ring.Add(key); err != nil {
		return nil, err
	}
	use := client.Use{
		Product: q.Product, Version: q.Version, Edition: q.Edition, Deployment: q.Deployment, Validation: q.Validation, Instances: q.Instances,
		Released: q.Released,
	}
	if q.Modules != "" {
		use.Modules = strings.Split(q.Modules, ",")
	}
	if q.ChargeWay != "" {
		if use.ChargeWay, err = license.ParseChargeWay(q.ChargeWay); err != nil {
			return nil, err
		}
	}
	return spool.Open(spool.Options{
		Dir: q.Directory, LicenseKey: q.LicenseKey, Vendor: ring, Use: use, Label: q.Label, User: q.User,
	})
}
