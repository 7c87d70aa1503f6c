package spool

import (
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
	"time"
	"unicode"

	"muster/client"
	"muster/internal/sdkspec/sentences"
	"muster/internal/sdkspec/timing"
	"muster/license"
	"muster/protocol"
)

// ErrPortal means that [WithPortal] was given no address of a portal.
var ErrPortal = errors.New("the portal is no address such as https://licenses.example")

// Limits of what a portal sends, in bytes.
const (
	answerMax = 64 << 10
	detailMax = 600
	pageMax   = 300
)

// portal is the address of a vendor's portal for customers, without a slash at its end.
type portal string

func parsePortal(address string) (portal, error) {
	u, err := url.Parse(address)
	if err != nil || u.Scheme != "https" && u.Scheme != "http" || u.Host == "" || strings.ContainsAny(address, "?# ") {
		return "", fmt.Errorf("%w: %.60q", ErrPortal, address)
	}
	return portal(strings.TrimRight(address, "/")), nil
}

// portalAnswer is a license key with its page, or a problem of RFC 9457.
type portalAnswer struct {
	LicenseKey string `json:"licenseKey"`
	Page       string `json:"page"`
	Counts     string `json:"counts"`
	Type       string `json:"type"`
	Detail     string `json:"detail"`
}

// errNotReady means that the host does not have the license yet.
var errNotReady = fmt.Errorf("%w", client.ErrNoAnswer)

// errReplaced means that the vendor has given the license a new code.
var errReplaced = fmt.Errorf("%w", ErrBadCode)

// problemCauses are the causes of a [BuyerError], by the kind of the portal's problem.
var problemCauses = map[string]error{
	"mistyped-code": ErrBadCode,
	"unknown-code":  ErrBadCode,
	"replaced-code": errReplaced,
	"not-hosted":    ErrBadCode,
	"revoked":       &client.Error{Code: protocol.InvalidItem},
	"suspended":     &client.Error{Code: protocol.ProjectDisabled},
	"ended":         &client.Error{Code: protocol.Expired},
	"not-ready":     errNotReady,
}

// await is fetch that tries again while the host does not have the license yet.
func (p portal) await(ctx context.Context, code string) (purchase, *BuyerError) {
	bought, bad := p.fetch(ctx, code)
	for bad != nil && bad.cause == errNotReady {
		select {
		case <-ctx.Done():
			return bought, bad
		case <-time.After(timing.PortalRetry):
		}
		next, failure := p.fetch(ctx, code)
		if failure == nil || ctx.Err() == nil { // else the answer before tells more
			bought, bad = next, failure
		}
	}
	return bought, bad
}

// fetch asks for the license key of a code.
func (p portal) fetch(ctx context.Context, code string) (purchase, *BuyerError) {
	status, answer, err := p.post(ctx, code)
	if status/100 == 3 {
		what := fmt.Sprintf(sentences.PortalRedirects, p)
		return purchase{}, &BuyerError{what, sentences.PortalRedirectsRemedy, client.ErrNoAnswer}
	}
	if err != nil {
		return purchase{}, p.away(err)
	}
	if status != http.StatusOK {
		return purchase{}, p.problem(status, answer)
	}
	key, err := license.ParseLicenseKey(answer.LicenseKey)
	if err != nil {
		return purchase{}, p.away(err)
	}
	page := clean(answer.Page, pageMax)
	if _, err := parsePortal(page); err != nil {
		page = string(p)
	}
	return purchase{Code: code, LicenseKey: key.String(), Page: page, Counts: clean(answer.Counts, pageMax)}, nil
}

func (p portal) post(ctx context.Context, code string) (status int, answer portalAnswer, err error) {
	body := strings.NewReader(`{"code":"` + code + `"}`) // a code needs no escapes
	r, err := http.NewRequestWithContext(ctx, http.MethodPost, string(p)+"/api/v1/license-key", body)
	if err != nil {
		return 0, answer, err
	}
	r.Header.Set("Content-Type", "application/json")
	r.Close = true
	poster := *http.DefaultClient
	poster.CheckRedirect = func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }
	response, err := poster.Do(r)
	if err != nil {
		return 0, answer, err
	}
	defer response.Body.Close()
	err = json.NewDecoder(io.LimitReader(response.Body, answerMax)).Decode(&answer)
	return response.StatusCode, answer, err
}

// problem words a refusal. Other problems than those of this route are not written for buyers.
func (p portal) problem(status int, answer portalAnswer) *BuyerError {
	cause := problemCauses[strings.TrimPrefix(answer.Type, "urn:muster:problem:")]
	if status == http.StatusTooManyRequests {
		cause = client.ErrNoAnswer
	}
	what, remedy, _ := strings.Cut(clean(answer.Detail, detailMax), "; ")
	if cause == nil || what == "" {
		return p.away(fmt.Errorf("status %d", status))
	}
	if remedy == "" {
		remedy = fmt.Sprintf(sentences.BuyerRemedy, p)
	}
	return &BuyerError{What: what, Remedy: remedy, cause: cause}
}

// away is the error of a portal that gives no answer of its own.
func (p portal) away(why error) *BuyerError {
	what := fmt.Sprintf(sentences.PortalAway, p)
	if errors.As(why, new(*tls.CertificateVerificationError)) {
		what += " with a certificate that this machine trusts"
	}
	return &BuyerError{What: what, Remedy: sentences.PortalAwayRemedy, cause: errors.Join(client.ErrNoAnswer, why)}
}

// clean makes a text fit to be shown: on one line, without control characters, and of at most so many bytes.
func clean(text string, most int) string {
	text = strings.Map(func(r rune) rune {
		if !unicode.IsGraphic(r) {
			return ' '
		}
		return r
	}, text)
	return strings.TrimSpace(strings.ToValidUTF8(text[:min(len(text), most)], ""))
}
