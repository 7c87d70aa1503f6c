package issue

import (
	"fmt"

	"muster/license"
)

// quotas is how many periods an item with the term Every has [PER-2]; 0 without the term, or without an expiry.
func quotas(it license.Item) int {
	if it.Every == 0 || it.Perpetual() {
		return 0
	}
	n := 1
	for at := it.NextPeriod(it.Start); at != 0; at = it.NextPeriod(at) {
		n++
	}
	return n
}

// Quotas says how many quotas an item with the term Every holds, such as "12 quotas in all". It is empty without the
// term, or without an expiry.
func Quotas(it license.Item) string {
	switch n := quotas(it); n {
	case 0:
		return ""
	case 1:
		return "1 quota in all"
	default:
		return fmt.Sprintf("%d quotas in all", n)
	}
}
