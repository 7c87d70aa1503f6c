package main

import (
	"cmp"
	"fmt"
	"os"
	"strings"

	"github.com/spf13/cobra"

	"muster/internal/cli"
	"muster/internal/files"
	"muster/internal/itemwords"
	"muster/internal/terminal"
	"muster/license"
	"muster/license/issue"
)

// deviceFlags are those of the command device-license.
type deviceFlags struct {
	signing
	order    issue.DeviceOrder
	lastDay  string
	register string
	isFirst  bool // the register may be missing
	moves    int
	again    uint32
	note     draftNote
	cmd      *cobra.Command
}

func (p *program) deviceLicense() *cobra.Command {
	var d deviceFlags
	c := &cobra.Command{
		Use:   "device-license --key FILE DRAFT [DEVICE-CODE]",
		Short: "License one machine that has no server; without a code, list the machines",
		Long: `device-license issues a license for the machine that shows a device code. The application takes it in place of a
license key, and needs no network. You can't take a device license back.

DRAFT is what the customer bought, as "muster-vendor draft" makes it. The device licenses of a draft are kept in a register
beside it, and together they never get more than its quota. Keep the register with the draft.`,
		Args: cobra.MinimumNArgs(1),
		RunE: p.operation(func(args []string) error { return p.licenseDevice(d, args[0], args[1:]) }),
	}
	d.cmd = c
	d.addKeyFlags(c)
	d.addTrustFlag(c)
	f := c.Flags()
	f.StringVar(&d.order.Item, "item", "", "item id (default: the only item)")
	f.Uint32Var(&d.order.Uses, "uses", 0, "scans or pages that the device gets, for an item that counts them")
	f.StringVar(&d.lastDay, "last-day", "", "last valid day, such as 2027-12-31 "+
		"(default: the last day of the item's grace or period); "+
		"a day in the next period takes the uses from that period")
	f.StringVar(&d.order.Label, "label", "", "what people call the machine")
	f.Uint32Var(&d.order.Replaces, "replaces", 0, "number of a device license whose seat this machine takes over: a move")
	f.IntVar(&d.moves, "moves", 1, "how many moves the license allows in all")
	f.BoolVar(&d.order.Reissue, "reissue", false, "give a machine that has its seat a new license, as after its clock was ahead")
	f.Uint32Var(&d.again, "again", 0, "print the device license with this number again, in place of issuing one")
	f.StringVar(&d.register, "register", "", "file with the device licenses so far (default: LICENSE-ID.devices.json beside DRAFT)")
	f.BoolVar(&d.isFirst, "new-register", false, "start a register for a draft that has none, and no device licenses yet")
	return cli.Asks(c, "before it issues a new one")
}

func (p *program) licenseDevice(d deviceFlags, in string, code []string) error {
	at, err := clock(d.at)
	if err != nil {
		return err
	}
	signer, f, err := p.readOwn(d.signing, in)
	if err != nil {
		return err
	}
	if f.Status != license.New {
		return fmt.Errorf("%s is activated, so a server has its quota: issue the device license there "+
			"(\"muster device-license issue\"), or make a draft for the devices", in)
	}
	if d.note, err = readNote(in, f); err != nil {
		return err
	}
	d.register = cmp.Or(d.register, d.note.register())
	if err := d.note.checkHasRegister(d.register); err != nil && !d.isFirst {
		return err
	}
	lock, err := files.OS{}.Lock(d.register + ".lock")
	if err != nil {
		return fmt.Errorf("register %s: %w", d.register, err)
	}
	defer lock.Close()
	register, err := readRegister(d.register)
	if err != nil {
		return err
	}
	switch {
	case int(d.again) > len(register):
		return fmt.Errorf("register %s has no device license %d; leave out --again to list them", d.register, d.again)
	case d.again > 0 && !register[d.again-1].HasTermsOf(f):
		return fmt.Errorf("device license %d was issued with other terms than %s has; give the revision of that time, "+
			"or the device code for a new license", d.again, in)
	case d.again > 0:
		return p.issueDevice(d, signer, f, register, at)
	case len(code) == 0:
		return p.listDevices(f, register, at)
	}
	if err := d.complete(strings.Join(code, " "), register); err != nil {
		return err
	}
	return p.issueDevice(d, signer, f, register, at)
}

// complete fills in the order.
func (d *deviceFlags) complete(code string, register issue.Register) (err error) {
	if d.order.Code, err = license.ParseDeviceCode(code); err != nil {
		return err
	}
	if d.lastDay != "" {
		d.order.Until, err = timeFlag("last-day", d.lastDay, true)
	}
	d.order.MovesLeft = d.moves - register.Moves()
	return err
}

// plan is the register's entry for the license. known says that it is there already.
func (d *deviceFlags) plan(f *license.File, register issue.Register, at int64) (entry issue.Registered, known bool, err error) {
	if d.again > 0 {
		return register[d.again-1], true, nil
	}
	entry, known, err = register.Plan(f, d.order, at)
	if err == nil && !known {
		err = d.note.checkRegister(register)
	}
	return entry, known, err
}

// issueDevice enters the license into the register before anybody gets it.
func (p *program) issueDevice(d deviceFlags, signer *issue.Signer, f *license.File, register issue.Register, at int64) error {
	toFile := d.out != "" && d.out != "-"
	if _, err := os.Lstat(d.out); toFile && err == nil {
		return errExists(d.out)
	}
	entry, known, err := d.plan(f, register, at)
	if err != nil {
		return fmt.Errorf("nothing was issued: %w", err)
	}
	text, err := signer.DeviceLicense(f, entry.Device(), entry.Issued)
	if err != nil {
		return err
	}
	if !known {
		question := fmt.Sprintf("Issue a device license of %s/%s (%s)? You can't take it back.",
			f.LicenseID, entry.Item, itemwords.Lasts(entry.Until))
		if err := cli.Confirm(d.cmd, question); err != nil {
			return err
		}
		register = append(register, entry)
		if err := writeKept(d.register, register); err != nil {
			return fmt.Errorf("nothing was issued: register %s: %w", d.register, err)
		}
		p.noteRegister(d.note, d.register)
	}
	if toFile {
		err = writeNew(d.out, []byte(text.String()+"\n"), 0o644)
	} else {
		_, err = fmt.Fprintln(p.stdout, text)
	}
	if err != nil {
		return fmt.Errorf("device license %d is in the register, but: %w; print it with --again %[1]d", entry.Serial, err)
	}
	it, _ := entry.Device().ItemOf(f)
	fmt.Fprintf(p.stderr, "Device license %d of %s/%s, %s; %d of %d left. It can't be taken back.\n",
		entry.Serial, f.LicenseID, it.ID, itemwords.Lasts(entry.Until),
		register.Left(it, max(at, entry.Ahead)), it.Quota)
	if entry.Ahead != 0 {
		fmt.Fprintf(p.stderr, "It works at once. Its uses count in the period from %s.\n",
			itemwords.FirstDay(entry.Ahead))
	}
	if known {
		fmt.Fprintln(p.stderr, "It was issued before, so it takes nothing more. If the machine's clock was ahead, add --reissue.")
	} else if entry.Serial == 1 {
		fmt.Fprintf(p.stderr, "It is the first one in %s. Keep that file beside the draft and its revisions.\n", d.register)
	}
	if entry.Code.Machine == 0 {
		fmt.Fprintln(p.stderr, "Warning: "+itemwords.UnknownMachine+".")
	}
	fmt.Fprintln(p.stderr, "Next: give it to the application on that machine, in place of a license key.")
	return nil
}

func (p *program) listDevices(f *license.File, register issue.Register, at int64) error {
	t := terminal.NewTable(p.stdout)
	t.Optional = []string{"DEVICE"}
	fmt.Fprintln(t, "NUMBER\tITEM\tDEVICE\tLABEL\tUSES\tLAST DAY\tREPLACES")
	for _, l := range register {
		fmt.Fprintf(t, "%d\t%s\t%s\t%s\t%s\t%s\t%s\n", l.Serial, l.Item, l.Code.Client, cmp.Or(l.Label, "-"),
			numberOrNone(l.Uses), itemwords.LastDay(l.Until), numberOrNone(l.Replaces))
	}
	fmt.Fprintln(t)
	for _, it := range f.Items {
		fmt.Fprintf(t, "Item %s: %d of %d left.\n", it.ID, register.Left(it, at), it.Quota)
	}
	return t.Flush()
}

func numberOrNone(n uint32) string {
	if n == 0 {
		return "-"
	}
	return fmt.Sprint(n)
}
