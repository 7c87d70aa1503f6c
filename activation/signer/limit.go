package signer

import (
	"net/http"

	"muster/activation/store"
	"muster/internal/web"
)

// HourlyDefault is how many signatures an hour a new server allows.
const HourlyDefault = 500

// HourlyMax bounds what the owner may allow.
const HourlyMax = 10_000_000

// Stock names the signatures that share a [Limit]. It is also the name of the setting that stores the limit.
type Stock string

// Paid device licenses and hosted licenses have a stock of their own. Each buyer of a desktop program needs one at
// once, so a good day of sales needs many. And a flood of trials must not stop them.
const (
	General     Stock = "signer" // license files, and all licenses of trials
	PaidDevices Stock = "signer-paid-devices"
	// Unlimited is for files that permit nothing new, or that were reserved. Nothing is drawn from it.
	Unlimited Stock = "signer-unlimited"
)

// paidDevicesFactor is how many times larger the stock of paid device licenses is than the general one.
const paidDevicesFactor = 20

// BuyerStock is the stock of an entitlement's device licenses, and of its files for a host.
func (e *Entitlement) BuyerStock() Stock {
	if e.Trial != "" {
		return General
	}
	return PaidDevices
}

// Limit keeps somebody who got in from having licenses signed without end. It holds a
// stock of Hourly signatures, which fills up again within an hour. When the stock is
// empty, it gives no more until somebody has looked.
type Limit struct {
	Hourly  int64 `json:"hourly"`
	Stopped bool  `json:"stopped"`

	Left float64 `json:"left"` // signatures
	At   int64   `json:"at"`   // when that was so, unix seconds
}

// LimitOf is the state of a stock's limit at a time, in unix seconds.
func LimitOf(tx *store.Tx, stock Stock, at int64) (Limit, error) {
	hourly, err := stock.hourly(tx)
	if err != nil {
		return Limit{}, err
	}
	l := Limit{Left: float64(hourly), At: at}
	err = tx.Setting(string(stock), &l)
	l.Hourly = hourly
	if at > l.At {
		l.Left = min(l.Left+float64(l.Hourly)*float64(at-l.At)/3600, float64(l.Hourly))
		l.At = at
	}
	return l, err
}

// hourly is the size of a stock. The owner sets that of the general one.
func (stock Stock) hourly(tx *store.Tx) (int64, error) {
	general := Limit{Hourly: HourlyDefault}
	err := tx.Setting(string(General), &general)
	if stock == PaidDevices {
		return general.Hourly * paidDevicesFactor, err
	}
	return general.Hourly, err
}

// draw takes a signature from a stock.
func draw(tx *store.Tx, stock Stock, at int64) error {
	l, err := LimitOf(tx, stock, at)
	if err != nil || stock == Unlimited {
		return err
	}
	if l.Stopped {
		return web.Refuse(http.StatusServiceUnavailable, KindStopped, "the signer has stopped after an unusual "+
			"number of signatures; an owner looks at the log of signatures on the page Signing key and resumes it there")
	}
	l.Left--
	l.Stopped = l.Left < 1
	return tx.Set(string(stock), l)
}

// Reserve takes a signature from a stock for a file that is signed later, from [Unlimited]. It reports false if the
// stock has stopped.
func Reserve(tx *store.Tx, stock Stock, at int64) (bool, error) {
	l, err := LimitOf(tx, stock, at)
	if err != nil || l.Stopped {
		return false, err
	}
	return true, draw(tx, stock, at)
}

// Resume fills all stocks, also of a signer that had stopped, and sets how many signatures an hour are usual.
func Resume(tx *store.Tx, hourly, at int64) error {
	if err := tx.Set(string(PaidDevices), nil); err != nil {
		return err
	}
	return tx.Set(string(General), Limit{Hourly: hourly, Left: float64(hourly), At: at})
}
