package api

import (
	"net/http"
	"slices"
	"strings"

	"muster/activation/outbox"
	"muster/activation/store"
	"muster/internal/web"
)

// LostCode asks for the activation codes of a customer.
type LostCode struct {
	Mail string `json:"mail"` // a contact of the customer, who gets them
}

const (
	// lostCodeEvery is how often the code of a license is mailed again, in seconds.
	lostCodeEvery = 3600
	// lostCodesMax limits how many codes one request mails.
	lostCodesMax = 10
)

// mailLostCodes mails the codes of a contact's licenses to that address. The answer is the same
// with or without licenses, so it reveals no addresses of customers.
func mailLostCodes(r *http.Request, in LostCode) error {
	x := requestOf(r)
	address := strings.TrimSpace(in.Mail)
	if len(address) > 254 || strings.Count(address, "@") != 1 {
		return invalid("mail", "%q is no mail address; give the one that your vendor writes to", address)
	}
	if err := x.codes.Enter(web.SourceOf(r).String(), x.Now()); err != nil {
		return err
	}
	return x.Store.Write(r.Context(), func(tx *store.Tx) error {
		mail, err := outbox.MailOf(tx)
		if err != nil {
			return err
		}
		if mail == nil {
			return conflict("your vendor's server sends no mails; ask your vendor for the code")
		}
		customers, err := customerRows(tx, address, 1<<62, pageRowsMax) // they have its words, in any order
		for i, left := 0, lostCodesMax; i < len(customers) && left > 0 && err == nil; i++ {
			c, n := &customers[i].V, 0
			if at := slices.IndexFunc(c.Contacts, func(contact string) bool { return strings.EqualFold(contact, address) }); at >= 0 {
				n, err = x.mailCodesOf(tx, c, c.Contacts[at], left)
			}
			left -= n
		}
		return err
	})
}

// mailCodesOf mails the codes of a customer's newest licenses, and returns how many.
func (x *apiRequest) mailCodesOf(tx *store.Tx, c *Customer, address string, most int) (int, error) {
	rows, err := entitlements.All(tx, "organization = ? AND state <> 'draft' AND (state <> 'ended' OR coalesce(doc ->> '$.revision', 0) > 0) AND coalesce(doc ->> '$.codeMailed', 0) <= ? ORDER BY state IN ('active', 'suspended') DESC, id DESC LIMIT ?", c.Organization, x.unix()-lostCodeEvery, most)
	for i := 0; i < len(rows) && err == nil; i++ {
		e := &rows[i].V
		e.CodeMailed = x.unix()
		if err = entitlements.Put(tx, &rows[i]); err == nil {
			err = x.tellTo(tx, outbox.Requested, e, c.Name, "has its activation code mailed again", address)
		}
	}
	return len(rows), err
}
