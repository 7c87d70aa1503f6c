package api

import (
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"io"
	"net/http"
	"strings"
	"unicode"

	"muster/activation/access"
	"muster/activation/store"
	"muster/internal/calendar"
	"muster/internal/web"
	"muster/internal/web/rest"
)

// replayedHeader says that an answer was given before.
const replayedHeader = "Idempotency-Replayed"

// answersKept is how long answers are kept for requests that are sent again.
const answersKept = 7 * calendar.DaySeconds

// reply is the answer to a change.
type reply struct {
	status   int
	body     []byte // JSON, nil for none
	location string // header; "" for none
}

// change is a handler that takes JSON, changes the store in one transaction, and answers with JSON.
func change[In, Out any](f func(*apiRequest, *store.Tx, In) (Out, error)) rest.Handler {
	return changeReading(func(x *apiRequest, tx *store.Tx, read rest.Reader[In]) (out Out, err error) {
		var in In
		if err := read(&in); err != nil {
			return out, err
		}
		return f(x, tx, in)
	})
}

// changeReading is like [change] for a function that looks into the store before it reads the body.
func changeReading[In, Out any](f func(*apiRequest, *store.Tx, rest.Reader[In]) (Out, error)) rest.Handler {
	return changeReadingAfter(func(*apiRequest) error { return nil }, f)
}

// changeReadingAfter is like [changeReading], and first runs prepare, see [changeAfter].
func changeReadingAfter[In, Out any](
	prepare func(*apiRequest) error, f func(*apiRequest, *store.Tx, rest.Reader[In]) (Out, error),
) rest.Handler {
	return changeAfter(prepare, func(x *apiRequest, tx *store.Tx) (Out, error) {
		return f(x, tx, func(in *In) error {
			x.r.Body = io.NopCloser(bytes.NewReader(x.body))
			return web.ReadJSON(x.r, in)
		})
	}).Taking(rest.Zero[In]())
}

// changeGiving is like [change] for a request without a body.
func changeGiving[Out any](f func(*apiRequest, *store.Tx) (Out, error)) rest.Handler {
	return changeAfter(func(*apiRequest) error { return nil }, f)
}

// changeOnly is like [change] without a body in the request or in the answer.
func changeOnly(f func(*apiRequest, *store.Tx) error) rest.Handler {
	return changeGiving(func(x *apiRequest, tx *store.Tx) (any, error) { return nil, f(x, tx) })
}

// changeAfter is like [changeGiving], and first runs prepare: slow work that other changes should not wait for.
func changeAfter[Out any](prepare func(*apiRequest) error, f func(*apiRequest, *store.Tx) (Out, error)) rest.Handler {
	h := plain(func(x *apiRequest) (err error) {
		// The whole body is read first, so a slow sender does not block other changes.
		if x.body, err = io.ReadAll(x.r.Body); err != nil {
			return err
		}
		key, err := x.key()
		if err != nil {
			return err
		}
		if err := prepare(x); err != nil {
			return err
		}
		return x.commit(key, func(tx *store.Tx) (any, error) { return f(x, tx) })
	}, rest.Zero[Out]())
	h.Repeatable = true
	return h
}

// commit runs a change in one transaction, and answers when it is durable. A request that was
// answered before under its key gets that answer again.
func (x *apiRequest) commit(key string, f func(*store.Tx) (any, error)) error {
	var answer reply
	err := x.Store.Write(x.r.Context(), func(tx *store.Tx) error {
		if err := access.CheckStill(tx, x.who); err != nil {
			return err
		}
		kept, err := x.keptAnswer(tx, key)
		if err != nil {
			return err
		}
		if kept != nil {
			answer = *kept
			return nil
		}
		if answer, err = x.run(tx, f); err != nil {
			return err
		}
		return x.keepAnswer(tx, key, &answer)
	})
	if x.refused != nil {
		x.noteRefusal(x.r.Context(), x.refused)
	}
	if err != nil {
		return err
	}
	x.answer(&answer)
	return nil
}

// answer sends what became of a change.
func (x *apiRequest) answer(answer *reply) {
	if answer.location != "" {
		x.w.Header().Set("Location", answer.location)
	}
	if answer.body != nil {
		x.w.Header().Set("Content-Type", "application/json")
	}
	x.w.WriteHeader(answer.status)
	_, _ = x.w.Write(answer.body)
}

// key is what the request can be sent again with; "" for none.
func (x *apiRequest) key() (string, error) {
	key := x.r.Header.Get(rest.KeyHeader)
	if len(key) > 200 || strings.ContainsFunc(key, unicode.IsControl) {
		return "", web.RefuseField(http.StatusBadRequest, "bad-parameter", rest.KeyHeader, "%s: expected at most 200 printable characters, such as the number of the order", rest.KeyHeader)
	}
	return key, nil
}

func (x *apiRequest) run(tx *store.Tx, f func(*store.Tx) (any, error)) (reply, error) {
	v, err := f(tx)
	if err != nil || v == nil {
		return reply{status: http.StatusNoContent}, err
	}
	encode := web.EncodeJSON
	if x.hasLargeStatement() {
		encode = json.Marshal
	}
	body, err := encode(v)
	return reply{x.route.Statuses()[0], body, x.location}, err
}

// request is a hash of what was asked for, to distinguish a repeated request from
// another one with the same key.
func (x *apiRequest) request() []byte {
	sum := sha256.New()
	_, _ = io.WriteString(sum, x.r.Method+" "+x.r.URL.RequestURI()+"\n")
	_, _ = sum.Write(x.body)
	return sum.Sum(nil)
}

// keptAnswer is the answer that the request had before, nil for none.
func (x *apiRequest) keptAnswer(tx *store.Tx, key string) (*reply, error) {
	kept := new(reply)
	if key == "" {
		return nil, nil
	}
	var request, sealed []byte
	found := false
	err := tx.Each("SELECT request, status, body, location FROM answers WHERE caller = ? AND key = ?", []any{x.who.Who(), key}, func(scan func(...any) error) error {
		found = true
		return scan(&request, &kept.status, &sealed, &kept.location)
	})
	if err != nil || !found {
		return nil, err
	}
	if !bytes.Equal(request, x.request()) {
		return nil, web.RefuseField(http.StatusUnprocessableEntity, "idempotency-key-reused", rest.KeyHeader, "%s %q was used for another request; take a new key for a new request", rest.KeyHeader, key)
	}
	if kept.body, err = x.Store.Vault.Open(sealed); err != nil {
		return nil, web.Conflict("this request was answered before, but %v; look for what it made", err)
	}
	if len(kept.body) == 0 {
		kept.body = nil
	}
	x.w.Header().Set(replayedHeader, "true")
	return kept, nil
}

// keepAnswer keeps an answer, sealed: it may hold a code.
func (x *apiRequest) keepAnswer(tx *store.Tx, key string, answer *reply) error {
	if key == "" || x.hasLargeStatement() {
		return nil
	}
	now := x.unix()
	if err := tx.Run("DELETE FROM answers WHERE at < ?", now-answersKept); err != nil {
		return err
	}
	return tx.Run("INSERT INTO answers (caller, key, request, status, body, location, at) VALUES (?, ?, ?, ?, ?, ?, ?)", x.who.Who(), key, x.request(), answer.status, x.Store.Seal(answer.body), answer.location, now)
}

// record writes an entry of the audit, as part of a change.
func (x *apiRequest) record(tx *store.Tx, what, target string, before, after any) error {
	return x.clerk().Audit(tx, what, target, before, after)
}
