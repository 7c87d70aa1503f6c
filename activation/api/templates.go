package api

import (
	"cmp"
	"strings"

	"muster/activation/access"
	"muster/activation/signer"
	"muster/activation/store"
	"muster/license"
	"muster/license/issue"
)

// Template is what a new entitlement begins as: an article of the vendor's price list.
type Template struct {
	Name        string `json:"name"`
	Description string `json:"description,omitempty"`
	// Items have the terms of the license text, but for Start and Expiry, which follow from
	// the order. What is left out there, such as Quota, the order has to give.
	Items []signer.Terms `json:"items"`
	// How long it lasts, and for how long there is support, in months or days. Neither: the order
	// says, and there is no support.
	Months        int `json:"months,omitempty"`
	Days          int `json:"days"`
	SupportMonths int `json:"supportMonths,omitempty"`
	SupportDays   int `json:"supportDays,omitempty"`

	ServersMax int  `json:"serversMax"`      // 1 to 5
	MovesMax   int  `json:"movesMax"`        // to other servers
	Trial      bool `json:"trial,omitempty"` // at most 30 days [FILE-4]
}

// TemplateList is the answer to GET templates.
type TemplateList struct {
	Templates []Template `json:"templates"`
}

var templates = store.Kind[Template]{Table: "templates"}

func (s *Server) templateRoutes() []route {
	return []route{
		{Method: "GET", Path: "/api/v1/templates", Needs: access.Auditor, Handler: view(listTemplates),
			Summary: "List the templates"},
		{Method: "PUT", Path: "/api/v1/templates/{name}", Needs: access.Issuer, Handler: change(setTemplate),
			Summary: "Make or change a template"},
		{Method: "DELETE", Path: "/api/v1/templates/{name}", Needs: access.Issuer, Handler: changeOnly(removeTemplate),
			Summary: "Remove a template; what was made of it goes on"},
	}
}

func listTemplates(_ *apiRequest, tx *store.Tx) (answer TemplateList, err error) {
	answer = TemplateList{Templates: []Template{}}
	rows, err := templates.All(tx, "true ORDER BY name")
	for _, row := range rows {
		answer.Templates = append(answer.Templates, row.V)
	}
	return answer, err
}

const movesMax = 1000

func setTemplate(x *apiRequest, tx *store.Tx, in Template) (Template, error) {
	in.Name = x.r.PathValue("name")
	if !productCode.MatchString(in.Name) {
		return Template{}, invalid("name", "template name %q: expected 1 to 64 of A-Z a-z 0-9 . _ -; orders name it", in.Name)
	}
	in.ServersMax = cmp.Or(in.ServersMax, 1)
	if err := checkAllowance(in.ServersMax, in.MovesMax); err != nil {
		return Template{}, err
	}
	if err := checkLasting(in.Months, in.Days); err != nil {
		return Template{}, err
	}
	if err := checkLasting(in.SupportMonths, in.SupportDays); err != nil {
		return Template{}, err
	}
	if in.Trial && (in.Months > 0 || in.Days > license.TrialDays) {
		return Template{}, invalid("days", "a trial lasts at most %d days", license.TrialDays)
	}
	if len(in.Items) == 0 {
		return Template{}, invalid("items", "a template has at least one item, such as {\"ItemId\": \"readers\", \"Product\": \"DBR\", \"ChargeWay\": \"device-yearly\"}")
	}
	for _, item := range in.Items {
		if err := checkTemplateItem(item); err != nil {
			return Template{}, err
		}
	}
	if err := checkProducts(tx, in.Items); err != nil {
		return Template{}, err
	}
	return put(x, tx, templates, "name = ?", in.Name, "template", &in)
}

func removeTemplate(x *apiRequest, tx *store.Tx) error {
	return remove(x, tx, templates, "name = ?", x.r.PathValue("name"), "template")
}

func checkAllowance(servers, moves int) error {
	if servers < 1 || servers > license.ServersMax {
		return invalid("serversMax", "serversMax %d: a license is for 1 to %d servers", servers, license.ServersMax)
	}
	if moves < 0 || moves > movesMax {
		return invalid("movesMax", "movesMax %d: expected 0 to %d", moves, movesMax)
	}
	return nil
}

// checkTemplateItem finds what no order could mend: it fills in what orders may give.
func checkTemplateItem(item signer.Terms) error {
	whole := signer.Terms{"Quota": "1", "Start": "2026-01-01", "Expiry": "2026-01-02"}
	for name, value := range item {
		if name == "Start" || name == "Expiry" {
			return invalid(name, "item %s: %s follows from the order; give the template a number of days", item["ItemId"], name)
		}
		if strings.TrimSpace(value) != "" {
			whole[name] = value
		}
	}
	_, err := license.ParseItem(issue.Spelled(whole.Fields()))
	return err
}
