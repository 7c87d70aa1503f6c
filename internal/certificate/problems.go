package certificate

import (
	"crypto/tls"
	"strings"
	"time"

	"muster/internal/problems"
)

// problems says why clients refuse the port, or soon will. It reads changed files as a new connection does.
func (c *certificate) problems() []problems.Lasting {
	_, _ = c.get(&tls.ClientHelloInfo{}) // its error is c.missing
	c.mu.Lock()
	defer c.mu.Unlock()
	now := time.Unix(0, c.Now())
	p := problems.Lasting{
		Kind: problems.Certificate, Subject: c.Cert, Text: "the certificate of " + c.Port, Page: c.UploadPage,
	}
	switch {
	case c.missing != nil:
		p.Urgent, p.Text, p.Advice = true, p.Text+" can't be read", c.missing.Error()
	case isOver(c.loaded.Leaf, now):
		p.Urgent, p.Text, p.Advice = true, p.Text+" has ended", "clients refuse it; "+c.renewal()
	case now.Before(c.loaded.Leaf.NotBefore):
		p.Urgent, p.Text, p.Advice = true, p.Text+" is not valid yet", flawOfTime(c.loaded.Leaf, now)
	case c.unread != nil:
		p.Text, p.Advice = p.Text+" was changed, and can't be read", c.renewal()
	case c.endsSoon(now):
		p.Text, p.Advice = p.Text+" ends on "+c.loaded.Leaf.NotAfter.UTC().Format(time.DateOnly), c.renewal()
	case c.own != nil && len(c.own.lacking(c.loaded.Leaf)) > 0:
		p.Text, p.Advice = p.Text+" is not valid for "+strings.Join(c.own.lacking(c.loaded.Leaf), ", "), c.renewal()
	default:
		return nil
	}
	return []problems.Lasting{p}
}

// renewal says how the port gets a new certificate.
func (c *certificate) renewal() string {
	switch {
	case c.unread != nil:
		return c.unread.Error() + "; put files in PEM form there that belong together, and that the server may read"
	case c.Own:
		return c.Renew + "; clients that trust a copy of it then need the new one"
	case c.UploadPage != "":
		return "upload a renewed one"
	}
	return "put a renewed one into " + c.Cert
}

// endsSoon says whether it is time to warn. For files of the operator's, that is in the last fifth of a short life:
// programs such as certbot renew after two thirds.
func (c *certificate) endsSoon(now time.Time) bool {
	leaf, warned := c.loaded.Leaf, ownWarned
	if c.UploadPage == "" {
		warned = min(warned, leaf.NotAfter.Sub(leaf.NotBefore)/5)
	}
	return now.After(leaf.NotAfter.Add(-warned))
}
