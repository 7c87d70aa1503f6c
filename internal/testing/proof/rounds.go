package proof

import (
	"fmt"
	"iter"
	"math"
	"math/rand/v2"
	"os"
	"testing"
	"time"
)

// timeVariable names the environment variable that gives every random proof a
// budget of time, such as 2m, instead of a number of rounds. Slow machines then
// do fewer rounds in the same time.
const timeVariable = "MUSTER_PROOF_TIME"

// budget is how long a random proof goes on; 0: it counts its rounds.
func budget() time.Duration {
	text := os.Getenv(timeVariable)
	if text == "" {
		return 0
	}
	d, err := time.ParseDuration(text)
	if err != nil || d <= 0 {
		panic(fmt.Sprintf("%s=%q: give a duration, such as 2m", timeVariable, text))
	}
	return d
}

// Rounds yields 0, 1, 2 and so on: count rounds or, with a budget of time, all
// that begin within it, at least one.
func Rounds(count int) iter.Seq[int] {
	time0, left := time.Now(), budget()
	return func(yield func(int) bool) {
		for n := 0; n == 0 || (left == 0 && n < count) || time.Since(time0) < left; n++ {
			if !yield(n) {
				return
			}
		}
	}
}

// Spread yields each number below count. With a budget of time, of which this gets
// one of so many parts, it yields as many as fit into it, spread evenly, from another
// one on each time.
func Spread(count, parts int) iter.Seq[int] {
	if count <= 0 {
		return func(func(int) bool) {}
	}
	first, step := 0, 1
	if budget() > 0 {
		first, step = rand.IntN(count), int(float64(count)/math.Phi)|1
		for greatestDivisor(count, step) > 1 {
			step += 2
		}
	}
	time0, left := time.Now(), budget()/time.Duration(parts)
	return func(yield func(int) bool) {
		for n := 0; n < count && (n == 0 || left == 0 || time.Since(time0) < left); n++ {
			if !yield((first + n*step) % count) {
				return
			}
		}
	}
}

func greatestDivisor(a, b int) int {
	for b != 0 {
		a, b = b, a%b
	}
	return a
}

// Patience is how long count rounds may take in all before a proof counts as
// stuck, if each may take that long.
func Patience(count int, each time.Duration) time.Duration {
	if left := budget(); left > 0 {
		return left + each
	}
	return time.Duration(count) * each
}

// FirstSeed is the seed that a proof begins with: the one that was asked for or,
// with a budget of time and none asked for, another one each time. It is logged.
func FirstSeed(t testing.TB, asked uint64) uint64 {
	t.Helper()
	if asked == 0 && budget() > 0 {
		asked = uint64(time.Now().UnixMilli())
	}
	t.Logf("first seed: %d", asked)
	return asked
}
