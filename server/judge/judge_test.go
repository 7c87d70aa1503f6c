package judge

import (
	"cmp"
	"flag"
	"maps"
	"os"
	"path/filepath"
	"reflect"
	"runtime/debug"
	"slices"
	"strings"
	"testing"
	"time"

	"muster/internal/hashcost"
	"muster/internal/machine"
	"muster/internal/testing/proof"
	"muster/license"
)

var (
	firstSeed = flag.Uint64("seed", 1, "the first seed")
	seeds     = flag.Uint64("seeds", 0, "how many seeds; default 500, with -short 100")
	examples  = flag.Int("examples", 1, "how many scenarios are printed for each broken rule")
)

// coveringSeeds are enough to meet all pairs.
const coveringSeeds = 10_000

func TestMain(m *testing.M) {
	machine.BootClock = func() time.Duration { return time.Since(beginning) + time.Hour }
	hashcost.Lower()
	debug.SetGCPercent(800) // the heap is a few megabytes
	proof.SlowMain(m)
}

func TestPromises(t *testing.T) {
	count := cmp.Or(*seeds, 500)
	if testing.Short() {
		count = cmp.Or(*seeds, 100)
	}
	unmet, broken := allPairs(), map[string]int{}
	pairs := len(unmet)
	played := proof.Sample(int(count), int(cmp.Or(*seeds, count/5)))
	for _, n := range played {
		seed := *firstSeed + uint64(n)
		o := play(t, draw(seed))
		maps.DeleteFunc(unmet, func(p pair, _ bool) bool { return o.terms[p.term] && (o.terms[p.with] || o.events[p.with]) })
		for rule := range o.broken {
			broken[rule]++
			if broken[rule] <= *examples {
				short := shrink(t, draw(seed), rule)
				t.Errorf("seed %d:\n# %s\n# %s\n%s", seed, rule, play(t, short).broken[rule], strings.Join(short, "\n"))
			}
		}
	}
	for _, rule := range slices.Sorted(maps.Keys(broken)) {
		t.Errorf("%d seeds break: %s", broken[rule], rule)
	}
	t.Logf("%d seeds met %d of %d pairs", len(played), pairs-len(unmet), pairs)
	if count >= coveringSeeds && len(unmet) > 0 {
		t.Errorf("these pairs were never met: %v", slices.Collect(maps.Keys(unmet)))
	}
}

// pair is a term or charge way with another one, or with an event.
type pair struct{ term, with string }

func allPairs() map[pair]bool {
	names, all := slices.Clone(allWays), map[pair]bool{}
	for _, g := range generators {
		names = append(names, g.name)
	}
	names = slices.Compact(slices.Sorted(slices.Values(names)))
	for i, name := range names {
		for _, with := range names[:i] {
			all[pair{name, with}] = true
		}
		for _, e := range events {
			all[pair{name, e.name}] = true
		}
	}
	return all
}

// shrink removes the lines and terms that a breach does not need.
func shrink(t *testing.T, lines []string, rule string) []string {
	try := func(shorter []string) {
		if play(t, shorter).broken[rule] != "" {
			lines = shorter
		}
	}
	for _, size := range []int{16, 4, 1, 1} {
		for i := len(lines) - size; i >= 0; i -= size {
			try(slices.Concat(lines[:i], lines[i+size:]))
		}
	}
	for i := 0; i < len(lines) && strings.HasPrefix(lines[i], "item "); i++ {
		for _, term := range strings.Fields(lines[i])[3:] {
			try(slices.Replace(slices.Clone(lines), i, i+1, strings.Replace(lines[i], " "+term, "", 1)))
		}
	}
	return lines
}

// A file has several scenarios, with an empty line between them.
func TestScenarios(t *testing.T) {
	for _, path := range must(filepath.Glob("testdata/*.txt")) {
		text := strings.ReplaceAll(string(must(os.ReadFile(path))), "\r", "")
		for scenario := range strings.SplitSeq(strings.TrimSpace(text), "\n\n") {
			lines := slices.DeleteFunc(strings.Split(scenario, "\n"), func(line string) bool { return line[0] == '#' })
			for rule, breach := range play(t, lines).broken {
				t.Errorf("%s: %s: %s\n%s", path, rule, breach, scenario)
			}
		}
	}
}

func TestEveryTermIsDrawn(t *testing.T) {
	for field := range reflect.TypeFor[license.Item]().Fields() {
		name := strings.TrimSuffix(strings.TrimSuffix(field.Name, "Bound"), "Refused")
		drawn := slices.ContainsFunc(generators, func(g generator) bool { return g.name == name })
		if !drawn && name != "ID" && name != "ChargeWay" {
			t.Errorf("the term %s has no generator: add one in terms_test.go", name)
		}
	}
	if way := license.ChargeWay(len(allWays) + 1); !strings.HasPrefix(way.String(), "charge-way-") {
		t.Errorf("the charge way %v is never drawn: add it in terms_test.go", way)
	}
}
