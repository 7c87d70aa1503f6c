package pages

import "encoding/json"

// Chart is what the script of a page draws; the numbers are in a table beside it too.
type Chart struct {
	Kind   string      `json:"kind"` // bars (stacked) or line
	Grain  string      `json:"grain"`
	Zone   string      `json:"zone"`  // in which times are shown
	Times  []int64     `json:"times"` // unix seconds
	Series []ChartLine `json:"series"`
	Quota  uint64      `json:"quota,omitempty"` // drawn as a line
}

// ChartLine is a line, or one part of the bars.
type ChartLine struct {
	Name   string   `json:"name"`
	Values []uint64 `json:"values"`
}

// JSON is the chart as the script reads it.
func (c *Chart) JSON() (string, error) {
	data, err := json.Marshal(c)
	return string(data), err
}
