//go:build !amd64 || purego

package gcm

// Available says whether this package works here.
var Available = false

const unavailable = "gcm: not available on this processor"

func expandKey(*roundKeys, *[16]byte)    { panic(unavailable) }
func encryptBlocks(*roundKeys, []byte)   { panic(unavailable) }
func hashBlocks(_, _ *element, _ []byte) { panic(unavailable) }
