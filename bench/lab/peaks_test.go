package lab

import (
	"math"
	"testing"
)

func TestBusiestSeconds(t *testing.T) {
	var series []Interval
	for at := 2.0; at <= 180; at += 2 {
		series = append(series, Interval{At: at, Seconds: 2})
		if at > 40 && at <= 70 {
			series[len(series)-1].Served = 600
		}
	}
	average, _ := means(series, 0, 180)
	if most := busiest(series, 0, 180); math.Round(most) != 600 || math.Round(average) != 100 {
		t.Errorf("%.1f at most and %.1f on average, want 600 and 100", most, average)
	}
}
