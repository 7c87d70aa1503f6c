// Package job has the commands "muster run" and "muster use": a license for programs without an SDK [TOOL-1].
//
// Both are applications of client/spool, and need only a license key. A job is a program under "muster run". Each job
// is a device of its own, so that it takes a seat of its own. Its directory comes from a pool, and later jobs use it
// again.
//
// # Files
//
//   - request.go: the flags that both commands share; exit.go: their exit codes
//   - run.go: the command run; seat.go: a job's seat; pool.go: the directories of jobs
//   - process_*.go: signals, and how a program ends with "muster run" on each system
//   - use.go: the command use
package job
