package demo

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"

	"muster/bench"
	"muster/client/spool"
	"muster/internal/remote"
	"muster/internal/web"
)

// The program that the demo's vendor sells to individuals.
const (
	hostedProduct = "PhotoFix"
	hostedArticle = "photofix"
)

// hostedSale is an individual's order, with the computers on which the code is pasted.
type hostedSale struct {
	name      string
	seats     int
	computers []string
}

var hostedSales = []hostedSale{
	{"Maria Rossi", 2, []string{"Maria's laptop", "Old desktop"}},
	{"Kenji Sato", 1, []string{"Studio iMac"}},
}

// openHost starts the vendor's own license server, and sells licenses that it hosts [HOST-1].
func (s *shop) openHost(ctx context.Context, d *demo) (err error) {
	dir := filepath.Join(d.dir, hostFolder)
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	options := bench.ServerOptions{Binary: d.program, Dir: dir, CPU: -1, Stderr: d.err, Args: []string{"--log-level", "error"}}
	if s.host, err = bench.StartTrusting(options, s.key); err != nil {
		return err
	}
	if err := os.WriteFile(filepath.Join(s.host.DataDir(), web.DemoFile), nil, 0o600); err != nil {
		return err
	}
	if err := s.offerHosted(ctx); err != nil {
		return err
	}
	for _, sale := range hostedSales {
		if err := s.sellHosted(ctx, sale); err != nil {
			return err
		}
	}
	return nil
}

// offerHosted connects the host, and adds the article.
func (s *shop) offerHosted(ctx context.Context) error {
	var made struct{ Token string }
	token := map[string]string{"name": "activation server", "scope": "write"}
	if err := s.host.Admin().Call(ctx, http.MethodPost, remote.Path("tokens"), token, &made); err != nil {
		return err
	}
	host := map[string]any{"urls": []string{s.host.URL}, "token": made.Token}
	if err := s.staff.Call(ctx, http.MethodPut, remote.Path("hosts", "host1"), host, nil); err != nil {
		return err
	}
	product := map[string]string{"name": hostedProduct}
	if err := s.staff.Call(ctx, http.MethodPut, remote.Path("products", hostedProduct), product, nil); err != nil {
		return err
	}
	article := map[string]any{
		"description": hostedProduct + " for individuals", "model": "subscription", "months": 12, "hosted": true,
		"items": []map[string]string{{"ItemId": "app", "Product": hostedProduct}},
	}
	return s.staff.Call(ctx, http.MethodPut, remote.Path("templates", hostedArticle), article, nil)
}

// sellHosted makes a sale, and starts the buyer's programs with its code. They run until the shop closes.
func (s *shop) sellHosted(ctx context.Context, sale hostedSale) error {
	mail := strings.ToLower(strings.ReplaceAll(sale.name, " ", ".")) + "@example.org"
	order := map[string]any{
		"customer": map[string]any{"name": sale.name, "contacts": []string{mail}},
		"template": hostedArticle, "terms": map[string]int{"Quota": sale.seats},
	}
	var sold struct{ Code, Link string }
	if err := s.staff.Call(ctx, http.MethodPost, remote.Path("entitlements"), order, &sold); err != nil {
		return err
	}
	s.buyerPage = cmp.Or(s.buyerPage, sold.Link)
	vendorKey, err := s.key.MarshalText()
	if err != nil {
		return err
	}
	portal := spool.WithPortal(strings.TrimSuffix(sold.Link, "c/"+sold.Code))
	for _, name := range sale.computers {
		computer := func(o *spool.StartOptions) {
			o.Dir, o.Label = filepath.Join(s.host.Dir, fmt.Sprint("computer-", len(s.programs)+1)), name
			o.Context, o.Problem = ctx, nil
		}
		app, err := spool.Start(sold.Code, string(vendorKey), hostedProduct, portal, computer)
		if err != nil {
			return err
		}
		s.programs = append(s.programs, app)
	}
	return nil
}

func (s *shop) closeHost() {
	for _, app := range s.programs {
		_ = app.Close() // it has counted nothing
	}
	if s.host != nil {
		_ = s.host.Stop(stopTime)
	}
}
