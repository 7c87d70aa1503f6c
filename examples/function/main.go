// Command function is a serverless function that counts one scan per request. See docs/reference/serverless.md.
//
// Each line of its input is a request. On a platform, pass handle to the platform's library instead.
package main

import (
	"bufio"
	"context"
	"fmt"
	"log"
	"os"
	"time"

	"muster"
)

func main() {
	// Once per instance. A real function has the vendor key built in.
	app, err := muster.Start(os.Getenv("LICENSE_KEY"), os.Getenv("VENDOR_KEY"), "Reader", muster.WithVersion(3))
	if err != nil {
		log.Fatal(err)
	}
	defer app.Close()
	for requests := bufio.NewScanner(os.Stdin); requests.Scan(); {
		if err := handle(context.Background(), app); err != nil {
			fmt.Println("refused:", err)
			continue
		}
		fmt.Println("scanned")
	}
}

func handle(ctx context.Context, app *muster.App) error {
	ctx, cancel := context.WithTimeout(ctx, 10*time.Second) // less than the function's timeout
	defer cancel()
	if !app.Valid() { // the grant can end while the process is frozen
		if _, err := app.CheckIn(ctx); err != nil {
			return err
		}
	}
	// … scan …
	if err := app.Add("", 1); err != nil {
		return err
	}
	if err := app.Send(ctx); err != nil { // this process may never run again
		log.Print(err) // the next request sends the remaining usage
	}
	return nil
}
