// Command serve is a test server for SDKs that are not written in Go, as a child process.
// It prints one line of JSON with the license key and the vendor key, and then answers
// lines of its standard input, until that ends:
//
//	uses ITEM        how much the server has counted of an item
//	last-year        the year with whose end the items expire
//	suspend, resume  devices are answered 100 meanwhile: ok
//	credit N         imports the item "few" of Reader, 1,000 scans with a Credit of N, into a project of its own:
//	                 its license key
//	app ID           imports an item of Reader for phones, into a project that allows only this application id:
//	                 its license key
//	step DURATION    moves the server's clock, such as by 744h: ok
//	restart          stops the server and starts it again, with the same data and ports: ok
//	item ID PRODUCT WAY QUOTA; NAME: VALUE; …
//	                 imports an item with any further terms, into a project of its own: its license key. Example:
//	                 item cad Cad concurrent-device 2; OveruseBudget: 0; Borrow: 14d; Values: MaxCores=16, Region=EU
//	device ITEM CODE [USES [DURATION [SERIAL]]]
//	                 a device license of an item for a device code. The defaults: 0 uses (for seats), 720h, serial 1
//
// Package testserver says which items the license has.
package main

import (
	"bufio"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"strings"
	"time"

	"muster/engine"
	"muster/engine/catalog"
	"muster/internal/testing/testclock"
	"muster/license"
	"muster/license/issue"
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
	case "last-year":
		fmt.Println(testclock.FarYear)
		return nil
	case "credit":
		few := testserver.Item("few", "Reader", "scan", "1000", license.Field{Name: "Credit", Value: item})
		key := s.Key()
		var err error
		key.ProjectID, err = s.Import("1002", few)
		fmt.Println(key.String())
		return err
	case "app":
		return licenseApp(s, item)
	case "item":
		return licenseItem(s, item)
	case "device":
		return licenseDevice(s, item)
	case "restart":
		if err := s.Restart(); err != nil {
			return err
		}
	case "step":
		by, err := time.ParseDuration(item)
		if err == nil {
			err = s.Step(by)
		}
		if err != nil {
			return err
		}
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

func licenseApp(s *testserver.Server, id string) (err error) {
	key, mobile := s.Key(), license.Field{Name: "Deployment", Value: "mobile"}
	item := testserver.Item("app", "Reader", "scan", "1000", mobile)
	if key.ProjectID, err = s.Import(strings.ReplaceAll(id, ".", "-"), item); err != nil {
		return err
	}
	err = s.Edit(func(c *engine.Core) error {
		only := &catalog.Validation{Applications: []string{id}}
		_, err := c.EditProject(key.ProjectID, catalog.ProjectEdit{Validation: only})
		return err
	})
	fmt.Println(key.String())
	return err
}

func licenseItem(s *testserver.Server, text string) error {
	parts := strings.Split(text, ";")
	words := strings.Fields(parts[0])
	if len(words) != 4 {
		return fmt.Errorf("an item begins with ID PRODUCT WAY QUOTA, not with %q", parts[0])
	}
	var terms []license.Field
	for _, term := range parts[1:] {
		name, value, _ := strings.Cut(term, ":")
		terms = append(terms, license.Field{Name: strings.TrimSpace(name), Value: strings.TrimSpace(value)})
	}
	key, err := s.License(testserver.Item(words[0], words[1], words[2], words[3], terms...))
	fmt.Println(key.String())
	return err
}

func licenseDevice(s *testserver.Server, text string) error {
	words := []string{"", "", "0", "720h", "1"}
	copy(words, strings.Fields(text))
	d := issue.Device{Item: words[0]}
	_, badNumber := fmt.Sscan(words[2]+" "+words[4], &d.Uses, &d.Serial)
	lasts, badTime := time.ParseDuration(words[3])
	if err := errors.Join(badNumber, badTime, d.Code.UnmarshalText([]byte(words[1]))); err != nil {
		return err
	}
	d.Until = s.Now().Add(lasts).Unix()
	issued, err := s.DeviceLicense(d)
	fmt.Println(issued)
	return err
}
