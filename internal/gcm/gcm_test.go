package gcm_test

import (
	"bytes"
	"crypto/aes"
	"crypto/cipher"
	"math/rand/v2"
	"testing"

	"muster/internal/gcm"
)

func needsProcessor(t testing.TB) {
	t.Helper()
	if !gcm.Available {
		t.Skip("this processor uses the standard library")
	}
}

func standard(t testing.TB, key *[16]byte) cipher.AEAD {
	block, err := aes.NewCipher(key[:])
	if err != nil {
		t.Fatal(err)
	}
	aead, err := cipher.NewGCM(block)
	if err != nil {
		t.Fatal(err)
	}
	return aead
}

// Every length of a datagram and beyond, each with new keys and several lengths of additional data.
func TestEqualsStandardLibrary(t *testing.T) {
	needsProcessor(t)
	random := rand.NewChaCha8([32]byte{1})
	draw := func(n int) []byte {
		b := make([]byte, n)
		_, _ = random.Read(b)
		return b
	}
	for size := range 4200 { // the counter passes 255
		for _, clear := range []int{0, 8, 32, size % 50} {
			key, nonce, plain, additional := (*[16]byte)(draw(16)), (*[12]byte)(draw(12)), draw(size), draw(clear)
			want := standard(t, key).Seal([]byte("front"), nonce[:], plain, additional)
			if got := gcm.Seal([]byte("front"), key, nonce, plain, additional); !bytes.Equal(got, want) {
				t.Fatalf("%d and %d bytes sealed: %x, want %x", size, clear, got, want)
			}
			sealed := want[len("front"):]
			inPlace := append(make([]byte, 0, size+16), plain...)
			if got := gcm.Seal(inPlace[:0], key, nonce, inPlace, additional); !bytes.Equal(got, sealed) {
				t.Fatalf("%d and %d bytes sealed in place: %x, want %x", size, clear, got, sealed)
			}
			got, ok := gcm.Open([]byte("front"), key, nonce, sealed, additional)
			if !ok || string(got) != "front"+string(plain) {
				t.Fatalf("%d and %d bytes opened: %v, %x, want %x", size, clear, ok, got, plain)
			}
		}
	}
}

func TestAlteredRecordDoesNotOpen(t *testing.T) {
	needsProcessor(t)
	key, nonce, additional := [16]byte{1}, [12]byte{2}, make([]byte, 32)
	sealed := gcm.Seal(nil, &key, &nonce, bytes.Repeat([]byte("a"), 45), additional)
	opens := func(sealed []byte) bool {
		room := make([]byte, 64)
		got, ok := gcm.Open(room[:0], &key, &nonce, sealed, additional)
		return ok || len(got) > 0 || room[0] != 0
	}
	for name, part := range map[string][]byte{"key": key[:], "nonce": nonce[:], "data": additional, "record": sealed} {
		for bit := range 8 * len(part) {
			part[bit/8] ^= 1 << (bit % 8)
			if opens(sealed) {
				t.Errorf("it opens with bit %d of the %s altered", bit, name)
			}
			part[bit/8] ^= 1 << (bit % 8)
		}
	}
	for size := range sealed {
		if opens(sealed[:size]) {
			t.Errorf("its first %d bytes open", size)
		}
	}
}

func BenchmarkReportUnderNewKey(b *testing.B) {
	needsProcessor(b)
	key, nonce, plain, out := [16]byte{1}, [12]byte{2}, make([]byte, 56), make([]byte, 0, 128)
	b.Run("own", func(b *testing.B) {
		for b.Loop() {
			gcm.Seal(out, &key, &nonce, plain, plain[:32])
		}
	})
	b.Run("standard", func(b *testing.B) {
		for b.Loop() {
			standard(b, &key).Seal(out, nonce[:], plain, plain[:32])
		}
	})
}
