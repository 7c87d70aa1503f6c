package lab

import (
	"context"
	"fmt"
	"math"

	"muster/bench"
)

// workAndCompare does the work, and notes the server's answer times beside the load tool's [OBS-1]. It compares only a
// single measure on a server of its own: the server's histogram covers the whole run, and all devices.
func (r *Run) workAndCompare(ctx context.Context, c *course, report *Report, server *bench.Server) error {
	if c.server == nil {
		return r.work(ctx, c, report)
	}
	before, err := server.AnswerTimes(ctx)
	if err != nil {
		return err
	}
	if err := r.work(ctx, c, report); err != nil {
		return err
	}
	after, err := server.AnswerTimes(ctx)
	if len(report.Measures) == 1 && after.BoundSince(before, 1) > 0 {
		own := report.Measures[0].Rounds[0].Latency
		report.note("the server's histogram has p50 %s, and p99 %s",
			compareBuckets(after.BoundSince(before, 0.5), own.P50), compareBuckets(after.BoundSince(before, 0.99), own.P99))
	}
	return err
}

// compareBuckets describes the bucket with an upper bound in seconds, and its distance from that of the load tool.
func compareBuckets(bound, ownMicros float64) string {
	distance := math.Log2(bound) - math.Ceil(math.Log2(ownMicros/1e6))
	if distance == 0 {
		return fmt.Sprintf("up to %s (the load tool's bucket)", showMicros(bound*1e6))
	}
	return fmt.Sprintf("up to %s (the load tool's bucket %+.0f)", showMicros(bound*1e6), distance)
}
