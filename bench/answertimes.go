package bench

import (
	"context"
	"maps"
	"math"
	"regexp"
	"slices"
	"strconv"
)

// AnswerTimes is the server's histogram of answer times, without handshakes. It maps an upper bound in seconds to the
// number of requests that were answered within it.
type AnswerTimes map[float64]float64

var answerBucket = regexp.MustCompile(`(?m)^muster_answer_seconds_bucket\{kind="([^"]+)".*le="([^"]+)"\} (\S+)$`)

// AnswerTimes adds up all transports and kinds of requests.
func (s *Server) AnswerTimes(ctx context.Context) (AnswerTimes, error) {
	text, err := s.Call(ctx, "GET", "/metrics", nil)
	times := AnswerTimes{}
	for _, m := range answerBucket.FindAllStringSubmatch(string(text), -1) {
		if m[1] != "handshake" {
			bound, _ := strconv.ParseFloat(m[2], 64)
			n, _ := strconv.ParseFloat(m[3], 64)
			times[bound] += n
		}
	}
	return times, err
}

// BoundSince returns the upper bound of the bucket that holds a quantile of the answers after an earlier reading. It is
// 0 if there were none.
func (t AnswerTimes) BoundSince(before AnswerTimes, quantile float64) float64 {
	all := t[math.Inf(1)] - before[math.Inf(1)]
	for _, bound := range slices.Sorted(maps.Keys(t)) {
		if all > 0 && t[bound]-before[bound] >= quantile*all {
			return bound
		}
	}
	return 0
}
