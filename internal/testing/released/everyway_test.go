package released

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"muster/client"
	"muster/internal/testing/testclock"
	"muster/license"
	"muster/protocol"
)

// useEverything uses every charge way, term and function. The ids of its licenses begin with id.
func (u *upgrade) useEverything(node int, id string) {
	u.t.Helper()
	u.keepWayBack()
	u.useFunctions(u.useEveryWay(node, id+"02", nil))
	u.useEveryWay(node, id+"03", furtherTerms)
	u.waitsAndBorrows(id + "1")
}

// useEveryWay imports a license with further terms, and uses each of its items with a new device.
func (u *upgrade) useEveryWay(node int, id string, terms []license.Field) usedLicense {
	u.t.Helper()
	l := u.imports(node, id, everyWay(terms))
	for way := license.Scan; way <= license.ConcurrentInstance; way++ {
		l.devices[way] = u.uses(l, way)
	}
	return l
}

// usedLicense is an imported license with a project of its own.
type usedLicense struct {
	id, project, key string
	devices          map[license.ChargeWay]license.UUID
}

// imports imports a license into a new project.
func (u *upgrade) imports(node int, id string, items [][]license.Field) usedLicense {
	u.t.Helper()
	text, err := u.Servers[0].License(id, 1, items)
	if err != nil {
		u.t.Fatal(err)
	}
	var answer []byte
	u.until("the import of license "+id, func() error {
		answer, err = u.call(node, "POST", "/api/v1/license-files?project=new&name="+id, string(text))
		if err != nil && strings.Contains(err.Error(), "can't be reached") { // on a busy machine
			return err
		}
		return nil
	})
	if err != nil {
		u.t.Fatalf("license %s: %v", id, err)
	}
	project := fieldOf(answer, "project")
	if answer, err = u.call(node, "GET", "/api/v1/projects/"+project+"/key", ""); err != nil {
		u.t.Fatal(err)
	}
	return usedLicense{id, project, fieldOf(answer, "licenseKey"), map[license.ChargeWay]license.UUID{}}
}

// furtherTerms are in a license of their own, which the functions don't change.
var furtherTerms = []license.Field{
	{Name: "Machine", Value: "bound"}, {Name: "Credit", Value: "5"}, {Name: "Values", Value: "MaxCores=16"},
	{Name: "UpdatesUntil", Value: testclock.FarDay}, {Name: "Borrow", Value: "14d"}, {Name: "Every", Value: "year"},
}

// commonTerms are in each license.
var commonTerms = []license.Field{
	{Name: "Description", Value: "every term"}, {Name: "Versions", Value: "3"}, {Name: "Edition", Value: "pro"}, {Name: "Deployment", Value: "server"},
	{Name: "Modules", Value: "core"}, {Name: "Grace", Value: "1d"}, {Name: "OfflineFor", Value: "2d"}, {Name: "Tolerance", Value: "3"},
	{Name: "FromFirstUse", Value: "true"}, {Name: "Networks", Value: "127.0.0.0/8"}, {Name: "Domains", Value: "example.com"},
	{Name: "ExtraSuffixes", Value: "force.com"}, {Name: "FreeCap", Value: "5"}, {Name: "OveruseBudget", Value: "100"},
	{Name: "SlotCeiling", Value: "500"}, {Name: "ActiveTime", Value: "20m"}, {Name: "Revoked", Value: "false"},
}

// everyWay has an item of every charge way, with all terms that it can have.
func everyWay(terms []license.Field) (items [][]license.Field) {
	for way := license.Scan; way <= license.ConcurrentInstance; way++ {
		item := itemOf(way, "3000")
		if way == license.Domain { // it can't do without
			item = append(item, license.Field{Name: "Domains", Value: "example.com"})
		}
		for _, term := range append(slices.Clip(commonTerms), terms...) {
			if way == license.DeviceQuarterly && (term.Name == "Networks" || term.Name == "Domains") {
				continue // they rule out device licenses
			}
			if with := append(slices.Clip(item), term); valid(with) {
				item = with
			}
		}
		items = append(items, item)
	}
	return items
}

func valid(item []license.Field) bool {
	_, err := license.ParseItem(item)
	return err == nil
}

func itemOf(way license.ChargeWay, quota string) []license.Field {
	return []license.Field{
		{Name: "ItemId", Value: way.String()}, {Name: "Product", Value: way.String()},
		{Name: "ChargeWay", Value: way.String()}, {Name: "Quota", Value: quota},
		{Name: "Start", Value: "2026-01-01"}, {Name: "Expiry", Value: testclock.FarDay},
	}
}

const machineMark = 0x0001_0002_0003_0004

func (u *upgrade) newDevice() license.UUID {
	u.devices++
	return license.UUID{0xfe, byte(u.devices >> 8), byte(u.devices)}
}

func checkInFor(way license.ChargeWay) *protocol.CheckIn {
	return &protocol.CheckIn{
		Product: []byte(way.String()), Version: 3, Edition: []byte("pro"), Modules: [][]byte{[]byte("core")},
		Deployment: []byte("server"), Validation: []byte("www.example.com"), Instances: 1, Machine: machineMark,
		Terms: protocol.TermCredit | protocol.TermExtended,
	}
}

// uses checks a new device in. It reports 7 pages, or 600 scans, of which 100 are above the ceiling.
func (u *upgrade) uses(l usedLicense, way license.ChargeWay) license.UUID {
	u.t.Helper()
	uuid := u.newDevice()
	a := u.checkIn(l.key, uuid, checkInFor(way))
	if a.Kind != protocol.KindGranted {
		u.t.Fatalf("license %s, %s: a device is answered %+v, want a grant", l.id, way, a)
	}
	if !way.Metered() {
		return uuid
	}
	line := protocol.Line{Slot: uint32(a.Time / 1000 / protocol.SlotSeconds), Count: 7}
	if way == license.Scan {
		line.Count = 600
	}
	a = u.say(l.key, protocol.Request{
		Kind: protocol.KindReport, UUID: uuid, Stream: a.Stream, Token: a.Token, Item: a.Item, Seq: a.Seq + 1, Tag: 1,
		Lines: []protocol.Line{line},
	})
	if a.Kind != protocol.KindAccepted {
		u.t.Errorf("license %s, %s: a report is answered %+v, want it accepted", l.id, way, a)
	}
	u.reported[l.id+"/"+way.String()] += uint64(min(line.Count, 500))
	return uuid
}

func (u *upgrade) checkIn(key string, uuid license.UUID, in *protocol.CheckIn) protocol.Answer {
	u.t.Helper()
	request := protocol.Request{Kind: protocol.KindCheckIn, UUID: uuid, Tag: 1, CheckIn: in}
	a := u.say(key, request)
	for a.Challenge != 0 && a.Challenge != in.Challenge { // as the protocol demands: a challenge may expire on the way
		in.Challenge = a.Challenge
		a = u.say(key, request)
	}
	return a
}

// say sends a device's request until it is answered.
func (u *upgrade) say(key string, r protocol.Request) (a protocol.Answer) {
	u.t.Helper()
	parsed, err := license.ParseLicenseKey(key)
	if err != nil {
		u.t.Fatal(err)
	}
	u.until("an answer to a device", func() error {
		conn, err := client.Dial(u.ctx, parsed, r.UUID, client.Ticket{})
		if err != nil {
			return err
		}
		defer conn.Close()
		if err := errors.Join(conn.SetDeadline(time.Now().Add(5*time.Second)), conn.Write(&r), conn.Read(func(got *protocol.Answer) { a = *got })); err != nil {
			return err
		}
		if a.Kind == protocol.KindBusy || a.Kind == protocol.KindRefused && a.Code == protocol.NotServing {
			return fmt.Errorf("answered %+v", a)
		}
		return nil
	})
	return a
}
