package api

import (
	"cmp"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"muster/activation/access"
	"muster/activation/outbox"
	"muster/activation/sale"
	"muster/activation/signer"
	"muster/activation/store"
	"muster/internal/itemwords"
	"muster/internal/web"
	"muster/internal/web/rest"
	"muster/internal/words"
	"muster/license"
	"muster/license/issue"
)

// An entitlement is either for servers, also hosts, or for single devices [ALONE-2]. A server that has the quota can't learn of
// device licenses, so both together would hand the quota out twice.

// deviceLicense is a device license as it is stored.
type deviceLicense struct {
	issue.Registered
	License string `json:"license"`
	By      string `json:"by"`
	Reason  string `json:"reason,omitempty"`
}

var deviceLicenses = store.Kind[deviceLicense]{Table: "device_licenses"}

// NewDeviceLicense asks for a device license. A machine that has one gets it again, or a new one for other terms or
// another last day.
type NewDeviceLicense struct {
	Code string `json:"code"`           // the device code that the application shows
	Item string `json:"item,omitempty"` // the ItemId; default: the only item
	Uses uint32 `json:"uses,omitempty"` // how many scans or pages the device gets; for items that count them
	// The last valid day, as YYYY-MM-DD; default: the end of the item's grace or period.
	LastDay string `json:"lastDay,omitempty"`
	Label   string `json:"label,omitempty"` // what people call the machine
	// For a move: the serial number of the device license whose seat this machine takes over.
	Replaces uint32 `json:"replaces,omitempty"`
	Reason   string `json:"reason,omitempty"` // why the seat moves; required with replaces
	// Issue a new license for a machine that has its seat, such as after its clock was ahead.
	Reissue bool `json:"reissue,omitempty"`
}

// DeviceLicense licenses one machine that has no server. It can't be revoked [ALONE-4].
type DeviceLicense struct {
	Serial   uint32       `json:"serial"`             // the number of the device license within its license
	Item     string       `json:"item"`               // the ItemId, which is unique within the license
	Device   license.UUID `json:"device"`             // the client UUID of the device
	Label    string       `json:"label,omitempty"`    // what people call the machine
	Uses     uint32       `json:"uses,omitempty"`     // how many scans or pages it permits
	Issued   time.Time    `json:"issued"`             // when it was signed
	LastDay  string       `json:"lastDay"`            // the last valid day, as YYYY-MM-DD
	Holds    bool         `json:"holds"`              // it holds a seat, and is the newest license of its machine
	Replaces uint32       `json:"replaces,omitempty"` // the serial number of the device license whose seat it took over
	Reason   string       `json:"reason,omitempty"`   // why the seat moved
	// The device license, which the application takes in place of a license key; missing in lists.
	Text  string `json:"text,omitempty"`
	Lasts string `json:"lasts,omitempty"` // its end in words, such as "until 25 Dec 2027"
	// The time after that end in words, such as "keeps working until 1 Jan 2028".
	Grace string `json:"grace,omitempty"`
	// The request got an existing device license, and took no more quota.
	IssuedBefore bool `json:"issuedBefore,omitempty"`
	// CountsFrom is the start of the period that has its uses, if it was issued ahead.
	CountsFrom time.Time `json:"countsFrom,omitzero"`
}

// DeviceLicenseList is the answer to GET device-licenses.
type DeviceLicenseList struct {
	Items    []DeviceItem    `json:"items"`    // the items that can have device licenses
	Licenses []DeviceLicense `json:"licenses"` // one page of device licenses, newest first
	// Send it as the parameter "before" for the next page; missing on the last page.
	Next uint32 `json:"next,omitempty"`
}

// DeviceItem is an item that can have device licenses.
type DeviceItem struct {
	ItemSummary
	Metered bool   `json:"metered"`         // the item counts uses, not seats
	Left    uint64 `json:"left"`            // how many seats or uses can still be issued
	Holds   bool   `json:"holds,omitempty"` // the device that the parameter "code" names has a seat
	// The last day of that device's license, as YYYY-MM-DD, if it has the current terms and could last longer.
	EarlyLastDay string `json:"earlyLastDay,omitempty"`
	// The day on which the quota starts again, as YYYY-MM-DD. A device license with a last day from then on takes from
	// leftNext.
	NextPeriod string `json:"nextPeriod,omitempty"`
	LeftNext   uint64 `json:"leftNext,omitempty"` // how many uses can still be issued for the next period
}

// finder finds the entitlement of a request: any one for the staff, an open one for a customer.
type finder func(*apiRequest, *store.Tx) (store.Row[sale.Record], error)

func namedEntitlement(x *apiRequest, tx *store.Tx) (store.Row[sale.Record], error) {
	return sale.RecordOf(tx, x.r.PathValue("license"))
}

func (s *Server) deviceLicenseRoutes() []route {
	return deviceLicenseRoutes("entitlements", namedEntitlement, access.Auditor, access.Support, access.Issuer)
}

func deviceLicenseRoutes(resource string, find finder, lists, reads, issues access.Role) []route {
	path := "/api/v1/" + resource + "/{license}/device-licenses"
	return []route{
		{Method: "GET", Path: path, Needs: lists, Handler: view(find.list), Query: deviceLicensesQuery,
			Summary: "List the device licenses, and the remaining quota"},
		{Method: "POST", Path: path, Needs: issues, Handler: changeReading(find.issue),
			Summary: "License a machine that has no server; it can't be taken back"},
		{Method: "GET", Path: path + "/{serial}", Needs: reads, Handler: view(find.show),
			Summary: "Show a device license with its text"},
	}
}

// register is all device licenses of an entitlement, by their serial numbers.
type register struct {
	issue.Register
	rows []store.Row[deviceLicense]
}

func registerOf(tx *store.Tx, license string) (r register, err error) {
	r.rows, err = deviceLicenses.All(tx, "license = ? ORDER BY serial", license)
	for _, row := range r.rows {
		r.Register = append(r.Register, row.V.Registered)
	}
	if damage := r.Check(); damage != nil {
		return r, fmt.Errorf("the device licenses of %s are damaged: %w", license, damage)
	}
	return r, err
}

func (l *deviceLicense) view(holders []issue.Registered) DeviceLicense {
	return DeviceLicense{
		Serial: l.Serial, Item: l.Item, Device: l.Code.Client, Label: l.Label, Uses: l.Uses, Issued: words.UnixTime(l.Issued),
		LastDay: license.LastDay(l.Until), Replaces: l.Replaces, Reason: l.Reason, CountsFrom: words.UnixTime(l.Ahead),
		Holds: l.Uses == 0 && slices.ContainsFunc(holders, func(h issue.Registered) bool { return h.Serial == l.Serial }),
	}
}

// shown is the view with the license's time in words. The days after its item's last day are a grace.
func (l *deviceLicense) shown(e *sale.Record, holders []issue.Registered) DeviceLicense {
	v, end := l.view(holders), l.Until
	if i := slices.IndexFunc(e.Items, func(item signer.Terms) bool { return item["ItemId"] == l.Item }); i >= 0 {
		end = min(end, sale.SpanOf(e.Items[i:i+1]).Expiry)
	}
	v.Lasts = itemwords.Lasts(end)
	if end < l.Until {
		v.Grace = itemwords.KeepsWorking(l.Until)
	}
	return v
}

// whole is a device license with its text.
func (r *register) whole(tx *store.Tx, e *sale.Record, serial uint32, now int64) (v DeviceLicense, err error) {
	row := &r.rows[serial-1]
	v = row.V.shown(e, r.Holders(row.V.Item, now))
	v.Text, err = deviceText(tx, row.ID)
	return v, err
}

func deviceText(tx *store.Tx, id int64) (string, error) {
	text, _, err := store.Value[string](tx, "SELECT text FROM device_license_texts WHERE id = ?", id)
	return text, err
}

func (find finder) register(x *apiRequest, tx *store.Tx) (row store.Row[sale.Record], r register, err error) {
	if row, err = find(x, tx); err == nil {
		r, err = registerOf(tx, row.V.License)
	}
	return row, r, err
}

func (find finder) list(x *apiRequest, tx *store.Tx) (DeviceLicenseList, error) {
	answer := DeviceLicenseList{Licenses: []DeviceLicense{}}
	row, r, err := find.register(x, tx)
	if err != nil {
		return answer, err
	}
	before, limit, err := web.PageOf(x.r, pageRows, pageRowsMax)
	if err != nil {
		return answer, err
	}
	if answer.Items, err = r.items(tx, &row.V, x.r.URL.Query().Get("code"), x.unix()); err != nil {
		return answer, err
	}
	var holders []issue.Registered
	for _, item := range row.V.Items {
		holders = append(holders, r.Holders(item["ItemId"], x.unix())...)
	}
	rows := r.rows[:min(uint64(len(r.rows)), before-1)] // 0 wraps: all
	for _, l := range slices.Backward(rows[len(rows)-min(len(rows), int(limit)):]) {
		answer.Licenses = append(answer.Licenses, l.V.shown(&row.V, holders))
	}
	if len(rows) > int(limit) {
		answer.Next = answer.Licenses[limit-1].Serial
	}
	return answer, nil
}

// items are those of an entitlement that machines can get. code may be empty.
func (r *register) items(tx *store.Tx, e *sale.Record, code string, now int64) (list []DeviceItem, err error) {
	var device license.DeviceCode
	if code != "" {
		if device, err = license.ParseDeviceCode(code); err != nil {
			return nil, web.Invalid("code", "%v", err)
		}
	}
	f, err := e.Draft(e.Created)
	if err != nil {
		return nil, err
	}
	list = []DeviceItem{}
	for _, it := range f.Items {
		if e.Devices && it.HasDeviceLicenses() && !it.Revoked && now < it.End() {
			item := r.item(f, it, device, now)
			if item.ItemSummary, err = sale.SummaryIn(tx, &it); err != nil {
				return nil, err
			}
			list = append(list, item)
		}
	}
	return list, nil
}

func (r *register) item(f *license.File, it license.Item, device license.DeviceCode, now int64) DeviceItem {
	item := DeviceItem{Metered: it.ChargeWay.Metered(), Left: r.Left(it, now)}
	item.Holds = !item.Metered && r.Holds(it.ID, device, now)
	if next := it.NextPeriod(now); next != 0 {
		item.NextPeriod, item.LeftNext = license.FirstDay(next), r.Left(it, next)
	}
	if end := r.EarlyEnd(f, it, device, now); end != 0 {
		item.EarlyLastDay = license.DayBefore(end)
	}
	return item
}

func (find finder) show(x *apiRequest, tx *store.Tx) (DeviceLicense, error) {
	row, r, err := find.register(x, tx)
	if err != nil {
		return DeviceLicense{}, err
	}
	serial, err := strconv.Atoi(x.r.PathValue("serial"))
	if err != nil || serial < 1 || serial > len(r.rows) {
		return DeviceLicense{}, web.NotFound("license %s has no device license %q", row.V.License, x.r.PathValue("serial"))
	}
	return r.whole(tx, &row.V, uint32(serial), x.unix())
}

func (find finder) issue(x *apiRequest, tx *store.Tx, read rest.Reader[NewDeviceLicense]) (DeviceLicense, error) {
	row, r, err := find.register(x, tx)
	if err != nil {
		return DeviceLicense{}, err
	}
	var in NewDeviceLicense
	if err := read(&in); err != nil {
		return DeviceLicense{}, err
	}
	next, known, err := r.plan(&row.V, &in, x.unix())
	if err == nil && !known {
		err = x.addDeviceLicense(tx, &row, &r, deviceLicense{next, row.V.License, x.who.Who(), in.Reason})
	}
	if err != nil {
		return DeviceLicense{}, err
	}
	issued, err := r.whole(tx, &row.V, next.Serial, x.unix())
	issued.IssuedBefore = known
	return issued, err
}

func (r *register) plan(e *sale.Record, in *NewDeviceLicense, now int64) (next issue.Registered, known bool, err error) {
	switch {
	case e.State != Active:
		return next, false, web.Conflict("license %s is %s, so it gets no device licenses; ask your vendor", e.License, e.State)
	case e.IsHosted():
		return next, false, web.Conflict("license %s is hosted, so it needs no device license; "+
			"paste its activation code into the application", e.License)
	case !e.Devices:
		return next, false, web.Conflict("license %s is for a license server, which issues its device licenses; "+
			"the vendor can change that while it is not activated", e.License)
	}
	order := issue.DeviceOrder{
		Device: issue.Device{Item: in.Item, Uses: in.Uses}, Label: strings.TrimSpace(in.Label),
		Replaces: in.Replaces, MovesLeft: e.MovesMax - e.Moves, Reissue: in.Reissue,
	}
	if order.Code, err = license.ParseDeviceCode(in.Code); err != nil {
		return next, false, web.Invalid("code", "%v", err)
	}
	if in.LastDay != "" {
		if order.Until, err = sale.ParseDay("lastDay", in.LastDay, true); err != nil {
			return next, false, err
		}
	}
	f, err := e.Draft(now)
	if err != nil {
		return next, false, err
	}
	next, known, err = r.Plan(f, order, now)
	in.Reason = strings.TrimSpace(in.Reason)
	if err == nil && !known && (next.Replaces != 0 && len(in.Reason) < 3 || len(in.Reason) > sale.NoteMax) {
		err = web.Invalid("reason", "say in a few words why the license moves, such as \"new hardware\"")
	}
	return next, known, err
}

// addDeviceLicense signs a device license that was planned, and enters it.
func (x *apiRequest) addDeviceLicense(tx *store.Tx, row *store.Row[sale.Record], r *register, l deviceLicense) error {
	e := &row.V
	if err := x.checkPace(tx, r); err != nil {
		return err
	}
	if e.Revision == 0 {
		e.Revision, e.Activated = e.NextRevision(), l.Issued
	}
	text, err := x.Signer.SignDevice(tx, &signer.Order{Entitlement: e.Entitlement, Revision: e.Revision, At: l.Issued, By: l.By}, l.Device())
	if err != nil {
		return err
	}
	id, err := deviceLicenses.Add(tx, &l)
	if err != nil {
		return err
	}
	if l.Replaces != 0 {
		e.Moves++
	}
	r.Register, r.rows = append(r.Register, l.Registered), append(r.rows, store.Row[deviceLicense]{ID: id, V: l})
	return cmp.Or(
		tx.Run("INSERT INTO device_license_texts (id, text) VALUES (?, ?)", id, text.String()),
		sale.Records.Put(tx, row),
		x.record(tx, "license.device", e.License, nil, l.view(nil)),
		x.office.Tell(tx, outbox.DeviceLicensed, e, "has a new device license"),
		x.office.TellIfStopped(tx, e.BuyerStock()),
	)
}

// checkDeviceLicenses is [CheckFiles] for device licenses: none is missing, and each is genuine and for its device.
func checkDeviceLicenses(tx *store.Tx, ring *license.KeyRing) error {
	_, found, err := store.Value[string](tx, "SELECT name FROM sqlite_schema WHERE name = ?", deviceLicenses.Table)
	if err != nil || !found { // a backup of an earlier format
		return err
	}
	serials := map[string]uint32{}
	for after := int64(0); ; {
		rows, err := deviceLicenses.All(tx, "id > ? ORDER BY id LIMIT ?", after, pageRowsMax)
		if err != nil || len(rows) == 0 {
			return err
		}
		for _, row := range rows {
			after = row.ID
			if serials[row.V.License]++; serials[row.V.License] != row.V.Serial {
				return fmt.Errorf("device license %d of license %s is missing", serials[row.V.License], row.V.License)
			}
			if err := checkDeviceText(tx, &row, ring); err != nil {
				return fmt.Errorf("device license %d of license %s: %w", row.V.Serial, row.V.License, err)
			}
		}
	}
}

func checkDeviceText(tx *store.Tx, row *store.Row[deviceLicense], ring *license.KeyRing) error {
	text, err := deviceText(tx, row.ID)
	if err != nil {
		return err
	}
	l, err := license.ParseDeviceLicense(text)
	if err != nil {
		return err
	}
	proof, err := license.ParseProof(l.Proof)
	if err != nil {
		return err
	}
	_, item, err := proof.Certificate.Verify(ring)
	if err == nil {
		wanted := license.Wanted{Product: item.Product, Edition: item.Edition, Deployment: item.Deployment}
		if len(item.Versions) > 0 {
			wanted.Version = uint32(item.Versions[0])
		}
		_, err = proof.Verify(l.Grant, row.V.Code.Client, &wanted, ring)
	}
	return err
}

// customerShare is the part of the signer's hourly signatures that one license can take: a fourth.
const customerShare = 4

// checkPace keeps one customer from stopping the signer for all [VEND-5].
func (x *apiRequest) checkPace(tx *store.Tx, r *register) error {
	if !x.isCustomer() {
		return nil
	}
	limit, err := signer.LimitOf(tx, signer.General, x.unix())
	most := int(max(1, limit.Hourly/customerShare))
	if err == nil && len(r.rows) >= most && r.rows[len(r.rows)-most].V.Issued > x.unix()-3600 {
		err = web.Refuse(http.StatusTooManyRequests, "too-many",
			"this license got %s within an hour, which is the limit; try again later, or ask your vendor",
			words.Plural(most, "device license", "device licenses"))
	}
	return err
}
