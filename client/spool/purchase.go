package spool

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"strings"
	"time"

	"muster/client"
	"muster/internal/code"
	"muster/internal/files"
	"muster/internal/sdkspec/sentences"
	"muster/license"
	"muster/protocol"
)

// WithPortal makes [Start] take an activation code in place of the license key [HOST-4]. address is that of the
// vendor's portal for customers. The code may be anywhere in a pasted text. Start fetches its license key once and keeps
// both. The portal is asked again when the key stops working. An empty text stands for the code, license key or device
// license that was entered last.
//
// Refusals are then a [*BuyerError]. On [ErrBadCode], ask the user for the code.
func WithPortal(address string) Option { return func(o *StartOptions) { o.Portal = address } }

// purchase is the content of the file that keeps an activation code. Earlier versions ignore that file.
type purchase struct {
	Code       string `json:"code"`
	LicenseKey string `json:"licenseKey"`
	Page       string `json:"page"`             // the buyer's, on the portal
	Counts     string `json:"counts,omitempty"` // "seats" or "uses"; "" for both
	// Asked is when the portal was last asked because no host answered, in unix seconds of the device.
	Asked int64 `json:"asked,omitempty"`
	// Former are the handshake keys of the hosts from which the license has moved.
	Former []string `json:"former,omitempty"`
}

const purchaseKind = "activation"

// keyMark begins a license key or a device license, also a damaged one.
var keyMark = regexp.MustCompile(`(?i)muster(device)?\d[a-z2-7]{12}`)

// activate replaces an empty text by the last entry, and an activation code by its license key.
func (o *StartOptions) activate(ctx context.Context) (*entryFiles, error) {
	at, err := parsePortal(o.Portal)
	if err != nil {
		return nil, err
	}
	f, err := o.entryFiles(at)
	if err != nil {
		return nil, err
	}
	if strings.TrimSpace(o.LicenseKey) == "" {
		o.LicenseKey = f.read().LicenseKey
	}
	if client.CheckKey(o.LicenseKey) == nil {
		return f, nil
	}
	return f, o.exchangeCode(ctx, f)
}

// exchangeCode finds the license key for the code in the text, or for the kept code.
func (o *StartOptions) exchangeCode(ctx context.Context, f *entryFiles) error {
	entered, mistyped := code.Parse(o.LicenseKey)
	if mistyped != nil && keyMark.MatchString(o.LicenseKey) {
		return client.CheckKey(o.LicenseKey)
	}
	if mistyped != nil && o.LicenseKey != "" {
		return &BuyerError{sentences.CodeMistyped, fmt.Sprintf(sentences.CodeMistypedRemedy, f.portal), ErrBadCode}
	}
	h := &hosted{portal: f.portal, file: f.purchaseAt(f.portal), asked: map[protocol.Code]time.Time{}}
	if err := h.find(ctx, f, entered); err != nil {
		return err
	}
	h.entered = entered != ""
	o.LicenseKey, o.hosted = h.bought.LicenseKey, h
	return nil
}

// find takes the kept purchase, unless another code was entered.
func (h *hosted) find(ctx context.Context, f *entryFiles, entered string) error {
	h.bought, h.keeps = h.file.read()
	found := h.keeps
	if !found {
		h.bought, found = f.formerPurchase()
	}
	if found && (entered == "" || entered == h.bought.Code) {
		return nil
	}
	if entered == "" {
		if err := f.unreadable(); err != nil {
			return err
		}
		return &BuyerError{sentences.CodeMissing, sentences.CodeMissingRemedy, ErrBadCode}
	}
	bought, bad := h.portal.await(ctx, entered)
	if bad != nil {
		return bad
	}
	h.bought, h.keeps = bought, false
	return nil
}

// formerPurchase is the purchase under the portal that the program named before, with its page on the present one.
func (f *entryFiles) formerPurchase() (purchase, bool) {
	former := f.read().Portal
	p, ok := f.purchaseAt(former).read()
	p.Page = strings.Replace(p.Page, string(former)+"/c/", string(f.portal)+"/c/", 1)
	return p, ok
}

// purchaseFile keeps the code for one product and portal.
type purchaseFile struct {
	disk files.Disk
	path string
}

// read takes a damaged file for none.
func (f purchaseFile) read() (p purchase, ok bool) {
	if read(f.disk, f.path, purchaseKind, &p) != nil {
		return purchase{}, false
	}
	_, badKey := license.ParseLicenseKey(p.LicenseKey)
	intact, badCode := code.Parse(p.Code)
	return p, errors.Join(badKey, badCode) == nil && intact == p.Code
}

func (f purchaseFile) write(p purchase) error { return writeShared(f.disk, f.path, purchaseKind, p) }
