package ledger

import (
	"strings"
	"testing"
)

// A short text can stand for many values. Their number is limited too. [OPS-6]
func TestValuesAreLimited(t *testing.T) {
	const item, zeros = "Item: 1 scan 5 L/a\n", " 0 0 0 0 0 0 0\n"
	const sparse = "Use: p uses 0\nWeek: 2026-01-05" + zeros + "Week: 2027-01-04" + zeros // 371 days
	for name, c := range map[string]struct {
		line string
		most int
	}{
		"items": {item, itemsMax - 1}, "uses": {"Use: p uses 0\n", entriesMax}, "days": {sparse, allDaysMax / 371},
	} {
		text := item + strings.Repeat(c.line, c.most)
		if _, err := readFields(split(text)); err != nil {
			t.Errorf("%s at the limit: %v", name, err)
		}
		if _, err := readFields(split(text + c.line)); err == nil || !strings.Contains(err.Error(), "than a server writes") {
			t.Errorf("%s above the limit: %v, want a refusal", name, err)
		}
	}
}
