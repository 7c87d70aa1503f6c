//go:build packaging

package main

import (
	"os"

	"muster/internal/manpages"
)

// init takes the place of main.
func init() {
	manpages.Main(new(program).command())
	os.Exit(exitOK)
}
