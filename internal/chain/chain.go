// Package chain is a log whose entries hold the hash of the entry before: none can be
// altered, left out or inserted later without breaking the chain from there on.
//
// The caller keeps the lines of [Head.Append], in their order, and where the chain
// ends, its [Head]. [Verify] checks an export of them. The hash of the last entry vouches
// for all of them: compared with a copy kept elsewhere, it shows later that nothing was cut
// off. Only an erasure changes earlier entries, see [Entry.Redact].
package chain

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"time"
)

// Entry is one change.
type Entry struct {
	Number uint64    `json:"number"` // the entry's position in the log, from 1
	Time   time.Time `json:"time"`   // when the change was made
	// The account or token that made it, a customer, or the server itself.
	Who    string          `json:"who"`
	What   string          `json:"what"`             // the kind of change, such as project.edit
	Target string          `json:"target"`           // the changed object, such as a project, an item or a device
	Before json.RawMessage `json:"before,omitempty"` // the old values of the changed fields; missing for a new object
	// The new values of the changed fields; missing for a removed object.
	After json.RawMessage `json:"after,omitempty"`
	// Redacts are the earlier entries from which this one has erased personal values.
	Redacts []Redaction `json:"redacts,omitempty"`
	// The SHA-256 of the previous entry as it was written, in hexadecimal; 64 zeros in the first entry.
	Previous string `json:"previous"`
}

// Page is a page of a log, newest first.
type Page struct {
	Entries []Entry `json:"entries"` // one page of the log, newest first
	// Send it as the parameter "before" for the next page; missing on the last page.
	Next uint64 `json:"next,omitempty"`
	Head string `json:"head"` // the SHA-256 of the newest entry, in hexadecimal
	// Undoable are the numbers of the entries that can be undone now.
	Undoable []uint64 `json:"undoable,omitempty"`
}

// Head is where a chain ends; the zero value is that of an empty one.
type Head struct {
	Number uint64            // of the last entry
	Hash   [sha256.Size]byte // of its line
}

// HeadOf is the head of a chain that ends with a line.
func HeadOf(line []byte) (Head, error) {
	var entry Entry
	if err := json.Unmarshal(line, &entry); err != nil {
		return Head{}, fmt.Errorf("the last entry does not read: %w", err)
	}
	return Head{entry.Number, sha256.Sum256(line)}, nil
}

// Append makes the next entry and its line, without a line end. before and after are
// views of the thing, nil where it did not exist or does not any more; what is equal in
// both is left out, and if all is, there is no entry and the line is nil. Without any view
// the deed itself is the entry. Number and Previous of the entry are filled in.
func (h Head) Append(e Entry, before, after any) (line []byte, next Head, err error) {
	e.Before, e.After, err = difference(before, after)
	if views := before != nil || after != nil; err != nil || views && e.Before == nil && e.After == nil {
		return nil, h, err
	}
	e.Number, e.Previous = h.Number+1, hex.EncodeToString(h.Hash[:])
	if line, err = json.Marshal(&e); err != nil {
		return nil, h, err
	}
	return line, Head{e.Number, sha256.Sum256(line)}, nil
}

// Lines are the entries of an export, without line ends.
func Lines(data []byte) [][]byte {
	return bytes.Split(bytes.TrimSuffix(data, []byte("\n")), []byte("\n"))
}

// Changes are those fields of two views that are not equal, as JSON has them.
func Changes(before, after any) (was, is map[string]json.RawMessage, err error) {
	if was, err = fieldsOf(before); err != nil {
		return nil, nil, err
	}
	if is, err = fieldsOf(after); err != nil {
		return nil, nil, err
	}
	for name, value := range was {
		if bytes.Equal(value, is[name]) {
			delete(was, name)
			delete(is, name)
		}
	}
	return was, is, nil
}

// difference is two views as the audit keeps them: the fields that changed.
func difference(before, after any) (was, is json.RawMessage, err error) {
	b, a, err := Changes(before, after)
	if err != nil {
		return nil, nil, err
	}
	encode := func(fields map[string]json.RawMessage) (json.RawMessage, error) {
		if len(fields) == 0 {
			return nil, nil
		}
		shorten(fields)
		data, err := json.Marshal(fields) // names in alphabetical order
		if len(data) > valueMax {
			data = fmt.Appendf(nil, `{"longerThanKept":%d,"fields":%d}`, len(data), len(fields))
		}
		return data, err
	}
	if was, err = encode(b); err != nil {
		return nil, nil, err
	}
	is, err = encode(a)
	return was, is, err
}

// valueMax bounds before and after, in bytes; a longer one says only how long it was.
const valueMax = 16 << 10

// shorten replaces each text or list beyond valueMax with its length, also in nested objects. So a bundle of
// certificates does not hide the address that was changed with it.
func shorten(fields map[string]json.RawMessage) {
	for name, value := range fields {
		if len(value) > valueMax {
			fields[name] = shortened(value)
		}
	}
}

func shortened(value json.RawMessage) json.RawMessage {
	var fields map[string]json.RawMessage
	err := json.Unmarshal(value, &fields)
	if err != nil { // it is no object
		return fmt.Appendf(nil, `{"longerThanKept":%d}`, len(value))
	}
	shorten(fields)
	data, _ := json.Marshal(fields) // all values are valid JSON
	return data
}

func fieldsOf(view any) (map[string]json.RawMessage, error) {
	if view == nil {
		return map[string]json.RawMessage{}, nil
	}
	data, err := json.Marshal(view)
	if err != nil {
		return nil, fmt.Errorf("a view of it does not read: %w", err)
	}
	fields := map[string]json.RawMessage{}
	return fields, json.Unmarshal(data, &fields)
}

// Verified is what Verify found.
type Verified struct {
	Entries     int       `json:"entries"`
	First, Last uint64    `json:"-"`
	Began       time.Time `json:"-"`                  // of the first entry
	Head        string    `json:"head"`               // hash of the last entry
	Redacted    int       `json:"redacted,omitempty"` // entries that erasures have changed
}

// Verify checks an exported audit: that every line is the one after the
// line before, unaltered. The last line's own contents are vouched for by Head
// alone: compare it with one that was written down elsewhere.
func Verify(data []byte) (Verified, error) {
	var v Verified
	if len(bytes.TrimSpace(data)) == 0 {
		return v, errors.New("the audit log is empty")
	}
	lines := Lines(data)
	redacted := redactionsIn(lines)
	for i, line := range lines {
		var entry Entry
		if err := json.Unmarshal(line, &entry); err != nil {
			return v, fmt.Errorf("line %d is no entry: %w", i+1, err)
		}
		switch {
		case i == 0 && entry.Number == 1 && entry.Previous != hex.EncodeToString(make([]byte, sha256.Size)):
			return v, fmt.Errorf("line 1: the first entry of all names an entry before it")
		case i == 0:
			v.First, v.Began = entry.Number, entry.Time
		case entry.Number != v.Last+1:
			return v, fmt.Errorf("line %d: entry %d follows entry %d; those between are missing", i+1, entry.Number, v.Last)
		case entry.Previous != v.Head:
			return v, fmt.Errorf("line %d: entry %d does not fit entry %d before it; one of them was altered", i+1, entry.Number, v.Last)
		}
		hash, err := redacted.firstHash(entry.Number, line)
		if err != nil {
			return v, fmt.Errorf("line %d: %w", i+1, err)
		}
		v.Redacted += min(len(redacted[entry.Number]), 1)
		v.Entries, v.Last, v.Head = v.Entries+1, entry.Number, hash
	}
	return v, nil
}
