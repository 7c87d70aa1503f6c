package engine

import (
	"testing"

	"muster/protocol"
)

// A loan from before the SDK's upgrade still ends with its release, and a process is no website.
func TestProcessNameIsNoPartOfTheUse(t *testing.T) { // [PRJ-5] [SOLD-6]
	plain, stated := &protocol.CheckIn{}, &protocol.CheckIn{Validation: []byte("example.com")}
	filled := &protocol.CheckIn{Validation: stated.Validation, Terms: protocol.TermProcess}
	if useMark(1, filled) != useMark(1, plain) || useMark(1, stated) == useMark(1, plain) {
		t.Error("only a value that the application states should make another use")
	}
	if domain := filled.Domain(); len(domain) > 0 {
		t.Errorf("the process has the domain %q", domain)
	}
}
