package sale

import (
	"encoding/hex"
	"errors"

	"muster/activation/signer"
	"muster/activation/store"
	"muster/internal/accounts"
	"muster/internal/code"
	"muster/internal/web"
)

// ActivationCode opens an entitlement for a customer.
type ActivationCode struct {
	Code string `json:"code"`
	Link string `json:"link"` // opens it too
	// KeyLink is the link with the fingerprint of the signing key, so that "muster activate" need not ask for it
	// [LINK-2]. Customers get this one. Link stays without it, since scripts read the code at its end.
	KeyLink string `json:"keyLink"`
}

// CodeHash is what the store has of a code or another secret.
func CodeHash(code string) string { return hex.EncodeToString(accounts.HashOf(code)) }

// NewCode gives an entitlement a new code.
func (o *Office) NewCode(e *Record) string {
	made := code.New()
	e.CodeHash, e.Code = CodeHash(made), o.Store.Seal([]byte(made))
	return made
}

// WithLinks adds the links to a code.
func (o *Office) WithLinks(tx *store.Tx, code string) (ActivationCode, error) {
	key, err := signer.Current(tx)
	link := o.CustomerURL() + "c/" + code
	if errors.Is(err, signer.ErrNoKey) {
		return ActivationCode{code, link, link}, nil
	}
	return ActivationCode{code, link, link + "/" + key.ID}, err
}

// CodeOf is the code of an entitlement in clear.
func (o *Office) CodeOf(tx *store.Tx, e *Record) (ActivationCode, error) {
	plain, err := o.Store.Vault.Open(e.Code)
	if err != nil {
		return ActivationCode{}, web.Conflict("the code of %s can't be shown: %v; the customer's code still works, or make a new one", e.License, err)
	}
	return o.WithLinks(tx, string(plain))
}
