package job

import (
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"muster/client"
	"muster/client/spool"
	"muster/cmd/muster/operator"
	"muster/internal/files"
	"muster/internal/input"
	"muster/internal/remote"
	"muster/internal/sdkspec/sentences"
	"muster/internal/unsigned"
	"muster/license"
	"muster/protocol"
)

const keyVariable = "MUSTER_LICENSE_KEY"

// briefly is how long a command waits for a server where it can go on without one.
const briefly = 3 * time.Second

// request is the license that a command asks for.
type request struct {
	use        client.Use
	key        string // the flag, and after readKeys the key itself
	vendorKeys []string

	vendor *license.KeyRing
	stderr io.Writer
}

func (r *request) addFlags(cmd *cobra.Command) {
	cmd.Annotations = map[string]string{owned: "yes"}
	f := cmd.Flags()
	f.StringVar(&r.key, "key", "", "license key, or a file with it ("+keyVariable+")")
	f.StringVar(&r.use.Product, "product", "", "product code (default: the project's only product)")
	f.Uint32Var(&r.use.Version, "product-version", 0, "major version, for a license that names versions")
	f.StringVar(&r.use.Edition, "edition", "", "edition, for a license that names one")
	f.StringVar(&r.use.Deployment, "deployment", "", "server, desktop or embedded, for a license that names one")
	f.StringVar(&r.use.Validation, "validation", "", "process name, for a project that allows only some")
	f.StringSliceVar(&r.use.Modules, "modules", nil, "modules that the license must have")
	f.StringSliceVar(&r.vendorKeys, "vendor-key", nil,
		"public key that must have signed the license, or its file (default: trust the server of the license key)")
	input.Names(f, "vendor-key")
}

// readKeys reads the license key and the vendor keys.
func (r *request) readKeys(cmd *cobra.Command) (err error) {
	r.stderr = cmd.ErrOrStderr()
	if r.key, err = operator.LicenseKey(cmd, r.key); err != nil {
		return err
	}
	if err := client.CheckKey(r.key); err != nil {
		return err
	}
	if key, err := license.ParseLicenseKey(r.key); err == nil {
		r.key = key.String() // without the text around it
	}
	if !cmd.Flags().Changed("vendor-key") {
		r.vendor = license.AnyVendor(unsigned.Accepted{})
		return nil
	}
	r.vendor, err = vendorRing(r.vendorKeys)
	return err
}

// vendorRing reads keys that are given as one word or as a file. It is not empty: a script's variable may be.
func vendorRing(given []string) (*license.KeyRing, error) {
	ring := &license.KeyRing{}
	for _, text := range given {
		one, err := spool.VendorKeys(text)
		if err != nil {
			one, err = operator.VendorKeys([]string{text})
		}
		if err == nil {
			err = ring.Add(one.List()[0])
		}
		if err != nil {
			return nil, err
		}
	}
	if ring.Empty() {
		return nil, remote.Usage("--vendor-key is empty: give the key, or leave the flag out")
	}
	return ring, nil
}

// vendorWords has each key of --vendor-key as one word, since the program may not find their files.
func (r *request) vendorWords() string {
	var words []string
	for _, key := range r.vendor.List() {
		words = append(words, base64.StdEncoding.EncodeToString(key.Key))
	}
	return strings.Join(words, " ")
}

// findProduct fills in the project's only product, unless one is named. It remembers the answer, for the times when
// the server is away or the license has ended.
func (r *request) findProduct(ctx context.Context) error {
	if r.use.Product != "" {
		return nil
	}
	if license.IsDeviceLicense(r.key) {
		return remote.Usage("a device license needs --product")
	}
	dir, err := spool.DefaultDir(r.key, "muster commands") // no product has a blank
	if err != nil {
		return err
	}
	path := filepath.Join(dir, "product")
	known, _ := os.ReadFile(path)
	products, err := r.products(ctx, len(known) > 0)
	switch {
	case len(products) > 1:
		return remote.Usage("the project has the products %s: choose one with --product", strings.Join(products, ", "))
	case len(products) == 1:
		r.use.Product = products[0]
	case len(known) > 0:
		r.use.Product = string(known)
	case errors.Is(err, client.ErrOlderServer):
		return remote.Usage("the license server is too old to list its products: name the product with --product")
	case err != nil:
		return err
	default:
		return errors.New(`the project has no license that is valid now; "muster check" says why`)
	}
	if r.use.Product != string(known) {
		remember(path, r.use.Product)
	}
	return nil
}

// products asks the server for those of the project.
func (r *request) products(ctx context.Context, hurry bool) (products []string, err error) {
	if hurry {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, briefly)
		defer cancel()
	}
	list, err := client.Seats(ctx, client.SeatsOptions{LicenseKey: r.key})
	if err != nil {
		return nil, err
	}
	for _, item := range list.Items {
		products = append(products, item.Product)
	}
	slices.Sort(products)
	return slices.Compact(products), nil
}

// remember replaces a file, unless another process does so now. A failure only means that the server is asked again.
func remember(path, text string) {
	if lock, err := (files.OS{}).Lock(path + ".lock"); err == nil {
		defer lock.Close()
		_ = files.Replace(files.OS{}, path, []byte(text))
	}
}

// open opens a device's directory for a use.
func (r *request) open(dir string, use client.Use) (*spool.Spool, error) {
	label, err := os.Hostname()
	if err != nil || protocol.CheckLabel(label) != nil {
		label = ""
	}
	s, err := spool.Open(spool.Options{Dir: dir, LicenseKey: r.key, Vendor: r.vendor, Use: use, Label: label})
	if err == nil {
		r.warn(s.Damaged())
	}
	return s, err
}

func (r *request) say(format string, args ...any) {
	fmt.Fprintf(r.stderr, "muster: "+format+"\n", args...)
}

// warn prints a problem that the command survives; err may be nil.
func (r *request) warn(err error) {
	if err != nil {
		r.say("%s", input.WithoutKeys(err))
	}
}

func (r *request) warnOfGrace(g *license.Grant) {
	if g != nil && g.Flags&license.GrantInGrace != 0 {
		r.say(sentences.InGrace, license.DayBefore(g.Expires), license.DayBefore(g.GraceUntil))
	}
}

// refused says whether a server has decided against a request. After other errors, a stored grant still serves.
func refused(err error) bool {
	code := client.CodeOf(err)
	return code != protocol.OK && code != protocol.NotServing
}
