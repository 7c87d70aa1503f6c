package job

import (
	"context"
	"encoding/json"
	"errors"
	"path/filepath"
	"slices"
	"strings"

	"muster/client"
	"muster/client/spool"
	"muster/internal/files"
	"muster/internal/remote"
	"muster/license"
)

// itemList is the server's answer about the items of the project. The commands remember the product and its charge
// ways, for the times when the server is away or the license has ended.
type itemList struct {
	items []client.ItemSeats
	err   error
}

// listItems asks the server once. hurry says that the command can go on without an answer.
func (r *request) listItems(ctx context.Context, hurry bool) ([]client.ItemSeats, error) {
	if r.listed != nil {
		return r.listed.items, r.listed.err
	}
	r.listed = &itemList{}
	ask := func(ctx context.Context) error {
		list, err := client.Seats(ctx, client.SeatsOptions{LicenseKey: r.key, Product: r.use.Product})
		if err == nil {
			r.listed.items = list.Items
		}
		return err
	}
	if hurry {
		r.listed.err = r.patience.Wait(ctx, briefly, ask)
	} else {
		r.listed.err = ask(ctx)
	}
	return r.listed.items, r.listed.err
}

// inDirectories finds the product, makes its directories, and calls try. In a home that several machines share, it
// may call again with another directory for this machine.
func (r *request) inDirectories(ctx context.Context, try func() error) (err error) {
	if err := r.findProduct(ctx); err != nil {
		return err
	}
	if r.machineDir, err = spool.DefaultDir(r.key, r.use.Product); err != nil {
		return err
	}
	if license.IsDeviceLicense(r.key) {
		return try()
	}
	if r.pool, err = openPool(r.key, r.use.Product); err != nil {
		return err
	}
	if r.user != "" {
		return try()
	}
	return spool.OnMachine(r.machineDir, func(dir string) error {
		r.machineDir = dir
		return try()
	})
}

// commandsDir is the directory with what the commands know of the project.
func (r *request) commandsDir() (string, error) {
	return spool.DefaultDir(r.key, "muster commands") // no product has a blank
}

// findProduct fills in the project's only product, unless one is named.
func (r *request) findProduct(ctx context.Context) error {
	if r.use.Product != "" {
		return nil
	}
	if license.IsDeviceLicense(r.key) {
		return remote.Usage("a device license needs --product")
	}
	dir, err := r.commandsDir()
	if err != nil {
		return err
	}
	path := filepath.Join(dir, "product")
	known, _ := readFile(path)
	items, err := r.listItems(ctx, len(known) > 0)
	products := productsOf(items)
	switch {
	case len(products) > 1:
		return remote.Usage("the project has the products %s: choose one with --product", strings.Join(products, ", "))
	case len(products) == 1:
		r.use.Product = products[0]
	case len(known) > 0:
		r.use.Product = string(known)
	case err != nil:
		return markUnanswered(err)
	default:
		return errors.New(`the project has no license that is valid now; "muster check" says why`)
	}
	remember(path, r.use.Product)
	return nil
}

func productsOf(items []client.ItemSeats) (products []string) {
	for _, item := range items {
		products = append(products, item.Product)
	}
	slices.Sort(products)
	return slices.Compact(products)
}

const waysName = "charge-ways"

// chargeWays lists those of the product, in the order in which a job tries them. It is empty if they are unknown.
func (r *request) chargeWays(ctx context.Context) (ways []license.ChargeWay) {
	items, _ := r.listItems(ctx, true) // the check-in reports what is wrong
	if len(items) > 0 {
		ways = waysOf(items)
		r.rememberWays(ways)
		return ways
	}
	known, _ := readFile(r.pool.path(waysName))
	if json.Unmarshal(known, &ways) != nil {
		return nil
	}
	return ways
}

// waysOf keeps the usage order, but full items come last. A full item of devices may have this machine among them.
func waysOf(items []client.ItemSeats) (ways []license.ChargeWay) {
	full := func(it client.ItemSeats) bool { return it.Free == 0 && it.ChargeWay.Period() == 0 }
	for _, it := range append(slices.DeleteFunc(slices.Clone(items), full), items...) {
		if !slices.Contains(ways, it.ChargeWay) {
			ways = append(ways, it.ChargeWay)
		}
	}
	return ways
}

func (r *request) rememberWays(ways []license.ChargeWay) {
	if text, err := json.Marshal(ways); err == nil {
		remember(r.pool.path(waysName), string(text))
	}
}

// remember updates a file, unless another process does so now. A failure only means that the server is asked again.
func remember(path, text string) {
	disk := files.InHome(path)
	if known, _ := disk.Read(path); string(known) == text {
		return
	}
	if lock, err := disk.Lock(path + lockSuffix); err == nil {
		defer lock.Close()
		_ = files.Replace(disk, path, []byte(text))
	}
}
