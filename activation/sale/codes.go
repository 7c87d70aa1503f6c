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
	Code string `json:"code"` // the secret with which the customer opens the license
	Link string `json:"link"` // the URL of the customer's page; it ends with the code, which scripts may read there
	// The link for customers. It also has the fingerprint of the signing key, so "muster activate" need not ask for it
	// [LINK-2].
	KeyLink string `json:"keyLink"`
}

// CodeHash is what the store has of a code or another secret.
func CodeHash(code string) string { return hex.EncodeToString(accounts.HashOf(code)) }

// NewCode gives an entitlement a new code.
func (o *Office) NewCode(e *Record) string {
	made := code.New()
	e.CodeHash, e.Code, e.OtherCodes = CodeHash(made), o.Store.Seal([]byte(made)), nil
	return made
}

// codes are the hashes of all codes that open the entitlement.
func (e *Record) codes() []string { return append([]string{e.CodeHash}, e.OtherCodes...) }

// RecordOfCode is the entitlement that a code opens, and whether there is one.
func RecordOfCode(tx *store.Tx, code string) (store.Row[Record], bool, error) {
	row, found, err := Records.One(tx, "code = ?", CodeHash(code))
	if err != nil || found {
		return row, found, err
	}
	return Records.One(tx, "doc -> '$.otherCodes' > '' AND instr(doc -> '$.otherCodes', ?)", CodeHash(code))
}

// RetireCodes notes that the codes of an entitlement are replaced. Browsers that they have let in are out too.
func (cl Clerk) RetireCodes(tx *store.Tx, row *store.Row[Record]) error {
	for _, hash := range row.V.codes() {
		if err := tx.Run("INSERT OR IGNORE INTO replaced_codes (hash, entitlement) VALUES (?, ?)", hash, row.ID); err != nil {
			return err
		}
	}
	const visited = "EXISTS (SELECT 1 FROM json_each(doc, '$.entitlements') WHERE value = ?)"
	if err := tx.Run("DELETE FROM visits WHERE "+visited, row.ID); err != nil {
		return err
	}
	return cl.Audit(tx, "entitlement.code", row.V.License, nil, map[string]bool{"replaced": true})
}

// withCode is an entitlement as the answer to its order has it. A code that can't be shown is a warning.
func (o *Office) withCode(tx *store.Tx, e *Record) (Entitlement, error) {
	v, err := WithCustomer(tx, e)
	if err != nil {
		return v, err
	}
	code, err := o.CodeOf(tx, e)
	v.Code, v.Link, v.KeyLink, v.Warnings = code.Code, code.Link, code.KeyLink, e.Warnings(o.Unix())
	v.Permits = e.Permits()
	if sealed := (*web.Problem)(nil); errors.As(err, &sealed) {
		v.Warnings = append(v.Warnings, sealed.Detail)
		return v, nil
	}
	return v, err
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

// canShowCode is false after a restore without secrets.key.
func (o *Office) canShowCode(sealed []byte) bool {
	_, err := o.Store.Vault.Open(sealed)
	return err == nil
}

// CodeOf is the code of an entitlement in clear.
func (o *Office) CodeOf(tx *store.Tx, e *Record) (ActivationCode, error) {
	plain, err := o.Store.Vault.Open(e.Code)
	if err != nil {
		return ActivationCode{}, web.Conflict("the code of %s can't be shown: %v; the customer's code still works, or make a new one", e.License, err)
	}
	return o.WithLinks(tx, string(plain))
}
