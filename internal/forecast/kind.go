package forecast

import (
	"strings"

	"muster/internal/words"
)

// Kind says how an advised number relates to the need [STAT-7].
type Kind string

// The kinds.
const (
	Exact    Kind = "exact"    // it serves the same demand, and a smaller number does not
	AtLeast  Kind = "at-least" // more may be needed
	AtMost   Kind = "at-most"  // fewer may do
	Estimate Kind = "estimate" // it promises nothing
)

// KindOf is the kind of a number that may be too low, too high, both or neither.
func KindOf(tooLow, tooHigh bool) Kind {
	switch {
	case tooLow && tooHigh:
		return Estimate
	case tooLow:
		return AtLeast
	case tooHigh:
		return AtMost
	}
	return Exact
}

// Prefix is the kind as it stands before a number, with its blank.
func (k Kind) Prefix() string {
	return map[Kind]string{Exact: "exactly ", AtLeast: "at least ", AtMost: "at most ", Estimate: "about "}[k]
}

// Of is a number with its kind, such as "at least 30".
func (k Kind) Of(n uint64) string { return k.Prefix() + words.Number(n) }

// Suffix is the kind as it stands after a number, for lines in which scripts expect the number first.
func (k Kind) Suffix() string {
	switch k {
	case "":
		return ""
	case AtLeast, AtMost:
		return " (" + strings.TrimSpace(k.Prefix()) + "; " + k.Caution() + ")"
	}
	return " (" + string(k) + ")"
}

// Caution says which way the need may differ from the number; "" if it can't.
func (k Kind) Caution() string {
	return map[Kind]string{
		AtLeast: "more may be needed", AtMost: "fewer may do", Estimate: "the need may be higher or lower",
	}[k]
}
