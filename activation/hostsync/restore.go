package hostsync

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"muster/activation/hosts"
	"muster/activation/outbox"
	"muster/activation/sale"
	"muster/activation/signer"
	"muster/activation/store"
	"muster/internal/web"
	"muster/license"
)

// After a restore of the activation server, its hosts can have newer files: sales, changes, refunds and moves that the
// backup lacks. The table newer_files lists them. Until the shop or the staff have repeated them, such a license stays on
// its host, its customer can't move it, and no delivery undoes what the host has.

// comparedSetting names the hosts that were compared since the last restore. It is missing if there was no restore.
const comparedSetting = "hosts-compared"

// ForgetComparisons is part of a restore. The database may still have an older format, so it only writes a setting.
func ForgetComparisons(tx *store.Tx) error { return tx.Set(comparedSetting, []string{}) }

// comparedSinceRestore reports whether the newer files of a host are known.
func comparedSinceRestore(tx *store.Tx, host string) (bool, error) {
	var names []string
	err := tx.Setting(comparedSetting, &names)
	return names == nil || slices.Contains(names, host), err
}

func noteCompared(tx *store.Tx, host string) error {
	var names []string
	err := tx.Setting(comparedSetting, &names)
	if err != nil || names == nil || slices.Contains(names, host) {
		return err
	}
	return tx.Set(comparedSetting, append(names, host))
}

// newerOn lists the licenses of which a host has a newer file.
func newerOn(tx *store.Tx, host string) ([]string, error) {
	return store.Values[string](tx, "SELECT license FROM newer_files WHERE host = ? ORDER BY license", host)
}

func addNewer(tx *store.Tx, host, license string) error {
	return tx.Run("INSERT OR IGNORE INTO newer_files (license, host) VALUES (?, ?)", license, host)
}

// HostHasNewer reports whether the entitlement's host has a newer file.
func HostHasNewer(tx *store.Tx, e *sale.Record) (bool, error) {
	_, found, err := store.Value[int](tx, "SELECT 1 FROM newer_files WHERE license = ? AND host = ?",
		e.License, e.Hosting.Host)
	return found, err
}

// keepNewer stores the result of a comparison, and warns the staff if it has a license that the last one had not.
func (k *Keeper) keepNewer(tx *store.Tx, link *hosts.Link, licenses []string) error {
	_, current, err := hosts.Stored.One(tx, "name = ? AND server = ?", link.Name, link.Server.String())
	if err != nil || !current { // it was removed or replaced meanwhile
		return err
	}
	if err := noteCompared(tx, link.Name); err != nil {
		return err
	}
	known, err := newerOn(tx, link.Name)
	if err != nil || slices.Equal(known, licenses) {
		return err
	}
	err = tx.Run("DELETE FROM newer_files WHERE host = ?", link.Name)
	news := false
	for i := 0; i < len(licenses) && err == nil; i++ {
		_, told := slices.BinarySearch(known, licenses[i])
		news, err = news || !told, addNewer(tx, link.Name, licenses[i])
	}
	if err != nil || !news {
		return err
	}
	return k.warnStaff(tx, "host "+link.Name+": "+newerWarning(licenses))
}

// receiptsOf reads the receipts of some licenses, which are sorted. It leaves out a text that is no receipt.
func receiptsOf(ctx context.Context, link *hosts.Link, licenses []string) (map[string]string, error) {
	if len(licenses) == 0 {
		return nil, nil
	}
	texts, err := link.Receipts(ctx)
	receipts := map[string]string{}
	for _, text := range texts {
		var r sale.Receipt
		if json.Unmarshal([]byte(text), &r) != nil || len(r.Codes) == 0 {
			continue
		}
		if _, wanted := slices.BinarySearch(licenses, r.License); wanted {
			receipts[r.License] = text
		}
	}
	return receipts, err
}

func isVisitorTrial(receipt string) bool {
	var r sale.Receipt
	return json.Unmarshal([]byte(receipt), &r) == nil && r.VisitorTrial
}

func (k *Keeper) keepReceipts(tx *store.Tx, host string, receipts map[string]string) error {
	if len(receipts) == 0 {
		return nil
	}
	for id, text := range receipts {
		if err := tx.Run("UPDATE newer_files SET receipt = ? WHERE license = ? AND host = ?", text, id, host); err != nil {
			return err
		}
	}
	return k.FollowReceipts(tx, host)
}

// warnStaff writes a warning about the hosts into the log, and sends it to the staff.
func (k *Keeper) warnStaff(tx *store.Tx, text string) error {
	tx.Done = append(tx.Done, func() { k.log.Warn(text) })
	return k.TellStaff(tx, outbox.HostWarning, text)
}

// newerNamed is how many licenses a warning names.
const newerNamed = 20

func newerWarning(licenses []string) string {
	named := strings.Join(licenses[:min(len(licenses), newerNamed)], ", ")
	if more := len(licenses) - newerNamed; more > 0 {
		named += fmt.Sprintf(" and %d more", more)
	}
	return "it has sales or changes that this activation server lacks, as after a restore: " + named +
		"; have your shop send its messages since the backup again, and enter other sales with the license id and " +
		"the customer number that the host shows"
}

// CheckNoNewer refuses a customer's move while the license may have been refunded or moved after the backup.
func CheckNoNewer(tx *store.Tx, e *sale.Record) error {
	if e.Hosting == nil {
		return nil
	}
	known, err := allCompared(tx, e.Hosting.Host)
	if err != nil {
		return err
	}
	_, newer, err := store.Value[int](tx, "SELECT 1 FROM newer_files WHERE license = ? LIMIT 1", e.License)
	if err != nil || known && !newer {
		return err
	}
	return web.Conflict("your vendor has to check license %s before it can move; ask your vendor", e.License)
}

// allCompared reports whether the newer files of a host are known, or with "" those of all hosts.
func allCompared(tx *store.Tx, host string) (known bool, err error) {
	names, err := store.Values[string](tx, "SELECT name FROM hosts WHERE ? IN ('', name)", host)
	known = true
	for i := 0; i < len(names) && known && err == nil; i++ {
		known, err = comparedSinceRestore(tx, names[i])
	}
	return known, err
}

// errHostHasNewer is the outcome of a delivery that is held back.
var errHostHasNewer = errors.New("the host has a newer license file, which may be a refund or a move that a restore " +
	"has lost; look at the license on the host and enter that change again, or replace the file with " +
	"\"muster-vendor license change --overwrite-host\"")

// followNewer lets the next file follow a newer one of the host, if that undoes nothing, the shop's facts have
// caught up, or the staff have confirmed it.
func followNewer(tx *store.Tx, e *sale.Record, newer *license.File, next []signer.Terms) error {
	receipt, err := e.NewerReceipt(tx)
	if err != nil {
		return err
	}
	h, has := e.Hosting, make([]signer.Terms, len(newer.Items))
	for i, it := range newer.Items {
		has[i] = signer.TermsOf(it)
	}
	soldAgain := h.Signed == 0 && newer.Revision == 1 && servesAny(has) // the host has only the sale itself
	undoes := servesAny(next) && !slices.EqualFunc(has, next, maps.Equal)
	hidesRefund := e.State == sale.Suspended && !servesAny(has) // the end of the suspension would undo it
	unsafe := e.IsOutdatedBy(receipt) || !soldAgain && (undoes || hidesRefund)
	if unsafe && !h.Overwrite && !e.Supersedes(receipt) {
		return errHostHasNewer
	}
	h.Signed, h.File = newer.Revision, nil
	return tx.Run("DELETE FROM newer_files WHERE license = ? AND host = ?", e.License, h.Host)
}

func servesAny(items []signer.Terms) bool {
	return slices.ContainsFunc(items, func(t signer.Terms) bool { return t["Revoked"] == "" })
}
