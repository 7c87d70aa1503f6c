package admin

import (
	"testing"

	"muster/internal/testing/stored"
)

func TestStoredFieldsAreSettled(t *testing.T) {
	stored.CheckFields(t, newBed(t).admin.store.Types...)
}
