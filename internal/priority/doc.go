// Package priority lets costly work yield the CPU to the threads that answer devices.
package priority

// Nice values of Linux. Against one ordinary thread that is busy, they leave a quarter and a tenth of a CPU.
const (
	Low    = 5
	Lowest = 10
)
