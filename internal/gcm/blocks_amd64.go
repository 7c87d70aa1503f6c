//go:build !purego

package gcm

import (
	"crypto/fips140"

	"golang.org/x/sys/cpu"
)

// Available says whether this package works here. In FIPS 140 mode, only the standard library may encrypt.
var Available = cpu.X86.HasAES && cpu.X86.HasPCLMULQDQ && cpu.X86.HasSSSE3 && !fips140.Enabled()

//go:noescape
func expandKey(keys *roundKeys, key *[16]byte)

// encryptBlocks encrypts whole blocks in place, each by itself.
//
//go:noescape
func encryptBlocks(keys *roundKeys, blocks []byte)

// hashBlocks adds whole blocks to a GHASH.
//
//go:noescape
func hashBlocks(sum, key *element, blocks []byte)
