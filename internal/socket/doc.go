// Package socket has the system calls of Linux for TCP sockets that never block and that the Go
// runtime does not watch. A connection of package net costs more to open and close than its one
// request costs to answer.
package socket
