package pages

import (
	"net/url"
	"strings"

	"muster/internal/outbound"
)

// TrustIn reads the fields of the template "trust".
func TrustIn(form url.Values) outbound.Trust {
	t := outbound.Trust{Mode: outbound.TrustMode(form.Get("trust"))}
	switch t.Mode {
	case outbound.TrustCA:
		t.CA = strings.ReplaceAll(form.Get("ca"), "\r\n", "\n")
	case outbound.TrustPinned:
		t.Pin = strings.TrimSpace(form.Get("pin"))
	}
	return t
}
