package api

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"net/http"
	"time"

	"muster/activation/access"
	"muster/activation/outbox"
	"muster/activation/signer"
	"muster/activation/store"
	"muster/internal/web"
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

var files = store.Kind[file]{Table: "files"}

// File is a license file that was issued.
type File struct {
	Revision uint32         `json:"revision"`
	Issued   time.Time      `json:"issued"`
	By       string         `json:"by,omitempty"` // missing for customers
	Reason   string         `json:"reason,omitempty"`
	Servers  []license.UUID `json:"servers"`
	KeyID    string         `json:"keyId"`
	SHA256   string         `json:"sha256"`  // of the file, hexadecimal
	Changes  []TermChange   `json:"changes"` // from the revision before
}

// FileList is the answer to GET files, newest first.
type FileList struct {
	Files []File `json:"files"`
}

func (f *file) view() File {
	sum := sha256.Sum256([]byte(f.Text))
	return File{f.Revision, words.UnixTime(f.Issued), f.By, f.Reason, f.Servers, f.KeyID, hex.EncodeToString(sum[:]), f.Changes}
}

func (s *Server) fileRoutes() []route {
	return []route{
		{Method: "GET", Path: "/api/v1/entitlements/{license}/files", Needs: access.Auditor, Handler: view(listFiles),
			Summary: "List the license files of an entitlement, newest first"},
		{Method: "GET", Path: "/api/v1/entitlements/{license}/files/{revision}", Needs: access.Support,
			Handler: plain(downloadFile, plainText), Summary: "Download a license file; \"newest\" is a revision too"},
	}
}

// nextRevision is the revision of the next license file.
func (e *entitlement) nextRevision() uint32 { return max(e.Revision, e.Floor) + 1 }

// sign issues the next license file of an entitlement, as part of a change that stores the
// entitlement.
func (cl clerk) sign(
	tx *store.Tx, e *entitlement, servers []license.UUID, reason string, changes []TermChange,
) (*File, error) {
	now := cl.unix()
	e.Revision = e.nextRevision()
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
	if _, err := files.Add(tx, &f); err != nil {
		return nil, err
	}
	view := f.view()
	return &view, cl.tellIfStopped(tx, signer.General)
}

// tellIfStopped tells the vendor if the last signature has emptied its stock.
func (o *office) tellIfStopped(tx *store.Tx, stock signer.Stock) error {
	limit, err := signer.LimitOf(tx, stock, o.unix())
	if err != nil || !limit.Stopped {
		return err
	}
	return o.tellStaff(tx, outbox.Stopped, "the signer has stopped after "+
		words.Plural(limit.Hourly, "signature", "signatures")+" within an hour; an owner has to look and resume it")
}

func filesOf(tx *store.Tx, license string) ([]File, error) {
	rows, err := files.All(tx, "license = ? ORDER BY revision DESC", license)
	list := []File{}
	for _, row := range rows {
		list = append(list, row.V.view())
	}
	return list, err
}

func listFiles(x *apiRequest, tx *store.Tx) (answer FileList, err error) {
	row, err := entitlementOf(tx, x.r.PathValue("license"))
	if err == nil {
		answer.Files, err = filesOf(tx, row.V.License)
	}
	return answer, err
}

// newest stands for the newest revision.
const newest = "newest"

func downloadFile(x *apiRequest) error {
	var text string
	err := x.Store.Read(x.r.Context(), func(tx *store.Tx) error {
		row, err := entitlementOf(tx, x.r.PathValue("license"))
		if err != nil {
			return err
		}
		text, err = textOf(tx, row.V.License, x.r.PathValue("revision"))
		return err
	})
	if err != nil {
		return err
	}
	return x.writeFile(text)
}

// textOf is the text of a license file.
func textOf(tx *store.Tx, license, revision string) (string, error) {
	condition, args := "license = ? AND revision = ?", []any{license, revision}
	if revision == newest {
		condition, args = "license = ? ORDER BY revision DESC", args[:1]
	}
	row, found, err := files.One(tx, condition, args...)
	if err == nil && !found {
		err = web.NotFound("license %s has no file of revision %q; it may not be activated yet", license, revision)
	}
	return row.V.Text, err
}

// writeFile answers with a license file, which browsers save.
func (x *apiRequest) writeFile(text string) error {
	x.w.Header().Set("Content-Disposition", `attachment; filename="`+x.r.PathValue("license")+`.lic"`)
	return web.WriteText(x.w, http.StatusOK, []byte(text))
}

// lostRevisions are how many license files of one license may have been issued after a backup.
const lostRevisions = 100

// Restored is for a database that was restored from a backup: files that were issued since are
// not in it, and customers have them. The next ones get higher revisions, or their servers
// would refuse them: also the first one of a license that the backup has as not activated.
// Hosts have newer files too, and customers have newer numbers.
func Restored(tx *store.Tx) error {
	if err := errors.Join(forgetComparisons(tx), skipCustomerNumbers(tx)); err != nil {
		return err
	}
	return tx.Run("UPDATE entitlements SET doc = json_set(doc, '$.floor', max(doc ->> '$.revision', coalesce(doc ->> '$.floor', 0)) + ?)", lostRevisions)
}
