package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"path/filepath"
	"testing"

	"muster/internal/testing/proof"
)

func TestRestoreAsksAtATerminal(t *testing.T) { // [OPS-8]
	dir, backup := filepath.Join(t.TempDir(), "data"), filepath.Join(t.TempDir(), "backup.db")
	startProcess(t, dir)
	muster(t, 0, "backup", backup, "--data", dir)
	for answer, want := range map[string]bool{"y": false, "n": true, "": true} {
		keyboard, terminal := proof.Terminal(t)
		fmt.Fprintln(keyboard, answer)
		var out bytes.Buffer
		var result struct{ Copy bool }
		Run([]string{"restore", backup, "--data", t.TempDir(), "--json"}, terminal, &out, io.Discard)
		if err := json.Unmarshal(out.Bytes(), &result); err != nil || result.Copy != want {
			t.Errorf("after the answer %q: %s, %v", answer, &out, err)
		}
	}
}
