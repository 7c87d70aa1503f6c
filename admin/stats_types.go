package admin

import "muster/admin/usage"

// The answers that package usage makes, so that clients of the API find all its types here.
type (
	ChosenReport   = usage.ChosenReport
	DataLine       = usage.DataLine
	DataTotal      = usage.DataTotal
	DeviceUse      = usage.DeviceUse
	Forecast       = usage.Forecast
	ItemReport     = usage.ItemReport
	OtherUse       = usage.OtherUse
	ProjectUse     = usage.ProjectUse
	QuotaNeeded    = usage.QuotaNeeded
	QuotaStep      = usage.QuotaStep
	Record         = usage.Record
	RecordList     = usage.RecordList
	RefusedDevice  = usage.RefusedDevice
	RefusedDevices = usage.RefusedDevices
	Renewal        = usage.Renewal
	Report         = usage.Report
	Statistics     = usage.Statistics
	TimeRange      = usage.TimeRange
	Totals         = usage.Totals
	UseByDevice    = usage.UseByDevice
	UseSums        = usage.UseSums
	Waits          = usage.Waits
)

// NotKnown replaces a number whose history the server no longer has.
const NotKnown = usage.NotKnown

// HistoryDaysMax is how many days have single records, including today.
const HistoryDaysMax = usage.HistoryDaysMax
