package api

import (
	"net/http"
	"slices"
	"strings"

	"muster/activation/access"
	"muster/activation/outbox"
	"muster/activation/sale"
	"muster/activation/store"
	"muster/internal/web"
	"muster/internal/web/rest"
)

// codesFree is how many wrong activation codes a network may try before it has to wait. A
// code has 118 random bits: the waits keep the log short, not the codes safe.
const codesFree = 10

func (s *Server) codeRoutes() []route {
	return []route{
		{Method: "GET", Path: "/api/v1/entitlements/{license}/code", Needs: access.Support,
			Handler: rest.Gives(showCode), Summary: "Show the activation code of a license"},
		{Method: "POST", Path: "/api/v1/entitlements/{license}/code", Needs: access.Support,
			Handler: changeGiving(replaceCode),
			Summary: "Replace the activation code; the old code stops working"},
		{Method: "POST", Path: "/api/v1/entitlements/{license}/code-mail", Needs: access.Support,
			Handler: changeGiving(mailCode), Summary: "Email the activation code to the customer's contacts again"},
	}
}

// showCode changes nothing, but leaves an audit entry: a code is enough to activate.
func showCode(r *http.Request) (ActivationCode, error) {
	x := requestOf(r)
	var answer ActivationCode
	err := x.Store.Write(r.Context(), func(tx *store.Tx) error {
		row, err := sale.RecordOf(tx, r.PathValue("license"))
		if err != nil {
			return err
		}
		if answer, err = x.office.CodeOf(tx, &row.V); err != nil {
			return err
		}
		return x.record(tx, "entitlement.code", row.V.License, nil, map[string]bool{"shown": true})
	})
	if err != nil {
		return ActivationCode{}, err
	}
	return answer, nil
}

func replaceCode(x *apiRequest, tx *store.Tx) (ActivationCode, error) {
	row, err := sale.RecordOf(tx, x.r.PathValue("license"))
	if err != nil {
		return ActivationCode{}, err
	}
	if err := x.clerk().RetireCodes(tx, &row); err != nil {
		return ActivationCode{}, err
	}
	made := x.office.NewCode(&row.V)
	if h := row.V.Hosting; h != nil { // the old code has given the license key away
		h.NewKey = true
		x.office.DeliverAgain(tx, &row.V)
	}
	if err := sale.Records.Put(tx, &row); err != nil {
		return ActivationCode{}, err
	}
	return x.office.WithLinks(tx, made)
}

// CodeMail says who gets an activation code by mail.
type CodeMail struct {
	To []string `json:"to"` // the email addresses that get the code
}

func mailCode(x *apiRequest, tx *store.Tx) (sent CodeMail, err error) {
	row, err := sale.RecordOf(tx, x.r.PathValue("license"))
	if err != nil {
		return sent, err
	}
	e := &row.V
	customer, err := sale.CustomerOf(tx, e.Organization)
	customer.Contacts = e.Recipients(&customer)
	if err == nil {
		err = x.checkCodeMail(tx, e, &customer)
	}
	if err == nil {
		err = x.record(tx, "entitlement.code", e.License, nil, map[string][]string{"mailed": customer.Contacts})
	}
	if err != nil {
		return sent, err
	}
	sent.To = customer.Contacts
	return sent, x.office.TellTo(tx, outbox.Requested, e, customer.Name, "has its activation code emailed again", sent.To...)
}

func (x *apiRequest) checkCodeMail(tx *store.Tx, e *sale.Record, customer *Customer) error {
	switch mail, err := outbox.MailOf(tx); {
	case err != nil:
		return err
	case e.State == Draft:
		return web.Conflict("license %s is a draft, so its code opens nothing; hand it out first", e.License)
	case mail == nil:
		return web.Conflict("no mail server is set; set one on the page Messages, or send the link yourself")
	case len(customer.Contacts) == 0:
		return web.Conflict("%s has no email address; add one to the customer first", customer.Name)
	}
	if _, err := x.office.CodeOf(tx, e); err != nil {
		return err
	}
	return x.mayContact()
}

// LostCode asks for the activation codes of a customer.
type LostCode struct {
	Mail string `json:"mail"` // an email address of the customer, which gets the codes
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
		return web.Invalid("mail", "%q is no email address; give the one that your vendor writes to", address)
	}
	if err := x.codes.Enter(web.SourceOf(r).String(), x.Now()); err != nil {
		return err
	}
	if err := x.mayContact(); err != nil {
		return err
	}
	return x.Store.Write(r.Context(), func(tx *store.Tx) error {
		mail, err := outbox.MailOf(tx)
		if err != nil {
			return err
		}
		if mail == nil {
			return web.Conflict("your vendor's server sends no emails; ask your vendor for the code")
		}
		return x.mailCodesTo(tx, address)
	})
}

// mailCodesTo mails the codes of the newest licenses whose mails go to an address.
func (x *apiRequest) mailCodesTo(tx *store.Tx, address string) error {
	customers := sale.MailFilter(store.WholeWords, address)
	customers.And("EXISTS (SELECT 1 FROM json_each(doc, '$.contacts') WHERE value = ? COLLATE NOCASE)", address)
	var f store.Filter
	f.And("("+sale.WithOwnContact+" OR doc -> '$.contacts' IS NULL AND organization IN "+
		"(SELECT organization FROM customers WHERE "+customers.String()+"))", append([]any{address}, customers.Args...)...)
	f.And("state <> 'draft' AND (state <> 'ended' OR revision > 0)")
	f.And("coalesce(doc ->> '$.codeMailed', 0) <= ?", x.unix()-lostCodeEvery)
	const newest = " ORDER BY state IN ('active', 'suspended') DESC, id DESC LIMIT ?"
	rows, err := sale.Records.All(tx, f.String()+newest, append(f.Args, lostCodesMax)...)
	for i := range rows {
		if err := x.mailLostCode(tx, &rows[i], address); err != nil {
			return err
		}
	}
	return err
}

// mailLostCode writes to the address as it is stored.
func (x *apiRequest) mailLostCode(tx *store.Tx, row *store.Row[sale.Record], address string) error {
	e := &row.V
	customer, err := sale.CustomerOf(tx, e.Organization)
	if err != nil {
		return err
	}
	e.CodeMailed = x.unix()
	if err := sale.Records.Put(tx, row); err != nil {
		return err
	}
	to := slices.DeleteFunc(slices.Clone(e.Recipients(&customer)), func(c string) bool { return !strings.EqualFold(c, address) })
	return x.office.TellTo(tx, outbox.Requested, e, customer.Name, "has its activation code emailed again", to...)
}
