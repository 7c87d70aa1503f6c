package spool

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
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
// both; with an empty text it uses the kept code. The portal is asked again when the key stops working.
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

// activate replaces an activation code by its license key. It leaves a license key or a device license as it is.
func (o *StartOptions) activate(ctx context.Context) error {
	at, err := parsePortal(o.Portal)
	if err != nil || client.CheckKey(o.LicenseKey) == nil {
		return err
	}
	entered, mistyped := code.Parse(o.LicenseKey)
	if mistyped != nil && keyMark.MatchString(o.LicenseKey) {
		return client.CheckKey(o.LicenseKey)
	}
	if mistyped != nil && strings.TrimSpace(o.LicenseKey) != "" {
		return &BuyerError{sentences.CodeMistyped, fmt.Sprintf(sentences.CodeMistypedRemedy, at), ErrBadCode}
	}
	h := &hosted{portal: at, asked: map[protocol.Code]time.Time{}}
	if h.file, err = o.purchaseFile(at); err != nil {
		return err
	}
	if err := h.find(ctx, entered); err != nil {
		return err
	}
	o.LicenseKey, o.hosted = h.bought.LicenseKey, h
	return nil
}

// find takes the kept purchase, unless another code was entered.
func (h *hosted) find(ctx context.Context, entered string) *BuyerError {
	h.bought, h.keeps = h.file.read()
	if h.keeps && (entered == "" || entered == h.bought.Code) {
		return nil
	}
	if entered == "" {
		return &BuyerError{sentences.CodeMissing, sentences.CodeMissingRemedy, ErrBadCode}
	}
	bought, bad := h.portal.await(ctx, entered)
	h.bought, h.keeps = bought, false
	return bad
}

// purchaseFile keeps the code for one product and portal.
type purchaseFile struct {
	disk files.Disk
	path string
}

// purchaseFile is in the application's directory, or beside the default ones: their names depend on the license key.
func (o *StartOptions) purchaseFile(at portal) (purchaseFile, error) {
	dir, disk := o.Dir, o.Disk
	if disk == nil {
		disk = files.OS{}
	}
	if dir == "" {
		home, err := stateHome()
		if err != nil {
			return purchaseFile{}, noHome(err)
		}
		dir = filepath.Join(home, "muster")
	}
	return purchaseFile{disk, filepath.Join(dir, purchaseKind+"-"+digest([]any{o.Use.Product, at}))}, nil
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

func (f purchaseFile) write(p purchase) error {
	in := &Options{Dir: filepath.Dir(f.path), Disk: f.disk}
	gate, err := in.gate(context.Background())
	if err != nil {
		return fmt.Errorf("spool: %w: %w", client.ErrNotKept, err)
	}
	defer gate.Close()
	return in.replace(f.path, purchaseKind, p)
}
