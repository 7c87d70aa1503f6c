package sale

import (
	"bytes"
	"encoding/json"
	"slices"
	"strings"

	"muster/activation/store"
	"muster/internal/chain"
)

// The answers to requests with an Idempotency-Key are sealed, but the vendor has the key. An erasure changes them and
// keeps them: without its answer, a repeated payment would count twice.

type keptAnswer struct {
	caller, key string
	sealed      []byte
}

func (e *erasure) eraseAnswers(tx *store.Tx) error {
	changed, err := e.changedAnswers(tx)
	if err != nil {
		return err
	}
	for _, a := range changed {
		err := tx.Run("UPDATE answers SET body = ? WHERE caller = ? AND key = ?", a.sealed, a.caller, a.key)
		if err != nil {
			return err
		}
	}
	return nil
}

func (e *erasure) changedAnswers(tx *store.Tx) (changed []keptAnswer, err error) {
	err = tx.Each("SELECT caller, key, body FROM answers", nil, func(scan func(...any) error) error {
		var a keptAnswer
		if err := scan(&a.caller, &a.key, &a.sealed); err != nil {
			return err
		}
		if sealed := e.erasedAnswer(a.sealed); sealed != nil {
			changed = append(changed, keptAnswer{a.caller, a.key, sealed})
		}
		return nil
	})
	return changed, err
}

// erasedAnswer returns nil for an answer that can stay.
func (e *erasure) erasedAnswer(sealed []byte) []byte {
	body, err := e.Store.Vault.Open(sealed)
	if err != nil { // sealed before a restore, with a key that may still exist
		return []byte(chain.Erased)
	}
	var answer any
	decoder := json.NewDecoder(bytes.NewReader(body))
	decoder.UseNumber()
	_ = decoder.Decode(&answer)       // an empty body stays nil
	before, _ := json.Marshal(answer) // it came from JSON
	after, _ := json.Marshal(e.erasedValue(answer, "", ofUnknown))
	if bytes.Equal(before, after) {
		return nil
	}
	return e.Store.Seal(after)
}

// subject says whom a part of an answer is about.
type subject int

const (
	ofUnknown subject = iota
	ofErased
	ofOther
)

func (e *erasure) subjectOf(object map[string]any, outer subject) subject {
	organization, _ := object["organization"].(string)
	license, _ := object["license"].(string)
	server, _ := object["server"].(string)
	switch {
	case organization == e.organization, slices.Contains(e.licenses, license), slices.Contains(e.servers, server):
		return ofErased
	case organization != "", license != "":
		return ofOther
	}
	return outer
}

func (e *erasure) erasedValue(value any, field string, about subject) any {
	switch v := value.(type) {
	case map[string]any:
		about = e.subjectOf(v, about)
		for name := range v {
			v[name] = e.erasedValue(v[name], name, about)
		}
	case []any:
		for i := range v {
			v[i] = e.erasedValue(v[i], field, about)
		}
	case string:
		if e.isPersonal(field, v, about) {
			return chain.Erased
		}
	}
	return value
}

// quotingFields have sentences or lines of tables. A warning about a similar buyer quotes another customer.
var quotingFields = []string{"warnings", "doubts", "detail", "text"}

func (e *erasure) isPersonal(field, text string, about subject) bool {
	if personalFields(field, nil) || field == "example" {
		return about == ofErased || about == ofUnknown && e.texts[text]
	}
	quotes := slices.Contains(quotingFields, field) && strings.ContainsAny(text, " ,;\t") // a device license does not
	return quotes && (about == ofErased || e.isQuotedIn(text))
}

func (e *erasure) isQuotedIn(sentence string) bool {
	for text := range e.texts {
		if strings.Contains(sentence, text) {
			return true
		}
	}
	return false
}
