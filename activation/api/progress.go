package api

import (
	"encoding/json"
	"net/http"

	"muster/activation/store"
	"muster/internal/web/rest"
)

// progress is how far an import is. It is kept like an answer for an Idempotency-Key until
// the import is complete; its status tells the two apart.
type progress struct {
	Done   int      `json:"done"` // rows
	Answer Imported `json:"answer"`
}

const statusUnderWay = http.StatusProcessing

// resume says how far this very import is, nil if it has not begun, or answers it as before.
func (x *apiRequest) resume(key string) (begun *progress, answered bool, err error) {
	var kept *reply
	err = x.Store.Read(x.r.Context(), func(tx *store.Tx) error {
		kept, err = x.keptAnswer(tx, key)
		return err
	})
	if err != nil || kept == nil {
		return nil, false, err
	}
	if kept.status != statusUnderWay {
		x.answer(kept)
		return nil, true, nil
	}
	x.w.Header().Del(replayedHeader)
	begun = new(progress)
	return begun, false, json.Unmarshal(kept.body, begun)
}

// checkProgress refuses to write rows that another request with the same key has written.
func (x *apiRequest) checkProgress(tx *store.Tx, key string, done int) error {
	kept, err := x.keptAnswer(tx, key)
	x.w.Header().Del(replayedHeader)
	if err != nil || key == "" {
		return err
	}
	var p progress
	if kept != nil && kept.status == statusUnderWay {
		err = json.Unmarshal(kept.body, &p)
	}
	if err != nil || p.Done != done || kept != nil && kept.status != statusUnderWay {
		return conflict("another request with this %s imports the same table; wait for its answer", rest.KeyHeader)
	}
	return nil
}

// keepImport keeps an answer or how far it is, in place of what was kept before.
func (x *apiRequest) keepImport(tx *store.Tx, key string, status int, v any) error {
	if key == "" {
		return nil
	}
	body, err := json.MarshalIndent(v, "", "  ")
	if err != nil {
		return err
	}
	if err := tx.Run("DELETE FROM answers WHERE caller = ? AND key = ?", x.who.Who(), key); err != nil {
		return err
	}
	return x.keepAnswer(tx, key, &reply{status: status, body: append(body, '\n')})
}
