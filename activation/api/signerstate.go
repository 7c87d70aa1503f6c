package api

import (
	"fmt"
	"io"
	"net/http"

	"muster/activation/access"
	"muster/activation/sale"
	"muster/activation/signer"
	"muster/activation/store"
	"muster/internal/chain"
	"muster/internal/web"
	"muster/internal/web/rest"
	"muster/license"
)

// Passphrase unlocks the signing key; for a key in a token it is the PIN.
type Passphrase struct {
	Passphrase string `json:"passphrase"` // the passphrase that seals the signing key, or the PIN of its token
}

// SignerLimit says how many signatures an hour are usual, and resumes a signer that stopped.
type SignerLimit struct {
	Hourly int64 `json:"hourly"` // how many signatures an hour are allowed before the signer stops
}

func (s *Server) signerRoutes() []route {
	return []route{
		{Method: "GET", Path: "/api/v1/signer", Needs: access.Auditor, Handler: view(showSigner),
			Summary: "Show the signer and its keys"},
		{Method: "GET", Path: "/api/v1/signer/key", Needs: access.Auditor, Handler: plain(showPublicKey, plainText),
			Summary: "Show the public key file, for applications and customers' servers"},
		{Method: "POST", Path: "/api/v1/signer/unlock", Needs: access.Owner, Handler: rest.JSON(unlockSigner),
			Summary: "Unlock the signing key"},
		{Method: "PUT", Path: "/api/v1/signer/limit", Needs: access.Owner, Handler: change(limitSigner),
			Summary: "Set the limit of signatures per hour, and resume a stopped signer"},
		{Method: "GET", Path: "/api/v1/signatures", Needs: access.Auditor, Handler: showLog(store.Signatures),
			Query: pageQuery, Summary: "Show every signature, newest first"},
		{Method: "GET", Path: "/api/v1/signatures/export", Needs: access.Auditor,
			Handler: plain(exportLog(store.Signatures), plainText),
			Costly:  true,
			Summary: "Export the log of signatures as it was written, oldest first"},
	}
}

func (s *Server) auditRoutes() []route {
	return []route{
		{Method: "GET", Path: "/api/v1/audit", Needs: access.Auditor, Handler: showLog(store.Audit),
			Query:   rest.AuditFilter.With(pageQuery...),
			Summary: "Show who changed what, newest first"},
		{Method: "GET", Path: "/api/v1/audit/export", Needs: access.Auditor,
			Handler: plain(exportLog(store.Audit), plainText),
			Costly:  true,
			Summary: "Export the audit log as it was written, oldest first"},
	}
}

func showLog(log store.Log) rest.Handler {
	return view(func(x *apiRequest, tx *store.Tx) (chain.Page, error) {
		before, limit, err := web.PageOf(x.r, pageRows, pageRowsMax)
		if err != nil {
			return chain.Page{}, err
		}
		filter, err := web.AuditFilterOf(x.r)
		if err != nil {
			return chain.Page{}, err
		}
		return log.Search(tx, &filter, before, limit)
	})
}

// exportLog answers with the lines as they were written: what "muster audit verify" reads. It
// reads a part at a time, so a slow download blocks no other request.
func exportLog(log store.Log) func(*apiRequest) error {
	return func(x *apiRequest) error {
		web.BeginJSONLines(x.w, string(log))
		out, lines := web.Patient(x.w), []string{""}
		for after := uint64(0); len(lines) > 0; after += uint64(len(lines)) { // they are numbered from 1 on
			err := x.Store.Read(x.r.Context(), func(tx *store.Tx) (err error) {
				lines, err = log.Lines(tx, after, pageRowsMax)
				return err
			})
			if err != nil && after == 0 {
				return err // while a status can still say so
			}
			if err != nil {
				x.breakOff(err)
			}
			for _, line := range lines {
				if _, err := io.WriteString(out, line+"\n"); err != nil {
					return nil // the reader went away
				}
			}
		}
		return nil
	}
}

func showPublicKey(x *apiRequest) error {
	var key signer.Key
	err := x.Store.Read(x.r.Context(), func(tx *store.Tx) (err error) {
		key, err = signer.Current(tx)
		return err
	})
	if err != nil {
		return err
	}
	return web.WriteText(x.w, http.StatusOK, []byte(key.Public))
}

func showSigner(x *apiRequest, tx *store.Tx) (SignerState, error) {
	return x.signerState(tx)
}

// unlockSigner takes long, for the key is sealed with Argon2id: so it is no change, which
// would keep others waiting.
func unlockSigner(r *http.Request, in Passphrase) (SignerState, error) {
	x := requestOf(r)
	err := x.Store.Read(r.Context(), func(tx *store.Tx) error { return x.Signer.Unlock(tx, []byte(in.Passphrase), x.Token) })
	if kind := license.KindOf(err); kind == license.WrongPassphrase || kind == license.PassphraseNeeded {
		return SignerState{}, web.RefuseField(http.StatusForbidden, kind.String(), "passphrase", "%s", err)
	}
	if err != nil {
		return SignerState{}, web.Conflict("the signing key did not open: %v", err)
	}
	var state SignerState
	err = x.Store.Write(r.Context(), func(tx *store.Tx) (err error) {
		if state, err = x.signerState(tx); err != nil {
			return err
		}
		return x.record(tx, "signer.unlock", "signer", nil, map[string]bool{"unlocked": true})
	})
	return state, err
}

func limitSigner(x *apiRequest, tx *store.Tx, in SignerLimit) (SignerState, error) {
	if in.Hourly < 1 || in.Hourly > signer.HourlyMax {
		return SignerState{}, web.Invalid("hourly", "hourly %d: expected 1 to %d signatures", in.Hourly, signer.HourlyMax)
	}
	before, err := x.signerState(tx)
	if err != nil {
		return SignerState{}, err
	}
	if err := signer.Resume(tx, in.Hourly, x.unix()); err != nil {
		return SignerState{}, err
	}
	if err := x.keeper.RetryNow(tx, ""); err != nil {
		return SignerState{}, err
	}
	after, err := x.signerState(tx)
	if err != nil {
		return SignerState{}, err
	}
	limitOf := func(s SignerState) map[string]any { return map[string]any{"hourly": s.Hourly, "stopped": s.Stopped} }
	return after, x.record(tx, "signer.limit", "signer", limitOf(before), limitOf(after))
}

// CheckFiles checks every license file of a store: its signature, and that it is what its
// entitlement says. It is for backups that are restored.
func CheckFiles(tx *store.Tx) error {
	ring, err := signer.Ring(tx)
	if err != nil {
		return err
	}
	if err := checkDeviceLicenses(tx, ring); err != nil {
		return err
	}
	for after := int64(0); ; {
		rows, err := sale.Files.All(tx, "id > ? ORDER BY id LIMIT ?", after, pageRowsMax)
		if err != nil || len(rows) == 0 {
			return err
		}
		for _, row := range rows {
			after = row.ID
			f, err := license.Parse([]byte(row.V.Text), ring)
			if err == nil && (f.LicenseID != row.V.License || f.Revision != row.V.Revision) {
				err = fmt.Errorf("it is revision %d of license %s", f.Revision, f.LicenseID)
			}
			if err != nil {
				return fmt.Errorf("revision %d of license %s: %w", row.V.Revision, row.V.License, err)
			}
		}
	}
}
