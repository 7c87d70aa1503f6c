package words

import "fmt"

// Hours is a time for a column of numbers, such as "76 h 05 min", "9 min" or "40 s"; "" for none.
func Hours(seconds uint64) string {
	switch minutes := (seconds + 30) / 60; {
	case seconds == 0:
		return ""
	case seconds < 60:
		return fmt.Sprintf("%d s", seconds)
	case minutes < 60:
		return fmt.Sprintf("%d min", minutes)
	default:
		return fmt.Sprintf("%s h %02d min", Number(minutes/60), minutes%60)
	}
}
