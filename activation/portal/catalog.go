package portal

import (
	"cmp"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"muster/activation/api"
	"muster/activation/signer"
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
			return isGone("article", name)
		case name == "":
			if name, err = x.newName("article", "name", func(name string) bool { return data.template(name) >= 0 }); err != nil {
				return err
			}
		}
		if err := x.fillTemplate(&in); err != nil {
			return err
		}
		var saved api.Template
		if err := x.api.Change(http.MethodPut, pages.At("templates", name), in, &saved); err != nil {
			return err
		}
		for i, warning := range saved.Warnings {
			saved.Warnings[i] = pages.Sentence(warning)
		}
		return x.Done("catalog", "The template is saved.", saved.Warnings...)
	})
}

// fillTemplate takes over the fields that the form has.
func (x *pageRequest) fillTemplate(t *api.Template) (err error) {
	form := x.R.PostForm
	if form.Has("description") {
		t.Description = form.Get("description")
	}
	if form.Has("for") {
		t.Devices, t.Hosted = deliveryIn(form)
	}
	if form.Has("recurring") {
		t.Recurring = slices.Contains(form["recurring"], "yes")
	}
	if form.Has("trial") {
		t.Trial = slices.Contains(form["trial"], "yes")
	}
	for name, to := range map[string]*int{
		"serversMax": &t.ServersMax, "movesMax": &t.MovesMax, "updatesMonths": &t.UpdatesMonths, "dailyTrials": &t.DailyTrials,
	} {
		if form.Has(name) {
			if *to, err = x.Whole(name); err != nil {
				return err
			}
		}
	}
	if t.Name == "" && form.Has("movesMax") && strings.TrimSpace(form.Get("movesMax")) == "" && !t.Hosted {
		t.MovesMax = exampleTemplate.MovesMax // a hosted one gets none: no refund could stop it on a server without internet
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
	switch t.Model {
	case issue.Perpetual: // the form says that it ignores the length then
		t.Months, t.Days = 0, 0
	case issue.TrialModel: // it lasts days, 30 unless the form gives fewer
		t.Months = 0
	}
	if form.Has("product") {
		err = fillItems(t, form)
	}
	return err
}

// modelOf is the model of a stored template, which the API has checked.
func modelOf(t api.Template) issue.Model {
	model, _ := issue.ParseModel(t.Model)
	return model
}

// numberOrNone is the text of a field that is empty for 0.
func numberOrNone(n int) string {
	if n == 0 {
		return ""
	}
	return strconv.Itoa(n)
}

// lasting is the length in a form, in months or else in days.
func (x *pageRequest) lasting() (months, days int, err error) {
	n, err := x.Whole("lasts")
	if x.R.PostForm.Get("unit") == "days" {
		return 0, n, err
	}
	return n, 0, err
}
