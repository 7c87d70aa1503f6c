package storage

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestMissingIdentityIsNotReplaced(t *testing.T) { // [OPS-9]
	b := newBed(t)
	b.put(kind, 1, "one")
	b.pass()
	b.close()
	identity := filepath.Join(b.path, "identity.json")
	if err := errors.Join(os.Remove(identity), os.RemoveAll(filepath.Join(b.path, "journal"))); err != nil {
		t.Fatal(err)
	}
	if err := b.tryOpen(); !strings.Contains(fmt.Sprint(err), "restore it from a backup") || exists(identity) {
		t.Errorf("the start ends with %v, and has made new keys: %v", err, exists(identity))
	}
}
