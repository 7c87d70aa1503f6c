package tables

import (
	"slices"
	"strconv"
	"strings"

	"muster/activation/sale"
	"muster/internal/input"
)

// A row finds its sale also after the license was renewed, got another quota or changed its article [SALE-1].

// rowMark is stored with a sale: the [rowDigest], a slash, and a digest of the terms that the row states. Unlike
// [sale.Record.Ordered], it is the same whether or not the order date is today.
func rowMark(row *input.Row, in *sale.Order) string {
	return rowDigest(row) + "/" + digestOf(in.Terms["Quota"], strconv.Itoa(in.Articles), in.FirstDay, in.LastDay)
}

// digestIn is the [rowDigest] of the row that a sale came from, "" for none.
func digestIn(e *sale.Record) string {
	digest, _, _ := strings.Cut(e.Row, "/")
	return digest
}

// addOrigin makes a sale known by its first and its present article, whatever its terms are now.
func (s *salesIndex) addOrigin(buyer *sale.Customer, e *sale.Record) {
	for _, article := range slices.Compact([]string{e.OrderedAs(), e.Template}) {
		s.addPurchase(purchase{buyer, orderedArticle{e.Order, article}}, e)
	}
}

func (s *salesIndex) addPurchase(p purchase, e *sale.Record) {
	if e.Order != "" {
		s.bought[p] = e.License
	}
	if e.Row != digestIn(e) {
		key := saleKey{purchase: p, row: e.Row}
		s.sold[key] = append(s.sold[key], e.License)
	} else if e.Order != "" {
		s.unmarked[p] = append(s.unmarked[p], e)
	}
}

// changedSale is the license that came from this row, or else the one of its order and article that came from no
// known row. It is "" for none. e is what the row would sell.
func (s *salesIndex) changedSale(row *input.Row, key saleKey, e *sale.Record) string {
	if key.order == "" && !key.hasDays() && row.Text(orderDayField) == "" {
		return "" // see repeatWindow
	}
	if license := s.unclaimed(saleKey{purchase: key.purchase, row: e.Row}); license != "" {
		return license
	}
	for _, sold := range s.unmarked[key.purchase] {
		if !s.claimed[sold.License] && !givesMore(key, sold) {
			return sold.License
		}
	}
	return ""
}

// givesMore reports whether a row states more than an active license has. Skipping it would withhold what was paid.
func givesMore(key saleKey, sold *sale.Record) bool {
	if sold.Template != key.template || sold.State == sale.Revoked {
		return false
	}
	stated, _ := strconv.ParseUint(key.quota, 10, 64)
	has, _ := strconv.ParseUint(sold.Items[0]["Quota"], 10, 64)
	return stated > has || key.lastDay > sale.LastDay(sold.Expires)
}
