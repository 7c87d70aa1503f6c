package accounts

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"slices"
	"time"

	"muster/internal/web"
	"muster/internal/web/rest"
	"muster/internal/words"
)

const (
	// SessionLife is how long a session lasts, used or not.
	SessionLife = 12 * time.Hour
	// SignedOnLife is how long a session of the single sign-on lasts. Then the person logs in at the provider
	// again, which notices a change of the groups.
	SignedOnLife = time.Hour
	// SessionsMax bounds the list that every request of a browser is compared with.
	SessionsMax = 500
)

// Session says who is logged in.
type Session struct {
	ID      uint32    `json:"id,omitempty"`     // identifies the session; missing for a token
	Account string    `json:"account"`          // the name of the account or token
	Scope   Scope     `json:"scope"`            // what the caller may do: metrics, read or write
	Created time.Time `json:"created,omitzero"` // when the session began
	Expires time.Time `json:"expires,omitzero"` // when the session ends
	Zone    string    `json:"zone,omitempty"`   // the IANA time zone in which this person sees times
	// The zone is only the default, so a portal may use the browser's instead.
	DefaultZone bool `json:"defaultZone,omitempty"`
}

// SessionList is the answer to GET sessions.
type SessionList struct {
	Sessions []Session `json:"sessions"` // the current logins
}

// NewSession is a session that has just begun, with the values of its cookies.
type NewSession struct {
	Session Session
	Secret  string
	Browser string // see markBrowser
}

func (c *Control) sessionView(s *StoredSession, of *StoredAccount) Session {
	return Session{
		ID: s.ID, Account: s.Account, Scope: c.policy.ScopeOf(of.Role),
		Created: words.UnixTime(s.Created), Expires: words.UnixTime(s.Expires), Zone: of.Zone,
	}
}

// AddSession stores a session of an account, or a login link. The caller has checked the right to it.
func (c *Control) AddSession(tx Tx, of *StoredAccount, life time.Duration, link bool) (NewSession, error) {
	now, secret := c.Unix(), NewSecret("")
	if err := makeRoom(tx, of.Name, now); err != nil {
		return NewSession{}, err
	}
	s := &StoredSession{
		Account: of.Name, Hash: HashOf(secret), Created: now, Expires: now + int64(life/time.Second), Link: link,
	}
	if err := tx.Sessions.Put(s); err != nil {
		return NewSession{}, err
	}
	return NewSession{Session: c.sessionView(s, of), Secret: secret, Browser: markBrowser(of.Password)}, nil
}

// makeRoom deletes expired sessions, and one more when there are too many. That is the oldest one of the
// account that logs in, if it has any, so that one account cannot end the sessions of others.
func makeRoom(tx Tx, account string, now int64) error {
	var live int
	var oldest, oldestOwn uint32
	err := removeSessions(tx, func(s StoredSession) bool {
		if s.Expires <= now {
			return true
		}
		live++
		oldest = cmp.Or(oldest, s.ID)
		if s.Account == account {
			oldestOwn = cmp.Or(oldestOwn, s.ID)
		}
		return false
	})
	if err != nil || live < SessionsMax {
		return err
	}
	return tx.Sessions.Remove(cmp.Or(oldestOwn, oldest))
}

func endSessions(tx Tx, account string) error {
	return removeSessions(tx, func(s StoredSession) bool { return s.Account == account })
}

func removeSessions(tx Tx, ends func(StoredSession) bool) error {
	all, err := tx.Sessions.All()
	for _, s := range all {
		if err == nil && ends(s) {
			err = tx.Sessions.Remove(s.ID)
		}
	}
	return err
}

// accountOf returns the account of a session that is in force, and nil for any other.
func (c *Control) accountOf(tx Tx, s *StoredSession) (*StoredAccount, error) {
	if s == nil || s.Link || s.Expires <= c.Unix() {
		return nil, nil
	}
	return tx.Accounts.Find([]byte(s.Account))
}

// bySession identifies a caller by the secret in the cookie.
func (c *Control) bySession(tx Tx, secret string) (Caller, error) {
	s, err := tx.Sessions.Find(HashOf(secret))
	if err != nil {
		return Caller{}, err
	}
	account, err := c.accountOf(tx, s)
	if account == nil {
		return Caller{}, cmp.Or(err, sessionOver())
	}
	session := c.sessionView(s, account)
	return Caller{Name: account.Name, Scope: session.Scope, Session: session}, nil
}

// Sessions lists who is logged in.
func (c *Control) Sessions(r *http.Request) (SessionList, error) {
	return within(r.Context(), c.store.Read, func(tx Tx) (SessionList, error) {
		all, err := tx.Sessions.All()
		list := SessionList{Sessions: []Session{}}
		for _, s := range all {
			account, err := c.accountOf(tx, &s)
			if err != nil {
				return list, err
			}
			if account != nil {
				list.Sessions = append(list.Sessions, c.sessionView(&s, account))
			}
		}
		return list, err
	})
}

// EndSession ends the session {id}, whoever has it.
func (c *Control) EndSession(r *http.Request) error {
	id, who := r.PathValue("id"), CallerOf(r.Context()).Who()
	return c.store.Write(r.Context(), func(tx Tx) error {
		all, err := tx.Sessions.All()
		i := slices.IndexFunc(all, func(s StoredSession) bool { return fmt.Sprint(s.ID) == id })
		if err != nil || i < 0 {
			return cmp.Or(err, web.NotFound("no session %s: it has ended already, see the list of sessions", id))
		}
		if err := tx.Sessions.Remove(all[i].ID); err != nil {
			return err
		}
		ended := map[string]uint32{"session": all[i].ID}
		return tx.Record(Entry{Who: who, What: "session.end", Target: all[i].Account, Before: ended})
	})
}

// LogOut ends the caller's session, and deletes its cookie. Logins and logouts are not recorded: they would
// show when people work.
func (c *Control) LogOut(r *http.Request) error {
	session, err := c.ownSession(r.Context())
	if err == nil {
		err = c.store.Write(r.Context(), func(tx Tx) error { return tx.Sessions.Remove(session.ID) })
	}
	if err == nil {
		rest.SetCookies(r, Cookie(r, c.policy.SessionCookie, "", -time.Second))
	}
	return err
}

// ownSession is the caller's session. It refuses a token.
func (c *Control) ownSession(ctx context.Context) (Session, error) {
	session := CallerOf(ctx).Session
	if session.ID == 0 {
		return session, web.Refuse(http.StatusConflict, c.policy.NoSessionKind,
			"a token has no session, password, app or passkeys; log in with an account")
	}
	return session, nil
}

// WithCookies wraps a function that begins a session, for a route: the browser gets the cookies, and the
// answer is the session.
func WithCookies[In any](
	c *Control, begin func(*http.Request, In) (NewSession, error),
) func(*http.Request, In) (Session, error) {
	return func(r *http.Request, in In) (Session, error) {
		s, err := begin(r, in)
		if err == nil {
			rest.SetCookies(r, Cookie(r, c.policy.SessionCookie, s.Secret, SessionLife),
				Cookie(r, c.policy.BrowserCookie, s.Browser, browserLife))
		}
		return s.Session, err
	}
}

// Cookie makes a cookie that lasts for a time; a negative time deletes it. Name, path and Secure follow the
// address that the browser sees, also behind a proxy. Programs send no origin, and get the plain name.
func Cookie(r *http.Request, name, value string, life time.Duration) *http.Cookie {
	if r.Header.Get("Origin") != "" {
		name = web.CookieName(r, name)
	}
	return &http.Cookie{
		Name: name, Value: value, Path: web.CookiePath(r), MaxAge: int(life / time.Second),
		HttpOnly: true, Secure: web.IsSecure(r), SameSite: http.SameSiteStrictMode,
	}
}
