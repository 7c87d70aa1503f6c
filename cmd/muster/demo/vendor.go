package demo

import (
	"context"
	"crypto/rand"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"muster/admin"
	"muster/bench"
	"muster/client/spool"
	"muster/internal/remote"
	"muster/internal/web"
	"muster/license"
)

// shop is the vendor's activation server, as a process beside the license server.
type shop struct {
	process *bench.Child
	screen  *screen
	company *company
	staff   *remote.Client
	key     license.PublicKey
	links   map[string]string // for activation, by license

	host      *bench.Server
	programs  []*spool.App // of the buyers of hosted licenses
	buyerPage string       // of the first of them
}

// openShop starts the activation server, and sells to the company and to other customers.
func (d *demo) openShop(ctx context.Context, c *company) (*shop, error) {
	s := &shop{screen: d.screen, company: c, links: map[string]string{}}
	if err := s.start(d); err != nil {
		return nil, err
	}
	host := func(ctx context.Context) error { return s.openHost(ctx, d) }
	for _, step := range []func(context.Context) error{s.readKey, s.fillCatalog, s.sellToOthers, s.sellToCompany, host} {
		if err := step(ctx); err != nil {
			s.close()
			return nil, fmt.Errorf("the demo's vendor could not be set up: %w", err)
		}
	}
	return s, nil
}

func (s *shop) start(d *demo) error {
	program, err := exec.LookPath(filepath.Join(filepath.Dir(d.program), "muster-vendor")) // on Windows with .exe
	if err != nil {
		return fmt.Errorf("muster-vendor is not beside %s: \"make build\" builds it, and a release's archive has it", d.program)
	}
	data, passphrase := filepath.Join(d.dir, vendorFolder), filepath.Join(d.dir, "passphrase")
	if err := os.MkdirAll(data, 0o700); err != nil {
		return err
	}
	for path, text := range map[string]string{passphrase: demoPassphrase, filepath.Join(data, web.DemoFile): ""} {
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			return err
		}
	}
	cmd := exec.Command(program, "serve", "--data", data, "--vendor", vendorName, "--passphrase-file", passphrase,
		"--listen", "127.0.0.1:0", "--customers", "127.0.0.1:0")
	cmd.Stderr = d.err
	var url string
	s.process, err = bench.StartChild(cmd, -1, func(line string) bool {
		if f := strings.Fields(line); len(f) == 3 && f[0] == "staff," {
			url = f[2]
		}
		return line == "ready"
	})
	if err != nil {
		return err
	}
	if s.staff, err = remote.Local("muster-vendor", url, filepath.Join(data, "local.token")); err == nil {
		err = bench.SwitchBackupsOff(context.Background(), s.staff)
	}
	if err != nil {
		s.close()
	}
	return err
}

func (s *shop) close() {
	_ = s.process.Stop(stopTime)
	s.closeHost()
}

func (s *shop) publicKey() license.PublicKey { return s.key }

func (s *shop) readKey(ctx context.Context) (err error) {
	if err := s.staff.Call(ctx, http.MethodGet, remote.Path("signer", "key"), nil, nil); err != nil {
		return err
	}
	s.key, err = license.ParsePublicKey(s.staff.Raw)
	return err
}

// fillCatalog makes a product and an article for each of the company's purchases.
func (s *shop) fillCatalog(ctx context.Context) error {
	for _, p := range s.company.purchases {
		product := map[string]string{"name": p.title}
		if err := s.staff.Call(ctx, http.MethodPut, remote.Path("products", p.items[0]["Product"]), product, nil); err != nil {
			return err
		}
		article := map[string]any{"description": p.title, "model": p.model, "items": p.items, "movesMax": 1}
		if !p.lastDay.IsZero() {
			article["months"] = 12
		}
		if err := s.staff.Call(ctx, http.MethodPut, remote.Path("templates", p.article), article, nil); err != nil {
			return err
		}
	}
	return nil
}

// sale is an order of another customer.
type sale struct {
	customer, article string
	quota             int // 0: that of the article
	daysAgo           int
	activated         bool
}

var otherSales = []sale{
	{"Alpine Freight", "route-planner", 15, 350, true},
	{"Harbor Print Works", "label-designer", 3, 341, true},
	{"Nordic Parcel", "barcode-suite", 0, 290, true},
	{"City Couriers", "dispatch-board", 40, 201, true},
	{"Greenfield Pharmacy", "document-reader", 200_000, 160, true},
	{"Atlas Movers", "route-planner", 5, 12, true},
	{"Sunrise Bakeries", "label-designer", 10, 2, false},
}

func (s *shop) sellToOthers(ctx context.Context) error {
	for i, o := range otherSales {
		id := fmt.Sprint(100101 + i)
		order := map[string]any{
			"customer": customer(fmt.Sprint(200002+i), o.customer), "template": o.article, "license": id, "order": fmt.Sprint("A-", 901+i),
			"firstDay": s.company.now.UTC().AddDate(0, 0, -o.daysAgo).Format(time.DateOnly),
		}
		if o.quota > 0 {
			order["terms"] = map[string]int{"Quota": o.quota}
		}
		if err := s.staff.Call(ctx, http.MethodPost, remote.Path("entitlements"), order, nil); err != nil {
			return err
		}
		if !o.activated {
			continue
		}
		server := map[string]string{"servers": inventedServer().String()}
		if err := s.staff.Call(ctx, http.MethodPost, remote.Path("entitlements", id, "activation"), server, nil); err != nil {
			return err
		}
	}
	return nil
}

func customer(organization, name string) map[string]any {
	domain := strings.ToLower(strings.ReplaceAll(name, " ", "-")) + ".example"
	return map[string]any{"organization": organization, "name": name, "contacts": []string{"it@" + domain}}
}

func inventedServer() (uuid license.UUID) {
	rand.Read(uuid[:])
	return uuid
}

func (s *shop) sellToCompany(ctx context.Context) error {
	for i, p := range s.company.purchases {
		order := map[string]any{
			"customer": customer(organization, companyName), "template": p.article, "license": p.license, "order": fmt.Sprint("A-", 1001+i),
			"firstDay": s.company.began.Format(time.DateOnly),
		}
		if !p.lastDay.IsZero() {
			order["lastDay"] = p.lastDay.Format(time.DateOnly)
		}
		var sold struct{ KeyLink string }
		if err := s.staff.Call(ctx, http.MethodPost, remote.Path("entitlements"), order, &sold); err != nil {
			return err
		}
		s.links[p.license] = sold.KeyLink
	}
	return nil
}

// deliver activates a license with its link, as a customer does.
func (s *shop) deliver(ctx context.Context, to *history, p *purchase) (string, error) {
	in := admin.NewActivation{ActivationLink: admin.ActivationLink{Link: s.links[p.license]}, NewProject: p.project}
	if id, exists := to.projects[p.project]; exists {
		in.Project, in.NewProject = id, ""
	}
	var imported struct{ Project string }
	err := to.api.Call(ctx, http.MethodPost, remote.Path("activations"), in, &imported)
	return imported.Project, err
}

// announce prints the links into the vendor's portals. The vendor gets a usage statement first, so that they show usage.
func (s *shop) announce(ctx context.Context, server *bench.Server, password string) error {
	if _, err := s.takeStatement(ctx, server); err != nil {
		return err
	}
	link, err := loginLink(ctx, s.staff, "owner", password)
	if err != nil {
		return err
	}
	s.screen.fact("customers", s.links[s.company.purchases[0].license])
	s.screen.fact("buyer's page", s.buyerPage)
	s.screen.fact("vendor staff", link)
	return nil
}

// statementItem is what a vendor reads of an item.
type statementItem struct {
	Name, ChargeWay string
	Used            uint64
}

// takeStatement carries a usage statement from the license server to the vendor.
func (s *shop) takeStatement(ctx context.Context, server *bench.Server) ([]statementItem, error) {
	text, err := server.Call(ctx, http.MethodPost, remote.Path("statements"), nil)
	if err != nil {
		return nil, err
	}
	var taken struct {
		Statement struct{ Items []statementItem }
	}
	path := remote.Path("entitlements", s.company.purchases[0].license, "statements")
	err = s.staff.Send(ctx, http.MethodPost, path, "text/plain", text, &taken)
	return taken.Statement.Items, err
}

// showStatement prints what the vendor reads in a new usage statement.
func (s *shop) showStatement(ctx context.Context, server *bench.Server) error {
	items, err := s.takeStatement(ctx, server)
	if err != nil {
		return err
	}
	s.screen.printf("\nthe vendor reads in a usage statement that the server has signed:\n")
	for _, item := range items {
		s.screen.printf("%-18s %-17s %11d\n", itemTitle(item.Name), item.ChargeWay, item.Used)
	}
	return nil
}
