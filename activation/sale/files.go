package sale

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"time"

	"muster/activation/signer"
	"muster/activation/store"
	"muster/internal/words"
	"muster/license"
)

// file is a license file that was signed, as it is stored.
type file struct {
	License  string         `json:"license"`
	Revision uint32         `json:"revision"`
	Issued   int64          `json:"issued"`
	By       string         `json:"by"`
	Reason   string         `json:"reason,omitempty"`
	Servers  []license.UUID `json:"servers"`
	KeyID    string         `json:"keyId"`
	Changes  []TermChange   `json:"changes"`
	Text     string         `json:"text"`
}

// Files are all license files for customers' servers.
var Files = store.Kind[file]{Table: "files"}

// File is a license file that was issued.
type File struct {
	Revision uint32         `json:"revision"`         // the number of the file within its license, from 1
	Issued   time.Time      `json:"issued"`           // when it was signed
	By       string         `json:"by,omitempty"`     // who caused it; missing in answers to customers
	Reason   string         `json:"reason,omitempty"` // why it was issued
	Servers  []license.UUID `json:"servers"`          // the UUIDs of the servers that it is valid on
	KeyID    string         `json:"keyId"`            // the fingerprint of the vendor's key, in hexadecimal
	SHA256   string         `json:"sha256"`           // the file's checksum, in hexadecimal
	Changes  []TermChange   `json:"changes"`          // the terms that differ from the previous revision
}

// View is the file as the API shows it.
func (f *file) View() File {
	sum := sha256.Sum256([]byte(f.Text))
	return File{f.Revision, words.UnixTime(f.Issued), f.By, f.Reason, f.Servers, f.KeyID, hex.EncodeToString(sum[:]), f.Changes}
}

// NextRevision is the revision of the next license file.
func (e *Record) NextRevision() uint32 { return max(e.Revision, e.Floor) + 1 }

// Sign issues the next license file of an entitlement, as part of a change that stores the
// entitlement.
func (cl Clerk) Sign(
	tx *store.Tx, e *Record, servers []license.UUID, reason string, changes []TermChange,
) (*File, error) {
	now := cl.Unix()
	e.Revision = e.NextRevision()
	e.Activated = cmp.Or(e.Activated, now)
	terms, err := e.forServers(servers, now)
	if err != nil {
		return nil, err
	}
	signed, text, err := cl.Signer.Sign(tx, &signer.Order{
		Entitlement: terms, Servers: servers, Revision: e.Revision, Activated: e.Activated, At: now, By: cl.Who,
	})
	if err != nil {
		return nil, err
	}
	e.Servers = servers
	f := file{e.License, e.Revision, now, cl.Who, reason, servers, signed.KeyID, changes, string(text)}
	if _, err := Files.Add(tx, &f); err != nil {
		return nil, err
	}
	view := f.View()
	return &view, cl.TellIfStopped(tx, signer.General)
}
