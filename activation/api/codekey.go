package api

import (
	"context"
	"errors"
	"hash/crc32"
	"net/http"
	"sync/atomic"
	"time"

	"muster/activation/sale"
	"muster/activation/signer"
	"muster/activation/store"
	"muster/internal/code"
	"muster/internal/web"
	"muster/internal/web/rest"
)

// codeKeyPath is where the SDKs exchange an activation code for a license key [HOST-4]. The path, the kinds of its
// problems and the fields of its answer are frozen: applications that were shipped rely on them.
const codeKeyPath = "/api/v1/license-key"

// CodeKey is what an application gets for an activation code.
type CodeKey struct {
	LicenseKey string `json:"licenseKey"` // the text that tells an application its server and project
	Page       string `json:"page"`       // the URL of the buyer's page; it contains the code
	Vendor     string `json:"vendor"`     // the name of the company that signs licenses
	// What the license counts: seats or uses; missing for a license with both. A host's refusal does not say which of
	// them are used up.
	Counts string `json:"counts,omitempty"`
}

func codeKeyRoute() route {
	return route{Method: "POST", Path: codeKeyPath, Handler: rest.JSON(exchangeCode),
		Summary: "Exchange the activation code of a hosted license for its license key; a problem's detail is for the buyer"}
}

// forEveryOrigin lets web pages exchange a code. The request has no cookie, so it can do nothing in a visitor's name.
func forEveryOrigin(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path != codeKeyPath {
			next.ServeHTTP(w, r)
			return
		}
		w.Header().Set("Access-Control-Allow-Origin", "*")
		if r.Method != http.MethodOptions {
			next.ServeHTTP(w, r)
			return
		}
		w.Header().Set("Access-Control-Allow-Headers", "Content-Type")
		w.Header().Set("Access-Control-Max-Age", "86400")
		w.WriteHeader(http.StatusNoContent)
	})
}

func exchangeCode(r *http.Request, in Opening) (answer CodeKey, err error) {
	x := requestOf(r)
	byCode := finder(func(x *apiRequest, tx *store.Tx) (store.Row[sale.Record], error) {
		key, err := signer.Current(tx)
		if err != nil {
			return store.Row[sale.Record]{}, err
		}
		answer.Vendor = key.Vendor
		if err := x.checkReplaced(tx, in.Code, key.Vendor); err != nil {
			return store.Row[sale.Record]{}, err
		}
		return x.open(tx, in.Code)
	})
	h, err := byCode.hostedLicense(x)
	if err != nil {
		return CodeKey{}, withAddress(err, "; you can ask for your code at ", x.CustomerURL())
	}
	typed, _ := code.Parse(in.Code) // it has opened the license
	answer.Page, answer.Counts = x.CustomerURL()+"c/"+typed, h.Counts()
	if err = h.CheckServed(answer.Vendor, x.unix()); err == nil {
		answer.LicenseKey, err = h.key(x)
		if err != nil && h.stalled(x.unix()) {
			x.repeats.slow(r.Context(), answer.Page+web.SourceOf(r).String())
		}
	}
	return answer, withAddress(err, "; your license is at ", answer.Page)
}

// checkReplaced refuses a replaced code of a refunded license as refunded, so its buyer learns the reason [HOST-6].
func (x *apiRequest) checkReplaced(tx *store.Tx, typed, vendor string) error {
	read, _ := code.Parse(typed) // a mistyped one finds nothing
	row, found, err := sale.Records.One(tx, "id = (SELECT entitlement FROM replaced_codes WHERE hash = ?)", sale.CodeHash(read))
	if err != nil || !found || row.V.State != Revoked {
		return err
	}
	return row.V.CheckServed(vendor, x.unix())
}

// stalled reports whether a license is unlikely to have its key within the next seconds.
func (h *hostedLicense) stalled(now int64) bool {
	away := h.link != nil && h.link.Status().Err != nil
	return away || h.Hosting.Error != "" || h.Hosting.Waiting != 0 && h.Hosting.Waiting < now-lateAfter
}

// The SDKs repeat an exchange four times a second while it is "not-ready". That suits a sale on its way. For a stalled
// license, the first answer comes at once, and each repetition waits.
const (
	repeatWithin = 500 * time.Millisecond
	repeatDelay  = 2 * time.Second
)

// repeats has the time of the last answer, in Unix nanoseconds, by a hash of the caller and the license.
type repeats [4096]atomic.Int64

// slow waits if the same request was answered a moment ago.
func (r *repeats) slow(ctx context.Context, request string) {
	last := &r[crc32.ChecksumIEEE([]byte(request))%uint32(len(r))]
	if time.Since(time.Unix(0, last.Load())) < repeatWithin {
		select {
		case <-ctx.Done():
			return
		case <-time.After(repeatDelay):
		}
	}
	last.Store(time.Now().UnixNano())
}

// withAddress ends the remedy of a refusal with a page.
func withAddress(err error, before, address string) error {
	var p *web.Problem
	if !errors.As(err, &p) {
		return err
	}
	longer := *p
	longer.Detail += before + address
	return &longer
}
