package chain

import (
	"encoding/json"
	"fmt"
	"strings"
	"time"
)

// Filter chooses entries. The zero value chooses all.
type Filter struct {
	Who      string    // a part of the name, in any case
	From, To time.Time // To is excluded; zero: no bound
	Search   string    // each of its words occurs in the entry, in any case
	// Describe adds words to an entry for Search, such as the name of its target; may be nil.
	Describe func(*Entry) string
}

// Chooses says whether an entry passes the filter.
func (f *Filter) Chooses(e *Entry) bool {
	if e.Time.Before(f.From) || !f.To.IsZero() && !e.Time.Before(f.To) || !hasWords(e.Who, f.Who) {
		return false
	}
	if f.Search == "" {
		return true
	}
	parts := []string{e.Who, e.What, e.Target, string(e.Before), string(e.After)}
	if f.Describe != nil {
		parts = append(parts, f.Describe(e))
	}
	return hasWords(strings.Join(parts, "\n"), f.Search)
}

func hasWords(text, words string) bool {
	text = strings.ToLower(text)
	for word := range strings.FieldsSeq(strings.ToLower(words)) {
		if !strings.Contains(text, word) {
			return false
		}
	}
	return true
}

// Take adds the entry of a line to the page if the filter chooses it. The caller gives it the lines newest first,
// for as long as more is true.
func (p *Page) Take(line []byte, f *Filter, limit uint64) (more bool, err error) {
	e, err := ReadLine(line)
	switch {
	case err != nil || !f.Chooses(e):
		return err == nil, err
	case uint64(len(p.Entries)) == limit:
		p.Next = p.Entries[limit-1].Number
		return false, nil
	}
	p.Entries = append(p.Entries, *e)
	return true, nil
}

// ReadLine is the entry of a line.
func ReadLine(line []byte) (*Entry, error) {
	e := &Entry{}
	if err := json.Unmarshal(line, e); err != nil {
		return nil, fmt.Errorf("an entry does not read: %w", err)
	}
	return e, nil
}
