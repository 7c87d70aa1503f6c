package api

import (
	"errors"
	"net/http"

	"muster/activation/access"
	"muster/activation/hostsync"
	"muster/activation/sale"
	"muster/activation/store"
	"muster/internal/web"
)

// FileList is the answer to GET files, newest first.
type FileList struct {
	Files []File `json:"files"` // one license file for each revision, newest first
}

func (s *Server) fileRoutes() []route {
	return []route{
		{Method: "GET", Path: "/api/v1/entitlements/{license}/files", Needs: access.Auditor, Handler: view(listFiles),
			Summary: "List the license files of a license, newest first"},
		{Method: "GET", Path: "/api/v1/entitlements/{license}/files/{revision}", Needs: access.Support,
			Handler: plain(downloadFile, plainText), Summary: "Download a license file; \"newest\" is a revision too"},
	}
}

func filesOf(tx *store.Tx, license string) ([]File, error) {
	rows, err := sale.Files.All(tx, "license = ? ORDER BY revision DESC", license)
	list := []File{}
	for _, row := range rows {
		list = append(list, row.V.View())
	}
	return list, err
}

func listFiles(x *apiRequest, tx *store.Tx) (answer FileList, err error) {
	row, err := sale.RecordOf(tx, x.r.PathValue("license"))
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
		row, err := sale.RecordOf(tx, x.r.PathValue("license"))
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
	row, found, err := sale.Files.One(tx, condition, args...)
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

// Restored is for the real server's database when it was restored from a backup: files that were issued since are
// not in it, and customers have them. The next ones get higher revisions, or their servers
// would refuse them: also the first one of a license that the backup has as not activated.
// Hosts have newer files too, and customers have newer numbers.
func Restored(tx *store.Tx) error {
	if err := errors.Join(hostsync.ForgetComparisons(tx), sale.SkipCustomerNumbers(tx), markCopy(tx, false)); err != nil {
		return err
	}
	return tx.Run("UPDATE entitlements SET doc = json_set(doc, '$.floor', max(doc ->> '$.revision', coalesce(doc ->> '$.floor', 0)) + ?)", lostRevisions)
}
