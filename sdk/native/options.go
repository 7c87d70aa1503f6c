package native

import (
	"fmt"
	"slices"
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
	User   string // see [client.Options]
	// Released is the day of the application's release, such as "2027-03-01".
	Released string

	takesCode bool // LicenseKey may be any text: package spool reads it
}

// HardBound as a UUID derives it from the machine, see [client.HardBound].
const HardBound = "hard-bound"

// withKey adds the license key to the names of needed texts, unless a kept activation code can replace it.
func (o *Options) withKey(needed ...string) []string {
	if o.takesCode {
		return needed
	}
	return append(needed, "license key")
}

// spool checks the options and converts them.
func (o *Options) spool() (so spool.Options, bad *Fault) {
	if bad := o.checkTexts(o.withKey("vendor key", "product")...); bad != nil {
		return so, bad
	}
	asks, bad := o.asks()
	if bad != nil {
		return so, bad
	}
	so.Vendor, so.Use, so.UUID, so.User = asks.Vendor, asks.Use, asks.UUID, asks.User
	if err := protocol.CheckLabel(o.Label); err != nil {
		return so, fault(BadOption, err.Error())
	}
	if bad := o.checkCopied(); bad != nil {
		return so, bad
	}
	so.Dir, so.LicenseKey, so.Copied = o.Directory, o.LicenseKey, spool.CopyChoice(o.Copied)
	so.Label = o.Label
	return so, nil
}

func (o *Options) checkCopied() *Fault {
	if o.Copied > uint32(spool.CopyIsNew) {
		return fault(BadOption, fmt.Sprintf("copied is %d, and the choices are 0 to %d", o.Copied, spool.CopyIsNew))
	}
	return nil
}

// asks converts the keys, and what the application asks for.
func (o *Options) asks() (co client.CheckOptions, bad *Fault) {
	if err := client.CheckKey(o.LicenseKey); err != nil && !o.takesCode {
		return co, keyFault(err)
	}
	if err := protocol.CheckUser(o.User); o.User != "" && err != nil {
		return co, fault(BadOption, err.Error())
	}
	co.LicenseKey, co.User = o.LicenseKey, o.User
	if o.VendorKey != "" {
		ring, err := spool.VendorKeys(o.VendorKey)
		if err != nil {
			return co, fault(BadVendorKey, err.Error())
		}
		co.Vendor = ring
	}
	if co.Use, bad = o.use(); bad != nil {
		return co, bad
	}
	co.UUID, bad = uuid(o.UUID)
	return co, bad
}

func (o *Options) use() (client.Use, *Fault) {
	use := client.Use{
		Product: o.Product, Version: o.Version, Edition: o.Edition, Deployment: o.Deployment,
		Modules: list(o.Modules), Validation: o.Validation, Instances: o.Instances, Released: o.Released,
	}
	if o.ChargeWay != "" {
		way, err := license.ParseChargeWay(o.ChargeWay)
		if err != nil {
			return use, fault(BadOption, "charge way: "+err.Error())
		}
		use.ChargeWay = way
	}
	return use, nil
}

// checkTexts wants all texts in UTF-8, and those with the needed names not empty.
func (o *Options) checkTexts(needed ...string) *Fault {
	for _, t := range []struct{ name, text string }{
		{"directory", o.Directory}, {"license key", o.LicenseKey}, {"vendor key", o.VendorKey},
		{"product", o.Product}, {"edition", o.Edition}, {"deployment", o.Deployment},
		{"modules", o.Modules}, {"charge way", o.ChargeWay}, {"validation", o.Validation},
		{"client UUID", o.UUID}, {"label", o.Label}, {"day of the release", o.Released}, {"user", o.User},
	} {
		switch {
		case !utf8.ValidString(t.text):
			return fault(NotUTF8, "the "+t.name+" is not UTF-8")
		case t.text == "" && t.name == "license key" && slices.Contains(needed, t.name):
			return &Fault{Code: BadOption, What: "the license key is missing",
				Remedy: "give the license key of a server, or a device license"}
		case t.text == "" && slices.Contains(needed, t.name):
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
