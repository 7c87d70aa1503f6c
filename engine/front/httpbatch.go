package front

import (
	"context"
	"net/http"
	"net/netip"

	"muster/engine/session"
	"muster/internal/web"
	"muster/protocol"
)

// httpBatch is the records of one HTTP request and their answers.
type httpBatch struct {
	session.Batch
	parts  []part
	out    []byte
	nonces protocol.Nonces
}

// httpBatchRequests is for how many requests a batch has memory from the start.
const httpBatchRequests = 16

// part is what answers one record: a record that is ready, and then the answers to so many
// decisions.
type part struct {
	ready   []byte
	session protocol.Session
	opened  bool // a request, under session
	n       int
}

func (x *httpBatch) reset() {
	x.Reset()
	clear(x.parts)
	x.parts, x.out = x.parts[:0], x.out[:0]
}

// answer submits the records of a body, all of them or none, and writes the answers.
func (h *HTTP) answer(w http.ResponseWriter, r *http.Request, body []byte) (status int, line string) {
	x := h.idle.Get().(*httpBatch)
	if status, line = h.work(x, w, r, body); status != http.StatusServiceUnavailable { // then it may be the decider's still
		x.reset()
		h.idle.Put(x)
	}
	return status, line
}

func (h *HTTP) work(x *httpBatch, w http.ResponseWriter, r *http.Request, body []byte) (status int, line string) {
	records, status, line := split(body)
	if status != 0 {
		return status, line
	}
	x.nonces.Freshen(h.service.Seconds())
	ctx := r.Context()
	source, origin := h.sourceOf(r), originOf(r)
	waited := false
	for _, record := range records {
		p, bad := h.take(ctx, x, record, source, origin)
		if bad {
			h.service.Stats.Malformed.Add(1)
			return http.StatusBadRequest, "A record can't be read: is the application newer than this server?"
		}
		x.parts = append(x.parts, p)
		if p.opened && web.KnowCaller(ctx) {
			h.service.ReturnConnection(source, &p.session.Ticket)
			waited = h.pacesAccepts()
		}
	}
	x.Arrival = h.arrival(waited)
	if len(x.Decisions) > 0 && !h.decide(&x.Batch, waited) {
		return http.StatusServiceUnavailable, "The server is stopping, or its disk is very slow. Send the same records again later."
	}
	x.seal()
	size := int64(len(x.out))
	defer h.unread.Add(-size)
	if h.unread.Add(size) > int64(h.config.Guards.UnreadMax) && size > unreadSmall {
		return http.StatusServiceUnavailable, "Too many answers wait to be read. Send the same records again later, or fewer at once."
	}
	w.Header()["Content-Type"] = recordsHeader
	_, _ = w.Write(x.out)
	h.service.Stats.HTTP.ObserveBatch(&x.Batch)
	return 0, ""
}

// unreadSmall is the size of answers that a connection always takes, even if the device reads
// nothing: the kernel has room for them.
const unreadSmall = 16 << 10

// split parts a body into its records.
func split(body []byte) (records [][]byte, status int, line string) {
	if len(body) == 0 {
		return nil, http.StatusBadRequest, "The body is empty: it holds at least one record."
	}
	for rest := body; len(rest) > 0; {
		_, size, err := protocol.Header(rest)
		switch {
		case err != nil:
			return nil, http.StatusBadRequest, "The body is no record of this protocol: " + err.Error() + "."
		case size == 0 || size > len(rest):
			return nil, http.StatusBadRequest, "The body ends in the middle of a record."
		}
		records, rest = append(records, rest[:size]), rest[size:]
	}
	return records, 0, ""
}

// take answers a handshake, or puts the messages of a request into the batch.
func (h *HTTP) take(ctx context.Context, x *httpBatch, record []byte, source netip.Addr, origin string) (p part, bad bool) {
	switch kind, _, _ := protocol.Header(record); kind {
	case protocol.TypeHello, protocol.TypeHelloAgain:
		if p.ready = h.greet(ctx, record, source); p.ready == nil { // the device has another server's license key, for the most part
			p.ready = protocol.AppendReject(nil, protocol.RejectMalformed)
		}
		return p, false
	case protocol.TypeRequest:
		return h.open(x, record, source, origin)
	}
	return p, true
}

// session returns a copy of a ticket's kept session, or derives one.
func (h *HTTP) session(ticket *protocol.Ticket) (s protocol.Session, ok bool) {
	h.mu.Lock()
	kept := h.sessions.Find(ticket)
	if kept != nil {
		s = *kept
	}
	h.mu.Unlock()
	if kept != nil {
		return s, h.service.Live(&s)
	}
	if derived := h.service.Session(ticket); derived != nil {
		return *derived, true
	}
	return s, false
}

func (h *HTTP) keep(s *protocol.Session) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.sessions.Add(s)
}

// open opens a request and decodes its messages.
func (h *HTTP) open(x *httpBatch, record []byte, source netip.Addr, origin string) (p part, bad bool) {
	ticket := protocol.RequestTicket(record)
	session, ok := h.session(ticket)
	if !ok {
		h.service.Stats.UnknownTickets.Add(1)
		return part{ready: protocol.AppendReject(nil, protocol.RejectTicket)}, false
	}
	start := x.End()
	plain, err := session.OpenRequest(x.Plain, record)
	if err != nil {
		h.service.Stats.Unsealed.Add(1)
		return part{ready: protocol.AppendReject(nil, protocol.RejectTicket)}, false
	}
	h.keep(&session)
	x.Plain, p.session, p.opened = plain, session, true
	taken, now, err := h.service.Gather(&x.Batch, start, ticket, source, protocol.MaxMessages, nil)
	if err != nil {
		return p, true
	}
	if len(now) > 0 {
		p.ready = p.session.FinishReply(now, 0, x.nonces.Next())
	}
	p.n = taken
	x.nameOrigin(taken, origin)
	return p, false
}

// nameOrigin notes the page's origin, if a page asks.
func (x *httpBatch) nameOrigin(taken int, origin string) {
	if origin == "" {
		return
	}
	for i := len(x.Decisions) - taken; i < len(x.Decisions); i++ {
		if in := x.Decisions[i].Request.CheckIn; in != nil {
			in.Origin = []byte(origin)
		}
	}
}

// seal makes the records that answer a batch.
func (x *httpBatch) seal() {
	first := 0
	for i := range x.parts {
		p := &x.parts[i]
		x.out = append(x.out, p.ready...)
		if p.n > 0 {
			x.out = appendReplies(x.out, &p.session, x.Decisions[first:][:p.n], &x.nonces)
		}
		first += p.n
	}
}

// greeting waits for the answer to one handshake.
type greeting chan []byte

// Greet implements [session.Greeter].
func (g greeting) Greet(list []session.Greeting) {
	for i := range list {
		g <- list[i].Reply // has room
	}
}

// greet passes a handshake to a worker; nil means that it can't be read.
func (h *HTTP) greet(ctx context.Context, record []byte, source netip.Addr) []byte {
	if len(record) > protocol.HeaderBytes+protocol.CookieBytes+protocol.MaxHello {
		h.service.Stats.Malformed.Add(1)
		return nil
	}
	answer, read := make(greeting, 1), session.Monotonic()
	if now, _ := h.service.Begin(record, source, nil, answer); now != nil {
		return now
	}
	select {
	case reply := <-answer:
		h.service.Stats.HTTP.ObserveHandshake(read)
		return reply
	case <-ctx.Done():
		return protocol.AppendReject(nil, protocol.RejectBusy)
	}
}
