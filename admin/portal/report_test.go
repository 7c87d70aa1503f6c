package portal

import (
	"testing"

	"muster/admin/access"
)

func TestReport(t *testing.T) { // [PLAN-4]
	b, _ := stocked(t)
	v := b.as(access.RoleViewer)
	v.page("/report?period=2026-10").has("License report, October 2026", "1 Oct 2026 to 31 Oct 2026", "1001/scan")
	v.page("/report?period=2026-11").has("1 Nov 2026 to 23 Nov 2026", "1001/scan", `<option value="2026-11" selected>November 2026`, "format=spreadsheet", "What to do")
}
