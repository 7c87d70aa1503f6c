// This program sells a license and activates it for a license server, through three generated clients.
package main

import (
	"context"
	"fmt"
	"log"
	"net/http"
	"os"
	"strings"

	"muster/internal/testing/apiclients/admin"
	"muster/internal/testing/apiclients/customer"
	"muster/internal/testing/apiclients/staff"
)

var ctx = context.Background()

func main() {
	license := activate(os.Args[3], sell(os.Args[2]), serverUUID(os.Args[1]))
	fmt.Println(license.Customer, "has", (*license.Items)[0].Allows)
}

func serverUUID(url string) string {
	client := must(admin.NewClientWithResponses(url, admin.WithRequestEditorFn(tokenIn("muster-data"))))
	return ok(client.GetServerWithResponse(ctx)).JSON200.Uuid
}

func sell(url string) *staff.Entitlement {
	client := must(staff.NewClientWithResponses(url, staff.WithRequestEditorFn(tokenIn("muster-vendor-data"))))
	ok(client.PutProductsCodeWithResponse(ctx, "Reader", staff.Product{}))
	items := []map[string]any{{"ItemId": "seats", "Product": "Reader", "Quota": 5}}
	ok(client.PutTemplatesNameWithResponse(ctx, "basic", staff.Template{Model: new("perpetual"), Items: &items}))
	ok(client.GetAuditExportWithResponse(ctx))
	order := staff.Order{Template: new("basic")}
	order.Customer.Name, order.Customer.Organization = new("Beta Ltd"), nil // compiles only while both are optional
	return ok(client.PostEntitlementsWithResponse(ctx, nil, order)).JSON201
}

func activate(url string, sold *staff.Entitlement, uuid string) *customer.License {
	client := must(customer.NewClientWithResponses(url, customer.WithRequestEditorFn(bearer(*sold.Code))))
	ok(client.PostLicensesLicenseActivationWithResponse(ctx, sold.License, nil, customer.Activation{Servers: uuid}))
	return ok(client.GetLicensesLicenseWithResponse(ctx, sold.License)).JSON200
}

func tokenIn(data string) func(context.Context, *http.Request) error {
	return bearer(strings.TrimSpace(string(must(os.ReadFile(data + "/local.token")))))
}

func bearer(token string) func(context.Context, *http.Request) error {
	return func(_ context.Context, r *http.Request) error {
		r.Header.Set("Authorization", "Bearer "+token)
		return nil
	}
}

func ok[T interface{ StatusCode() int }](answer T, err error) T {
	if status := must(answer, err).StatusCode(); status >= 300 {
		log.Fatalf("%T has status %d, want success", answer, status)
	}
	return answer
}

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}
