package cluster

import (
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"io"
)

// A connection to a node begins with a preamble: random bytes, and their MAC under the node's
// key as other nodes know it. Whoever was never told that key gets no byte, not even of TLS.
// [HA-7]
const (
	preambleRandom = 16
	preambleBytes  = preambleRandom + sha256.Size
)

var errPreamble = errors.New("it does not know this node's key")

// preamble makes the preamble for the node with a key.
func preamble(at Key) []byte {
	b := make([]byte, preambleRandom, preambleBytes)
	rand.Read(b)
	return preambleSum(b, at)
}

func preambleSum(random []byte, at Key) []byte {
	mac := hmac.New(sha256.New, at[:])
	mac.Write(random)
	return mac.Sum(random)
}

// readPreamble reads a preamble and checks it.
func readPreamble(r io.Reader, own Key) error {
	b := make([]byte, preambleBytes)
	if _, err := io.ReadFull(r, b); err != nil {
		return err
	}
	if !hmac.Equal(b, preambleSum(b[:preambleRandom:preambleRandom], own)) {
		return errPreamble
	}
	return nil
}
