package signer

import (
	"muster/activation/store"
	"muster/internal/chain"
	"muster/internal/words"
	"muster/license"
)

// WaiverOrder asks for a [license.Waiver].
type WaiverOrder struct {
	License string        `json:"-"`
	Host    license.UUID  `json:"host"`
	Device  *license.UUID `json:"device,omitempty"` // nil for all
	At      int64         `json:"-"`                // now, unix seconds
	By      string        `json:"-"`                // the requester, for the log
}

// SignWaiver signs a waiver, and writes that into the log. It sells nothing, so it takes from no stock.
func (s *Signer) SignWaiver(tx *store.Tx, o WaiverOrder) (*license.Waiver, error) {
	key, err := s.open()
	if err != nil {
		return nil, err
	}
	w, err := license.SignWaiver(key, o.Host, o.License, o.Device)
	if err != nil {
		return nil, err
	}
	entry := chain.Entry{Time: words.UnixTime(o.At), Who: o.By, What: "waiver.sign", Target: o.License}
	return &w, store.Signatures.Record(tx, entry, nil, o)
}
