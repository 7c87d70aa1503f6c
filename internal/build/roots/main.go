// Command roots prints the public certificate authorities in PEM form. A release's archive has them for its image,
// which is built without a base image, and so without a network.
package main

import (
	"encoding/pem"
	"fmt"

	"golang.org/x/crypto/x509roots/fallback/bundle"
)

func main() {
	fmt.Println("The root certificates of Mozilla's NSS, under the Mozilla Public License 2.0: https://mozilla.org/MPL/2.0/")
	for root := range bundle.Roots() {
		if root.Constraint == nil { // PEM can't say that a root is trusted only for older certificates
			fmt.Printf("%s", pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: root.Certificate}))
		}
	}
}
