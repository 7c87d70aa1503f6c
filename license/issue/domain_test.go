package issue

import (
	"strings"
	"testing"

	"muster/license"
)

// Servers of all releases serve a domain whatever its quota, so the vendor must not read that 0 ends it. [DOM-1]
func TestDomainWithoutQuota(t *testing.T) {
	it := license.NewItem(license.Domain)
	it.ID, it.Expiry = "web", 100
	f := &license.File{Items: []license.Item{it}}
	if got := strings.Join(Doubts(f, 1), "; "); !strings.Contains(got, "to end it, revoke it") {
		t.Errorf("the warning is %q, want one that names revoking", got)
	}
	var summary strings.Builder
	if err := WriteSummary(&summary, f); err != nil || !strings.Contains(summary.String(), "unlimited use") {
		t.Errorf("the summary does not call the item unlimited (%v):\n%s", err, &summary)
	}
}
