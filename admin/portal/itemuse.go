package portal

import (
	"muster/admin"
	"muster/internal/web/pages"
)

// itemUse is an item's row among the statistics: what is used now, and what was in the last months. A click opens
// its chart.
type itemUse struct {
	itemRow
	Month, Last admin.ItemReport // this month so far, and the one before
	Chart       string           // its address
}

// itemUses are the rows of the items that were in force this month or the last.
func itemUses(x *pageRequest, rows []itemRow) (list []itemUse, err error) {
	var month, last admin.Report
	if err := x.api.Get("report"+pages.Query("period", x.Now().UTC().Format("2006-01")), &month); err != nil {
		return nil, err
	}
	if err := x.api.Get("report", &last); err != nil {
		return nil, err
	}
	byName := func(r *admin.Report) map[string]admin.ItemReport {
		items := make(map[string]admin.ItemReport, len(r.Items))
		for _, i := range r.Items {
			items[i.Item] = i
		}
		return items
	}
	now, before := byName(&month), byName(&last)
	for _, row := range rows {
		this, known := now[row.Name]
		if !known || row.ChargeWay == "domain" { // nothing counts its use
			continue
		}
		measure := "concurrency"
		if metered(row.ChargeWay) {
			measure = "uses"
		}
		list = append(list, itemUse{row, this, before[row.Name], "statistics" + pages.Query("measure", measure, "item", row.Name, "days", "90")})
	}
	return list, nil
}
