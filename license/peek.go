package license

// Peek reads the grant of a device license, to learn for which device it is. It proves nothing; see [Proof.Verify].
func (l DeviceLicense) Peek() (*Grant, error) {
	d := decoder{rest: l.Grant}
	return ParseGrant(d.bytes("leaf", int(d.u16("leaf"))))
}
