#!/usr/bin/env bash
# CPU and allocation profiles of the standard loads, into profiles/, with the CPU of each
# layer. Run it in the root of a checkout, after "make build". The ways of the SDKs come first;
# arguments choose other loads, as --only does. Each load takes a minute, so that the check-ins
# before it are a small part of its profile.
set -euo pipefail
sdks=("first contact and" "report by HTTP" "report by datagram" "report on a new connection")
shared=("report, 16 a record, 50" "report, 1 a record" "check-in, signed" "report, 1,000" "report by UDP")
(($#)) || set -- "${sdks[@]}" "${shared[@]}"
for load; do
  bin/muster-bench --rounds 1 --time 1m --only "$load" --profile "profiles/$load"
  go tool pprof -top -nodecount 25 bin/muster "profiles/$load/cpu.pprof" 2>/dev/null | tee "profiles/$load/top.txt" | sed -n 4,16p
  go tool pprof -traces "profiles/$load/cpu.pprof" 2>/dev/null | awk -f bench/layers.awk | tee "profiles/$load/layers.txt"
done
