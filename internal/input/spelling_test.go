package input

import "testing"

func TestDidYouMean(t *testing.T) {
	known := []string{"http", "listen", "vendor-key", "ca"}
	for word, want := range map[string]string{
		"lissten": `; did you mean "listen"?`, "LITSEN": `; did you mean "listen"?`,
		"vendorkey": `; did you mean "vendor-key"?`, "xy": "", "htpt": `; did you mean "http"?`,
		"vend": `; did you mean "vendor-key"?`, "nonsense": "", "": "",
	} {
		if got := DidYouMean(word, known); got != want {
			t.Errorf("%q: %q, want %q", word, got, want)
		}
	}
}
