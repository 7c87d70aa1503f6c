package api

import (
	"context"
	"errors"
	"strings"
	"time"

	"muster/activation/access"
	"muster/activation/outbox"
	"muster/activation/sale"
	"muster/activation/signer"
	"muster/activation/store"
	"muster/internal/web/rest"
	"muster/internal/words"
)

// Summary is how things stand: what wants attention, and how much there is.
type Summary struct {
	Version     string  `json:"version"`     // the version of muster-vendor that runs
	Customers   int     `json:"customers"`   // how many customers are stored
	States      []Count `json:"states"`      // the number of licenses in each state
	Expiring    int     `json:"expiring"`    // how many active licenses end within 30 days, without recurring ones
	Unactivated int     `json:"unactivated"` // how many active licenses have no license file yet
	// How many active licenses are unactivated, or hosted and without a first device.
	Unused int `json:"unused"`
	// How many items are used up, or will be before their license ends.
	Outgrown    int         `json:"outgrown"`
	Undelivered int         `json:"undelivered"`           // how many deliveries were given up in the last 7 days
	MailSet     bool        `json:"mailSet"`               // a mail server is set; without one, links are shown instead
	MailRefused bool        `json:"mailRefused,omitempty"` // the mail server refused the login, and all emails wait
	Hosts       HostSummary `json:"hosts"`                 // the hosts that need attention
	Signer      SignerState `json:"signer"`                // whether licenses can be signed
	CustomerURL string      `json:"customerUrl"`           // the address of the customers' portal
	Problems    []string    `json:"problems,omitempty"`    // the health problems of the server, each with its remedy
	// The server is a restored copy: emails, webhooks and changes for hosts wait until POST go-live.
	Restored bool `json:"restored,omitempty"`
}

// Count is how many entitlements have a state.
type Count struct {
	State State `json:"state"` // the state that is counted
	Count int   `json:"count"` // how many licenses have the state
}

func (s *Server) summaryRoutes() []route {
	return []route{
		{Method: "GET", Path: "/api/v1/summary", Needs: access.Auditor, Handler: view(showSummary),
			Summary: "Show the server's status"},
		{Method: "GET", Path: "/api/v1/sales", Needs: access.Auditor, Handler: view(showSales),
			Query:   rest.Query{rest.Param("days", "How many days up to today, 1 to 1,000; default: 30.")},
			Summary: "Count the recent sales and activations per day"},
	}
}

func showSummary(x *apiRequest, tx *store.Tx) (answer Summary, err error) {
	answer = Summary{Version: x.Version, States: []Count{}, CustomerURL: x.CustomerURL()}
	answer.Restored = x.backups.WhyHeld() != ""
	if answer.Problems, err = erasureWarnings(tx, "", x.keeper.IsLate); err != nil {
		return answer, err
	}
	lasting, err := x.allProblems(tx)
	if err != nil {
		return answer, err
	}
	for _, p := range lasting {
		answer.Problems = append(answer.Problems, p.String())
	}
	if err := answer.count(tx); err != nil {
		return answer, err
	}
	now := x.unix()
	for _, c := range []struct {
		to    *int
		query string
		args  []any
	}{
		{&answer.Expiring, "SELECT count(*) FROM entitlements WHERE " + expiringBetween, []any{now, now + expiringSeconds}},
		// The unactivated ones have their tally, and may be too many to count for each page.
		{&answer.Unused, "SELECT ? + count(*) FROM " + unusedEntitlements + " AND host IS NOT NULL AND revision > 0",
			[]any{answer.Unactivated}},
		{&answer.Undelivered, "SELECT count(*) FROM deliveries WHERE state = 'failed' AND doc ->> '$.last' > ?", []any{now - 7*day}},
	} {
		if *c.to, _, err = store.Value[int](tx, c.query, c.args...); err != nil {
			return answer, err
		}
	}
	mail, err := outbox.MailOf(tx)
	if err != nil {
		return answer, err
	}
	refusal, err := outbox.RefusalOf(tx, now)
	if err != nil {
		return answer, err
	}
	answer.MailSet, answer.MailRefused = mail != nil, refusal != nil
	if answer.Signer, err = x.signerState(tx); err != nil {
		return answer, err
	}
	if answer.Hosts, err = x.hostSummary(tx); err != nil {
		return answer, err
	}
	answer.Outgrown, err = x.countOutgrown(tx)
	return answer, err
}

// count reads how many customers and entitlements there are.
func (s *Summary) count(tx *store.Tx) error {
	return tx.Each("SELECT name, n FROM tallies WHERE n > 0 ORDER BY name", nil, func(scan func(...any) error) error {
		var name string
		var n int
		if err := scan(&name, &n); err != nil {
			return err
		}
		if name == "customers" {
			s.Customers = n
			return nil
		}
		state, _, unactivated := strings.Cut(name, " ")
		if unactivated && State(state) == Active {
			s.Unactivated = n
		}
		if last := len(s.States) - 1; last >= 0 && s.States[last].State == State(state) {
			s.States[last].Count += n
		} else {
			s.States = append(s.States, Count{State(state), n})
		}
		return nil
	})
}

// SignerState is how the signer stands.
type SignerState struct {
	Ready   bool         `json:"ready"`   // the signer is unlocked, and not stopped
	Locked  bool         `json:"locked"`  // the signing key needs its passphrase
	Stopped bool         `json:"stopped"` // the signer has reached one of its two hourly limits
	Hourly  int64        `json:"hourly"`  // how many signatures an hour are allowed
	Left    int64        `json:"left"`    // how many signatures are allowed now
	Keys    []SigningKey `json:"keys"`    // the signing keys, the current one first
	// The separate limit for paid device licenses and hosted licenses, in signatures an hour.
	DevicesHourly int64 `json:"devicesHourly"`
	DevicesLeft   int64 `json:"devicesLeft"` // how many signatures that separate limit allows now
}

// SigningKey is a signing key of the vendor.
type SigningKey struct {
	ID      string    `json:"id"`      // the fingerprint of the vendor's key, in hexadecimal
	Vendor  string    `json:"vendor"`  // the name of the company that signs licenses
	Public  string    `json:"public"`  // text of the public key file, for applications and customers' servers
	Created time.Time `json:"created"` // when the server created or imported the key
	Token   bool      `json:"token"`   // it is in a PKCS#11 token
}

func (s *Server) signerState(tx *store.Tx) (state SignerState, err error) {
	limit, err := signer.LimitOf(tx, signer.General, s.unix())
	if err != nil {
		return state, err
	}
	devices, err := signer.LimitOf(tx, signer.PaidDevices, s.unix())
	if err != nil {
		return state, err
	}
	state = SignerState{
		Locked: !s.Signer.Ready(), Stopped: limit.Stopped || devices.Stopped, Keys: []SigningKey{},
		Hourly: limit.Hourly, Left: int64(limit.Left), DevicesHourly: devices.Hourly, DevicesLeft: int64(devices.Left),
	}
	state.Ready = !state.Locked && !state.Stopped
	keys, err := signer.Keys(tx)
	for _, k := range keys {
		state.Keys = append(state.Keys, SigningKey{k.ID, k.Vendor, k.Public, words.UnixTime(k.Created), k.Private == ""})
	}
	return state, err
}

// sweepEvery is how often licenses are looked for that expire.
const sweepEvery = time.Hour

// Sweep tells customers of licenses that expire soon, ends those whose time is over, and
// forgets old messages.
func (s *Server) Sweep(ctx context.Context) error {
	for _, step := range []func(*store.Tx) (int, error){s.office.Remind, s.office.EndExpired} {
		for more := true; more; {
			err := s.Store.Write(ctx, func(tx *store.Tx) error {
				n, err := step(tx)
				more = n == sale.SweepMax
				return err
			})
			if err != nil {
				return err
			}
		}
	}
	if err := s.readOldStatements(ctx); err != nil {
		return err
	}
	return s.Store.Write(ctx, func(tx *store.Tx) error {
		return errors.Join(outbox.Tidy(tx, s.unix()), sale.ForgetTrialRequests(tx, s.unix()),
			sale.ForgetDismissed(tx, s.unix()))
	})
}
