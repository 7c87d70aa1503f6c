// Package operator is the command line of an operator: the verbs of the program
// muster, all but those that run a server.
//
// [AddCommands] adds them to a root command. The caller then
//
//  1. gives the root command its arguments, input and output, and executes it,
//  2. prints the error that comes back, if one does, and
//  3. ends with an exit code: a [muster/internal/remote.UsageError] is a mistake in the command line, an
//     error that wraps storage.ErrLocked says that another process uses the data
//     directory, and any other error is an operation that failed or was refused.
//
// # Two kinds of commands
//
// Most commands are clients of the admin API (package admin) of a running server:
// each makes a request or two and prints the answer as a table, or as it came with
// --json. There is a file for each resource. They hold no rule of licensing: what
// is refused, the server refuses, and its own sentence is what the operator reads.
//
// A few commands need no server: verify and restore work on a data directory or a
// backup (package storage), and "audit verify" on an exported audit.
//
// # How a server is found
//
// By flag, by environment, or else by what a server left in its data directory for
// its own machine, see admin.URLFile. The machine's own token goes nowhere but to
// the address that is stored beside it, and no redirect is followed.
//
// # Output
//
// What was asked for goes to the standard output. Warnings and progress go to the
// standard error, so that output can be piped. Every secret that a command takes
// can be read from a file, the standard input or the terminal, so that it need not
// appear in the shell's history.
package operator
