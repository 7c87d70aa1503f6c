package admin

import (
	"fmt"
	"net/http"

	"muster/admin/access"
	"muster/engine"
	"muster/engine/catalog"
	"muster/internal/accounts"
)

// secrets shows callers the secrets among the settings, and records in the audit who read which.
type secrets struct {
	*shared
	seen map[seenSecret]int64 // when it was recorded, unix seconds; the decider's alone
}

// seenSecret is a secret that somebody has seen.
type seenSecret struct {
	who, what, target string
	generation        int64 // it changes with the secret
}

const (
	// seenAgain is for how many seconds the same caller may look at a secret again
	// without another entry: the page of a project shows the license key each time.
	seenAgain = 3600
	seenMax   = 1000
)

func newSecrets(p *shared) *secrets { return &secrets{p, map[seenSecret]int64{}} }

// of names a secret that the caller of a request is shown.
func (s *secrets) of(r *http.Request, what, target string, generation int64) seenSecret {
	return seenSecret{callerName(r), what, target, generation}
}

// record writes into the audit that the caller reads a secret. It comes before the answer.
func (s *secrets) record(r *http.Request, shown seenSecret) error {
	return s.Do(r.Context(), func(c *engine.Core) error {
		if at, ok := s.seen[shown]; ok && c.Unix()-at < seenAgain {
			return nil
		}
		if err := s.shared.record(c, r, shown.what, shown.target, nil, read{true}); err != nil {
			return err
		}
		if len(s.seen) >= seenMax {
			clear(s.seen) // some reads are then recorded twice
		}
		s.seen[shown] = c.Unix()
		return nil
	})
}

// toPrograms reports whether answers have secrets in them: for tokens that may write. The
// portal, whose callers have sessions, needs none and asks for each by itself.
func toPrograms(r *http.Request) bool {
	who := accounts.CallerOf(r.Context())
	return who.Scope == access.ScopeWrite && who.Session.ID == 0
}

// addPasswords completes the views of projects. A node that does not lead its cluster can't
// write the audit, so it leaves the passwords out.
func (s *secrets) addPasswords(r *http.Request, views []Project, projects []*catalog.Project) {
	if !toPrograms(r) {
		return
	}
	var target string
	generation, secret := int64(0), 0
	for _, p := range projects {
		if p.Password != "" {
			target, secret = p.ID, secret+1
			generation = generation*31 + int64(p.Generation)
		}
	}
	if secret > 1 { // one entry, or a script that lists projects would fill the audit
		target = fmt.Sprintf("%d projects", secret)
	}
	if secret == 0 || s.record(r, s.of(r, "project.key", target, generation)) != nil {
		return
	}
	for i, p := range projects {
		views[i].Password = p.Password
	}
}

// webhookURL is the whole address of the webhook for callers who are shown it, else without
// what may be a secret in it.
func (s *secrets) webhookURL(r *http.Request, settings *alertSettings) string {
	whole := settings.Webhook.URL
	if shown := settings.Webhook.Shown(); shown == whole || !toPrograms(r) || s.record(r, s.of(r, "alerts.webhook-url", "alerts", settings.URLSet)) != nil {
		return shown
	}
	return whole
}
