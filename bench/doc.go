// Package bench is muster's load generator: a fleet of simulated devices that speak
// the real protocol over real sockets, a measure of what the server spends, and an
// audit of what it counted.
//
// The caller
//
//  1. starts a server as a child process with [StartServer], or names one that runs
//     already with [Remote],
//  2. makes a [Fleet] of devices for a [Load], and lets it check in,
//  3. drives it: Run sends as fast as answers come (a closed loop), RunAt at a rate
//     (an open loop), and
//  4. compares what the devices were told, [Told], with what the server counts: they
//     must be equal to the last scan.
//
// # The words used
//
//   - A load says how many devices there are, on how many connections, with how many
//     requests in a record and under way, and what they ask for.
//   - A way says how devices reach the server: each by itself, as the SDKs do, or on shared connections.
//   - A latency is counted from the moment at which a request was due, so that a
//     server that stalls cannot hide it.
//
// Package lab measures servers with it, package pace says when requests are due, and package attack
// measures what honest devices notice of hostile traffic.
//
// docs/internals/BENCH.md explains the loads, docs/internals/PERFORMANCE.md has the results.
package bench
