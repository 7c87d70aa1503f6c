package license

// OfflineFor of the device ways means what it meant on the server of the release that signed it [FILE-6]:
//
//	Release1  nothing; its tools wrote "7d" into every item
//	Release2  it limits grants
//	Release3  it limits grants of items that name FreeCap
//	Release4  it limits grants, as in all later releases
//
// Vendors keep using old tools, and a file does not name its tool. Where it could come from several, it gets the
// meaning that refuses no honest device.

// When these releases came out, in unix seconds.
const (
	release2Time = 1_797_801_523 // 2026-12-20
	release3Time = 1_797_951_639 // 2026-12-22
)

// offlineAsMeant removes OfflineFor from the device items in which it had no effect for the vendor. items are the
// sections of the signed text.
func (f *File) offlineAsMeant(items []section) {
	oldest := f.oldestSigner()
	for i := range f.Items {
		it := &f.Items[i]
		if it.ChargeWay.countsDevices() && !f.offlineCounts(oldest, it, items[i].value("OfflineFor")) {
			it.OfflineFor = it.ChargeWay.defaultOfflineFor()
		}
	}
}

// oldestSigner is the oldest release whose tools can have signed the file.
func (f *File) oldestSigner() Release {
	if _, key := cutEnclosed(string(f.SignedText)); key.Key != nil {
		return Release4
	}
	return f.Needs()
}

// offlineCounts reports whether OfflineFor, with this text, limits the grants of a device item.
func (f *File) offlineCounts(oldestSigner Release, it *Item, text string) bool {
	switch {
	case f.Issued < release2Time:
		return false
	case oldestSigner >= Release4 || text == chosenWeek:
		return true
	case oldestSigner == Release1 && text == FormatDuration(defaultOfflineFor):
		return false
	case oldestSigner == Release3 || f.Issued >= release3Time:
		return it.ProtectsSeats()
	}
	return true
}

// chosenWeek is an OfflineFor of a device way that is no default of the first release.
const chosenWeek = "168h"

// signedFields are the lines of an item in a text that is signed.
func (it Item) signedFields() []Field {
	fields := it.Fields()
	for i, f := range fields {
		if f.Name == "OfflineFor" && it.ChargeWay.countsDevices() && it.OfflineFor == defaultOfflineFor {
			fields[i].Value = chosenWeek
		}
	}
	return fields
}
