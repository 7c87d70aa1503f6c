package web

import (
	"cmp"
	"context"
	"net/http"
	"slices"
)

// A client can leave requests unfinished, hundreds on one connection of HTTP/2, and answers unread. Such a client would
// not read a refusal. So a port weighs its unfinished requests, and closes connections beyond a limit [OPS-6].

// Weights, in bytes.
const (
	unfinishedMax = 96 << 20
	requestWeight = 64 << 10 // headers, stack, and what [Budget] does not count of the body
	// answerWeightMax lets a very large answer through. [Reserve] bounds their number.
	answerWeightMax = 16 << 20
)

// weighing counts the requests to a handler, and their answers while they are written.
func (cs *Connections) weighing(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		c := r.Context().Value(connKey{}).(*conn)
		if !c.addWeight(requestWeight) {
			return
		}
		defer c.addWeight(-requestWeight)
		next.ServeHTTP(&weighedAnswer{w, c}, r)
	})
}

// addWeight changes what a connection holds, and makes room for that. It returns false if the connection is closed.
func (c *conn) addWeight(bytes int) (open bool) {
	cs := c.of
	cs.mu.Lock()
	defer cs.mu.Unlock()
	if _, open := cs.open[c]; !open {
		return false
	}
	if c.weight == 0 {
		cs.count++
		c.caller, c.began = "", cs.count
	}
	c.weight += bytes
	cs.weight += bytes
	for cs.weight > unfinishedMax {
		var busy []*conn
		for other := range cs.open {
			if other.weight > 0 {
				busy = append(busy, other)
			}
		}
		cs.drop(heaviest(busy))
	}
	_, open = cs.open[c]
	return open
}

// heaviest finds the caller whose connections weigh the most, and returns its heaviest one, or among equals the one
// with the oldest request. All callers without a login count as one.
func heaviest(busy []*conn) *conn {
	weights := map[string]int{}
	for _, c := range busy {
		weights[c.caller] += max(c.weight, requestWeight) // after its handler, a request may still wait for its body
	}
	return slices.MinFunc(busy, func(a, b *conn) int {
		return cmp.Or(weights[b.caller]-weights[a.caller], b.weight-a.weight, cmp.Compare(a.began, b.began))
	})
}

func nameConnection(ctx context.Context, caller string) {
	if c, ok := ctx.Value(connKey{}).(*conn); ok {
		c.of.mu.Lock()
		defer c.of.mu.Unlock()
		c.caller = caller
	}
}

type weighedAnswer struct {
	http.ResponseWriter
	conn *conn
}

// Write implements [io.Writer]. It lasts until the client has read most of the bytes.
func (a *weighedAnswer) Write(p []byte) (int, error) {
	weight := min(len(p), answerWeightMax)
	a.conn.addWeight(weight)
	defer a.conn.addWeight(-weight)
	return a.ResponseWriter.Write(p)
}

// Unwrap is for [http.ResponseController].
func (a *weighedAnswer) Unwrap() http.ResponseWriter { return a.ResponseWriter }
