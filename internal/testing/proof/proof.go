// Package proof sorts tests by their length, and has what tests wait with.
//
// go test -short runs the quick tests, as "make test" does. It skips the [Slow] ones, which take seconds, and the [Long]
// ones, which prove something by repetition or start many real programs.
package proof

import (
	"flag"
	"fmt"
	"os"
	"testing"
)

// Long skips a test under -short. A file with such tests that needs a large library has the build constraint !quick
// instead, so that "make test" does not compile it.
func Long(t testing.TB) {
	t.Helper()
	if testing.Short() {
		t.Skip(`a long proof: "make proofs" runs it`)
	}
}

// Slow skips a test under -short, unless MUSTER_SLOW_TESTS is "run", as in "make race" and "make test SLOW=run".
func Slow(t testing.TB) {
	t.Helper()
	if skipsSlow() {
		t.Skip(`a slow test: "make test SLOW=run" runs it`)
	}
}

// SlowMain replaces m.Run in the TestMain of a package whose tests are all [Slow]. "make test" finds the call, and
// does not compile the package's tests.
func SlowMain(m *testing.M) (exitCode int) {
	flag.Parse()
	if skipsSlow() {
		fmt.Println(`skipped: slow tests; "make test SLOW=run" runs them`)
		return 0
	}
	return m.Run()
}

func skipsSlow() bool { return testing.Short() && os.Getenv("MUSTER_SLOW_TESTS") != "run" }

// BuildEnv is the environment in which tests build programs: without C, as "make build" makes
// them. The quick tests build them as they are built themselves, so that nothing is compiled twice.
func BuildEnv() []string {
	if testing.Short() {
		return os.Environ()
	}
	return append(os.Environ(), "CGO_ENABLED=0")
}

// Unoptimized is a flag of "go build" for the programs of earlier releases, which compile a quarter faster with it.
// Libraries stay optimized, and come from the cache.
const Unoptimized = "-gcflags=muster/...=-N -l -dwarf=false"

// HighPriority is a command that runs a server ahead of the compilers and other tests. A leader that waits half a second
// for a processor loses its place, which no test of a cluster expects. Only root may raise a priority; others get nil.
func HighPriority() []string {
	if os.Geteuid() != 0 {
		return nil
	}
	return []string{"nice", "-n", "-10"}
}
