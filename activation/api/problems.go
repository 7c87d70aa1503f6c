package api

import (
	"context"

	"muster/activation/outbox"
	"muster/activation/store"
	"muster/internal/problems"
)

// Lasting problems of the activation server itself [ACT-3]. The summary has fields for those of signer, mails and hosts.

var sweepFails = problems.Lasting{
	Kind: problems.DataDirectory, Urgent: true, Text: "reminders and expiries can't be recorded",
	Advice: "check the disk of the data directory; the server tries again every hour",
}

// tellProblems sends the staff each problem whose text was not sent before. It returns the texts for its next call.
func (s *Server) tellProblems(ctx context.Context, told map[string]bool) map[string]bool {
	now := map[string]bool{}
	for _, p := range s.Problems.List() {
		if told[p.Text] {
			now[p.Text] = true
			continue
		}
		err := s.Store.Write(ctx, func(tx *store.Tx) error { return s.tellStaff(tx, outbox.ServerWarning, p.String()) })
		now[p.Text] = err == nil // else it is tried again
	}
	return now
}
