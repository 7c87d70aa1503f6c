package license

import "testing"

func TestDeviceLicenseShowsItsDeviceAndProductWithoutAKey(t *testing.T) {
	w, _ := extendedWorld(t)
	proof, err := w.proof.AppendBinary(nil)
	if err != nil {
		t.Fatal(err)
	}
	l := DeviceLicense{proof, w.signed(0)}
	if g, err := l.Peek(); err != nil || g.Client != grantClient {
		t.Errorf("got %+v, %v; want the grant of %x", g, err, grantClient)
	}
	if got := l.PeekProduct(); got != "barcode-reader" {
		t.Errorf("got the product %q, want barcode-reader", got)
	}
}
