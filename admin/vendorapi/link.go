package vendorapi

import (
	"net/url"
	"regexp"
	"strings"

	"muster/activation/code"
	"muster/internal/outbound"
	"muster/internal/web"
)

// Link says where a license is activated, and with which code.
type Link struct {
	Address string // of the vendor's portal for customers, without a slash at the end
	Code    string // a secret: it is enough to move the license
	// Fingerprint is that of the vendor's key [LINK-2]. A code alone and links of older activation servers have none.
	Fingerprint string
}

// IsPrivate says whether the code travels under TLS, or stays on this machine.
func (l Link) IsPrivate() bool {
	u, err := url.Parse(l.Address)
	return err == nil && (u.Scheme == "https" || web.IsLoopback(u.Hostname()))
}

// linkMax bounds a link and an address, in bytes.
const linkMax = 2048

// linkPath is the path of a link: that of the portal, "/c/", the code, and the fingerprint.
var linkPath = regexp.MustCompile(`^(.*)/c/([^/]+)(?:/([0-9A-Fa-f]{16}))?/?$`)

// ParseLink reads an activation link as people paste it, or a code together with the vendor's address. An error is an
// [outbound.Fault] that does not repeat the code.
func ParseLink(text, address string) (Link, error) {
	if len(text) > linkMax || len(address) > linkMax {
		return Link{}, outbound.NewFault("link", "it has more than %d characters; paste the link alone", linkMax)
	}
	text = strings.Trim(strings.Join(strings.Fields(text), ""), `<>"'().,`) // mail breaks and surrounds links
	if !strings.Contains(text, "/") {
		return parseCode(text, address)
	}
	u, err := parseAddress("link", text)
	if err != nil {
		return Link{}, err
	}
	parts := linkPath.FindStringSubmatch(u.EscapedPath())
	if parts == nil {
		return Link{}, outbound.NewFault("link", "this is no complete activation link; copy it from your vendor's "+
			"mail. It looks like https://licenses.example.com/c/7KQ2M-X4DPA-…")
	}
	link, err := parseCode(parts[2], u.Scheme+"://"+u.Host+parts[1])
	link.Fingerprint = strings.ToLower(parts[3])
	return link, err
}

func parseCode(text, address string) (Link, error) {
	read, err := code.Parse(text)
	if err != nil {
		return Link{}, outbound.NewFault("link", "%v", err)
	}
	if address = strings.TrimSpace(address); address == "" {
		return Link{}, outbound.NewFault("address", "a code does not say who the vendor is; give the address of "+
			"the vendor's activation page too, or the whole link")
	}
	u, err := parseAddress("address", address)
	if err != nil {
		return Link{}, err
	}
	return Link{Address: u.Scheme + "://" + u.Host + strings.TrimRight(u.EscapedPath(), "/"), Code: read}, nil
}

// parseAddress takes an address without a scheme as HTTPS.
func parseAddress(field, text string) (*url.URL, error) {
	if !strings.Contains(text, "://") {
		text = "https://" + text
	}
	u, err := url.Parse(text)
	if err != nil || u.Scheme != "http" && u.Scheme != "https" || u.Hostname() == "" || u.User != nil {
		return nil, outbound.NewFault(field, "expected an address such as https://licenses.example.com")
	}
	return u, nil
}
