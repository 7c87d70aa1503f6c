package portal

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"muster/activation/api"
	"muster/activation/signer"
	"muster/internal/input"
	"muster/internal/web/pages"
	"muster/license"
	"muster/license/issue"
)

var catalogRoutes = map[string]handler{
	"GET /catalog":           showCatalog,
	"POST /catalog/products": setProduct, "POST /catalog/products/{code}": setProduct, "POST /catalog/products/{code}/remove": removeOf("products", "code"),
	"POST /catalog/templates": setTemplate, "POST /catalog/templates/{name}": setTemplate, "POST /catalog/templates/{name}/remove": removeOf("templates", "name"),
}

type catalogPage struct {
	api.ProductList
	api.TemplateList
	// Product and Template are what the forms change; those without a code or name make new ones.
	Product  api.Product
	Template api.Template
}

func showCatalog(x *pageRequest) error {
	data, err := readCatalog(x)
	if err != nil {
		return err
	}
	if data.Template.Name == "" {
		data.Template = exampleTemplate
	}
	return x.Show("catalog", "Products", data)
}

// readCatalog reads both lists, and finds what the address names in them.
func readCatalog(x *pageRequest) (*catalogPage, error) {
	var data catalogPage
	if err := x.api.Get("products", &data.ProductList); err != nil {
		return nil, err
	}
	if err := x.api.Get("templates", &data.TemplateList); err != nil {
		return nil, err
	}
	query := x.R.URL.Query()
	if i := data.product(cmp.Or(x.R.PathValue("code"), query.Get("product"))); i >= 0 {
		data.Product = data.Products[i]
	}
	if i := data.template(cmp.Or(x.R.PathValue("name"), query.Get("template"))); i >= 0 {
		data.Template = data.Templates[i]
	}
	return &data, nil
}

func (c *catalogPage) product(code string) int {
	return slices.IndexFunc(c.Products, func(p api.Product) bool { return p.Code == code })
}

func (c *catalogPage) template(name string) int {
	return slices.IndexFunc(c.Templates, func(t api.Template) bool { return t.Name == name })
}

// newName is the code or name in a form for new ones. One that is known is refused: the form would replace what it does not
// show.
func (x *pageRequest) newName(word, field string, known func(name string) bool) (string, error) {
	name := strings.TrimSpace(x.R.PostForm.Get(field))
	switch {
	case name == "":
		return "", pages.Problem(http.StatusUnprocessableEntity, "invalid", field, fmt.Sprintf("Give the %s a %s.", word, field))
	case known(name):
		return "", pages.Problem(http.StatusConflict, "conflict", field, fmt.Sprintf("The %s %s is there already. Change it in the list.", word, name))
	}
	return name, nil
}

// isGone refuses a change of what was removed meanwhile.
func isGone(word, name string) error {
	return pages.Problem(http.StatusNotFound, "not-found", "", fmt.Sprintf("There is no %s %s any more.", word, name))
}

// listOf is a list as people type it, with commas.
func listOf(text string) (list []string) {
	for part := range strings.SplitSeq(text, ",") {
		if part = strings.TrimSpace(part); part != "" {
			list = append(list, part)
		}
	}
	return list
}

// setProduct changes the product in the path, or makes one. What the form does not have stays.
func setProduct(x *pageRequest) error {
	return x.submit("product", showCatalog, func() error {
		data, err := readCatalog(x)
		if err != nil {
			return err
		}
		form, in, code := x.R.PostForm, data.Product, x.R.PathValue("code")
		switch {
		case code != "" && in.Code == "":
			return isGone("product", code)
		case code == "":
			if code, err = x.newName("product", "code", func(code string) bool { return data.product(code) >= 0 }); err != nil {
				return err
			}
		}
		if form.Has("name") {
			in.Name = form.Get("name")
		}
		for name, to := range map[string]*[]string{"modules": &in.Modules, "versions": &in.Versions, "editions": &in.Editions} {
			if form.Has(name) {
				*to = listOf(form.Get(name))
			}
		}
		if err := x.api.Change(http.MethodPut, pages.At("products", code), in, nil); err != nil {
			return err
		}
		return x.Done("catalog", "The product is saved.")
	})
}

// removeOf removes something by its name in the path.
func removeOf(list, name string) handler {
	return func(x *pageRequest) error {
		if err := x.api.Change(http.MethodDelete, pages.At(list, x.R.PathValue(name)), nil, nil); err != nil {
			return err
		}
		return x.Done("catalog", x.R.PathValue(name)+" is removed.")
	}
}

// exampleTemplate fills the form for a new template.
var exampleTemplate = api.Template{
	Model: issue.Subscription, Months: 12, ServersMax: 1, MovesMax: 1,
	Items: []signer.Terms{{"ChargeWay": license.DeviceMonthly.String(), machineTerm: bound}},
}

// setTemplate changes the template in the path, or makes one. What the form does not have stays.
func setTemplate(x *pageRequest) error {
	return x.submit("template", showCatalog, func() error {
		data, err := readCatalog(x)
		if err != nil {
			return err
		}
		in, name := data.Template, x.R.PathValue("name")
		switch {
		case name != "" && in.Name == "":
			return isGone("template", name)
		case name == "":
			if name, err = x.newName("template", "name", func(name string) bool { return data.template(name) >= 0 }); err != nil {
				return err
			}
		}
		if err := x.fillTemplate(&in); err != nil {
			return err
		}
		if err := x.api.Change(http.MethodPut, pages.At("templates", name), in, nil); err != nil {
			return err
		}
		return x.Done("catalog", "The template is saved.")
	})
}

// fillTemplate takes over the fields that the form has.
func (x *pageRequest) fillTemplate(t *api.Template) (err error) {
	form := x.R.PostForm
	if form.Has("description") {
		t.Description = form.Get("description")
	}
	if form.Has("for") {
		t.Devices = form.Get("for") == "devices"
	}
	if form.Has("trial") {
		t.Trial = slices.Contains(form["trial"], "yes")
	}
	for name, to := range map[string]*int{"serversMax": &t.ServersMax, "movesMax": &t.MovesMax} {
		if form.Has(name) {
			if *to, err = x.Whole(name); err != nil {
				return err
			}
		}
	}
	if form.Has("supportMonths") {
		if t.SupportMonths, err = x.Whole("supportMonths"); err != nil {
			return err
		}
		if t.SupportMonths > 0 { // the form does not show days
			t.SupportDays = 0
		}
	}
	if form.Has("lasts") {
		if t.Months, t.Days, err = x.lasting(); err != nil {
			return err
		}
	}
	if form.Has("model") {
		t.Model = form.Get("model")
	}
	if t.Model == issue.Perpetual { // the form says that it ignores the length then
		t.Months, t.Days = 0, 0
	}
	if form.Has("items") {
		err = fillItems(t, form)
	}
	return err
}

// fillItems takes over the items of a form. A model that binds machines does so without the tick.
func fillItems(t *api.Template, form url.Values) (err error) {
	model, err := issue.ParseModel(t.Model)
	if err != nil {
		return pages.Problem(http.StatusUnprocessableEntity, "invalid", "model", err.Error())
	}
	if form.Has("chargeWay") && form.Get("chargeWay") == "" {
		if model.Name == "" {
			return pages.Problem(http.StatusUnprocessableEntity, "invalid", "model", "Choose a model or a charge way.")
		}
		form = maps.Clone(form)
		form.Set("chargeWay", model.ChargeWay.String())
	}
	before := t.Items
	if t.Items, err = itemsOfForm(form); !model.Gives(machineTerm, bound) {
		fillMachine(form, t.Items, before)
	}
	return err
}

// modelOf is the model of a stored template, which the API has checked.
func modelOf(t api.Template) issue.Model {
	model, _ := issue.ParseModel(t.Model)
	return model
}

// models are the choices in the form. A trial has a tick of its own, since it goes with any of them.
func models() []issue.Model {
	return slices.DeleteFunc(slices.Clone(issue.Models), func(m issue.Model) bool { return m.Name == issue.TrialModel })
}

// ownFields are the terms of a template's first item that have a field of their own, by its name.
var ownFields = map[string]string{"product": "Product", "chargeWay": "ChargeWay", "quota": "Quota"}

// itemsOfForm are the items as text. The first one, or the only one if there is no text, takes from the fields what it
// leaves out.
func itemsOfForm(form url.Values) ([]signer.Terms, error) {
	text := form.Get("items")
	if strings.TrimSpace(text) == "" && form.Has("chargeWay") {
		text = "- ItemId: " + form.Get("chargeWay")
	}
	items, err := itemsIn(text)
	if err != nil || len(items) == 0 {
		return items, err
	}
	for field, name := range ownFields {
		value := strings.TrimSpace(form.Get(field))
		if value == "" || items[0][name] != "" {
			continue
		}
		if name == "Quota" {
			n, err := input.Whole(value)
			if err != nil {
				return nil, pages.Problem(http.StatusUnprocessableEntity, "invalid", name, err.Error())
			}
			value = strconv.FormatUint(n, 10)
		}
		items[0][name] = value
	}
	return items, nil
}

// otherTerms are the items of a template as text, without what the fields and the model say of a sole one.
func otherTerms(t api.Template) string {
	items := t.Items
	if len(items) != 1 {
		return itemsText(items)
	}
	rest := maps.Clone(items[0])
	maps.DeleteFunc(rest, func(name, value string) bool {
		return name == machineTerm && bindsMachines(items[0]) || modelOf(t).Gives(name, value) ||
			slices.Contains(slices.Collect(maps.Values(ownFields)), name)
	})
	if len(rest) == 0 || len(rest) == 1 && rest["ItemId"] == items[0]["ChargeWay"] {
		return "" // as the form makes it
	}
	return itemsText([]signer.Terms{rest})
}

// chargeWay is a choice in the form.
type chargeWay struct{ Name, Counts string }

func chargeWays() (list []chargeWay) {
	for w := license.Scan; w <= license.ConcurrentInstance; w++ {
		list = append(list, chargeWay{w.String(), cmp.Or(units[w.String()][1], "any use under a domain")})
	}
	return list
}

// lasting is the length in a form, in months or else in days.
func (x *pageRequest) lasting() (months, days int, err error) {
	n, err := x.Whole("lasts")
	if x.R.PostForm.Get("unit") == "days" {
		return 0, n, err
	}
	return n, 0, err
}

// itemsIn reads items as people type them, see [itemsText].
func itemsIn(text string) (items []signer.Terms, err error) {
	d, err := issue.ParseDescription([]byte("Items:\n" + strings.ReplaceAll(text, "\r\n", "\n")))
	if err != nil {
		return nil, pages.Problem(http.StatusUnprocessableEntity, "invalid", "items", err.Error())
	}
	return signer.ItemsOf(d), nil
}

var (
	// firstTerms begin an item, in this order; the others follow by name.
	firstTerms = []string{"ItemId", "Description", "Product", "Versions", "Edition", "Modules", "ChargeWay", "Quota"}
	// bare are values that mean the same in YAML without quotes.
	bare = regexp.MustCompile(`^[A-Za-z0-9]([A-Za-z0-9 ,._/-]*[A-Za-z0-9])?$`)
)

// itemsText writes items in YAML.
func itemsText(items []signer.Terms) string {
	var out strings.Builder
	for _, item := range items {
		others := slices.DeleteFunc(slices.Sorted(maps.Keys(item)), func(name string) bool { return slices.Contains(firstTerms, name) })
		begin := "- "
		for _, name := range slices.Concat(firstTerms, others) {
			value, there := item[name]
			if !there {
				continue
			}
			if !bare.MatchString(value) || strings.EqualFold(value, "null") {
				quoted, _ := json.Marshal(value) // can't fail for a text
				value = string(quoted)
			}
			out.WriteString(begin + name + ": " + value + "\n")
			begin = "  "
		}
	}
	return strings.TrimSuffix(out.String(), "\n")
}
