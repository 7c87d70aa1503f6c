//go:build !linux

package main

import "errors"

func measureOffline([]string) error { return errors.New("measuring needs Linux") }
