// Command desktop is a program for customers without a server. See docs/operate/offline.md.
//
//	desktop acme.key.pub                    shows the device code
//	desktop acme.key.pub till-1.txt         runs under the device license in that file
//	desktop --portal URL acme.key.pub CODE  runs under an activation code
//	desktop --portal URL acme.key.pub       runs under the code that was entered before
package main

import (
	"context"
	"flag"
	"fmt"
	"log"
	"os"
	"strings"
	"time"

	"muster"
	"muster/client/deviceqr"
)

const product = "DBR"

func main() {
	log.SetFlags(0)
	portal := flag.String("portal", "", "`address` of the customers' portal, for activation codes")
	flag.Parse()
	switch args := flag.Args(); {
	case *portal != "" && len(args) > 0:
		runByCode(read(args[0]), strings.Join(args[1:], " "), *portal)
	case len(args) == 1:
		showCode()
	case len(args) == 2:
		run(read(args[0]), read(args[1])) // a real program has the vendor's key built in
	default:
		log.Fatal("usage: desktop VENDOR-KEY-FILE [DEVICE-LICENSE-FILE]\n" +
			"       desktop --portal URL VENDOR-KEY-FILE [ACTIVATION-CODE]")
	}
}

func showCode() {
	code, err := muster.DeviceCode(product)
	if err != nil {
		log.Fatal(err)
	}
	picture, err := deviceqr.New(code, "") // with the address of your customers' portal, it is a link
	if err != nil {
		log.Fatal(err)
	}
	fmt.Printf("%sDevice code: %s\n", picture.Terminal(), code)
}

func run(vendorKey, deviceLicense string) {
	app, err := muster.Start(deviceLicense, vendorKey, product)
	if err != nil {
		log.Fatal(err)
	}
	defer app.Close()
	fmt.Println("Licensed by", app.Grant().LicenseID)
}

func runByCode(vendorKey, pasted, portal string) {
	// A program that runs for longer leaves the check-ins to the background work. This one ends at once.
	manual := func(o *muster.StartOptions) { o.Manual = true }
	app, err := muster.Start(pasted, vendorKey, product, muster.WithPortal(portal), manual)
	if err != nil {
		log.Fatal(err) // on muster.ErrBadCode, a real program asks for the code
	}
	defer app.Close()
	ctx, cancel := context.WithTimeout(context.Background(), 2*time.Second)
	defer cancel()
	if _, err := app.CheckIn(ctx); !app.Valid() { // as after a refund; offline, the stored grant serves
		log.Fatal(err)
	}
	fmt.Println("Licensed by", app.Grant().LicenseID)
}

func read(path string) string {
	text, err := os.ReadFile(path)
	if err != nil {
		log.Fatal(err)
	}
	return string(text)
}
