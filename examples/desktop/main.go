// Command desktop is a program for customers without a server. See docs/guides/device-licenses.md.
//
//	desktop acme.key.pub             shows the device code
//	desktop acme.key.pub till-1.txt  runs under the device license in that file
package main

import (
	"fmt"
	"log"
	"os"

	"muster/client/deviceqr"
	"muster/client/spool"
)

const product = "DBR"

func main() {
	log.SetFlags(0)
	switch args := os.Args[1:]; len(args) {
	case 1:
		showCode()
	case 2:
		run(read(args[0]), read(args[1])) // a real program has the vendor's key built in
	default:
		log.Fatal("usage: desktop VENDOR-KEY-FILE [DEVICE-LICENSE-FILE]")
	}
}

func showCode() {
	code, err := spool.DeviceCode(product)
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
	app, err := spool.Start(deviceLicense, vendorKey, product)
	if err != nil {
		log.Fatal(err)
	}
	defer app.Close()
	fmt.Println("Licensed by", app.Grant().LicenseID)
}

func read(path string) string {
	text, err := os.ReadFile(path)
	if err != nil {
		log.Fatal(err)
	}
	return string(text)
}
