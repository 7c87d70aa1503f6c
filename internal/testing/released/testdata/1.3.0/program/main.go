// An application with usage on disk, written against the public Go packages of a release.
//
//	app leave|send DIR LICENSE-KEY VENDOR-KEY-FILE
//
// With "leave" it reports 5 scans and ends with 3 that were not sent. With "send" it sends
// what is there.
package main

import (
	"context"
	"fmt"
	"os"

	"muster/client"
	"muster/client/spool"
	"muster/license"
)

func main() {
	if err := run(os.Args[1], os.Args[2], os.Args[3], os.Args[4]); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func run(mode, dir, key, vendorFile string) error {
	text, err := os.ReadFile(vendorFile)
	if err != nil {
		return err
	}
	vendor, err := license.ParsePublicKey(text)
	if err != nil {
		return err
	}
	ring := &license.KeyRing{}
	if err := ring.Add(vendor); err != nil {
		return err
	}
	s, err := spool.Open(spool.Options{
		Dir: dir, LicenseKey: key, Vendor: ring, Use: client.Use{Product: "scan", Version: 3, ChargeWay: license.Scan, Modules: []string{"QR"}},
	})
	if err != nil {
		return err
	}
	ctx := context.Background()
	if mode == "send" {
		if err := s.Send(ctx); err != nil {
			return err
		}
		return s.Close()
	}
	if _, err := s.CheckIn(ctx); err != nil {
		return err
	}
	if err := s.Add("QR", 5); err != nil {
		return err
	}
	if err := s.Send(ctx); err != nil {
		return err
	}
	return s.Add("QR", 3) // and the process ends
}
