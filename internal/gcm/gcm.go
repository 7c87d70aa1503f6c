// Package gcm is AES-128-GCM (NIST SP 800-38D) for a key that seals or opens one short record.
//
// In a large fleet, every report comes under another key. The standard library makes a cipher for each
// key on the heap, 1.3 KiB with tables for long messages, and can't give it a new key. That costs
// more than all other work on the report. This package keeps nothing and allocates nothing. It needs the
// processor's instructions for AES and carry-less multiplication, which take constant time.
//
// Call [Seal] and [Open] only where [Available] is true.
package gcm

import (
	"crypto/subtle"
	"encoding/binary"
	"slices"
)

const (
	blockBytes = 16
	nonceBytes = 12
	tagBytes   = 16
)

// Seal appends the ciphertext of plain and its tag to dst. To seal in place, dst is plain[:0].
func Seal(dst []byte, key *[16]byte, nonce *[nonceBytes]byte, plain, additional []byte) []byte {
	var c cipher
	c.init(key, nonce)
	start := len(dst)
	dst = slices.Grow(dst, len(plain)+tagBytes)[:start+len(plain)]
	c.xorKeyStream(dst[start:], plain)
	tag := c.tag(dst[start:], additional)
	return append(dst, tag[:]...)
}

// Open appends the plaintext of sealed to dst. If the tag is wrong, it writes nothing and returns false.
func Open(dst []byte, key *[16]byte, nonce *[nonceBytes]byte, sealed, additional []byte) ([]byte, bool) {
	size := len(sealed) - tagBytes
	if size < 0 {
		return dst, false
	}
	var c cipher
	c.init(key, nonce)
	tag := c.tag(sealed[:size], additional)
	if subtle.ConstantTimeCompare(tag[:], sealed[size:]) != 1 {
		return dst, false
	}
	start := len(dst)
	dst = slices.Grow(dst, size)[:start+size]
	c.xorKeyStream(dst[start:], sealed[:size])
	return dst, true
}

// roundKeys are the expanded key of AES-128.
type roundKeys [11][blockBytes]byte

// element is a number of GF(2^128) as POLYVAL (RFC 8452) writes it: the low half first.
type element [2]uint64

// cipher is a key with one nonce.
type cipher struct {
	keys    roundKeys
	nonce   [nonceBytes]byte
	hashKey element
	tagMask [blockBytes]byte
}

func (c *cipher) init(key *[16]byte, nonce *[nonceBytes]byte) {
	expandKey(&c.keys, key)
	c.nonce = *nonce
	var blocks [2 * blockBytes]byte // zero, and the first counter
	c.putCounter(blocks[blockBytes:], 1)
	encryptBlocks(&c.keys, blocks[:])
	c.tagMask = [blockBytes]byte(blocks[blockBytes:])

	// GHASH is POLYVAL of reversed bytes, with the key multiplied by x (RFC 8452, appendix A).
	high, low := binary.BigEndian.Uint64(blocks[:]), binary.BigEndian.Uint64(blocks[8:])
	carry := -(high >> 63)
	c.hashKey = element{low<<1 ^ carry&1, (high<<1 | low>>63) ^ carry&(0xc2<<56)}
}

func (c *cipher) putCounter(block []byte, n uint32) {
	*(*[nonceBytes]byte)(block) = c.nonce
	binary.BigEndian.PutUint32(block[nonceBytes:], n)
}

func (c *cipher) xorKeyStream(dst, src []byte) {
	var stream [8 * blockBytes]byte
	for counter := uint32(2); len(src) > 0; {
		size := 0
		for ; size < min(len(src), len(stream)); size += blockBytes {
			c.putCounter(stream[size:], counter)
			counter++
		}
		encryptBlocks(&c.keys, stream[:size])
		n := subtle.XORBytes(dst, src, stream[:size])
		dst, src = dst[n:], src[n:]
	}
}

func (c *cipher) tag(ciphertext, additional []byte) (tag [tagBytes]byte) {
	var sum element
	c.hashPadded(&sum, additional)
	c.hashPadded(&sum, ciphertext)
	var lengths [blockBytes]byte
	binary.BigEndian.PutUint64(lengths[:], 8*uint64(len(additional)))
	binary.BigEndian.PutUint64(lengths[8:], 8*uint64(len(ciphertext)))
	hashBlocks(&sum, &c.hashKey, lengths[:])
	binary.BigEndian.PutUint64(tag[:], sum[1]^binary.BigEndian.Uint64(c.tagMask[:]))
	binary.BigEndian.PutUint64(tag[8:], sum[0]^binary.BigEndian.Uint64(c.tagMask[8:]))
	return tag
}

// hashPadded adds data to a sum, with zeros up to a whole block.
func (c *cipher) hashPadded(sum *element, data []byte) {
	whole := len(data) / blockBytes * blockBytes
	hashBlocks(sum, &c.hashKey, data[:whole])
	if whole < len(data) {
		var last [blockBytes]byte
		copy(last[:], data[whole:])
		hashBlocks(sum, &c.hashKey, last[:])
	}
}
