package accounts

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"crypto/subtle"
	"encoding/base32"
	"encoding/base64"
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"strings"
	"sync"
	"unicode/utf8"

	"golang.org/x/crypto/argon2"

	"muster/internal/files"
	"muster/internal/hashcost"
	"muster/internal/web"
)

// NewSecret is 32 random bytes as text, after a prefix.
func NewSecret(prefix string) string { return prefix + randomText(32) }

func randomText(bytes int) string {
	random := make([]byte, bytes)
	rand.Read(random)
	return strings.ToLower(base32.StdEncoding.WithPadding(base32.NoPadding).EncodeToString(random))
}

// HashOf is what is stored of a random secret: its SHA-256.
func HashOf(secret string) []byte {
	sum := sha256.Sum256([]byte(secret))
	return sum[:]
}

// sameSecret compares in a time that does not show where two secrets differ.
func sameSecret(a, b string) bool { return subtle.ConstantTimeCompare(HashOf(a), HashOf(b)) == 1 }

// SecretFile returns the secret in a file. It makes a missing file, with 160 random bits.
func SecretFile(path string) (string, error) {
	data, err := files.OS{}.Read(path)
	if !errors.Is(err, fs.ErrNotExist) {
		return strings.TrimSpace(string(data)), err
	}
	secret := randomText(20)
	return secret, files.Replace(files.OS{}, path, []byte(secret+"\n"))
}

// Passwords of accounts are kept as argon2id hashes in PHC string form, with the
// parameters that OWASP's password storage cheat sheet names first.
const (
	argonMemory  = 19 << 10 // KiB
	argonTime    = 2
	argonThreads = 1
	argonSalt    = 16 // bytes
	argonHash    = 32 // bytes

	passwordMin = 10 // characters
	passwordMax = 256
)

// hashPassword hashes with a fresh salt. It takes tens of milliseconds and
// argonMemory: see hashing.
func hashPassword(password string) string {
	salt := make([]byte, argonSalt)
	rand.Read(salt)
	encode := base64.RawStdEncoding.EncodeToString
	memory := hashcost.MemoryKiB(argonMemory)
	hash := argon2.IDKey([]byte(password), salt, argonTime, memory, argonThreads, argonHash)
	return fmt.Sprintf("$argon2id$v=%d$m=%d,t=%d,p=%d$%s$%s",
		argon2.Version, memory, argonTime, argonThreads, encode(salt), encode(hash))
}

// passwordMatches compares a password with a stored hash, whatever parameters
// it was made with.
func passwordMatches(phc, password string) bool {
	f := strings.Split(phc, "$")
	var version, memory, passes uint32
	var threads uint8
	if len(f) != 6 || f[1] != "argon2id" {
		return false
	}
	_, err := fmt.Sscanf(f[2]+" "+f[3], "v=%d m=%d,t=%d,p=%d", &version, &memory, &passes, &threads)
	if err != nil || version != argon2.Version {
		return false
	}
	salt, err := base64.RawStdEncoding.DecodeString(f[4])
	if err != nil {
		return false
	}
	want, err := base64.RawStdEncoding.DecodeString(f[5])
	if err != nil || len(want) == 0 {
		return false
	}
	got := argon2.IDKey([]byte(password), salt, passes, memory, threads, uint32(len(want)))
	return subtle.ConstantTimeCompare(want, got) == 1
}

// noPassword is a hash that no password has. With it, an unknown name takes as long to refuse as a known one.
var noPassword = sync.OnceValue(func() string { return hashPassword(NewSecret("")) })

// hashingMax is how many passwords a server hashes at a time: each takes argonMemory.
const hashingMax = 2

// hashing limits the work on passwords: a channel with a place for each.
type hashing chan struct{}

// do runs work on a password when there is room for it.
func (h hashing) do(ctx context.Context, work func()) error {
	select {
	case h <- struct{}{}:
		defer func() { <-h }()
		work()
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// newHash checks the new password in a field and hashes it. That takes too long to be part of a Write.
func (h hashing) newHash(ctx context.Context, password, field string) (phc string, err error) {
	if n := utf8.RuneCountInString(password); n < passwordMin || n > passwordMax {
		return "", web.RefuseField(http.StatusUnprocessableEntity, "weak-password", field,
			"a password has %d to %d characters; a few unrelated words make a good one", passwordMin, passwordMax)
	}
	err = h.do(ctx, func() { phc = hashPassword(password) })
	return phc, err
}

func (h hashing) matches(ctx context.Context, phc, password string) (ok bool, err error) {
	err = h.do(ctx, func() { ok = passwordMatches(phc, password) })
	return ok, err
}
