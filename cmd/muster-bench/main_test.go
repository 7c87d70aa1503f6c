package main

import (
	"testing"

	"muster/internal/testing/proof"
)

func TestMain(m *testing.M) { proof.SlowMain(m) }
