package code_test

import (
	"strings"
	"testing"

	"muster/activation/code"
)

func TestReleasedImportPath(t *testing.T) {
	made := code.New()
	if read, err := code.Parse(strings.ToLower(made)); read != made || err != nil {
		t.Errorf("read %q, %v; want %q", read, err, made)
	}
	if shown := code.Hide("https://example.com/c/" + made); strings.Contains(shown, made) {
		t.Errorf("%q shows the code", shown)
	}
}
