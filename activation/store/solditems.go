package store

import (
	"cmp"
	"database/sql"
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"time"
)

// Before format 13, an entitlement did not say which of its items were sold, nor the quota of one article. The upgrade
// finds both in the audit, which has each version of each article. It changes no item. The types here describe
// format 12, and do not follow package sale.
const soldItemsFormat = 13

type formerItem struct {
	ID string `json:"ItemId"`
	itemKind
	Quota, Start, Expiry, Revoked string
}

// itemKind says what an item licenses.
type itemKind struct{ Product, Versions, Edition, Modules, ChargeWay, DependsOn string }

func (it formerItem) quota() uint64 {
	quota, _ := strconv.ParseUint(it.Quota, 10, 64) // 0: none
	return quota
}

// moment reads a day or a moment. A last day gives the moment at which it is over.
func moment(text string, last bool) int64 {
	day, err := time.Parse(time.DateOnly, text)
	switch {
	case err != nil:
		day, _ = time.Parse(time.RFC3339, text) // stored items were checked
	case last:
		day = day.AddDate(0, 0, 1)
	}
	return day.Unix()
}

// follows reports whether an item is an earlier one again, for the time after its end.
func (it formerItem) follows(earlier formerItem) bool {
	later := moment(it.Start, false) >= moment(earlier.Expiry, true)
	return later && it.itemKind == earlier.itemKind
}

type formerRecord struct {
	License, Template, Trial string
	Articles                 uint64
	Created, Expires         int64
	Items                    []formerItem
}

// articleVersion has the items of an article from a moment on.
type articleVersion struct {
	from  int64
	items []formerItem
}

// soldItems are the new fields of an entitlement, and its end.
type soldItems struct {
	Sold    map[string]uint64 `json:"sold"`
	ByQuota bool              `json:"byQuota,omitempty"`
	OwnEnds []string          `json:"ownEnds,omitempty"`
	Expires int64             `json:"expires,omitempty"` // 0: as before
}

// inForce are the items that are not revoked, or else all.
func (e *formerRecord) inForce() []formerItem {
	items := slices.DeleteFunc(slices.Clone(e.Items), func(it formerItem) bool { return it.Revoked != "" })
	if len(items) == 0 {
		return e.Items
	}
	return items
}

// match maps the ids of the entitlement's items to their quotas in an article. An item counts in the same way as the
// article's, and has its id, or else its product. The result is nil if the article lacks the first item.
func (e *formerRecord) match(article []formerItem) map[string]uint64 {
	sold, items, matched := map[string]uint64{}, e.inForce(), make([]bool, len(article))
	for _, byID := range []bool{true, false} {
		for i, offered := range article {
			at := slices.IndexFunc(items, func(it formerItem) bool {
				_, taken := sold[it.ID]
				named := it.ID == offered.ID || !byID && it.Product == offered.Product
				return !taken && named && it.ChargeWay == offered.ChargeWay
			})
			if at >= 0 && !matched[i] {
				sold[items[at].ID], matched[i] = offered.quota(), true
			}
		}
	}
	if _, found := sold[items[0].ID]; !found {
		return nil
	}
	return sold
}

// hasQuotasOf reports whether the number of copies explains the quotas.
func (e *formerRecord) hasQuotasOf(sold map[string]uint64) bool {
	return !slices.ContainsFunc(e.Items, func(it formerItem) bool {
		each, found := sold[it.ID]
		return found && (each == 0 && e.Articles == 0 || it.quota() != max(each, 1)*max(e.Articles, 1))
	})
}

// soldOf takes the version of the article that explains the quotas, or else the one at the sale. Without any, all
// items count as sold.
func (e *formerRecord) soldOf(versions []articleVersion) (sold map[string]uint64) {
	for len(versions) > 1 && versions[1].from < e.Created {
		versions = versions[1:]
	}
	for _, v := range versions {
		found := e.match(v.items)
		if found != nil && e.hasQuotasOf(found) {
			return found
		}
		if sold == nil {
			sold = found
		}
	}
	if sold != nil {
		return sold
	}
	sold = map[string]uint64{}
	for _, it := range e.Items {
		sold[it.ID] = 0
		if e.Articles > 0 {
			sold[it.ID] = it.quota() / e.Articles
		}
	}
	return sold
}

func (e *formerRecord) upgraded(versions []articleVersion) soldItems {
	s := soldItems{Sold: e.soldOf(versions)}
	s.ByQuota = e.Articles == 0 && !e.hasQuotasOf(s.Sold)
	var paid, others []formerItem
	for _, it := range e.inForce() {
		_, sold := s.Sold[it.ID]
		switch earlier := slices.IndexFunc(paid, it.follows); {
		case sold && (len(paid) == 0 || earlier >= 0 || e.Template == "" || e.Trial != ""):
		case earlier >= 0:
			s.Sold[it.ID] = s.Sold[paid[earlier].ID]
		case e.Trial != "":
			s.Sold[it.ID] = 0
		default:
			others = append(others, it)
			continue
		}
		paid = append(paid, it)
	}
	var end int64
	for _, it := range paid {
		end = max(end, moment(it.Expiry, true))
	}
	for _, it := range others {
		if moment(it.Expiry, true) != end {
			s.OwnEnds, s.Expires = append(s.OwnEnds, it.ID), min(e.Expires, end)
		}
	}
	return s
}

// versionsQuery reads the versions of each article in their order. A license that was sold without an article is its
// own one, and its key cannot be the name of an article.
const versionsQuery = `
	SELECT iif(line ->> '$.what' = 'template.set', '', '/') || (line ->> '$.target'), unixepoch(line ->> '$.time'),
		line -> '$.after.items'
	FROM audit
	WHERE (instr(line, '"what":"template.set"')
			OR instr(line, '"what":"entitlement.create"') AND NOT instr(line, '"template":'))
		AND line -> '$.after.items' IS NOT NULL
	UNION ALL SELECT name, 1 << 62, doc -> '$.items' FROM templates`

func articleVersions(tx *sql.Tx) (map[string][]articleVersion, error) {
	rows, err := tx.Query(versionsQuery)
	if err != nil {
		return nil, err
	}
	defer rows.Close()
	versions := map[string][]articleVersion{}
	for rows.Next() {
		var name string
		var items []byte
		var v articleVersion
		if err := rows.Scan(&name, &v.from, &items); err != nil {
			return nil, err
		}
		if err := json.Unmarshal(items, &v.items); err != nil {
			return nil, fmt.Errorf("template %s: %w", name, err)
		}
		versions[name] = append(versions[name], v)
	}
	return versions, rows.Err()
}

// noteSoldItems gives each entitlement the fields of format 13.
func (u *Upgrade) noteSoldItems(tx *sql.Tx) error {
	if u.From >= soldItemsFormat || u.To < soldItemsFormat {
		return nil
	}
	versions, err := articleVersions(tx)
	if err != nil {
		return err
	}
	patches, err := soldItemPatches(tx, versions)
	if err != nil {
		return err
	}
	update, err := tx.Prepare("UPDATE entitlements SET doc = json_patch(doc, ?), " +
		"customer = (SELECT name FROM customers WHERE organization = entitlements.organization) " +
		"WHERE id IN (SELECT value FROM json_each(?))")
	if err != nil {
		return err
	}
	defer update.Close()
	for patch, ids := range patches {
		for some := range slices.Chunk(ids, 1000) { // SQLite keeps the old rows of a statement in memory
			list, _ := json.Marshal(some) // can't fail for numbers
			if _, err := update.Exec(patch, string(list)); err != nil {
				return err
			}
		}
	}
	return nil
}

// soldItemPatches are the new fields as JSON, each with the ids of the entitlements that get them.
func soldItemPatches(tx *sql.Tx, versions map[string][]articleVersion) (map[string][]int64, error) {
	rows, err := tx.Query("SELECT id, doc FROM entitlements")
	if err != nil {
		return nil, err
	}
	defer rows.Close()
	patches := map[string][]int64{}
	for rows.Next() {
		var id int64
		var doc []byte
		var e formerRecord
		if err := rows.Scan(&id, &doc); err != nil {
			return nil, err
		}
		if err := json.Unmarshal(doc, &e); err != nil {
			return nil, fmt.Errorf("license %d can't be read: %w", id, err)
		}
		patch, _ := json.Marshal(e.upgraded(versions[cmp.Or(e.Template, "/"+e.License)])) // can't fail for this type
		patches[string(patch)] = append(patches[string(patch)], id)
	}
	return patches, rows.Err()
}
