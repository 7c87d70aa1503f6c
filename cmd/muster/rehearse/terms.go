package rehearse

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"strconv"
	"strings"
	"time"

	"muster/license"
	"muster/license/issue"
)

// terms are fields of a license item, by their names.
type terms map[string]string

const (
	licenseID = "1001"
	itemID    = "rehearsal"
	graceDays = 7
	// grantMin leaves a grant a whole second: its times are whole seconds.
	grantMin = 2 * time.Second
)

// goodTerms are those of the license while all is well.
type goodTerms struct {
	fields       terms
	way          license.ChargeWay
	grantSeconds int64
}

// terms checks the flags, and makes the license's terms from them.
func (o *options) terms() (t goodTerms, err error) {
	if o.grant < grantMin || o.grant > time.Hour {
		return t, errors.New("--grant is from 2s to 1h")
	}
	model, err := issue.ParseModel(o.model)
	if err != nil {
		return t, err
	}
	t.way, t.grantSeconds = cmp.Or(model.ChargeWay, license.Scan), int64(o.grant/time.Second)
	if o.chargeWay != "" {
		if t.way, err = license.ParseChargeWay(o.chargeWay); err != nil {
			return t, err
		}
	}
	if t.way == license.Domain || t.way == license.ConcurrentInstance {
		return t, fmt.Errorf("a rehearsal can't fill a license of the charge way %s; choose another one", t.way)
	}
	t.fields = o.ownTerms(t.way, t.grantSeconds)
	all, err := model.Terms(t.with(nil))
	if err != nil {
		return t, err
	}
	for _, f := range all {
		t.fields[f.Name] = f.Value
	}
	if model.Name == issue.Perpetual {
		t.fields["Expiry"] = issue.SpelledTime(issue.Never)
	}
	_, err = t.draft("1", nil)
	return t, err
}

// ownTerms are those that the steps need, whatever the model says.
func (o *options) ownTerms(way license.ChargeWay, grantSeconds int64) terms {
	t := terms{
		"ItemId": itemID, "Product": o.product, "ChargeWay": way.String(), "Quota": "10", "Tolerance": "0",
		"Start": inDays(-30), "Expiry": inDays(365), "Grace": fmt.Sprint(graceDays, "d"),
	}
	if len(o.modules) > 0 {
		t["Modules"] = strings.Join(o.modules, ", ")
	}
	switch {
	case way.Metered():
		t["Quota"], t["OfflineFor"] = "10000", license.FormatDuration(grantSeconds)
	case way.Period() > 0:
		t["FreeCap"], t["OfflineFor"] = "1000000", license.FormatDuration(grantSeconds)
	case way.BySlot():
		t["OveruseBudget"] = "0"
	case way == license.Server:
		t["FreeCap"], t["Borrow"] = "1000000", "1d" // servers have FreeCap only with Borrow
	}
	if o.quota > 0 {
		t["Quota"] = strconv.FormatUint(o.quota, 10)
	}
	return t
}

// with returns the item's fields after a step has changed some.
func (t goodTerms) with(changes terms) (fields []license.Field) {
	all := maps.Clone(t.fields)
	maps.Copy(all, changes)
	for name, value := range all {
		fields = append(fields, license.Field{Name: name, Value: value})
	}
	return fields
}

func (t goodTerms) draft(organization string, changes terms) (*license.File, error) {
	header := []license.Field{
		{Name: "LicenseId", Value: licenseID}, {Name: "Alias", Value: "Rehearsal"},
		{Name: "OrganizationID", Value: organization}, {Name: "Bindings", Value: "key"},
	}
	return license.Draft(header, [][]license.Field{t.with(changes)}, time.Now().Unix())
}

func (t goodTerms) String() string {
	return fmt.Sprintf("product %s, charged by %s, quota %s; grants last %s",
		t.fields["Product"], t.way, t.fields["Quota"], license.FormatDuration(t.grantSeconds))
}

// inDays is a day in UTC, counted from today.
func inDays(n int) string { return time.Now().UTC().AddDate(0, 0, n).Format(time.DateOnly) }
