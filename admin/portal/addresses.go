package portal

import (
	"net/http"
	"strings"

	"muster/admin"
)

// addressesPage has the addresses that all license keys contain.
type addressesPage struct {
	admin.Addresses
	Set string // those that an operator has set, one per line
}

func showAddresses(x *pageRequest) error {
	var server admin.Server
	if err := x.api.Get("server", &server); err != nil {
		return err
	}
	data := addressesPage{Addresses: server.Addresses}
	if data.Warnings = forPortal(data.Warnings); !data.Default {
		data.Set = strings.Join(data.Addresses.Addresses, "\n")
	}
	x.Place = addressesPath
	return x.Show("addresses", "Device addresses", &data)
}

// setAddresses sets where devices find the server [PRJ-4]. It asks no question, for the change can be undone.
func setAddresses(x *pageRequest) error {
	return x.submit("addresses", showAddresses, func() error {
		in := admin.NewAddresses{Addresses: partsOf(x.R.PostForm.Get("addresses"), betweenLines)}
		var after admin.Addresses
		if err := x.api.Change(http.MethodPut, "server/addresses", in, &after); err != nil {
			return err
		}
		notice := "The addresses in license keys are set: " + strings.Join(after.Addresses, ", ") + "."
		return x.Done(addressesPath, notice, forPortal(after.Warnings)...)
	})
}
