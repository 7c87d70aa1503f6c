package license

// Peek reads the grant of a device license, to learn for which device it is. It proves nothing; see [Proof.Verify].
func (l DeviceLicense) Peek() (*Grant, error) {
	d := decoder{rest: l.Grant}
	return ParseGrant(d.bytes("leaf", int(d.u16("leaf"))))
}

// PeekProduct reads the product that a device license is for, or "". It proves nothing either.
func (l DeviceLicense) PeekProduct() string {
	proof, err := ParseProof(l.Proof)
	if err != nil {
		return ""
	}
	item, _ := parseItemTerms(proof.Certificate.Item)
	return item.Product
}
