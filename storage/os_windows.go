package storage

// writable says whether this process may make files in a directory. Windows tells
// only when one is made.
func writable(string) error { return nil }
