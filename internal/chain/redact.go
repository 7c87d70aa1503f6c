package chain

import (
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"slices"
)

// An erasure replaces personal values in old entries [SALE-7]. It appends an entry that lists the hash of each such
// line before and after the change. So the links of the chain stay, and a change that no entry lists still breaks it.
//
// The former hash can't be computed from a redacted line. A head from before the erasure therefore vouches only for
// the entries after the newest redacted one. A later head vouches for all of them.

// Erased replaces each erased text.
const Erased = "(erased)"

// Redaction records that an earlier entry was changed by an erasure.
type Redaction struct {
	Number uint64 `json:"number"` // the position of the changed entry
	Was    string `json:"was"`    // the SHA-256 of its line before the erasure, in hexadecimal
	Is     string `json:"is"`     // the SHA-256 of its line after the erasure, in hexadecimal
}

// Personal reports whether a field has to be erased. The value is JSON.
type Personal func(field string, value []byte) bool

// Fields chooses the fields with these names.
func Fields(names ...string) Personal {
	return func(field string, _ []byte) bool { return slices.Contains(names, field) }
}

// Redact returns an earlier line without its personal values, and lists the change in e. The caller stores the line
// together with e, which it appends to the head from before the change.
func (e *Entry) Redact(line []byte, personal Personal) ([]byte, error) {
	old, err := ReadLine(line)
	if err != nil {
		return nil, err
	}
	before, after := personal.Erase(old.Before), personal.Erase(old.After)
	if bytes.Equal(before, old.Before) && bytes.Equal(after, old.After) {
		return line, nil
	}
	old.Before, old.After = before, after
	redacted, err := json.Marshal(old)
	e.Redacts = append(e.Redacts, Redaction{old.Number, hashOf(line), hashOf(redacted)})
	return redacted, err
}

// Erase replaces the personal texts and lists of a JSON object. Without any, it returns the same bytes.
func (personal Personal) Erase(view json.RawMessage) json.RawMessage {
	var fields map[string]json.RawMessage
	if json.Unmarshal(view, &fields) != nil { // there is no view
		return view
	}
	for name, value := range fields {
		if personal(name, value) && !bytes.Equal(value, erasedValue(value)) {
			fields[name] = erasedValue(value)
			view, _ = json.Marshal(fields) // all values are valid JSON
		}
	}
	return view
}

// erasedValue keeps the type of a value, so that programs can still read the view.
func erasedValue(value []byte) []byte {
	switch {
	case bytes.HasPrefix(value, []byte(`["`)):
		return []byte(`["` + Erased + `"]`)
	case value[0] == '"' && string(value) != `""`:
		return []byte(`"` + Erased + `"`)
	}
	return value
}

func hashOf(line []byte) string { return fmt.Sprintf("%x", sha256.Sum256(line)) }

// redactions are the recorded changes of each entry, oldest first.
type redactions map[uint64][]Redaction

func redactionsIn(lines [][]byte) redactions {
	all := redactions{}
	for _, line := range lines {
		var e Entry
		if !bytes.Contains(line, []byte(`"redacts":`)) || json.Unmarshal(line, &e) != nil {
			continue
		}
		for _, r := range e.Redacts {
			if r.Number < e.Number {
				all[r.Number] = append(all[r.Number], r)
			}
		}
	}
	return all
}

// firstHash is the hash that a line had when it was appended.
func (all redactions) firstHash(number uint64, line []byte) (string, error) {
	hash := hashOf(line)
	for _, r := range slices.Backward(all[number]) {
		if r.Is != hash {
			return "", fmt.Errorf("entry %d does not fit the record of its erasure; one of them was altered", number)
		}
		hash = r.Was
	}
	return hash, nil
}
