package api

import (
	"net/http"
	"slices"
	"time"

	"muster/activation/access"
	"muster/activation/hostsync"
	"muster/activation/sale"
	"muster/activation/store"
	"muster/internal/backups"
	"muster/internal/problems"
	"muster/internal/web"
	"muster/internal/web/rest"
	"muster/internal/words"
)

// Erasure says how far the erasure of a customer is [SALE-7].
type Erasure struct {
	Organization string    `json:"organization"` // the customer number in license files
	Erased       time.Time `json:"erased"`       // when the personal data was erased
	// The data has left this server and its hosts, so new backups lack the buyer.
	Finished bool     `json:"finished"`
	Waiting  []string `json:"waiting,omitempty"` // the reasons why it is not finished
	// Files that upgrades have left in the data directory. They expire like scheduled backups, or with the next erasure.
	OldBackups []string `json:"oldBackups,omitempty"`
}

func erasureRoutes() []route {
	const path = "/api/v1/customers/{organization}/erasure"
	return []route{
		{Method: "POST", Path: path, Needs: access.Owner, Handler: rest.Gives(eraseCustomer),
			Summary: "Permanently erase a customer's name, addresses, notes and device names; the licenses keep working"},
		{Method: "GET", Path: path, Needs: access.Auditor, Handler: view(showErasure),
			Summary: "Show whether the erasure of a customer is finished"},
	}
}

var purgeFails = problems.Lasting{
	Kind: problems.DataDirectory, Subject: "erasure", Text: "the database's files still have erased names",
	Advice: "keep twice the database's size free on its disk; the server tries again every hour",
}

func (s *Server) purge() { s.Problems.Note(purgeFails, s.Store.Purge()) }

func eraseCustomer(r *http.Request) (Erasure, error) {
	x := requestOf(r)
	v := Erasure{Organization: r.PathValue("organization"), Erased: words.UnixTime(x.unix())}
	err := x.Store.Write(r.Context(), func(tx *store.Tx) error {
		if err := access.CheckStill(tx, x.who); err != nil {
			return err
		}
		if err := x.clerk().Erase(tx, v.Organization); err != nil {
			return err
		}
		if err := backups.RemoveOfUpgrades(x.Store.Dir()); err != nil { // before the commit, so no crash leaves one
			return web.Conflict("nothing was erased, since the backup of an upgrade would keep the buyer: %v; "+
				"remove that file, and erase again", err)
		}
		return nil
	})
	if err != nil {
		return v, err
	}
	x.purge()
	err = x.Store.Read(r.Context(), func(tx *store.Tx) error { return x.addProgress(tx, &v) })
	return v, err
}

func showErasure(x *apiRequest, tx *store.Tx) (Erasure, error) {
	c, err := showCustomer(x, tx)
	if err != nil {
		return Erasure{}, err
	}
	if c.Erased.IsZero() {
		return Erasure{}, web.NotFound("customer %s is not erased; %s", c.Organization, eraseAdvice(c.Organization))
	}
	v := Erasure{Organization: c.Organization, Erased: c.Erased}
	err = x.addProgress(tx, &v)
	return v, err
}

func eraseAdvice(organization string) string {
	return `an owner can erase the personal data with "muster-vendor customer erase ` + organization + `"`
}

func (s *Server) addProgress(tx *store.Tx, v *Erasure) error {
	due, err := tx.PurgeIsDue()
	if err != nil {
		return err
	}
	v.Waiting, err = erasureWarnings(tx, "", func(e sale.HostErasure) bool { return e.Customer == v.Organization })
	if due {
		v.Waiting = append(v.Waiting, purgeFails.String())
	}
	v.Finished, v.OldBackups = len(v.Waiting) == 0, backups.OfUpgrades(s.Store.Dir())
	return err
}

// erasureWarningsMax bounds a list of warnings.
const erasureWarningsMax = 10

// erasureWarnings describe the unfinished erasures on a host, or with "" on all hosts. chosen may be nil.
func erasureWarnings(tx *store.Tx, host string, chosen func(sale.HostErasure) bool) (warnings []string, err error) {
	list, err := sale.HostErasures(tx, host)
	for _, e := range list {
		warning := hostsync.ErasureWarning(e)
		if (chosen == nil || chosen(e)) && len(warnings) < erasureWarningsMax && !slices.Contains(warnings, warning) {
			warnings = append(warnings, warning)
		}
	}
	return warnings, err
}

// checkErased refuses to forget a host that still has an erased buyer.
func checkErased(tx *store.Tx, host string) error {
	warnings, err := erasureWarnings(tx, host, nil)
	if err != nil || len(warnings) == 0 {
		return err
	}
	return web.Conflict("%s; start the host and wait, or %s", warnings[0], replaceRemedy)
}
