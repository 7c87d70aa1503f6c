package operator

import "testing"

func TestQuotedServerIsRefused(t *testing.T) {
	t.Chdir(t.TempDir())
	fails(t, true, "--url: the quotes", "status", "--url", `"http://127.0.0.1:9"`)
	t.Setenv("MUSTER_DATA", `"data"`)
	fails(t, true, "MUSTER_DATA: the quotes", "restore", "backup")
}
