package portal

import (
	"strconv"

	"muster/activation/api"
	"muster/activation/outlook"
	"muster/internal/web/pages"
)

var usageRoutes = map[string]handler{"GET /usage": showUsage}

// usagePage is how licenses fit what is used, of one fit or of all.
type usagePage struct {
	api.UsageList
	Products map[string]string // names by code
	Tabs     []fitTab
	All      int
	More     int // rows that are not shown
}

type fitTab struct {
	Title, Query string
	Count        int
	Here         bool
}

func showUsage(x *pageRequest) error {
	chosen, data := outlook.Fit(x.R.URL.Query().Get("fit")), usagePage{}
	if err := x.api.Get("usage"+pages.Query("fit", string(chosen)), &data.UsageList); err != nil {
		return err
	}
	var err error
	if data.Products, err = x.productNames(); err != nil {
		return err
	}
	titles := map[outlook.Fit]string{outlook.Full: "Quota reached", outlook.Outgrows: "Outgrows it", outlook.Unused: "Hardly used", outlook.Fits: "Fits", outlook.Unknown: "Not known yet"}
	for _, c := range data.Counts {
		data.All += c.Count
		if c.Count > 0 || c.Fit == chosen {
			data.Tabs = append(data.Tabs, fitTab{titles[c.Fit], pages.Query("fit", string(c.Fit)), c.Count, c.Fit == chosen})
		}
	}
	data.Tabs = append([]fitTab{{"All", "", data.All, chosen == ""}}, data.Tabs...)
	for _, t := range data.Tabs {
		if t.Here {
			data.More = t.Count - len(data.Usage)
		}
	}
	return x.Show("usage", "Usage", &data)
}

// fitBadge is a fit in words.
func fitBadge(f outlook.Fit) badge {
	return map[outlook.Fit]badge{
		outlook.Full: {"bad", "quota reached"}, outlook.Outgrows: {"near", "outgrows it"}, outlook.Unused: {"idle", "hardly used"},
		outlook.Fits: {"good", "fits"}, outlook.Unknown: {"idle", "not known yet"},
	}[f]
}

// renewalDraft leads to the form that renews the license of a row, with what its items will need filled in.
func renewalDraft(u *api.Usage) string {
	fields := []string{"lastDay", u.RenewedUntil}
	if u.Sole {
		fields = append(fields, "quota", strconv.FormatUint(u.Renewal, 10))
	} else {
		for item, n := range u.Renewals {
			fields = append(fields, "quota-"+item, strconv.FormatUint(n, 10))
		}
	}
	return pages.At("entitlements", u.License) + pages.Query(fields...) + "#change-title"
}
