//go:build !linux

package machine

func diskSerials() []string { return nil }
