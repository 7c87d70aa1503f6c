package issue

import (
	"fmt"

	"muster/internal/itemwords"
	"muster/internal/words"
	"muster/license"
)

// Permits states the most that can be in use under an item, its modules, and the server that it needs [FILE-7]:
// "at most 5 devices at a time; no modules".
func Permits(it license.Item) string {
	text := itemwords.Most(&it)
	switch modules := words.Joined(it.NamedModules(), "and"); {
	case len(it.Modules) == 0:
		text += "; all modules"
	case modules == "":
		text += "; no modules"
	case it.IsAddOn():
		text += "; " + modules + ", as an add-on of item " + it.DependsOn
	case it.NamesBase():
		text += "; the base product with " + modules
	default:
		text += "; only " + modules
	}
	if fields := it.FieldsSince14(); len(fields) > 0 {
		text += fmt.Sprintf("; a server needs muster %s or newer for %s", allTermsServer, words.Joined(fields, "and"))
	}
	return text
}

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
