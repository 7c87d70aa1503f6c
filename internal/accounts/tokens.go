package accounts

import (
	"cmp"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"
	"unicode"

	"muster/internal/web"
	"muster/internal/words"
)

// TokensMax bounds the list that every request of a program is compared with.
const TokensMax = 1000

// Token is a token of the API. Only the answer that makes it has the Secret.
type Token struct {
	ID      uint32    `json:"id"`                // the number by which the token is revoked
	Name    string    `json:"name"`              // what the token is for
	Scope   Scope     `json:"scope"`             // what the token may do: metrics, read or write
	Created time.Time `json:"created"`           // when the token was created
	Expires time.Time `json:"expires,omitzero"`  // when the token ends; missing: never
	Expired bool      `json:"expired,omitempty"` // the token is no longer accepted
	Secret  string    `json:"token,omitempty"`   // the bearer token; only in the answer that creates it
}

// TokenList is the answer to GET tokens.
type TokenList struct {
	Tokens []Token `json:"tokens"` // the API tokens, without their secrets
}

// NewToken asks for a token.
type NewToken struct {
	Name      string `json:"name"`                // what the token is for, in 1 to 100 bytes; it need not be unique
	Scope     Scope  `json:"scope"`               // what the token may do: metrics, read or write
	ExpiresIn string `json:"expiresIn,omitempty"` // its lifetime, such as 90d or 12h; default: no end
}

func (t *StoredToken) expired(now int64) bool { return t.Expires != 0 && now >= t.Expires }

func (t *StoredToken) view(now int64) Token {
	return Token{
		ID: t.ID, Name: t.Name, Scope: t.Scope,
		Created: words.UnixTime(t.Created), Expires: words.UnixTime(t.Expires), Expired: t.expired(now),
	}
}

// byToken identifies a caller by a stored token.
func (c *Control) byToken(tx Tx, secret string) (Caller, error) {
	t, err := tx.Tokens.Find(HashOf(secret))
	switch {
	case err != nil:
		return Caller{}, err
	case t == nil:
		return Caller{}, unauthorized(`the token is not known here: it was revoked, or belongs to another server; `+
			`"%s token create" on the server's machine makes a new one`, c.policy.Program)
	case t.expired(c.Unix()):
		return Caller{}, unauthorized("the token %q has expired; make a new one", t.Name)
	}
	return Caller{Name: t.Name, Scope: t.Scope, Token: t.ID}, nil
}

// Tokens lists all tokens, without their secrets.
func (c *Control) Tokens(r *http.Request) (TokenList, error) {
	return within(r.Context(), c.store.Read, func(tx Tx) (TokenList, error) {
		all, err := tx.Tokens.All()
		list := TokenList{Tokens: []Token{}}
		for _, t := range all {
			list.Tokens = append(list.Tokens, t.view(c.Unix()))
		}
		return list, err
	})
}

// MakeToken makes and stores a token.
func (c *Control) MakeToken(r *http.Request, in NewToken) (Token, error) {
	if strings.TrimSpace(in.Name) == "" || len(in.Name) > 100 || strings.ContainsFunc(in.Name, unicode.IsControl) {
		return Token{}, web.Invalid("name", "token name %q: expected 1 to 100 printable characters", in.Name)
	}
	if err := oneOf(c.policy.ScopeWord, in.Scope, c.policy.Scopes); err != nil {
		return Token{}, err
	}
	t := &StoredToken{Name: in.Name, Scope: in.Scope, Created: c.Unix()}
	if in.ExpiresIn != "" {
		life, err := web.ParseDuration(in.ExpiresIn)
		if err != nil || life == 0 {
			return Token{}, web.Invalid("expiresIn", "expiresIn %q: expected a duration such as 90d or 12h; "+
				"leave it out for a token that does not expire", in.ExpiresIn)
		}
		t.Expires = t.Created + int64(life/time.Second)
	}
	who := CallerOf(r.Context()).Who()
	return within(r.Context(), c.store.Write, func(tx Tx) (Token, error) { return c.addToken(tx, t, who) })
}

// makeRoomForToken removes the oldest expired token from a full list. It refuses if all tokens are valid.
func (c *Control) makeRoomForToken(tx Tx, who string) error {
	if c.policy.Unlimited {
		return nil
	}
	all, err := tx.Tokens.All()
	if err != nil || len(all) < TokensMax {
		return err
	}
	i := slices.IndexFunc(all, func(t StoredToken) bool { return t.expired(c.Unix()) })
	if i < 0 {
		return web.Refuse(http.StatusConflict, "too-many-tokens",
			"there may be %d valid tokens at most; revoke one that is not needed", TokensMax)
	}
	return c.removeToken(tx, &all[i], who)
}

// addToken gives a token its secret, and stores it.
func (c *Control) addToken(tx Tx, t *StoredToken, who string) (Token, error) {
	if err := c.makeRoomForToken(tx, who); err != nil {
		return Token{}, err
	}
	secret := NewSecret(c.policy.TokenPrefix)
	t.Hash = HashOf(secret)
	if err := tx.Tokens.Put(t); err != nil {
		return Token{}, err
	}
	made := t.view(c.Unix())
	err := tx.Record(Entry{Who: who, What: "token.create", Target: t.Name, After: made})
	made.Secret = secret
	return made, err
}

// RevokeToken revokes the token {id}.
func (c *Control) RevokeToken(r *http.Request) error {
	id, who := r.PathValue("id"), CallerOf(r.Context()).Who()
	return c.store.Write(r.Context(), func(tx Tx) error {
		all, err := tx.Tokens.All()
		i := slices.IndexFunc(all, func(t StoredToken) bool { return fmt.Sprint(t.ID) == id })
		if err != nil || i < 0 {
			return cmp.Or(err, web.NotFound("no token %s: it was revoked, or never made; see the list of tokens", id))
		}
		return c.removeToken(tx, &all[i], who)
	})
}

func (c *Control) removeToken(tx Tx, t *StoredToken, who string) error {
	if err := tx.Tokens.Remove(t.ID); err != nil {
		return err
	}
	return tx.Record(Entry{Who: who, What: "token.revoke", Target: t.Name, Before: t.view(c.Unix())})
}

// RevokeQuestion is what a command asks before it revokes the token with a number.
func (l *TokenList) RevokeQuestion(id string) string {
	name := id
	for _, token := range l.Tokens {
		if fmt.Sprint(token.ID) == id {
			name = fmt.Sprintf("%s, %q", id, token.Name)
		}
	}
	return "Revoke the token " + name + "? Programs that use it are refused at once."
}
