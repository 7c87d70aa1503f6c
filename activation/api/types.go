package api

import (
	"muster/activation/sale"
	"muster/activation/tables"
)

// Requests and answers that other packages define. A client of the API finds them all here.
type (
	ActivationCode   = sale.ActivationCode
	Amended          = sale.Amended
	Amendment        = sale.Amendment
	Binding          = sale.Binding
	Customer         = sale.Customer
	Delivery         = sale.Delivery
	Entitlement      = sale.Entitlement
	Facts            = sale.Facts
	FactsTaken       = sale.FactsTaken
	File             = sale.File
	Hosting          = sale.Hosting
	ItemSummary      = sale.ItemSummary
	NewState         = sale.NewState
	Order            = sale.Order
	Product          = sale.Product
	ServerContact    = sale.ServerContact
	Servers          = sale.Servers
	ShopFailure      = sale.ShopFailure
	UndeliveredOrder = sale.UndeliveredOrder
	Standing         = sale.Standing
	State            = sale.State
	Template         = sale.Template
	TrialOffer       = sale.TrialOffer
	TermChange       = sale.TermChange
	Imported         = tables.Imported
	ImportedColumn   = tables.ImportedColumn
	ImportedRow      = tables.ImportedRow
	ImportedSale     = tables.ImportedSale
	RowState         = tables.RowState
	TableLine        = tables.TableLine
)

// Their values and limits.
const (
	Active        = sale.Active
	Draft         = sale.Draft
	Ended         = sale.Ended
	ForDevices    = sale.ForDevices
	ForServers    = sale.ForServers
	Hosted        = sale.Hosted
	Revoked       = sale.Revoked
	Suspended     = sale.Suspended
	ImportRowsMax = tables.ImportRowsMax
	ImportTimeMax = tables.ImportTimeMax
	RowChanged    = tables.RowChanged
	RowNew        = tables.RowNew
	RowRefused    = tables.RowRefused
	RowUnpaid     = tables.RowUnpaid
	QuantityField = tables.QuantityField
	RowUnchanged  = tables.RowUnchanged
)

// What pages and commands need to show them.
var (
	Deliveries     = sale.Deliveries
	SummaryOf      = sale.SummaryOf
	ValueInWords   = sale.ValueInWords
	CustomerFields = tables.CustomerFields
	OrderFields    = tables.OrderFields
)
