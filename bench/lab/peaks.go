package lab

import (
	"time"

	"muster/protocol"
)

// peakSeconds is the length of a peak: the window in which an SDK renews a strict grant.
const peakSeconds = 30

// notePeaks says how evenly a floating fleet was served, slot by slot.
func (r *Report) notePeaks(devices int, length time.Duration) {
	for slot := range int(length.Seconds()) / protocol.SlotSeconds {
		from := float64(slot * protocol.SlotSeconds)
		to := from + protocol.SlotSeconds
		average, cpus := means(r.Series, from, to)
		if average > 0 {
			r.note("from %.0f s to %.0f s: the busiest %d s had %.2f × the average; the server took %.0f µs for each seat",
				from, to, peakSeconds, busiest(r.Series, from, to)/average, cpus*protocol.SlotSeconds*1e6/float64(devices))
		}
	}
}

// busiest is the highest rate of any peakSeconds between two moments.
func busiest(series []Interval, from, to float64) (most float64) {
	for at := from; at+peakSeconds <= to; at++ {
		rate, _ := means(series, at, at+peakSeconds)
		most = max(most, rate)
	}
	return most
}

// means are the served rate and the server's CPUs between two moments.
func means(series []Interval, from, to float64) (rate, cpus float64) {
	for _, i := range series {
		part := max(0, min(i.At, to)-max(i.At-i.Seconds, from)) / (to - from)
		rate += part * i.Served
		cpus += part * i.CPUs
	}
	return rate, cpus
}
