package portal

import (
	"cmp"
	"net/http"
	"slices"
	"strconv"
	"time"

	"muster/admin"
	"muster/internal/web/pages"
	"muster/internal/words"
)

// useTable is the card "Use by device" of a day or a report [STAT-6].
type useTable struct {
	*admin.UseByDevice
	Covers string // the period in words
	Orders []useOrder
	Export string // the address of all rows
}

// useOrder is a link that sorts the table.
type useOrder struct {
	Title, Link string
	Chosen      bool
}

var useOrders = []struct{ sort, title string }{
	{"uses", "Most uses"}, {"held", "Longest held"}, {"waited", "Longest waits"}, {"refusals", "Most refusals"},
	{"disputed", "Most disputed"},
}

// useTable reads the first rows for the page at a path. filter has the names and values of the API's parameters.
func (x *pageRequest) useTable(path, covers string, rows int, filter ...string) (t useTable, err error) {
	sort := cmp.Or(x.R.URL.Query().Get("sort"), "uses")
	query := "device-use" + pages.Query(append(filter, "sort", sort)...)
	t = useTable{UseByDevice: &admin.UseByDevice{}, Covers: covers, Export: "api/v1/" + query + "&format=spreadsheet"}
	for _, c := range useOrders {
		if c.sort == "disputed" && sort != c.sort {
			continue // disputes are rare, and an item that has some links here
		}
		link := x.R.URL.Query()
		link.Set("sort", c.sort)
		t.Orders = append(t.Orders, useOrder{c.title, path + "?" + link.Encode() + "#by-device", c.sort == sort})
	}
	return t, x.api.Get(query+"&limit="+strconv.Itoa(rows), t.UseByDevice)
}

// Other adds up the use that no device accounts for.
func (t useTable) Other() (sum admin.OtherUse) {
	for _, o := range t.Others {
		sum.Uses += o.Uses
		sum.Refusals += o.Refusals
	}
	return sum
}

// ownUse is the card "Use" of a device.
type ownUse struct {
	admin.UseByDevice
	Months, Days []admin.DeviceUse
	Export       string
}

// ownUse is empty for a device of which the server knows nothing.
func (x *pageRequest) ownUse(uuid string) (use ownUse, err error) {
	path := pages.At("devices", uuid, "use")
	err = x.api.Get(path, &use.UseByDevice)
	if p := pages.ProblemIn(err); p != nil && p.Status == http.StatusNotFound {
		return use, nil
	}
	for _, row := range use.Devices {
		if month, err := time.Parse("2006-01", row.Period); err == nil {
			row.Period = month.Format("January 2006")
			use.Months = append(use.Months, row)
		} else {
			row.Period = words.Date(row.Period)
			use.Days = append(use.Days, row)
		}
	}
	use.Export = "api/v1/" + path + "?format=spreadsheet"
	return use, err
}

// charged says whether the device has recent uses of an item that is charged by use.
func (u *ownUse) charged(items map[string]*itemRow) bool {
	return slices.ContainsFunc(u.Days, func(row admin.DeviceUse) bool {
		return row.Uses > 0 && items[row.Item] != nil && items[row.Item].Way().Metered()
	})
}

func switchDeviceUse(x *pageRequest) error {
	return x.submit("device-use", showReport, func() error {
		enabled := x.R.PostForm.Get("enabled") != "false"
		if err := x.api.Change(http.MethodPut, "server/device-use", admin.DeviceUseSetting{Enabled: enabled}, nil); err != nil {
			return err
		}
		notice := "Use by device is deleted, and no longer counted. Earlier backups still contain it."
		if enabled {
			notice = "Use is counted by device from now on."
		}
		return x.Done("report"+pages.Query("period", x.R.PostForm.Get("period")), notice)
	})
}
