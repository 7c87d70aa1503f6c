// Command typecheck checks the types of all packages, with their tests and libraries, for the platform in GOOS and
// GOARCH. "go vet" and "go build" would compile every library for that platform first, which takes many times as long.
package main

import (
	"fmt"
	"os"

	"golang.org/x/tools/go/packages"
)

func main() {
	// NeedDeps reads the libraries from source, so the compiler does not run.
	config := &packages.Config{Mode: packages.NeedTypes | packages.NeedImports | packages.NeedDeps, Tests: true}
	all, err := packages.Load(config, "./...")
	if err != nil {
		fmt.Fprintln(os.Stderr, "typecheck:", err)
		os.Exit(1)
	}
	if packages.PrintErrors(all) > 0 {
		os.Exit(1)
	}
}
