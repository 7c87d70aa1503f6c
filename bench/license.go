package bench

import (
	"strconv"
	"time"

	"muster/client"
	"muster/license"
)

// Product is that of [SeatsAndScans].
const Product = "DemoReader"

// SeatsAndScans are the items of a license for a fleet: seats for half of the devices, scans for the others.
func SeatsAndScans(devices int) [][]license.Field {
	item := func(id, way, quota string) []license.Field {
		return []license.Field{
			{Name: "ItemId", Value: id}, {Name: "Product", Value: Product}, {Name: "Modules", Value: "1D, QR"},
			{Name: "ChargeWay", Value: way}, {Name: "Quota", Value: quota},
			{Name: "Start", Value: time.Now().AddDate(0, 0, -1).Format(time.DateOnly)},
			{Name: "Expiry", Value: time.Now().AddDate(1, 0, 0).Format(time.DateOnly)},
		}
	}
	return [][]license.Field{
		item("seats", "device-monthly", strconv.Itoa(devices)),
		item("scans", "scan", "1000000000"),
	}
}

// SeatAndScanUses are what devices check in for under that license: a seat, or scans.
func SeatAndScanUses(deployment string) []client.Use {
	use := client.Use{Product: Product, Version: 1, Deployment: deployment}
	seats, scans := use, use
	seats.ChargeWay, scans.ChargeWay = license.DeviceMonthly, license.Scan
	return []client.Use{seats, scans}
}
