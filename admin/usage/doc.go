// Package usage reads what was used of license items, and computes what follows from it: statistics, reports,
// forecasts and the measures of alerts. Its types are answers of the admin API.
//
// The caller calls [Read], and asks the [Reader]. The engine belongs to the decider, so a reader borrows it for a
// millisecond at a time, and computes in between.
//
// # Files
//
//   - reader.go: the turns in the decider; history.go: which part of the past is known
//   - statistics.go, period.go, statistictable.go, totals.go: a measure over time, and its sums
//   - records.go: the latest single records; deviceuse.go, devicequery.go: the use of each device
//   - refusals.go, refused.go, causes.go, asked.go: the devices that are refused, and why
//   - used.go, shortages.go, waits.go: an item's use by day, the devices that found no room, and its queue
//   - supply.go: the forecast of items that serve the same requests
//   - forecast.go, demand.go, quotaneeded.go, suggested.go: when an item runs out, and how large its quota should be
//   - report*.go, renewals.go: the report of a period, and its mail
//   - measures.go, failures.go: the numbers that alerts look at
package usage
