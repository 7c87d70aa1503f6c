// Package vendorapi is a license server's client of a vendor's activation server [LINK-1]. It uses the API for
// customers, with the activation code as token, and works with activation servers of all releases.
//
// The caller reads what the operator entered with [ParseLink], and makes a [Client] of it. Each request may be sent
// again after a lost answer. The vendor's answers prove nothing: the caller verifies the license file like any other.
package vendorapi

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
	"unicode"

	"muster/internal/outbound"
	"muster/internal/web"
	"muster/license"
)

// Client makes requests about the license of one activation code.
type Client struct {
	Link
	Trust outbound.Trust // in the vendor's certificate
	Reach outbound.Reach
}

// License is what the vendor knows about the license.
type License struct {
	License      string         `json:"license"`
	Organization string         `json:"organization"`
	Customer     string         `json:"customer"`
	Items        []Item         `json:"items"`
	Servers      []license.UUID `json:"servers"`
	Revision     uint32         `json:"revision"` // of the newest file; 0 before the activation
	Files        []struct {
		KeyID string `json:"keyId"`
	} `json:"files"` // newest first
	VendorKey string `json:"vendorKey"` // text of the key file with which the vendor signs now
}

// Item is an item of the license in words.
type Item struct {
	Text    string `json:"text"`
	LastDay string `json:"lastDay"`
}

// Binding is what an activation does.
type Binding struct {
	Outcome  string   `json:"outcome"` // activated, moved, added or unchanged
	Left     int      `json:"left"`    // moves that are left after it
	Warnings []string `json:"warnings"`
}

// Outcomes of an activation that callers distinguish.
const (
	Moved     = "moved"     // a server loses the license
	Unchanged = "unchanged" // the newest file is for these servers already
)

// License asks for the license of the code.
func (c *Client) License(ctx context.Context) (*License, error) {
	var list struct{ Licenses []License }
	if err := c.call(ctx, http.MethodGet, "licenses", nil, &list); err != nil {
		return nil, err
	}
	if len(list.Licenses) != 1 {
		return nil, c.foreign("no license")
	}
	return &list.Licenses[0], nil
}

type activation struct {
	Servers []license.UUID `json:"servers"`
	Reason  string         `json:"reason,omitempty"`
}

// Preview asks what an activation for servers would do.
func (c *Client) Preview(ctx context.Context, id string, servers []license.UUID) (b Binding, err error) {
	err = c.call(ctx, http.MethodPost, path(id, "activation-preview"), activation{Servers: servers}, &b)
	return b, err
}

// Activate binds the license to servers. A move needs a reason.
func (c *Client) Activate(ctx context.Context, id string, servers []license.UUID, reason string) error {
	return c.call(ctx, http.MethodPost, path(id, "activation"), activation{servers, reason}, &Binding{})
}

// File fetches the newest license file.
func (c *Client) File(ctx context.Context, id string) ([]byte, error) {
	return c.send(ctx, http.MethodGet, path(id, "files/newest"), "", nil)
}

// Contact tells the vendor which revision a server has [LINK-6].
type Contact struct {
	Server   license.UUID `json:"server"`
	Revision uint32       `json:"revision"`
	Version  string       `json:"version"` // of muster
}

// Tell sends a contact.
func (c *Client) Tell(ctx context.Context, id string, contact Contact) error {
	return c.call(ctx, http.MethodPost, path(id, "server-contacts"), contact, &Contact{})
}

// SendStatement sends a usage statement [LINK-4].
func (c *Client) SendStatement(ctx context.Context, id string, text []byte) error {
	_, err := c.send(ctx, http.MethodPost, path(id, "statements"), "text/plain; charset=utf-8", text)
	return err
}

func path(id, below string) string { return "licenses/" + url.PathEscape(id) + "/" + below }

// call sends in as JSON unless it is nil, and reads the answer into out.
func (c *Client) call(ctx context.Context, method, path string, in, out any) (err error) {
	var body []byte
	contentType := ""
	if in != nil {
		contentType = "application/json"
		if body, err = json.Marshal(in); err != nil {
			return err
		}
	}
	answer, err := c.send(ctx, method, path, contentType, body)
	if err == nil && json.Unmarshal(answer, out) != nil {
		return c.foreign("another kind of page")
	}
	return err
}

const apiPath = "/api/v1/"

// answerMax bounds an answer, in bytes: a license file, or a license with thousands of revisions.
const answerMax = 16 << 20

// send makes a request, and waits while the vendor is busy. Its error is a [web.Problem] for the operator.
func (c *Client) send(ctx context.Context, method, path, contentType string, body []byte) ([]byte, error) {
	r, err := http.NewRequestWithContext(ctx, method, c.Address+apiPath+path, bytes.NewReader(body))
	if err != nil {
		return nil, c.unreachable(err)
	}
	r.Header.Set("Authorization", "Bearer "+c.Code)
	r.Header.Set("User-Agent", "muster")
	if contentType != "" {
		r.Header.Set("Content-Type", contentType)
	}
	client, err := outbound.Client(r.URL, &c.Trust, c.Reach)
	if err != nil {
		return nil, c.unreachable(err)
	}
	defer client.CloseIdleConnections()
	answer, err := web.RetryBusy(client, r, io.Discard)
	if err != nil {
		return nil, c.unreachable(err)
	}
	defer answer.Body.Close()
	text, err := io.ReadAll(io.LimitReader(answer.Body, answerMax+1))
	switch {
	case err != nil:
		return nil, c.unreachable(err)
	case len(text) > answerMax:
		return nil, c.foreign(fmt.Sprintf("more than %d MiB", answerMax>>20))
	case answer.StatusCode/100 != 2 || bytes.HasPrefix(bytes.TrimSpace(text), []byte("<")): // a web page
		return nil, c.refused(answer, path, text)
	}
	return text, nil
}

// Kinds of the problems that a [Client] returns.
const (
	Unreachable = "vendor-unreachable" // the request may have taken effect
	Refused     = "vendor-refused"
)

func (c *Client) unreachable(err error) error {
	if outer := (*url.Error)(nil); errors.As(err, &outer) {
		err = outer.Err
	}
	const byHand = "Without internet, open the link in a browser and import the file"
	var obstacle *outbound.Obstacle
	switch {
	case !errors.As(err, &obstacle):
		return web.Refuse(http.StatusFailedDependency, Unreachable, "no answer from the vendor at %s: %v; try again. "+
			"Behind a proxy, start the server with HTTPS_PROXY. %s", c.Address, err, byHand)
	case obstacle.Certificate:
		return web.RefuseField(http.StatusFailedDependency, Unreachable, "certificate",
			"%v (on the command line: --trust-ca or --trust-sha256)", obstacle)
	}
	return web.Refuse(http.StatusFailedDependency, Unreachable, "%v. %s", obstacle, byHand)
}

// foreign is an answer that is not an activation server's. It repeats nothing of the answer, which may come from a
// host that the operator could not read otherwise.
func (c *Client) foreign(what string) error {
	return web.Refuse(http.StatusFailedDependency, Unreachable,
		"%s answered not as an activation server does, but with %s; check the link, or try again later", c.Address, what)
}

// movedTo is the vendor's new address if an answer redirects to the same request there, else "". The redirect is not
// followed: the code goes to another host only after the operator has named it.
func movedTo(answer *http.Response, path string) string {
	to, err := answer.Location()
	if err != nil || answer.StatusCode/100 != 3 {
		return ""
	}
	prefix, same := strings.CutSuffix(to.EscapedPath(), apiPath+path)
	if !same {
		return ""
	}
	return Line(to.Scheme + "://" + to.Host + prefix)
}

func (c *Client) refused(answer *http.Response, path string, text []byte) error {
	if to := movedTo(answer, path); to != "" {
		return web.Refuse(http.StatusFailedDependency, Unreachable, "%s says that the vendor's portal has moved to %s; "+
			"the code was not sent there. If that address is your vendor's, put it into the link. For an activated "+
			"license, change it on the page Vendors, or with \"muster activation set LICENSE --vendor ADDRESS\"",
			c.Address, to)
	}
	var p web.Problem
	if json.Unmarshal(text, &p) != nil || !strings.HasPrefix(p.Type, web.ProblemPrefix) {
		return c.foreign(outbound.Unexpected(answer))
	}
	if answer.StatusCode/100 != 4 { // its text is for the vendor's staff
		return web.Refuse(http.StatusFailedDependency, Unreachable,
			"the vendor's server at %s can't do this now (%s); try again later, or tell your vendor", c.Address, Line(p.Kind()))
	}
	return web.RefuseField(http.StatusUnprocessableEntity, Refused, Line(p.Field), "the vendor says: %s",
		Line(p.Detail))
}

// lineMax bounds a text of the vendor, in characters.
const lineMax = 500

// Line makes a text of the vendor safe for terminals and logs: one line of printable characters.
func Line(text string) string {
	runes := []rune(strings.Map(func(r rune) rune {
		if !unicode.IsPrint(r) {
			return ' '
		}
		return r
	}, text))
	return string(runes[:min(len(runes), lineMax)])
}
