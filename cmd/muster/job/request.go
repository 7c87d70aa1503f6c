package job

import (
	"encoding/base64"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"muster/client"
	"muster/client/spool"
	"muster/cmd/muster/operator"
	"muster/internal/files"
	"muster/internal/input"
	"muster/internal/patience"
	"muster/internal/remote"
	"muster/internal/sdkspec/sentences"
	"muster/internal/spending"
	"muster/internal/terminal"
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
	user       string

	vendor   *license.KeyRing
	stderr   io.Writer
	patience *patience.Run

	parent     *device // of the surrounding job
	listed     *itemList
	machineDir string
	pool       pool // "" under a device license
}

func (r *request) addFlags(cmd *cobra.Command) {
	cmd.Annotations = map[string]string{owned: "yes"}
	f := cmd.Flags()
	f.StringVar(&r.key, "key", "", operator.KeyUsage)
	f.StringVar(&r.use.Product, "product", "", "product code (default: the project's only product)")
	f.Uint32Var(&r.use.Version, "product-version", 0, "major version, for a license that names versions")
	f.StringVar(&r.use.Edition, "edition", "", "edition, for a license that names one")
	f.StringVar(&r.use.Deployment, "deployment", "", "server, desktop or embedded, for a license that names one")
	f.StringVar(&r.use.Released, "released", "",
		"day of the program's release, such as 2027-03-01, for a license whose updates end")
	f.StringVar(&r.use.Validation, "validation", "",
		`name for a project that allows only some processes (default: that of the job's program, or "muster")`)
	f.StringVar(&r.user, "user", "", "name of the person, for named users and allow lists (default: none)")
	f.StringSliceVar(&r.use.Modules, "modules", nil, "modules that one item of the license must have")
	f.StringSliceVar(&r.vendorKeys, "vendor-key", nil,
		"public key that must have signed the license, or its file (default: trust the server of the license key)")
	input.Names(f, "vendor-key")
}

// readKeys checks the user, and reads the license key and the vendor keys.
func (r *request) readKeys(cmd *cobra.Command) (err error) {
	r.stderr = cmd.ErrOrStderr()
	if err := protocol.CheckUser(r.user); err != nil && cmd.Flags().Changed("user") {
		return remote.Usage("--user: %w", err)
	}
	if err := r.use.Check(); err != nil {
		return remote.Usage("%w", err)
	}
	if r.key, err = operator.LicenseKey(cmd, r.key); err != nil {
		return err
	}
	if err := client.CheckKey(r.key); err != nil {
		return err
	}
	notes := ""
	key, err := license.ParseLicenseKey(r.key)
	if err == nil {
		r.key = key.String()       // without the text around it
		notes, _ = r.commandsDir() // without one, each run waits for a missing server
	}
	r.patience = patience.NewRun(files.InHome(notes), notes, key)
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
		return nil, remote.Usage("--vendor-key names no key: give the key, or leave the flag out")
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

func (r *request) say(format string, args ...any) {
	fmt.Fprintf(terminal.Wrapping(r.stderr), "muster: "+format+"\n", args...)
}

// warn prints a problem that the command survives; err may be nil.
func (r *request) warn(err error) {
	if err != nil {
		r.say("%s", input.WithoutKeys(err))
	}
}

// noteKeptSeat says what a new device has taken [ACT-7]. Each empty home is a new device.
func (r *request) noteKeptSeat(d device, g *license.Grant) {
	if g != nil && g.ChargeWay.Period() > 0 && !d.person {
		r.say("this machine keeps its seat of %s/%s after the job, for %s; in a container, set XDG_STATE_HOME to a volume",
			g.LicenseID, g.ItemID, spending.Period(g.ChargeWay))
	}
}

func (r *request) warnOfGrace(g *license.Grant) {
	if g != nil && g.Flags&license.GrantInGrace != 0 {
		r.say(sentences.InGrace, license.DayBefore(g.Expires), license.DayBefore(g.GraceUntil))
	}
}
