package accounts

import (
	"strings"
	"testing"
)

func TestPasswordHash(t *testing.T) {
	phc := hashPassword("correct horse")
	if !strings.HasPrefix(phc, "$argon2id$v=19$m=19456,t=2,p=1$") || !passwordMatches(phc, "correct horse") || passwordMatches(phc, "correct horsf") {
		t.Errorf("hash %s", phc)
	}
	if phc == hashPassword("correct horse") {
		t.Error("two hashes of a password are the same")
	}
	// of other parameters: the reference implementation's test vector
	if !passwordMatches("$argon2id$v=19$m=256,t=2,p=1$c29tZXNhbHQ$nf65EOgLrQMR/uIPnA4rEsF5h7TKyQwu9U1bMCHGi/4", "password") {
		t.Error("the reference's hash does not match")
	}
	for _, bad := range []string{"", "$argon2id$", "$argon2i$v=19$m=256,t=2,p=1$c29tZXNhbHQ$nf65EOg", "$argon2id$v=19$m=256,t=2,p=1$c29tZXNhbHQ$"} {
		if passwordMatches(bad, "password") || passwordMatches(bad, "") {
			t.Errorf("%q matches", bad)
		}
	}
}
