package main

import (
	"testing"

	"muster/internal/testing/reference"
)

func TestReference(t *testing.T) {
	reference.CheckCommands(t, new(program).command(), "`--help` shows these texts for each command.", nil)
}
