package portal

import (
	"cmp"
	"net/http"

	"muster/admin"
	"muster/internal/web"
	"muster/internal/web/pages"
)

// seatsPage is who holds the seats of an item.
type seatsPage struct {
	Item string
	admin.SeatHolders
}

// Free says how many seats may be freed of so many.
func (p *seatsPage) Free(seats int) int { return int(min(uint64(seats), p.FreeLeft)) }

func showSeats(x *pageRequest) error {
	license, item := x.R.PathValue("licenseId"), x.R.PathValue("itemId")
	data := seatsPage{Item: license + "/" + item}
	if err := x.api.Get(pages.At("items", license, item, "seats")+pages.Query("limit", cmp.Or(x.R.URL.Query().Get("limit"), "20")), &data.SeatHolders); err != nil {
		return err
	}
	return x.Show("seats", "Seats of "+data.Item, &data)
}

// freeUnused frees the seats of an item that were not used for some days.
func freeUnused(x *pageRequest) error {
	return x.submit("free-seats", showSeats, func() error {
		days, err := x.Whole("days")
		if err != nil {
			return err
		}
		path := pages.At("items", x.R.PathValue("licenseId"), x.R.PathValue("itemId"))
		var freed admin.FreedSeats
		if err := x.api.Change(http.MethodPost, path+"/free-seats", admin.UnusedSeatsToFree{UnusedDays: days}, &freed); err != nil {
			return err
		}
		var more []string
		if freed.Left > 0 {
			more = append(more, web.Plural(freed.Left, "seat", "seats")+" more could be freed, but the license allows no more in 30 days.")
		}
		return x.Done(path, web.Plural(freed.Freed, "seat is", "seats are")+" free.", more...)
	})
}
