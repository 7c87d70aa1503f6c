package program

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"

	"muster/bench"
	"muster/internal/remote"
	"muster/license"
)

// demoVendor is a vendor's activation server, as a process beside the license server.
type demoVendor struct {
	*exec.Cmd
	bench.Vendor
	d     *demo
	staff *remote.Client // with the token of its machine
}

// startVendor starts the activation server, and puts the demo's license on its price list.
func (d *demo) startVendor(ctx context.Context, program string) (*demoVendor, error) {
	if _, err := os.Stat(program); err != nil {
		return nil, fmt.Errorf("%s is not there: \"make build\" builds it beside muster", program)
	}
	data, passphrase := filepath.Join(d.dir, "vendor"), filepath.Join(d.dir, "passphrase")
	if err := os.WriteFile(passphrase, []byte("demo\n"), 0o600); err != nil {
		return nil, err
	}
	v := &demoVendor{d: d, Cmd: exec.Command(program, "serve", "--data", data, "--vendor", "Demo Vendor", "--passphrase-file", passphrase, "--listen", "127.0.0.1:0", "--customers", "127.0.0.1:0")}
	v.Stderr = d.err
	out, err := v.StdoutPipe()
	if err != nil {
		return nil, err
	}
	if err := v.Start(); err != nil {
		return nil, err
	}
	if err = v.ready(out, data); err == nil {
		err = v.sell(ctx)
	}
	if err == nil {
		err = v.order(ctx)
	}
	if err != nil {
		v.stop()
		return nil, err
	}
	return v, nil
}

// ready reads what the server prints until it serves.
func (v *demoVendor) ready(out io.Reader, data string) error {
	var staff string // its address
	for lines := bufio.NewScanner(out); lines.Scan(); {
		f := strings.Fields(lines.Text())
		switch {
		case len(f) == 3 && f[0] == "staff,":
			staff = f[2]
		case len(f) == 3 && f[0] == "setup":
			fmt.Fprintf(v.d.out, "vendor staff  %s (setup code %s)\n", staff, f[2])
		case len(f) == 1 && f[0] == "ready":
			token, err := os.ReadFile(filepath.Join(data, "local.token"))
			if err != nil {
				return err
			}
			program := remote.Program{Name: "muster-vendor"}
			v.staff, err = program.At(staff, strings.TrimSpace(string(token)), "")
			return err
		}
	}
	return errors.New("the activation server did not start")
}

func (v *demoVendor) stop() {
	_ = v.Process.Signal(syscall.SIGTERM)
	_ = v.Wait()
}

// sell makes the product and its template.
func (v *demoVendor) sell(ctx context.Context) error {
	var signer struct{ Keys []struct{ Public string } }
	if err := v.staff.Call(ctx, "GET", "/api/v1/signer", nil, &signer); err != nil {
		return err
	}
	var err error
	if v.Public, err = license.ParsePublicKey([]byte(signer.Keys[0].Public)); err != nil {
		return err
	}
	if err := v.staff.Call(ctx, "PUT", "/api/v1/products/"+demoProduct, map[string]any{"name": "Demo reader"}, nil); err != nil {
		return err
	}
	var items []map[string]string
	for _, fields := range DemoItems(v.d.devices) {
		item := map[string]string{}
		for _, f := range fields {
			if f.Name != "Start" && f.Name != "Expiry" {
				item[f.Name] = f.Value
			}
		}
		items = append(items, item)
	}
	return v.staff.Call(ctx, "PUT", "/api/v1/templates/demo", map[string]any{"items": items, "days": 365, "movesMax": 1}, nil)
}

// order sells the demo's license. The license server activates it with the link.
func (v *demoVendor) order(ctx context.Context) error {
	var sold struct{ KeyLink string }
	customer := map[string]string{"organization": "200001", "name": "Demo customer"}
	order := map[string]any{"customer": customer, "template": "demo", "license": "100001", "order": "A-1001"}
	if err := v.staff.Call(ctx, "POST", "/api/v1/entitlements", order, &sold); err != nil {
		return err
	}
	v.Link = sold.KeyLink
	fmt.Fprintf(v.d.out, "customers     %s\n", v.Link)
	return nil
}

// report lets the license server send a usage statement, and shows what the vendor reads in it.
func (v *demoVendor) report(ctx context.Context, server *bench.Server) error {
	admin, activation := server.Admin(), remote.Path("activations", "100001")
	if err := admin.Call(ctx, "PATCH", activation, map[string]bool{"statements": true}, nil); err != nil {
		return err
	}
	if err := admin.Call(ctx, "POST", activation+"/check", nil, nil); err != nil {
		return err
	}
	var taken struct {
		Statements [1]struct {
			Statement struct {
				Items []struct {
					Name, ChargeWay string
					Used            uint64
				}
			}
		}
	}
	if err := v.staff.Call(ctx, "GET", remote.Path("entitlements", "100001", "statements"), nil, &taken); err != nil {
		return err
	}
	fmt.Fprintln(v.d.out, "\nthe vendor reads in a usage statement that the server has signed:")
	for _, item := range taken.Statements[0].Statement.Items {
		fmt.Fprintf(v.d.out, "%-16s %-15s %15d\n", item.Name, item.ChargeWay, item.Used)
	}
	return nil
}
