package issue

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"muster/internal/calendar"
	"muster/internal/words"
	"muster/license"
)

// Model is a kind of license as vendors sell it. It is a name for a charge way and some terms: license files
// have these terms, and do not name the model. The zero value is no model, and changes nothing.
type Model struct {
	Name  string
	Sells string // what the customer gets, for people
	// ChargeWay is that of items that name none.
	ChargeWay license.ChargeWay

	ways     []license.ChargeWay // that fit the name; nil: any
	fixed    []license.Field     // without these, the name would be wrong
	defaults []license.Field     // some repeat [Usual], for templates that store older Defaults
}

// Names of the models that say how long a license lasts.
const (
	Perpetual    = "perpetual"
	Subscription = "subscription"
	TrialModel   = "trial"
)

// Models are all models. docs/sell/license-models.md has a table of them.
var Models = []Model{
	{Name: Perpetual, Sells: "a number of devices, without an end", ChargeWay: license.DeviceYearly},
	{Name: Subscription, Sells: "a number of devices, until a day", ChargeWay: license.DeviceMonthly},
	{
		Name: "floating", Sells: "a number of devices at the same time", ChargeWay: license.ConcurrentDevice,
		ways:     []license.ChargeWay{license.ConcurrentDevice, license.ConcurrentInstance, license.Server},
		defaults: []license.Field{{Name: overuseBudget, Value: "0"}},
	},
	{
		Name: "node-locked", Sells: "seats that stay on their machines", ChargeWay: license.DeviceYearly,
		ways: []license.ChargeWay{
			license.DeviceYearly, license.DeviceQuarterly, license.DeviceMonthly, license.DeviceDaily,
		},
		fixed:    []license.Field{{Name: "Machine", Value: "bound"}},
		defaults: []license.Field{{Name: "Tolerance", Value: "0"}},
	},
	{
		Name: "named-user", Sells: "a number of people, each on a few machines", ChargeWay: license.DeviceMonthly,
		ways: []license.ChargeWay{
			license.DeviceYearly, license.DeviceQuarterly, license.DeviceMonthly, license.DeviceDaily,
		},
		defaults: []license.Field{
			{Name: "MachinesPerUser", Value: "3"}, {Name: "Machine", Value: "bound"}, {Name: "Tolerance", Value: "0"},
		},
	},
	{
		Name: "pay-per-use", Sells: "a number of uses", ChargeWay: license.Scan,
		ways: []license.ChargeWay{license.Scan, license.Page},
	},
	{
		Name: TrialModel, Sells: fmt.Sprintf("%d days to try it", license.TrialDays), ChargeWay: license.DeviceMonthly,
		defaults: []license.Field{{Name: "Quota", Value: strconv.Itoa(license.TrialQuotaMax)},
			{Name: "Grace", Value: "0s"}},
	},
}

// overuseBudget is a term of the ways that count by slot alone.
const overuseBudget = "OveruseBudget"

// Never is the expiry of an item that has no end.
const Never = "never"

// ModelNames lists the models in words.
func ModelNames() string {
	var names []string
	for _, m := range Models {
		names = append(names, m.Name)
	}
	return words.Joined(names, "or")
}

// ParseModel finds a model by its name, in any case and also with blanks for hyphens. "" is no model.
func ParseModel(text string) (Model, error) {
	name := strings.Join(strings.Fields(strings.ToLower(text)), "-")
	if name == "" {
		return Model{}, nil
	}
	if i := slices.IndexFunc(Models, func(m Model) bool { return m.Name == name }); i >= 0 {
		return Models[i], nil
	}
	return Model{}, fault(0, "Model", "%q is not a license model; choose %s", text, ModelNames())
}

// Terms returns an item with the terms that the model adds, except for Start and Expiry. What the item names
// itself stays. A term that contradicts the model is a [*Fault].
func (m Model) Terms(item []license.Field) ([]license.Field, error) {
	if m.ways == nil || slices.Contains(m.ways, license.ConcurrentInstance) {
		item = withPoolChargeWay(item)
	}
	if m.Name == "" {
		return item, nil
	}
	item = withDefault(item, "ChargeWay", m.ChargeWay.String())
	given := fieldNamed(item, "ChargeWay")
	way, err := license.ParseChargeWay(given.Value) // license.Draft says what is wrong with an unknown one
	if err == nil && m.ways != nil && !slices.Contains(m.ways, way) {
		return nil, fault(given.Line, given.Name,
			"a %s license is charged by %s, not by %s; leave the charge way out, "+
				"or choose another model", m.Name, words.Joined(strings.Split(join(m.ways), ", "), "or"), way)
	}
	for _, f := range m.fixed {
		item = withDefault(item, f.Name, f.Value)
		if given := fieldNamed(item, f.Name); given.Value != f.Value {
			return nil,
				fault(given.Line, f.Name, "a %s license has %s: %s, not %s; change that, or choose another model",
					m.Name, f.Name, f.Value, given.Value)
		}
	}
	for _, f := range m.defaults {
		if applies(f, item, way) {
			item = withDefault(item, f.Name, f.Value)
		}
	}
	return item, nil
}

// withPoolChargeWay gives an item with Tokens its only possible charge way, unless it names one.
func withPoolChargeWay(item []license.Field) []license.Field {
	if !names(item, "Tokens") {
		return item
	}
	return withDefault(item, "ChargeWay", license.ConcurrentInstance.String())
}

// modelIn reads the field Model of a description or of one of its items, and returns the other fields. Without that
// field, the result is the given model.
func modelIn(fields []license.Field, otherwise Model) (Model, []license.Field, error) {
	given, others := fieldNamed(fields, "Model"), without(fields, "Model")
	switch {
	case len(others) == len(fields):
		return otherwise, fields, nil
	case len(others) < len(fields)-1 || given.Value == "":
		return otherwise, nil, fault(given.Line, "Model", "Model needs one line with one value; choose %s", ModelNames())
	}
	model, err := ParseModel(given.Value)
	if err != nil {
		return model, nil, fault(given.Line, "Model", "%v", err)
	}
	return model, others, nil
}

// applies says whether a model's default is valid for an item.
func applies(f license.Field, item []license.Field, way license.ChargeWay) bool {
	switch f.Name {
	case overuseBudget:
		return way.BySlot()
	case "Machine":
		return fieldNamed(item, "Deployment").Value != "browser"
	}
	return true
}

// Gives says whether a term is one that the model adds. An item that changes its model leaves these behind.
func (m Model) Gives(name, value string) bool {
	term := license.Field{Name: name, Value: value}
	return m.Name != "" && name == "ChargeWay" && value == m.ChargeWay.String() ||
		slices.Contains(m.fixed, term) || slices.Contains(m.defaults, term)
}

// dated returns an item with the Expiry that the model gives it. That of a trial needs a Start.
func (m Model) dated(item []license.Field) ([]license.Field, error) {
	switch m.Name {
	case Perpetual:
		item = withDefault(item, "Expiry", Never)
	case TrialModel:
		given := fieldNamed(item, "Start")
		start, err := license.ParseTime(SpelledTime(given.Value), false)
		if err != nil {
			return nil, fault(given.Line, given.Name, "%s: %v", given.Name, err)
		}
		item = withDefault(item, "Expiry", license.FormatTime(start+license.TrialDays*calendar.DaySeconds))
	}
	expiry := fieldNamed(item, "Expiry")
	switch endless := SpelledTime(expiry.Value) == SpelledTime(Never); {
	case m.Name == Perpetual && !endless:
		return nil, fault(expiry.Line, "Expiry",
			"a perpetual license has no expiry; leave it out, or choose subscription")
	case m.Name == Subscription && endless:
		return nil, fault(expiry.Line, "Expiry", "a subscription ends; give its last day, or choose perpetual")
	}
	return item, nil
}

// fieldNamed is the zero field if there is none.
func fieldNamed(fields []license.Field, name string) license.Field {
	if i := slices.IndexFunc(fields, func(f license.Field) bool { return f.Name == name }); i >= 0 {
		return fields[i]
	}
	return license.Field{}
}
