// Package job has the commands "muster run" and "muster use": a license for programs without an SDK [TOOL-1].
//
// Both are applications of client/spool, and need only a license key. A job is a program under "muster run", with all
// its children. On floating and server items, each job is a device of its own, so that it takes a seat of its own. Its
// directory comes from a pool, and later jobs of the same user use it again. On all other items, the jobs of a machine
// are the device that SDKs use there, and release nothing [SEAT-5].
//
// # Files
//
//   - request.go: the flags that both commands share; exit.go: their errors and exit codes
//   - project.go: the product and its charge ways; device.go: the devices that a command can be
//   - run.go: the command run; search.go: the choice of a job's device; seat.go: its seat
//   - watch.go: what follows the end of its grant
//   - pool.go: the directories of jobs; former.go: those of release 1.0.0
//   - supervisor.go: a job's processes and signals; children.go, pause.go, witness.go and process_*.go serve it
//   - use.go: the command use
package job
