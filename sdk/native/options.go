package native

import (
	"fmt"
	"strings"
	"unicode/utf8"

	"muster/client"
	"muster/client/spool"
	"muster/license"
	"muster/protocol"
)

// Options are what a client is opened with, as plain values.
type Options struct {
	Directory  string
	LicenseKey string
	VendorKey  string // see [spool.VendorKeys]
	Product    string
	Version    uint32
	Edition    string
	Deployment string
	Modules    string // names with commas between, as in a license file
	ChargeWay  string // as in a license file, such as "scan"; empty: any
	Validation string
	Instances  uint32
	// UUID is a client UUID, or [HardBound]; empty: one that is drawn and kept in Directory.
	UUID   string
	Copied uint32 // a spool.CopyChoice
	Label  string
}

// HardBound as a UUID derives it from the machine, see [client.HardBound].
const HardBound = "hard-bound"

// spool checks the options and converts them.
func (o *Options) spool() (so spool.Options, bad *Fault) {
	if bad := o.checkTexts(); bad != nil {
		return so, bad
	}
	if _, err := license.ParseLicenseKey(o.LicenseKey); err != nil {
		return so, keyFault(err)
	}
	ring, err := spool.VendorKeys(o.VendorKey)
	if err != nil {
		return so, fault(BadVendorKey, err.Error())
	}
	so.Vendor = ring
	so.Use = client.Use{
		Product: o.Product, Version: o.Version, Edition: o.Edition, Deployment: o.Deployment,
		Modules: list(o.Modules), Validation: o.Validation, Instances: o.Instances,
	}
	if o.ChargeWay != "" {
		way, err := license.ParseChargeWay(o.ChargeWay)
		if err != nil {
			return so, fault(BadOption, "charge way: "+err.Error())
		}
		so.Use.ChargeWay = way
	}
	if err := protocol.CheckLabel(o.Label); err != nil {
		return so, fault(BadOption, err.Error())
	}
	if o.Copied > uint32(spool.CopyIsNew) {
		return so, fault(BadOption, fmt.Sprintf("copied is %d, and the choices are 0 to %d", o.Copied, spool.CopyIsNew))
	}
	so.Dir, so.LicenseKey, so.Copied = o.Directory, o.LicenseKey, spool.CopyChoice(o.Copied)
	so.Label = o.Label
	if so.UUID, bad = uuid(o.UUID); bad != nil {
		return so, bad
	}
	return so, nil
}

func (o *Options) checkTexts() *Fault {
	for _, t := range []struct {
		name, text string
		needed     bool
	}{
		{"directory", o.Directory, false}, {"license key", o.LicenseKey, true}, {"vendor key", o.VendorKey, true},
		{"product", o.Product, true}, {"edition", o.Edition, false}, {"deployment", o.Deployment, false},
		{"modules", o.Modules, false}, {"charge way", o.ChargeWay, false}, {"validation", o.Validation, false},
		{"client UUID", o.UUID, false}, {"label", o.Label, false},
	} {
		switch {
		case !utf8.ValidString(t.text):
			return fault(NotUTF8, "the "+t.name+" is not UTF-8")
		case t.needed && t.text == "":
			return fault(BadOption, "the "+t.name+" is missing")
		}
	}
	return nil
}

// list takes names apart as a license file does.
func list(text string) (names []string) {
	for name := range strings.SplitSeq(text, ",") {
		if name = strings.TrimSpace(name); name != "" {
			names = append(names, name)
		}
	}
	return names
}

func uuid(text string) (uuid license.UUID, bad *Fault) {
	var err error
	switch text {
	case "":
	case HardBound:
		uuid, err = client.HardBound()
	default:
		uuid, err = license.ParseUUID(text)
	}
	if err != nil {
		return uuid, fault(BadOption, plain(err))
	}
	return uuid, nil
}
