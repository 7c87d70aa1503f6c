// An application with default options. It counts three uses.
//
//	start LICENSE-KEY VENDOR-KEY
package main

import (
	"log"
	"os"

	"muster/client/spool"
)

func main() {
	app, err := spool.Start(os.Args[1], os.Args[2], "Cad")
	if err != nil {
		log.Fatal(err)
	}
	defer app.Close()
	if err := app.Add("", 3); err != nil {
		log.Fatal(err)
	}
}
