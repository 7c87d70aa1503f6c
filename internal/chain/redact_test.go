package chain

import (
	"bytes"
	"testing"
)

type testLog struct {
	*testing.T
	lines [][]byte
	head  Head
}

func (l *testLog) add(e Entry, after any) {
	line, next, err := l.head.Append(e, nil, after)
	if err != nil {
		l.Fatal(err)
	}
	l.lines, l.head = append(l.lines, line), next
}

func (l *testLog) erase(field string) {
	erasure := Entry{What: "erase"}
	for i, line := range l.lines {
		redacted, err := erasure.Redact(line, Fields(field))
		if err != nil {
			l.Fatal(err)
		}
		l.lines[i] = redacted
	}
	l.add(erasure, nil)
}

func (l *testLog) alter(i int) {
	l.lines[i] = bytes.Replace(l.lines[i], []byte(":77"), []byte(":99"), 1)
}

func (l *testLog) export() []byte { return bytes.Join(l.lines, []byte("\n")) }

func logOfAnna(t *testing.T) *testLog {
	l := &testLog{T: t}
	l.add(Entry{}, map[string]any{"quota": 77})
	l.add(Entry{}, map[string]any{"quota": 77, "name": "anna", "contacts": []string{"anna@example.com"}})
	l.add(Entry{}, map[string]any{"quota": 77, "name": "anna"})
	return l
}

func TestRedactedChainVerifies(t *testing.T) {
	l := logOfAnna(t)
	l.erase("name")
	l.erase("contacts")
	v, err := Verify(l.export())
	if err != nil || v.Redacted != 2 || bytes.Contains(l.export(), []byte("anna")) {
		t.Errorf("got %+v, %v; want 2 redacted entries and no name in\n%s", v, err, l.export())
	}
}

func TestErasureHidesNoTampering(t *testing.T) {
	for name, tamper := range map[string]func(*testLog){
		"before the erasure":    func(l *testLog) { l.alter(1); l.erase("name") },
		"after the erasure":     func(l *testLog) { l.erase("name"); l.alter(1) },
		"between two erasures":  func(l *testLog) { l.erase("name"); l.alter(1); l.erase("contacts") },
		"another entry":         func(l *testLog) { l.erase("name"); l.alter(0) },
		"the record is cut off": func(l *testLog) { l.erase("name"); l.lines = l.lines[:3] },
	} {
		l := logOfAnna(t)
		tamper(l)
		if _, err := Verify(l.export()); err == nil {
			t.Errorf("%s: the chain verifies, want an error", name)
		}
	}
}
