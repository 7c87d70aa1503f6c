package api

import (
	"slices"
	"strings"
	"unicode"

	"muster/activation/sale"
	"muster/activation/store"
	"muster/internal/web"
	"muster/internal/web/rest"
	"muster/internal/words"
	"muster/license"
)

const (
	serverContactsMax = 20 // servers of one license; the one that was silent longest is dropped
	versionMax        = 64 // bytes
)

// noteServerContact keeps the last contact of each server. It leaves no audit entry, since each server comes daily.
func noteServerContact(x *apiRequest, tx *store.Tx, read rest.Reader[ServerContact]) (in ServerContact, err error) {
	row, err := x.openedEntitlement(tx)
	if err != nil {
		return in, err
	}
	if err := read(&in); err != nil {
		return in, err
	}
	if in.Server == (license.UUID{}) {
		return in, web.Invalid("server", "give the UUID of the server")
	}
	if len(in.Version) > versionMax || strings.ContainsFunc(in.Version, unicode.IsControl) {
		return in, web.Invalid("version", "expected one line of at most %d bytes", versionMax)
	}
	in.Time = words.UnixTime(x.unix())
	others := slices.DeleteFunc(row.V.ServerContacts, func(c ServerContact) bool { return c.Server == in.Server })
	row.V.ServerContacts = append([]ServerContact{in}, others[:min(len(others), serverContactsMax-1)]...)
	return in, sale.Records.Put(tx, &row)
}
