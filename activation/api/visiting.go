package api

import (
	"net/http"
	"slices"
	"strings"
	"time"

	"muster/activation/code"
	"muster/activation/store"
	"muster/internal/accounts"
	"muster/internal/web"
	"muster/internal/web/rest"
)

// VisitCookie carries the secret of a customer's browser.
const VisitCookie = "muster_customer"

const (
	visitLife = 12 * time.Hour
	// openedMax bounds what one browser has open; the oldest go.
	openedMax = 50
)

// visit is a customer's browser, as it is stored.
type visit struct {
	Hash         string  `json:"hash"`
	Expires      int64   `json:"expires"`
	Entitlements []int64 `json:"entitlements"` // that it opened with their codes
}

var visits = store.Kind[visit]{Table: "visits"}

// Opening opens an entitlement for a browser.
type Opening struct {
	Code string `json:"code"`
}

// open finds the entitlement of a code that somebody typed in. Who guesses has to wait; a
// typing fault is no guess. A right code is never held back, for many customers may come from
// one address, and guessing cannot find 118 random bits.
func (x *apiRequest) open(tx *store.Tx, typed string) (row store.Row[entitlement], err error) {
	read, err := code.Parse(typed)
	if err != nil {
		return row, web.RefuseField(http.StatusUnprocessableEntity, "mistyped-code", "code", "%v", err)
	}
	row, found, err := entitlements.One(tx, "code = ?", codeHash(read))
	if err != nil {
		return row, err
	}
	if found && row.V.State != Draft {
		return row, nil
	}
	if err := x.codes.Enter(web.SourceOf(x.r).String(), x.Now()); err != nil {
		return row, err
	}
	_, replaced, err := store.Value[int](tx, "SELECT 1 FROM replaced_codes WHERE hash = ?", codeHash(read))
	if err != nil {
		return row, err
	}
	if replaced {
		return row, web.RefuseField(http.StatusForbidden, "replaced-code", "code", "this activation code was replaced by a newer one; look for a later mail of your vendor, or ask for the code again")
	}
	return row, web.RefuseField(http.StatusForbidden, "unknown-code", "code", "there is no license with this activation code; compare it with the one that you were given, or ask your vendor")
}

// enterCustomer finds out which entitlements a request may see: those that its browser
// opened, or that of the code it brings as a token.
func (x *apiRequest) enterCustomer() error {
	scheme, token, _ := strings.Cut(x.r.Header.Get("Authorization"), " ")
	cookie, _ := x.r.Cookie(VisitCookie)
	return x.Store.Read(x.r.Context(), func(tx *store.Tx) error {
		if strings.EqualFold(scheme, "Bearer") {
			row, err := x.open(tx, token)
			x.welcome(&row)
			return err
		}
		if cookie == nil {
			return closed()
		}
		found, ok, err := visits.One(tx, "hash = ? AND expires > ?", codeHash(cookie.Value), x.unix())
		if err != nil {
			return err
		}
		if !ok || len(found.V.Entitlements) == 0 {
			return closed()
		}
		x.opened = found.V.Entitlements
		row, _, err := entitlements.One(tx, "id = ?", x.opened[0])
		x.who = callerOfCustomer(row.V.Organization)
		return err
	})
}

func closed() error {
	return web.Refuse(http.StatusUnauthorized, "unauthorized", "type in your activation code, or open the link that your vendor sent you")
}

func callerOfCustomer(organization string) accounts.Caller {
	return accounts.Caller{Name: "customer " + organization}
}

func (x *apiRequest) welcome(row *store.Row[entitlement]) {
	x.opened, x.who = []int64{row.ID}, callerOfCustomer(row.V.Organization)
}

// beginVisit opens an entitlement for a browser, beside those that it has open.
func beginVisit(r *http.Request, in Opening) (License, error) {
	x := requestOf(r)
	secret := accounts.NewSecret("")
	var answer License
	err := x.Store.Write(r.Context(), func(tx *store.Tx) error {
		row, err := x.open(tx, in.Code)
		if err != nil {
			return err
		}
		v := visit{Hash: codeHash(secret), Expires: x.unix() + int64(visitLife/time.Second), Entitlements: []int64{row.ID}}
		if cookie, err := r.Cookie(VisitCookie); err == nil {
			before, found, err := visits.One(tx, "hash = ? AND expires > ?", codeHash(cookie.Value), x.unix())
			if err != nil {
				return err
			}
			if found {
				others := slices.DeleteFunc(before.V.Entitlements, func(id int64) bool { return id == row.ID })
				v.Entitlements = append(v.Entitlements, others[:min(len(others), openedMax-1)]...)
			}
			if err := visits.Remove(tx, "hash = ?", codeHash(cookie.Value)); err != nil {
				return err
			}
		}
		if err := visits.Remove(tx, "expires <= ?", x.unix()); err != nil {
			return err
		}
		if _, err := visits.Add(tx, &v); err != nil {
			return err
		}
		answer, err = x.licenseView(tx, &row)
		return err
	})
	if err != nil {
		return License{}, err
	}
	rest.SetCookies(r, accounts.Cookie(r, VisitCookie, secret, visitLife))
	return answer, nil
}

func endVisit(r *http.Request) error {
	x := requestOf(r)
	cookie, err := r.Cookie(VisitCookie)
	if err != nil {
		return closed()
	}
	err = x.Store.Write(r.Context(), func(tx *store.Tx) error { return visits.Remove(tx, "hash = ?", codeHash(cookie.Value)) })
	if err == nil {
		rest.SetCookies(r, accounts.Cookie(r, VisitCookie, "", -time.Second))
	}
	return err
}

// openedEntitlement is an entitlement that the customer opened. Any other one is as if it
// were not there.
func (x *apiRequest) openedEntitlement(tx *store.Tx) (store.Row[entitlement], error) {
	license := x.r.PathValue("license")
	row, found, err := entitlements.One(tx, "license = ?", license)
	if err == nil && (!found || !slices.Contains(x.opened, row.ID)) {
		err = notFound("license %q is not open here; type in its activation code", license)
	}
	return row, err
}
