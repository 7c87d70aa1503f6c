// Command shop is a vendor who hosts, for SDKs that are not written in Go, as a child process. He has sold 100 scans of
// PhotoFix. It prints one line of JSON with the portal, the activation code and the vendor key, and then answers lines
// of its standard input with "ok", until that ends:
//
//	refund           revokes the license, and waits until the host has that
//	stop             stops the host
//	start DIR [CODE] starts the Go SDK in a directory, and closes it
package main

import (
	"bufio"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"strings"

	"muster/activation/api"
	"muster/activation/hostedtest"
	"muster/activation/signer"
	"muster/client/spool"
	"muster/internal/hashcost"
)

func main() {
	hashcost.Lower()
	if err := run(); err != nil {
		fmt.Fprintln(os.Stderr, "shop:", err)
		os.Exit(1)
	}
}

func run() error {
	dir, err := os.MkdirTemp("", "muster-shop-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	v, err := hostedtest.Start(hostedtest.Config{Dir: dir})
	if err != nil {
		return err
	}
	defer v.Close()
	sold, err := v.Sell("pay-per-use", "maria@example.org", signer.Terms{"Quota": "100"})
	if err != nil {
		return err
	}
	err = json.NewEncoder(os.Stdout).Encode(map[string]string{"portal": v.Portal, "code": sold.Code, "vendorKey": v.VendorKey})
	for in := bufio.NewScanner(os.Stdin); err == nil && in.Scan(); {
		if err = act(v, sold.License, in.Text()); err == nil {
			fmt.Println("ok")
		}
	}
	return err
}

func act(v *hostedtest.Vendor, license, line string) error {
	switch command, rest, _ := strings.Cut(line, " "); command {
	case "refund":
		return v.SetState(license, api.Revoked)
	case "stop":
		return v.Hosts[0].Stop()
	case "start":
		dir, code, _ := strings.Cut(rest, " ")
		inDir := func(o *spool.StartOptions) { o.Dir = dir }
		app, err := spool.Start(code, v.VendorKey, hostedtest.Product, spool.WithPortal(v.Portal), inDir)
		if err != nil {
			return err
		}
		return app.Close()
	}
	return errors.New("there is no command " + line)
}
