package license

import (
	"strings"
	"testing"
)

// The first release wrote "7d" into every item, so servers ignore that text in device items. [FILE-6]
func TestChosenWeekOfADeviceItemIsWrittenInHours(t *testing.T) {
	for item, want := range map[string]string{
		"device-yearly; OfflineFor: 7d": "OfflineFor: 168h",
		"device-yearly; OfflineFor: 8d": "OfflineFor: 8d",
		"scan; OfflineFor: 7d":          "OfflineFor: 7d",
	} {
		f := exampleDraft(t)
		f.Items[0] = itemWith(t, item)
		if text := string(mustSign(t, f)); !strings.Contains(text, want) {
			t.Errorf("%s: the file lacks %q:\n%s", item, want, text)
		}
	}
}
