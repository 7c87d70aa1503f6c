// Many running applications, written against the public Go packages of the first release.
//
//	crowd COUNT ROUNDS DIR LICENSE-KEY VENDOR-KEY-FILE
//
// Each is a device of its own. They start one after the other and keep running. Then each reports one scan in
// each round. The reports overlap: the first release waits a second when it finds its connection closed. The
// first error of any of them ends the program.
package main

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strconv"
	"sync"
	"time"

	"muster/client"
	"muster/client/spool"
	"muster/license"
)

func main() {
	count, errCount := strconv.Atoi(os.Args[1])
	rounds, errRounds := strconv.Atoi(os.Args[2])
	ring, errRing := vendorKeys(os.Args[5])
	must(errors.Join(errCount, errRounds, errRing))
	apps := make([]*app, count)
	for i := range apps {
		apps[i] = start(spool.Options{
			Dir: filepath.Join(os.Args[3], strconv.Itoa(i)), LicenseKey: os.Args[4], Vendor: ring,
			Use: client.Use{Product: "scan", ChargeWay: license.Scan, Modules: []string{"QR"}},
		})
	}
	for range rounds {
		var reports sync.WaitGroup
		for _, a := range apps {
			a.takeTurn()
			reports.Go(a.report)
			time.Sleep(50 * time.Millisecond)
		}
		reports.Wait()
	}
}

// app is one application. It has HTTP connections of its own, as it would in a process of its own.
type app struct {
	*spool.Spool
	transport *http.Transport
}

func start(o spool.Options) *app {
	s, err := spool.Open(o)
	must(err)
	a := &app{s, &http.Transport{}}
	a.takeTurn()
	_, err = s.CheckIn(context.Background())
	must(err)
	return a
}

// takeTurn makes the SDK post with this application's connections. Older releases have no option for that.
func (a *app) takeTurn() { http.DefaultClient.Transport = a.transport }

// report does what Spool.Run does once in three minutes.
func (a *app) report() {
	must(a.Add("QR", 1))
	must(a.Send(context.Background()))
}

func vendorKeys(file string) (*license.KeyRing, error) {
	text, err := os.ReadFile(file)
	if err != nil {
		return nil, err
	}
	vendor, err := license.ParsePublicKey(text)
	if err != nil {
		return nil, err
	}
	ring := &license.KeyRing{}
	return ring, ring.Add(vendor)
}

func must(err error) {
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}
