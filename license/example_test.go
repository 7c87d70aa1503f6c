package license_test

import (
	"crypto/rand"
	"fmt"
	"log"
	"time"

	"muster/license"
)

// A vendor signs a license for one server, and the server reads it.
func Example() {
	now := time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC).Unix()
	key, err := license.GenerateKey("Acme Inc", rand.Reader) // once, on a machine without a network
	if err != nil {
		log.Fatal(err)
	}

	header := []license.Field{
		{Name: "LicenseId", Value: "100001"},
		{Name: "OrganizationID", Value: "200001"},
		{Name: "Bindings", Value: "hardware"},
	}
	item := []license.Field{
		{Name: "ItemId", Value: "readers"},
		{Name: "Product", Value: "reader"},
		{Name: "ChargeWay", Value: "device-yearly"},
		{Name: "Quota", Value: "50"},
		{Name: "Start", Value: "2026-01-01"},
		{Name: "Expiry", Value: "2027-01-01"},
	}
	draft, err := license.Draft(header, [][]license.Field{item}, now)
	if err != nil {
		log.Fatal(err)
	}
	server, err := license.ParseUUID("01234567-89AB-CDEF-0123-456789ABCDEF") // the customer sends it
	if err != nil {
		log.Fatal(err)
	}
	activated, err := license.Activate(draft, []license.UUID{server}, now)
	if err != nil {
		log.Fatal(err)
	}
	text, err := activated.Sign(key) // the license file
	if err != nil {
		log.Fatal(err)
	}

	var trusted license.KeyRing
	if err := trusted.Add(key.Public()); err != nil {
		log.Fatal(err)
	}
	file, err := license.Parse(text, &trusted)
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(file.LicenseID, file.Items[0].Product, file.Items[0].Quota)
	// Output: 100001 reader 50
}
