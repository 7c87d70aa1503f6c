//go:build linux

package main

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"muster/internal/testing/proof"
)

// TestGo runs the suite against the Go SDK.
func TestGo(t *testing.T) {
	t.Chdir("../..")
	s := &suite{lives: proof.Size(40, 10), seed: 1}
	if testing.Short() {
		s.lives, s.only = 10, "network lives"
	}
	if err := run(s, nil, "go", ""); err != nil {
		t.Error(err)
	}
}

// TestFindsFaults: a driver that counts too little, or twice, fails.
func TestFindsFaults(t *testing.T) {
	proof.Long(t)
	t.Chdir("../..")
	lines, err := buildOwn("", t.TempDir(), "go")
	if err != nil {
		t.Fatal(err)
	}
	for _, fault := range []string{"forgets", "doubles"} {
		of, err := introduce("env FAULT=" + fault + " " + lines[0])
		if err != nil {
			t.Fatal(err)
		}
		for _, kind := range lifeKinds {
			s := &suite{only: kind.name, lives: 4, seed: 1}
			column, err := s.test(of, nil, os.Stdout)
			if err != nil || column.lives > 0 && len(column.failures) == 0 {
				t.Errorf("a driver that %s is found in %d of 4 %s; %v", fault, len(column.failures), kind.name, err)
			}
		}
	}
}

// Three SDKs with a third of the cases each run every case once, and so does one SDK with three seeds.
func TestSamplesCoverAllCases(t *testing.T) {
	bySDK, bySeed := map[string]int{}, map[string]int{}
	for i := range 3 {
		for _, one := range (&suite{sample: 3}).casesOf(i) {
			bySDK[one.name]++
		}
		for _, one := range (&suite{sample: 3, seed: uint64(i)}).casesOf(0) {
			bySeed[one.name]++
		}
	}
	for _, one := range cases {
		if bySDK[one.name] != 1 || bySeed[one.name] != 1 {
			t.Errorf("%q runs %d and %d times, want once", one.name, bySDK[one.name], bySeed[one.name])
		}
	}
}

func TestLedger(t *testing.T) {
	l := &ledger{durable: 100, doubts: []uint64{7, 20}}
	for counted, want := range map[uint64]string{99: "lost", 100: "", 107: "", 120: "", 127: "", 101: "double", 114: "double", 200: "double"} {
		got := ""
		if err := l.check(counted); err != nil {
			got, _, _ = strings.Cut(err.Error(), ":")
		}
		if got != want {
			t.Errorf("%d counted: %q, want %q", counted, got, want)
		}
	}
}

func TestTable(t *testing.T) {
	page := t.TempDir() + "/page.md"
	if err := os.WriteFile(page, []byte("before\n"+tableBegin+"outdated\n"+tableEnd+"after\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	phone := column{sdk: sdk{name: "Phone"}, passed: 3, exceptions: []exception{
		{"a copy", "one process"}, {"a full disk", "**failed**"}, {"two programs", "one process"},
	}}
	homes := 0
	for _, one := range cases {
		if strings.HasPrefix(one.name, "defaults: ") {
			phone.exceptions = append(phone.exceptions, exception{one.name, "no home"})
			homes++
		}
	}
	s := &suite{columns: []column{{sdk: sdk{name: "Go"}, passed: len(cases), lives: 5, livesPassed: 5}, phone}}
	if err := s.write(page); err != nil {
		t.Fatal(err)
	}
	want := "before\n" + tableBegin + fmt.Sprintf(`| SDK | cases passed | random lives passed |
|---|---|---|
| Go | %[1]d of %[1]d | 5 of 5 |
| Phone | 3 of %[1]d | not run |

| SDK | exception | cases |
|---|---|---|
| Phone | one process | a copy; two programs |
| Phone | **failed** | a full disk |
| Phone | no home | all %[2]d cases *defaults* |
`, len(cases), homes) + tableEnd + "after\n"
	if got, err := os.ReadFile(page); err != nil || string(got) != want {
		t.Errorf("got, with error %v:\n%s\nwant:\n%s", err, got, want)
	}
}
