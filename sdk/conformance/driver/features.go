package main

import (
	"context"

	"muster/client/spool"
	"muster/sdk/native"
)

// features are the open ones of each module; the newest comes last.
var features = map[string][]*spool.Feature{}

func doFeature(s *spool.Spool, q *question, answer map[string]any) error {
	open := features[q.Module]
	if q.Op == "feature" {
		f, err := s.Feature(context.Background(), q.Module)
		if err == nil {
			features[q.Module] = append(open, f)
		}
		return err
	}
	newest := open[len(open)-1]
	switch q.Op {
	case "featureAdd":
		return newest.Add(uint32(q.Count))
	case "closeFeature":
		features[q.Module] = open[:len(open)-1]
		return newest.Close()
	}
	answer["valid"] = map[bool]int{true: 1}[newest.Valid()]
	if reason := newest.Reason(); reason != nil {
		answer["reason"] = native.Explain(reason).Code.Name()
	}
	return nil
}
