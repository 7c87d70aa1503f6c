// Package proof tells long tests from quick ones: those that prove something by
// repetition, or start many real programs. It also has what tests wait with.
package proof

import (
	"os"
	"testing"
)

// Long skips a test where only quick ones are wanted ("make test", go test -short).
func Long(t testing.TB) {
	t.Helper()
	if testing.Short() {
		t.Skip("a long proof: \"make proofs\" runs it")
	}
}

// Slow skips a test in "make test", because it takes seconds. Unlike a [Long] one, it runs in "make race" and with
// go test -short.
func Slow(t testing.TB) {
	t.Helper()
	if os.Getenv("MUSTER_SLOW_TESTS") == "skip" {
		t.Skip("a slow test: \"make proofs\" runs it")
	}
}

// BuildEnv is the environment in which tests build programs: without C, as "make build" makes
// them. The quick tests build them as they are built themselves, so that nothing is compiled twice.
func BuildEnv() []string {
	if testing.Short() {
		return os.Environ()
	}
	return append(os.Environ(), "CGO_ENABLED=0")
}

// HighPriority is a command that runs a server ahead of the compilers and other tests. A leader that waits half a second
// for a processor loses its place, which no test of a cluster expects. Only root may raise a priority; others get nil.
func HighPriority() []string {
	if os.Geteuid() != 0 {
		return nil
	}
	return []string{"nice", "-n", "-10"}
}
