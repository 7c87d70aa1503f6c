package license

import "crypto/ed25519"

// Waiver is the vendor's permission to free seats of one license on one server, whatever its FreeCap says [SEAT-3]. It
// has no end, so it is only for a server that the vendor runs.
type Waiver struct {
	Device    *UUID  `json:"device,omitempty"` // the client UUID that it is limited to; missing for all devices
	Signature []byte `json:"signature"`        // the vendor's signature of the waiver
}

// SignWaiver makes a waiver for a device, or with nil for all.
func SignWaiver(k SigningKey, server UUID, licenseID string, device *UUID) (w Waiver, err error) {
	w.Device = device
	w.Signature, err = k.SignMessage(w.message(server, licenseID))
	return w, err
}

// Covers reports whether the waiver is for a device's seat on a server. Only the key of the license file counts, since
// an operator can add any key to the ring.
func (w Waiver) Covers(device, server UUID, f *File, ring *KeyRing) bool {
	key, known := ring.Lookup(f.KeyID)
	return known && (w.Device == nil || *w.Device == device) &&
		ed25519.Verify(key.Key, w.message(server, f.LicenseID), w.Signature)
}

func (w Waiver) message(server UUID, licenseID string) []byte {
	if w.Device == nil {
		return tagged(tagWaiverOfAll, server[:], []byte(licenseID))
	}
	return tagged(tagWaiver, server[:], w.Device[:], []byte(licenseID))
}
