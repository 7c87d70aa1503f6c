package api

import (
	"context"

	"muster/activation/outbox"
	"muster/activation/store"
	"muster/internal/problems"
)

// Health problems of the activation server itself [ACT-3]. The summary has fields for those of signer, mails and hosts.

var sweepFails = problems.Lasting{
	Kind: problems.DataDirectory, Urgent: true, Text: "reminders and expiries can't be recorded",
	Advice: "check the disk of the data directory; the server tries again every hour",
}

// problemRepeat is the time after which the staff gets a problem again, in seconds.
const problemRepeat = 7 * day

// tellProblems sends the staff the lasting problems. After a failure, its next call tries again.
func (s *Server) tellProblems(ctx context.Context) {
	for _, p := range s.Problems.List() {
		if p.Kind == problems.Restored { // the message would arrive when it is no longer true
			continue
		}
		var sent bool // the advice may name another file each time
		err := s.Store.Read(ctx, func(tx *store.Tx) (err error) {
			sent, err = outbox.SentSince(tx, p.Text+": ", s.unix()-problemRepeat)
			return err
		})
		if err == nil && !sent {
			_ = s.Store.Write(ctx, func(tx *store.Tx) error { return s.office.TellStaff(tx, outbox.ServerWarning, p.String()) })
		}
	}
}
