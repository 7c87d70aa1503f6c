package portal

import (
	"fmt"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"muster/activation/api"
	"muster/internal/web/pages"
)

// chosenCustomer is what choiceOf has made.
var chosenCustomer = regexp.MustCompile(`^(.*) \(([^()]+)\)$`)

// customerID is what an id of a customer looks like.
var customerID = regexp.MustCompile(`^[A-Za-z0-9_-]{1,32}$`)

// namesakeField is the tick that says: this is a new customer, although another one has the name.
const namesakeField = "namesake"

func buyerProblem(field, format string, args ...any) error {
	return invalidField(field, fmt.Sprintf(format, args...))
}

// buyer is the customer of a sale. The field "customer" has one of the list, an id, a mail address or a name. The API
// finds a customer without an id by name and mail address, or makes a new one.
func (x *pageRequest) buyer(form url.Values) (api.Customer, error) {
	text := strings.TrimSpace(form.Get("customer"))
	contacts := addressesIn(form.Get("contact"))
	chosen, err := x.customerChosen(text)
	switch {
	case err != nil:
		return api.Customer{}, err
	case chosen != nil && len(contacts) > 0 && !slices.ContainsFunc(contacts, chosen.HasMail):
		return api.Customer{}, buyerProblem("contacts", "%s does not have this email address. "+
			"Leave it empty to sell to this customer, or type a name alone for a new one.", choiceOf(chosen))
	case chosen != nil:
		return api.Customer{Organization: chosen.Organization, Contacts: contacts}, nil
	case mailAddress.MatchString(text):
		return api.Customer{Organization: text, Contacts: contacts}, nil
	case len(contacts) == 0:
		return x.customerCalled(text)
	}
	c := api.Customer{Name: text, Contacts: contacts}
	if form.Has(namesakeField) {
		return c, nil
	}
	return c, x.askIfNamesake(&c)
}

func addressesIn(text string) []string {
	return strings.FieldsFunc(text, func(r rune) bool { return strings.ContainsRune(";, ", r) })
}

var mailAddress = regexp.MustCompile(`^[^@\s]+@[^@\s]+\.[^@\s]+$`)

// askIfNamesake refuses a customer who has the name of a known one, but not the mail address.
func (x *pageRequest) askIfNamesake(c *api.Customer) error {
	same, err := x.customersCalled(c.Name)
	hasMail := func(known api.Customer) bool { return slices.ContainsFunc(c.Contacts, known.HasMail) }
	if err != nil || len(same) == 0 || slices.ContainsFunc(same, hasMail) {
		return err
	}
	return buyerProblem(namesakeField, "%s has this name, but not this email address. For the same customer, choose "+
		"that one from the list and leave the address empty. For a new one, tick “This is a new customer”.",
		choiceOf(&same[0]))
}

// customerChosen is the customer whose id a text has, nil for none.
func (x *pageRequest) customerChosen(text string) (*api.Customer, error) {
	if text == "" {
		return nil, buyerProblem("customer.name", "Say who buys the license.")
	}
	id, name := text, ""
	if chosen := chosenCustomer.FindStringSubmatch(text); chosen != nil {
		id, name = chosen[2], chosen[1]
	}
	known, err := x.customerWith(id)
	if err == nil && known != nil && name != "" && !strings.EqualFold(known.Name, name) {
		err = buyerProblem("customer.name", "The customer with the id %s is called %s. Choose one of the list.",
			id, known.Name)
	}
	return known, err
}

// customerCalled is the only customer of a name, or else a new one.
func (x *pageRequest) customerCalled(name string) (c api.Customer, err error) {
	switch same, err := x.customersCalled(name); {
	case err != nil:
		return c, err
	case len(same) > 1:
		return c, buyerProblem("customer.name", "More than one customer is called %s. Choose one of the list.",
			same[0].Name)
	case len(same) == 1:
		return api.Customer{Organization: same[0].Organization}, nil
	}
	return api.Customer{Name: name}, nil
}

// knownCustomer is the id of the customer that the field names, which has to be there already.
func (x *pageRequest) knownCustomer(form url.Values) (string, error) {
	c, err := x.buyer(form)
	if err == nil && !customerID.MatchString(c.Organization) {
		err = buyerProblem("customer.name", "No customer is called %s. Choose one of the list.",
			strings.TrimSpace(form.Get("customer")))
	}
	return c.Organization, err
}

// customerWith is the customer with an id, nil for none.
func (x *pageRequest) customerWith(id string) (*api.Customer, error) {
	if !customerID.MatchString(id) {
		return nil, nil
	}
	c := new(api.Customer)
	err := x.api.Get(pages.At("customers", id), c)
	if p := pages.ProblemIn(err); p != nil && p.Status == http.StatusNotFound {
		return nil, nil
	}
	return c, err
}

// customersCalled are the customers of exactly this name, in any case: a search finds them among
// others, which may be many.
func (x *pageRequest) customersCalled(name string) (same []api.Customer, err error) {
	for before := ""; ; {
		var found api.CustomerList
		query := pages.Query("search", name, "limit", "1000", "before", before)
		if err := x.api.Get("customers"+query, &found); err != nil {
			return nil, err
		}
		for _, known := range found.Customers {
			if strings.EqualFold(known.Name, name) {
				same = append(same, known)
			}
		}
		if found.Next == 0 {
			return same, nil
		}
		before = strconv.FormatInt(found.Next, 10)
	}
}
