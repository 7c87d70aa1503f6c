// Command solver is a product with add-ons. See docs/start/add-ons.md.
//
//	solver acme.key.pub solver.key FEA CFD             works with these modules
//	solver --borrow 7 acme.key.pub solver.key FEA CFD  borrows the base and these modules for 7 days
package main

import (
	"context"
	"flag"
	"fmt"
	"log"
	"os"
	"time"

	"muster"
)

const product = "Solver"

func main() {
	log.SetFlags(0)
	days := flag.Int("borrow", 0, "borrow the base and the modules for so many `days`")
	flag.Parse()
	if flag.NArg() < 2 {
		log.Fatal("usage: solver [--borrow DAYS] VENDOR-KEY-FILE LICENSE-KEY-FILE [MODULE...]")
	}
	vendorKey, licenseKey, modules := read(flag.Arg(0)), read(flag.Arg(1)), flag.Args()[2:]
	var err error
	if *days > 0 {
		err = borrowAll(licenseKey, vendorKey, modules, time.Now().AddDate(0, 0, *days))
	} else {
		err = work(licenseKey, vendorKey, modules)
	}
	if err != nil {
		log.Fatal(err)
	}
}

// work holds the base for its whole run, and each module while it uses it.
func work(licenseKey, vendorKey string, modules []string) error {
	app, err := muster.Start(licenseKey, vendorKey, product)
	if err != nil {
		return err
	}
	defer app.Close()
	for _, module := range modules {
		feature, err := app.Feature(context.Background(), module)
		if err != nil {
			return err
		}
		fmt.Println("working with", module)
		if err := feature.Close(); err != nil {
			return err
		}
	}
	return nil
}

func borrowAll(licenseKey, vendorKey string, modules []string, until time.Time) error {
	if err := borrow(licenseKey, vendorKey, until); err != nil {
		return err
	}
	for _, module := range modules {
		if err := borrow(licenseKey, vendorKey, until, module); err != nil {
			return err
		}
	}
	fmt.Println("borrowed until", until.Format(time.DateOnly))
	return nil
}

// borrow borrows a module, or without one the base. Features of that module then use the loan.
func borrow(licenseKey, vendorKey string, until time.Time, module ...string) error {
	app, err := muster.Start(licenseKey, vendorKey, product, muster.WithModules(module...))
	if err != nil {
		return err
	}
	defer app.Close()
	_, err = app.Borrow(context.Background(), until)
	return err
}

func read(path string) string {
	text, err := os.ReadFile(path)
	if err != nil {
		log.Fatal(err)
	}
	return string(text)
}
