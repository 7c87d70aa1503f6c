package session

import (
	"net/netip"

	"muster/engine"
	"muster/engine/decider"
	"muster/protocol"
)

// Batch is the requests that a front gathered while its last batch was decided.
// Only the front touches it, but for while the decider has it: what a front
// submits embeds one and brings the Answer of a [decider.Work].
type Batch struct {
	Decisions []engine.Decision
	Plain     []byte // opened records; requests borrow from it

	backoff *Backoff // of the front
	decoder protocol.Decoder
	answers engine.Answers // replies borrow from it
}

// NewBatch makes a batch with memory for so many requests of the usual size, all
// of it touched: a batch is large after the machine stood still for a moment, and
// that is no time to wait for memory.
func NewBatch(wait *Backoff, requests int) Batch {
	b := Batch{
		backoff:   wait,
		Decisions: Touched[engine.Decision](requests),
		Plain:     Touched[byte](requests * usualRequest),
	}
	b.decoder.Grow(requests)
	return b
}

// usualRequest is the length of a report with one line, in bytes, rounded up.
const usualRequest = 64

// Touched is empty, with room for n elements in pages that have been written to.
func Touched[T any](n int) []T {
	s := make([]T, n)
	clear(s)
	return s[:0]
}

// Decide implements [decider.Work].
func (b *Batch) Decide(y *decider.Cycle) { y.DecideRequests(b.Decisions) }

// Refuse implements [decider.Work].
func (b *Batch) Refuse() { decider.Refuse(b.Decisions) }

// Reset empties the batch and keeps its memory.
func (b *Batch) Reset() {
	b.Decisions, b.Plain = b.Decisions[:0], b.Plain[:0]
	b.decoder.Reset()
	b.answers.Reset()
}

// BatchEnd is where a batch ends.
type BatchEnd struct {
	decisions, plain int
	decoded          protocol.Decoded
}

// End is where the batch ends now.
func (b *Batch) End() BatchEnd {
	return BatchEnd{len(b.Decisions), len(b.Plain), b.decoder.Decoded()}
}

// Greeted marks the last n decisions: their ticket was given out on their own connection.
func (b *Batch) Greeted(n int) {
	last := b.Decisions[len(b.Decisions)-n:]
	for i := range last {
		last[i].Greeted = true
	}
}

// Cut takes what came after an end out of the batch.
func (b *Batch) Cut(at BatchEnd) {
	b.Decisions, b.Plain = b.Decisions[:at.decisions], b.Plain[:at.plain]
	b.decoder.Rewind(at.decoded)
}

// Gather decodes the messages of a record into the batch, which ended at start
// before the record was opened into it, at most room of them. What rests on
// nothing, or has no room, is answered at once: now is appended to, an unfinished
// Reply record if it was empty. Of a record that leaves nothing to decide nothing
// stays: a batch without decisions goes nowhere, and could grow.
func (s *Service) Gather(b *Batch, start BatchEnd, ticket *protocol.Ticket, client netip.Addr, room int, now []byte) (taken int, answered []byte, err error) {
	plain, serving := b.Plain[start.plain:], s.ready.Load()
	for n := 0; len(plain) > 0 || n == 0; n++ {
		b.Decisions = append(b.Decisions, engine.Decision{})
		d := &b.Decisions[len(b.Decisions)-1]
		d.Project, d.Generation, d.Memory = ticket.Project(), ticket.PasswordGeneration(), &b.answers
		plain, err = b.decoder.Request(plain, &d.Request)
		if err == nil && n == protocol.MaxMessages {
			err = protocol.ErrLength
		}
		if err != nil {
			b.Decisions = b.Decisions[:len(b.Decisions)-1]
			break
		}
		if d.Request.Kind == protocol.KindPing || taken >= room || len(b.Decisions) > BatchRequests || !serving {
			now = s.immediate(now, b, &d.Request, serving)
			b.Decisions = b.Decisions[:len(b.Decisions)-1]
			continue
		}
		if d.Request.Kind == protocol.KindCheckIn {
			d.Client = client
		}
		taken++
	}
	if taken == 0 {
		b.Cut(start)
	}
	return taken, now, err
}

// immediate appends an answer that rests on nothing: a pong, busy, or not serving.
func (s *Service) immediate(out []byte, b *Batch, r *protocol.Request, serving bool) []byte {
	if len(out) == 0 {
		out = protocol.BeginReply(out)
	}
	a := protocol.Answer{ID: r.ID}
	switch {
	case r.Kind == protocol.KindPing:
		a.Kind, a.Time = protocol.KindPong, uint64(s.now()/1e6)
	case !serving:
		a.Kind, a.Code = protocol.KindRefused, protocol.NotServing
		if at := s.served.Load(); at != nil {
			a.ItemName = []byte(*at)
		}
	default:
		a.Kind, a.RetryAfter = protocol.KindBusy, b.backoff.retryAfter(s.uptime.Load())
		s.Stats.Busy.Add(1)
	}
	return protocol.AppendAnswer(out, &a)
}
