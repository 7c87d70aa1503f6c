package accounts

import (
	"net/http"
	"sync"

	"muster/internal/calendar"
	"muster/internal/web"
	"muster/internal/words"
)

// How often an account below an administrator may do, in a day of UTC, what leaves a lasting record [OPS-6].
const (
	OwnChangesMax = 50     // each is an entry of the audit
	LoginsMax     = 10_000 // each keeps about 200 bytes on a license server
)

// allowance counts today's actions of one kind by account. A restart forgets them.
type allowance struct {
	limit int
	what  string

	mu   sync.Mutex
	day  int64
	used map[string]int
}

// SpendLogin counts a login of an account, or refuses it.
func (c *Control) SpendLogin(account *StoredAccount) error { return c.spend(c.logins, account) }

// spend counts an action of an account, or refuses it.
func (c *Control) spend(a *allowance, account *StoredAccount) error {
	if account.Role == c.policy.adminRole() {
		return nil
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	now := c.Unix()
	if day := now / calendar.DaySeconds; a.used == nil || day != a.day {
		a.day, a.used = day, map[string]int{}
	}
	if a.used[account.Name] == a.limit {
		return web.RefuseFor(calendar.DaySeconds-now%calendar.DaySeconds, http.StatusTooManyRequests, "too-many-changes",
			"%q has had %s %s today, which is the limit; try again after 00:00 UTC",
			account.Name, words.Number(a.limit), a.what)
	}
	a.used[account.Name]++
	return nil
}
