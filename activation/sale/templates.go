package sale

import (
	"cmp"
	"maps"
	"regexp"
	"slices"
	"strings"

	"muster/activation/signer"
	"muster/activation/store"
	"muster/internal/pasted"
	"muster/internal/web"
	"muster/license"
	"muster/license/issue"
)

// Template is what a new entitlement begins as: an article of the vendor's price list.
type Template struct {
	// Identifies the template in orders; a request takes it from the path.
	Name        string `json:"name" api:"optional"`
	Description string `json:"description,omitempty"` // what the template is, for people
	// The license model, which fills in terms that the items leave out: perpetual, subscription, floating, node-locked,
	// named-user, pay-per-use or trial. The last one is stored as the field trial.
	Model string `json:"model,omitempty"`
	// The terms of each item, under the names of the license file. Start and Expiry follow from the order. If Quota is
	// left out, the order has to give it.
	Items []signer.Terms `json:"items"`
	// Rules that complete the items of each sale. If they are missing, an existing template keeps its own, and a new one
	// gets free-cap, borrow-free-cap, machine-bound, no-tolerance, no-overuse, named-modules, undated-refused and
	// trial-without-grace. An old template can have free-cap-unless-offline-for.
	Defaults issue.Defaults `json:"defaults,omitzero"`
	// How many months a license lasts; without months and days, the order says it.
	Months        int `json:"months,omitempty"`
	Days          int `json:"days" api:"optional"`     // how many days a license lasts, instead of months
	SupportMonths int `json:"supportMonths,omitempty"` // how many months of support a sale includes
	SupportDays   int `json:"supportDays,omitempty"`   // how many days of support a sale includes, instead of months
	// Each sale gets the term UpdatesUntil, so many months after its first day.
	UpdatesMonths int `json:"updatesMonths,omitempty"`

	// On how many servers a license may be activated, 1 to 5; default: 1.
	ServersMax int `json:"serversMax" api:"optional"`
	// How often a license may move to other servers, 0 to 1,000; default: 0.
	MovesMax int  `json:"movesMax" api:"optional"`
	Trial    bool `json:"trial,omitempty"`   // its licenses are trials of at most 30 days [FILE-4]
	Devices  bool `json:"devices,omitempty"` // for single devices without a server: device licenses [ALONE-2]
	// A host of yours serves its licenses: buyers need only their activation code [HOST-1].
	Hosted bool `json:"hosted,omitempty"`
	// Recurring is for a hosted template that is billed automatically, such as monthly by card. Its licenses work for a week
	// after the paid day, and their buyers get no reminders and no emails about payments [SALE-4].
	Recurring bool `json:"recurring,omitempty"`
	// Offers a hosted trial on the customers' portal, for up to so many requests in 24 hours: 0 to 1,000.
	// With 0, it is not offered.
	DailyTrials int `json:"dailyTrials,omitempty"`

	Warnings []string `json:"warnings,omitempty"` // terms without an effect; only in the answer to a change
	// By ItemId, the most that can be in use under one sale, in words; only in answers.
	Permits map[string]string `json:"permits,omitempty"`
}

// Templates are all articles.
var Templates = store.Kind[Template]{Table: "templates"}

const movesMax = 1000

// templateName is a name for people, such as "Reader Pro". Orders name it, so it ends with no blank.
var templateName = regexp.MustCompile(`^[\pL\pN]([\pL\pM\pN ._+&()-]{0,62}[\pL\pM\pN._+&()-])?$`)

// applyModel fills in what the template's model says.
func (t *Template) applyModel() error {
	model, err := issue.ParseModel(t.Model)
	if err != nil {
		return web.Invalid("model", "%v", err)
	}
	switch t.Model = model.Name; {
	case t.Model == issue.TrialModel:
		t.Model, t.Trial, t.Days = "", true, cmp.Or(t.Days, license.TrialDays)
	case t.Model == issue.Perpetual && (t.Trial || t.Months != 0 || t.Days != 0):
		return web.Invalid("model", "a perpetual license has no end; leave out months, days and trial, or choose subscription")
	}
	for _, item := range t.Items {
		fields, err := model.Terms(item.Fields())
		if err != nil {
			return web.Invalid("model", "item %s: %v", item["ItemId"], err)
		}
		for _, f := range fields {
			item[f.Name] = f.Value
		}
		if t.Model == issue.Perpetual && item["Expiry"] == issue.SpelledTime(issue.Never) {
			delete(item, "Expiry") // the model says the same
		}
	}
	return nil
}

// PutTemplate checks and stores a template.
func (cl Clerk) PutTemplate(tx *store.Tx, in Template) (Template, error) {
	if !ProductCode.MatchString(in.Name) && !templateName.MatchString(in.Name) {
		return Template{}, web.Invalid("name", "name %q: use up to 64 letters, digits, blanks and . _ - + & ( ), "+
			"and begin with a letter or a digit", in.Name)
	}
	for i, item := range in.Items {
		in.Items[i] = item.Spelled()
	}
	if err := in.applyModel(); err != nil {
		return Template{}, err
	}
	if in.Devices && in.Hosted {
		return Template{}, errDevicesAndHosted
	}
	in.ServersMax = cmp.Or(in.ServersMax, 1)
	if err := checkAllowance(in.ServersMax, in.MovesMax); err != nil {
		return Template{}, err
	}
	if err := CheckLasting(in.Months, in.Days); err != nil {
		return Template{}, err
	}
	if err := CheckLasting(in.SupportMonths, in.SupportDays); err != nil {
		return Template{}, err
	}
	if in.UpdatesMonths < 0 || in.UpdatesMonths > monthsMax {
		return Template{}, web.Invalid("updatesMonths", "months of updates %d: expected 0 to %d", in.UpdatesMonths, monthsMax)
	}
	if in.Trial && (in.Months > 0 || in.Days > license.TrialDays) {
		return Template{}, web.Invalid("days", "a trial lasts at most %d days", license.TrialDays)
	}
	if len(in.Items) == 0 {
		return Template{}, web.Invalid("items", "a template has at least one item, such as {\"ItemId\": \"readers\", \"Product\": \"DBR\", \"ChargeWay\": \"device-yearly\"}")
	}
	if err := in.fillDefaults(tx); err != nil {
		return Template{}, err
	}
	sample, err := in.sample()
	if err != nil {
		return Template{}, err
	}
	if err := checkProducts(tx, in.Items); err != nil {
		return Template{}, err
	}
	if err := in.checkRecurring(); err != nil {
		return Template{}, err
	}
	unoffered, err := in.checkOffer(tx)
	if err != nil {
		return Template{}, err
	}
	in.Warnings, in.Permits = nil, nil
	saved, err := put(cl, tx, Templates, "name = ?", in.Name, "template", &in)
	saved.Warnings = append(issue.DoubtsOfNamed(sample, 0, namedIn(in.Items)), unoffered...)
	saved.AddPermits()
	return saved, err
}

// sampleQuota stands for a quota that the order gives.
const sampleQuota = "100"

// sample is a license as the template sells it. Its error is a fault that no order could mend.
func (t *Template) sample() (*license.File, error) {
	items := merged(t.Items, nil, nil)
	for i, item := range items {
		for _, name := range []string{"Start", "Expiry"} {
			if item[name] != "" {
				return nil, web.Invalid(name, "item %s: %s follows from the order; say how long the template lasts "+
					"instead, or give it the model perpetual", item["ItemId"], name)
			}
		}
		items[i] = signer.Terms{"Quota": sampleQuota, "Start": "2026-01-01", "Expiry": "2026-01-02"}
		if t.UpdatesMonths > 0 {
			items[i]["UpdatesUntil"] = "2026-01-01"
		}
		maps.Copy(items[i], item)
	}
	items, err := t.withDefaults(items, "")
	if err != nil {
		return nil, err
	}
	sample := &license.File{}
	if t.Trial {
		sample.Trial = license.TrialFirst
	}
	if sample.Items, err = parseItems(items); err != nil {
		return nil, err
	}
	return sample, checkDevices(t.Devices, sample.Items)
}

func parseItems(items []signer.Terms) (parsed []license.Item, err error) {
	for _, item := range items {
		it, err := license.ParseItem(item.Fields())
		if err != nil {
			return nil, err
		}
		parsed = append(parsed, it)
	}
	return parsed, nil
}

// AddPermits completes a stored template for an answer.
func (t *Template) AddPermits() {
	sample, err := t.sample()
	if err != nil {
		return // a sale reports the fault
	}
	t.Permits = permitsOf(sample.Items)
	for _, item := range t.Items {
		if id := item["ItemId"]; item["Quota"] == "" {
			t.Permits[id] = strings.Replace(t.Permits[id], ";", ", if "+sampleQuota+" are ordered;", 1)
		}
	}
}

func namedIn(items []signer.Terms) func(item int, field string) bool {
	return func(item int, field string) bool { return items[item][field] != "" }
}

func checkAllowance(servers, moves int) error {
	if servers < 1 || servers > license.ServersMax {
		return web.Invalid("serversMax", "serversMax %d: a license is for 1 to %d servers", servers, license.ServersMax)
	}
	if moves < 0 || moves > movesMax {
		return web.Invalid("movesMax", "movesMax %d: expected 0 to %d", moves, movesMax)
	}
	return nil
}

// fillDefaults completes a template that is about to be stored. It inherits the defaults of the template that it
// replaces, so a script that stores it at each deployment never changes what it sells.
func (t *Template) fillDefaults(tx *store.Tx) error {
	if err := t.Defaults.Check(); err != nil {
		return web.Invalid("defaults", "%v", err)
	}
	if t.Defaults != nil {
		return nil
	}
	former, found, err := Templates.One(tx, "name = ?", t.Name)
	if err != nil {
		return err
	}
	if found {
		t.Defaults = former.V.Defaults
		return nil
	}
	t.Defaults = issue.Usual()
	return nil
}

// withDefaults returns the items of an order with the template's defaults, for the version of the customer's server.
func (t *Template) withDefaults(items []signer.Terms, server string) ([]signer.Terms, error) {
	sold, err := signer.WithDefaults(items, t.Defaults.For(t.Trial, server), nil)
	for _, item := range sold {
		if t.Trial && item["Grace"] == "" && slices.Contains(t.Defaults, issue.TrialWithoutGrace) {
			item["Grace"] = "0s"
		}
	}
	return sold, err
}

// Product is what the vendor licenses. An empty list allows anything.
type Product struct {
	// The product code that applications pass; a request takes it from the path.
	Code     string   `json:"code" api:"optional"`
	Name     string   `json:"name" api:"optional"` // what people call the product; default: its code
	Versions []string `json:"versions,omitempty"`  // the major versions that items may name; empty: any
	Editions []string `json:"editions,omitempty"`  // the editions that items may name; empty: any
	Modules  []string `json:"modules,omitempty"`   // the modules that items may name; empty: any
}

// Products are all products.
var Products = store.Kind[Product]{Table: "products"}

// ProductCode is what license items may name as their product.
var ProductCode = regexp.MustCompile(`^[A-Za-z0-9._-]{1,64}$`)

// PutProduct checks and stores a product.
func (cl Clerk) PutProduct(tx *store.Tx, in Product) (Product, error) {
	if !ProductCode.MatchString(in.Code) {
		return Product{}, web.Invalid("code", "product code %q: expected 1 to 64 of A-Z a-z 0-9 . _ -; applications pass it to their license server", in.Code)
	}
	if in.Name = strings.TrimSpace(in.Name); in.Name == "" {
		in.Name = in.Code
	}
	return put(cl, tx, Products, "code = ?", in.Code, "product", &in)
}

// checkProducts refuses terms that name what a product does not have: a typing fault there
// would be found by the customer's applications.
func checkProducts(tx *store.Tx, items []signer.Terms) error {
	for _, item := range items {
		row, found, err := Products.One(tx, "code = ?", item["Product"])
		if err != nil {
			return err
		}
		if !found {
			return web.Invalid("Product", "item %s: there is no product %q; see the list of products", item["ItemId"], item["Product"])
		}
		for _, c := range []struct {
			field, word string
			known       []string
		}{
			{"Versions", "version", row.V.Versions}, {"Edition", "edition", row.V.Editions},
			{"Modules", "module", row.V.Modules}, {"Tokens", "module", row.V.Modules},
		} {
			for _, value := range strings.Split(item[c.field], ",") {
				value, _, _ = strings.Cut(value, "=") // the cost in Tokens
				value = pasted.Entry(value)
				if c.word == "module" && (value == license.NoModule || item[c.field] == issue.AllModules) {
					continue
				}
				same := func(known string) bool { return pasted.Entry(known) == value }
				if value != "" && len(c.known) > 0 && !slices.ContainsFunc(c.known, same) {
					return web.Invalid(c.field, "item %s: the product %s has no %s %q; it has %s", item["ItemId"], row.V.Code, c.word, value, strings.Join(c.known, ", "))
				}
			}
		}
	}
	return nil
}
