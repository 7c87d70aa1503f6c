package api

import (
	"regexp"
	"slices"
	"strings"

	"muster/activation/access"
	"muster/activation/signer"
	"muster/activation/store"
)

// Product is what the vendor licenses. An empty list allows anything.
type Product struct {
	Code     string   `json:"code"` // that applications pass
	Name     string   `json:"name"`
	Versions []string `json:"versions,omitempty"` // major versions
	Editions []string `json:"editions,omitempty"`
	Modules  []string `json:"modules,omitempty"`
}

// ProductList is the answer to GET products.
type ProductList struct {
	Products []Product `json:"products"`
}

var products = store.Kind[Product]{Table: "products"}

func (s *Server) productRoutes() []route {
	return []route{
		{Method: "GET", Path: "/api/v1/products", Needs: access.Auditor, Handler: view(listProducts),
			Summary: "List the products"},
		{Method: "PUT", Path: "/api/v1/products/{code}", Needs: access.Issuer, Handler: change(setProduct),
			Summary: "Make or change a product"},
		{Method: "DELETE", Path: "/api/v1/products/{code}", Needs: access.Issuer, Handler: changeOnly(removeProduct),
			Summary: "Remove a product; licenses of it go on"},
	}
}

func listProducts(_ *apiRequest, tx *store.Tx) (answer ProductList, err error) {
	answer = ProductList{Products: []Product{}}
	rows, err := products.All(tx, "true ORDER BY code")
	for _, row := range rows {
		answer.Products = append(answer.Products, row.V)
	}
	return answer, err
}

// productCode is what license items may name as their product.
var productCode = regexp.MustCompile(`^[A-Za-z0-9._-]{1,64}$`)

func setProduct(x *apiRequest, tx *store.Tx, in Product) (Product, error) {
	in.Code = x.r.PathValue("code")
	if !productCode.MatchString(in.Code) {
		return Product{}, invalid("code", "product code %q: expected 1 to 64 of A-Z a-z 0-9 . _ -; applications pass it to their license server", in.Code)
	}
	if in.Name = strings.TrimSpace(in.Name); in.Name == "" {
		in.Name = in.Code
	}
	return put(x, tx, products, "code = ?", in.Code, "product", &in)
}

func removeProduct(x *apiRequest, tx *store.Tx) error {
	return remove(x, tx, products, "code = ?", x.r.PathValue("code"), "product")
}

// put stores an object in place of the one with its name, and records that in the audit.
func put[T any](x *apiRequest, tx *store.Tx, kind store.Kind[T], condition, name, word string, v *T) (T, error) {
	row, found, err := kind.One(tx, condition, name)
	if err != nil {
		return *v, err
	}
	var before any
	if found {
		before = row.V
		row.V = *v
		err = kind.Put(tx, &row)
	} else {
		_, err = kind.Add(tx, v)
	}
	if err != nil {
		return *v, err
	}
	return *v, x.record(tx, word+".set", name, before, *v)
}

// remove removes an object by its name, and records that in the audit.
func remove[T any](x *apiRequest, tx *store.Tx, kind store.Kind[T], condition, name, word string) error {
	row, found, err := kind.One(tx, condition, name)
	if err != nil {
		return err
	}
	if !found {
		return notFound("no %s %q; see the list", word, name)
	}
	if err := kind.Remove(tx, "id = ?", row.ID); err != nil {
		return err
	}
	return x.record(tx, word+".remove", name, row.V, nil)
}

// checkProducts refuses terms that name what a product does not have: a typing fault there
// would be found by the customer's applications.
func checkProducts(tx *store.Tx, items []signer.Terms) error {
	for _, item := range items {
		row, found, err := products.One(tx, "code = ?", item["Product"])
		if err != nil {
			return err
		}
		if !found {
			return invalid("Product", "item %s: there is no product %q; see the list of products", item["ItemId"], item["Product"])
		}
		for _, c := range []struct {
			field, word string
			known       []string
		}{{"Versions", "version", row.V.Versions}, {"Edition", "edition", row.V.Editions}, {"Modules", "module", row.V.Modules}} {
			for _, value := range strings.Split(item[c.field], ",") {
				if value = strings.TrimSpace(value); value != "" && len(c.known) > 0 && !slices.Contains(c.known, value) {
					return invalid(c.field, "item %s: the product %s has no %s %q; it has %s", item["ItemId"], row.V.Code, c.word, value, strings.Join(c.known, ", "))
				}
			}
		}
	}
	return nil
}
