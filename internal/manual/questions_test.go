package manual_test

import (
	"strings"
	"testing"
)

// Questions in the field's words, each with what a person would search for, and a part of its answer.
var questions = []struct{ question, search, answer string }{
	// operators
	{"Is there high availability?", "high availability", "another node serves"},
	{"How long does a failover take?", "failover", "after about a second"},
	{"Does it work air-gapped?", "air gap", "needs no internet"},
	{"What personal data is stored?", "GDPR", "client UUID"},
	{"When is a crashed program's seat free again?", "heartbeat", "seat returns when the lease ends"},
	{"How do I load-test it?", "load test", "muster-bench load"},
	{"How do I rehost the server?", "rehost", "muster restore"},
	{"How do I restore a backup?", "restore", "--replace"},
	{"Why was a checkout denied?", "checkout denied", "muster device refused"},
	{"Can I undo an upgrade?", "rollback", "format-4.backup"},
	{"How do I release somebody's seat?", "release seat", "muster device free-seat"},
	{"What are the system requirements?", "system requirements", "1 GiB of memory"},
	// developers
	{"How do I check a feature?", "feature", "modules"},
	{"Is there a grace period?", "grace period", "usually 7"},
	{"How do I meter usage?", "metering", "the count is on disk"},
	{"How do I license jobs in CI?", "GitHub Actions", "muster run"},
	// vendors
	{"Which license metrics are there?", "license metric", "concurrent-device"},
	{"How do I revoke a license?", "revoke", "--revoke"},
	{"How do I offer a free trial?", "free trial", "--daily-trials"},
	{"How do I take payments?", "Stripe", "payment link"},
}

// The first hit of one search answers each question, in a terminal and in a portal.
func TestQuestions(t *testing.T) {
	m := open(t)
	for _, q := range questions {
		topics := []string{q.search}
		if hits := m.Search(q.search); len(hits) > 0 {
			topics = append(topics, hits[0].Page+"#"+hits[0].Anchor)
		} else {
			t.Errorf("%s A search for %q finds nothing", q.question, q.search)
		}
		for _, topic := range topics {
			var out strings.Builder
			m.Topic(&out, topic)
			if text := strings.Join(strings.Fields(out.String()), " "); !strings.Contains(text, q.answer) {
				t.Errorf("%s %q gives %.150q, want %q in it", q.question, topic, text, q.answer)
			}
		}
	}
}
