//go:build packaging

package main

import (
	"muster/cmd/muster/program"
	"muster/internal/manpages"
)

func main() { manpages.Main(program.Root()) }
