// Command serve is a test server for SDKs that are not written in Go, as a child process.
// It prints one line of JSON with the license key and the vendor key, and then answers
// lines of its standard input, until that ends:
//
//	uses ITEM        how much the server has counted of an item
//	suspend, resume  devices are answered 100 meanwhile: ok
//	credit N         imports the item "few" of Reader, 1,000 scans with a Credit of N, into a project of its own:
//	                 its license key
//
// Package testserver says which items the license has.
package main

import (
	"bufio"
	"encoding/json"
	"fmt"
	"os"
	"strings"

	"muster/license"
	"muster/sdk/testserver"
)

func main() {
	if err := run(); err != nil {
		fmt.Fprintln(os.Stderr, "serve:", err)
		os.Exit(1)
	}
}

func run() error {
	s, err := testserver.Start()
	if err != nil {
		return err
	}
	defer s.Close()
	err = json.NewEncoder(os.Stdout).Encode(map[string]string{"licenseKey": s.LicenseKey(), "vendorKey": s.VendorKey})
	for in := bufio.NewScanner(os.Stdin); err == nil && in.Scan(); {
		err = answer(s, in.Text())
	}
	return err
}

func answer(s *testserver.Server, line string) error {
	command, item, _ := strings.Cut(line, " ")
	switch command {
	case "uses":
		uses, err := s.Uses(item)
		if err != nil {
			return err
		}
		fmt.Println(uses)
		return nil
	case "credit":
		few := testserver.Item("few", "Reader", "scan", "1000", license.Field{Name: "Credit", Value: item})
		key := s.Key()
		var err error
		key.ProjectID, err = s.Import("1002", few)
		fmt.Println(key.String())
		return err
	case "suspend":
		s.Suspend()
	case "resume":
		s.Resume()
	default:
		return fmt.Errorf("there is no command %q", command)
	}
	fmt.Println("ok")
	return nil
}
