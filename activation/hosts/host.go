// Package hosts is the activation server's side of its hosts: the muster servers or clusters on which the vendor
// serves his buyers [HOST-1]. It is a client of their admin API, and knows nothing of entitlements.
//
// The caller stores a [Host], and gets its [Link] from a [Pool]. A link checks the host, delivers license files, and
// reads or frees seats for a buyer. Each call about a license names its [Project], so that no answer has another
// buyer's data [HOST-2].
//
// An error is [ErrAway] if the next request would probably fail too, and else the host's [web.Problem].
package hosts

import (
	"fmt"
	"net/url"
	"strings"

	"muster/activation/store"
	"muster/internal/outbound"
	"muster/license"
)

// Host is a host as it is stored.
type Host struct {
	Name   string         `json:"name"`
	URLs   []string       `json:"urls"` // of the admin API; of a cluster, one for each node
	Trust  outbound.Trust `json:"trust"`
	Token  []byte         `json:"token"` // sealed
	Server license.UUID   `json:"server"`
	Closed bool           `json:"closed,omitempty"` // it gets no new sales
}

// Stored are all hosts.
var Stored = store.Kind[Host]{Table: "hosts"}

// Limits of a host's addresses.
const (
	urlsMax   = 10
	urlLength = 500
)

// Check completes addresses and trust, and says what is wrong, as an [outbound.Fault].
func (h *Host) Check() error {
	if len(h.URLs) == 0 || len(h.URLs) > urlsMax {
		return outbound.NewFault("urls", "give 1 to %d addresses of the host's portal, such as %s", urlsMax, example)
	}
	for i, text := range h.URLs {
		address, err := parseURL(text)
		if err != nil {
			return outbound.NewFault("urls", "%v; expected an address such as %s", err, example)
		}
		if err := h.Trust.CheckSecret("urls", address, "token"); err != nil {
			return err
		}
		h.URLs[i] = address
	}
	return h.Trust.Check()
}

const example = "https://host1.example.com:48443"

func parseURL(text string) (string, error) {
	if len(text) > urlLength {
		return "", fmt.Errorf("an address has more than %d bytes", urlLength)
	}
	u, err := url.Parse(strings.TrimRight(strings.TrimSpace(text), "/"))
	switch {
	case err == nil && u.User != nil:
		return "", fmt.Errorf("the address of %s has a name or a password, and the token stands for them", u.Host)
	case err != nil || u.Scheme != "http" && u.Scheme != "https" || u.Host == "" || u.RawQuery+u.Fragment != "":
		return "", fmt.Errorf("%q is no address of a portal", text)
	}
	return u.String(), nil
}
