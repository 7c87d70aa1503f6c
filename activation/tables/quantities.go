package tables

import (
	"math"
	"slices"
	"strconv"

	"muster/activation/sale"
	"muster/activation/signer"
	"muster/internal/input"
	"muster/internal/web"
)

// A quota replaces that of each item, and a number of copies multiplies it. A quantity can be either. It is read as
// a quota, and refused where a number of copies would sell something else.

// readQuantities gives an order the quota and the number of copies of a row.
func readQuantities(row *input.Row, in *sale.Order) error {
	field := "quota"
	if row.Text(field) == "" {
		field = QuantityField
	}
	if row.Text(field) != "" {
		n, err := row.Whole(field)
		if err != nil {
			return web.Invalid(field, "%v", err)
		}
		in.Terms = signer.Terms{"Quota": strconv.FormatUint(n, 10)}
	}
	return readArticles(row, in)
}

func readArticles(row *input.Row, in *sale.Order) error {
	if row.Text(articlesField) == "" {
		return nil
	}
	n, err := row.Whole(articlesField)
	if err != nil {
		return web.Invalid(articlesField, "%v", err)
	}
	if n == 0 || n > math.MaxInt32 {
		return web.Invalid(articlesField, "%d copies can't be sold; correct the number, or remove the row", n)
	}
	in.Articles = int(n)
	return nil
}

// checkQuantity refuses a quantity whose two meanings differ. e is what the row sells as it was read.
func (p *Plan) checkQuantity(row *input.Row, in *sale.Order, e *sale.Record) error {
	const remedy = `choose or call the column "quota" or "` + articlesField + `"`
	text := row.Text(QuantityField)
	if text == "" || text == "1" && row.Text("quota") != "" {
		return nil
	}
	if row.Text("quota") != "" || in.Articles > 0 {
		return web.Invalid(QuantityField, "the row has two quantities; %s, or leave it unused", remedy)
	}
	article, _, err := sale.Templates.One(p.tx, "name = ?", in.Template)
	multiplies := func(item signer.Terms) bool { return item["Quota"] != "" && item["Quota"] != "1" }
	if err != nil || !slices.ContainsFunc(article.V.Items, multiplies) {
		return err
	}
	single := *in
	single.Terms, single.Articles = nil, 1
	one, err := p.clerk.Ordered(p.tx, &single, e.Organization)
	if err != nil {
		return err
	}
	return web.Invalid(QuantityField, "%s can be the quota (%s) or the number of copies (%s each); %s",
		text, quantityOf(e), quantityOf(&one), remedy)
}
