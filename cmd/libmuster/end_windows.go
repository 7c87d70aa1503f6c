//go:build cgo

package main

// endSocket is -1: the handler of end_windows.c runs on an ordinary thread, and calls the library.
func endSocket() int { return -1 }
