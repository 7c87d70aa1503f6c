//go:build !linux

package machine

func diskSerials() []string { return nil }

func publicSerial() string { return "" }
