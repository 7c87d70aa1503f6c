package vendorapi

import (
	"cmp"
	"net/url"
	"regexp"
	"slices"
	"strings"

	"muster/internal/code"
	"muster/internal/outbound"
	"muster/internal/pasted"
)

// Link says where a license is activated, and with which code.
type Link struct {
	Address string // of the vendor's portal for customers, without a slash at the end
	Code    string // a secret: it is enough to move the license
	// Fingerprint is that of the vendor's key [LINK-2]. A code alone and links of older activation servers have none.
	Fingerprint string
}

// linkMax bounds an address, in bytes.
const linkMax = 2048

const fingerprintDigits = 16

var (
	// linkForm is a link in a text: the portal's address, "/c/", the code, and the fingerprint. A line break may have
	// become a blank. It ends by itself, for mail joins it with the next line.
	linkForm = regexp.MustCompile(`(?i)((?:[a-z]+://)?[\pL\d\[][^\s<>"'(),|?&*]*?)/c/((?:[- ]*[a-z\d]){25})` +
		`(?:/ ?((?: ?[a-f\d]){16}|[a-f\d]{5,15}))?`)
	lineBreak = regexp.MustCompile(`[ \t]*[\r\n][\s>]*|\p{Cf}`) // with the marks of quoted mail
	scheme    = regexp.MustCompile(`(?i)https?://`)
	// proofpoint is a link that version 2 of this scanner has wrapped. It writes - for % and _ for /.
	proofpoint = regexp.MustCompile(`https?-3A__[\w.-]+`)
)

// ParseLink finds an activation link in a text, or a code that comes with the vendor's address. An error is an
// [outbound.Fault] that does not repeat the code.
func ParseLink(text, address string) (Link, error) {
	found, err := pasted.All(text, linksIn)
	switch {
	case err != nil:
		return Link{}, outbound.NewFault("link", "the text %v", err)
	case len(found) > 0:
		return oneLink(found)
	case strings.Contains(text, "/") && address == "":
		return Link{}, errNoLink
	}
	return parseCode(text, address)
}

var errNoLink = outbound.NewFault("link", "this is no complete activation link, such as https://licenses.example.com/c/7KQ2M-X4DPA-…. "+
	"Copy all of it; if a mail filter has replaced it, enter the activation code and the vendor's address instead")

// linksIn lists what has the form of a link, unchecked.
func linksIn(text string) (found []Link) {
	text = lineBreak.ReplaceAllString(text, "")
	text = proofpoint.ReplaceAllStringFunc(text, func(wrapped string) string {
		return pasted.Unescape(strings.NewReplacer("-", "%", "_", "/").Replace(wrapped))
	})
	for _, m := range linkForm.FindAllStringSubmatch(text, -1) {
		address := m[1]
		if inner := scheme.FindAllStringIndex(address, -1); inner != nil { // a scanner's address may stand before it
			address = address[inner[len(inner)-1][0]:]
		}
		found = append(found, Link{address, m[2], strings.ToLower(strings.ReplaceAll(m[3], " ", ""))})
	}
	if len(found) == 0 || strings.Contains(found[0].Address, "://") || !strings.Contains(text, "://") {
		return found
	}
	return linksInBroken(text, found)
}

// linksInBroken is for a link that seems to lack its scheme, in a text that has one. A blank may have cut its host in two,
// and the code must not go to the second half.
func linksInBroken(text string, found []Link) []Link {
	if words := strings.Fields(text); len(words) > 1 && scheme.MatchString(words[0]) {
		return linksIn(strings.Join(words, ""))
	}
	return slices.DeleteFunc(found, func(l Link) bool { return !strings.Contains(l.Address, "://") })
}

// oneLink checks the links of a text. Mail shows a link shortened or cut, beside its whole form.
func oneLink(found []Link) (one Link, err error) {
	for _, l := range found {
		link, bad := l.checked()
		switch {
		case bad != nil:
			err = bad
		case one == Link{}:
			one = link
		case link.differs(one):
			return Link{}, outbound.NewFault("link", "the text %v", pasted.ErrSeveral)
		default:
			one.Fingerprint = cmp.Or(one.Fingerprint, link.Fingerprint)
		}
	}
	if one == (Link{}) {
		return one, err
	}
	return one, nil
}

func (l Link) checked() (Link, error) {
	if l.Fingerprint != "" && len(l.Fingerprint) != fingerprintDigits {
		return Link{}, errNoLink
	}
	link, err := parseCode(l.Code, l.Address)
	link.Fingerprint = l.Fingerprint
	return link, err
}

// differs leaves out the path: each reading of a text has it with other escapes.
func (l Link) differs(other Link) bool {
	host := func(address string) string { return strings.ToLower(strings.Split(address, "/")[2]) }
	return l.Code != other.Code || host(l.Address) != host(other.Address) ||
		l.Fingerprint != other.Fingerprint && l.Fingerprint != "" && other.Fingerprint != ""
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
	if len(address) > linkMax {
		return Link{}, outbound.NewFault("address", "it has more than %d characters; enter the address alone", linkMax)
	}
	if whole := linksIn(address); len(whole) > 0 { // errors show the address, so it must not keep a code
		address = whole[0].Address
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
