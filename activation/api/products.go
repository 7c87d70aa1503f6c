package api

import (
	"muster/activation/access"
	"muster/activation/sale"
	"muster/activation/store"
	"muster/internal/web"
)

// ProductList is the answer to GET products.
type ProductList struct {
	Products []Product `json:"products"` // the products that items may name
}

func (s *Server) productRoutes() []route {
	return []route{
		{Method: "GET", Path: "/api/v1/products", Needs: access.Auditor, Handler: view(listProducts),
			Summary: "List the products"},
		{Method: "PUT", Path: "/api/v1/products/{code}", Needs: access.Issuer, Handler: change(setProduct),
			Summary: "Create or change a product"},
		{Method: "DELETE", Path: "/api/v1/products/{code}", Needs: access.Issuer, Handler: changeOnly(removeProduct),
			Summary: "Remove a product; its licenses keep working"},
	}
}

func listProducts(_ *apiRequest, tx *store.Tx) (answer ProductList, err error) {
	answer = ProductList{Products: []Product{}}
	rows, err := sale.Products.All(tx, "true ORDER BY code")
	for _, row := range rows {
		answer.Products = append(answer.Products, row.V)
	}
	return answer, err
}

func setProduct(x *apiRequest, tx *store.Tx, in Product) (Product, error) {
	in.Code = x.r.PathValue("code")
	return x.clerk().PutProduct(tx, in)
}

func removeProduct(x *apiRequest, tx *store.Tx) error {
	return remove(x, tx, sale.Products, "code = ?", x.r.PathValue("code"), "product")
}

// remove removes an object by its name, and records that in the audit.
func remove[T any](x *apiRequest, tx *store.Tx, kind store.Kind[T], condition, name, word string) error {
	row, found, err := kind.One(tx, condition, name)
	if err != nil {
		return err
	}
	if !found {
		return web.NotFound("no %s %q; see the list", word, name)
	}
	if err := kind.Remove(tx, "id = ?", row.ID); err != nil {
		return err
	}
	return x.record(tx, word+".remove", name, row.V, nil)
}

// TemplateList is the answer to GET templates.
type TemplateList struct {
	Templates []Template `json:"templates"` // the templates of the price list
}

func (s *Server) templateRoutes() []route {
	return []route{
		{Method: "GET", Path: "/api/v1/templates", Needs: access.Auditor, Handler: view(listTemplates),
			Summary: "List the templates"},
		{Method: "PUT", Path: "/api/v1/templates/{name}", Needs: access.Issuer, Handler: change(setTemplate),
			Summary: "Create or change a template"},
		{Method: "DELETE", Path: "/api/v1/templates/{name}", Needs: access.Issuer, Handler: changeOnly(removeTemplate),
			Summary: "Remove a template, and keep its licenses"},
	}
}

func listTemplates(_ *apiRequest, tx *store.Tx) (answer TemplateList, err error) {
	answer = TemplateList{Templates: []Template{}}
	rows, err := sale.Templates.All(tx, "true ORDER BY name")
	for _, row := range rows {
		row.V.AddPermits()
		answer.Templates = append(answer.Templates, row.V)
	}
	return answer, err
}

func setTemplate(x *apiRequest, tx *store.Tx, in Template) (Template, error) {
	in.Name = x.r.PathValue("name")
	return x.clerk().PutTemplate(tx, in)
}

func removeTemplate(x *apiRequest, tx *store.Tx) error {
	return remove(x, tx, sale.Templates, "name = ?", x.r.PathValue("name"), "template")
}
