package catalog

import (
	"net"
	"net/netip"
	"slices"
	"strings"

	"golang.org/x/net/publicsuffix"

	"muster/license"
	"muster/protocol"
)

// Stage is how far an item got through the checks [ERR-1]. When no item serves,
// the answer is that of the item that got furthest.
type Stage int

const (
	StageProduct Stage = iota
	StageVersion
	StageEdition
	StageDeployment
	StageChargeWay
	StageModules
	StageDomain
	StageUpdates
	StageNetwork
	StageValidity
	StageDependency
	StageBorrow
	StageQuota
)

// Permits checks whether what a device asks for, from an address at a unix second,
// is what an item of the project permits. It returns OK when only the quota is left
// to check.
func (p *Project) Permits(i *Item, in *protocol.CheckIn, client netip.Addr, now int64) (Stage, protocol.Code) {
	if in.Partial {
		in = i.complete(*in)
	}
	if at, code := i.permits(in); code != protocol.OK {
		return at, code
	}
	if p.leavesToBase(i, in) {
		return StageModules, protocol.NothingFits
	}
	if !i.CoversRelease(in.Released) {
		return StageUpdates, protocol.UpdatesEnded
	}
	if !i.reaches(client) {
		return StageNetwork, protocol.Expired
	}
	if code := i.Validity(now); code != protocol.OK {
		return StageValidity, code
	}
	if !p.HasRequirement(i, now) {
		return StageDependency, protocol.RequirementMissing
	}
	return StageBorrow, p.lends(i, in.BorrowUntil, now)
}

// lends checks a wish to borrow a seat until a unix second; 0 is none [BORROW-1].
func (p *Project) lends(i *Item, until uint64, now int64) protocol.Code {
	switch {
	case until == 0:
		return protocol.OK
	case i.Borrow == 0:
		return protocol.BorrowNotLicensed
	case p.NoBorrowing:
		return protocol.BorrowForbidden
	case until > uint64(i.BorrowEnd(now)):
		return protocol.BorrowTooLong
	}
	return protocol.OK
}

// complete fills in what a partial probe leaves open, with values that the item permits.
func (i *Item) complete(in protocol.CheckIn) *protocol.CheckIn {
	fill := func(field *[]byte, value string) {
		if len(*field) == 0 {
			*field = []byte(value)
		}
	}
	fill(&in.Product, i.Product)
	fill(&in.Edition, i.Edition)
	fill(&in.Deployment, i.Deployment)
	if in.Version == 0 && len(i.Versions) > 0 {
		in.Version = uint32(i.Versions[0])
	}
	if len(in.Modules) == 0 && i.IsTokenPool() && !i.NamesBase() && !i.IsAddOn() {
		in.Modules = [][]byte{[]byte(i.Modules[0])}
	}
	if in.Released == 0 && i.UndatedRefused {
		in.Released = 1
	}
	if len(i.registrable) > 0 {
		fill(&in.Validation, i.registrable[0])
	}
	return &in
}

// permits compares what is asked for with the item's permit.
func (i *Item) permits(in *protocol.CheckIn) (Stage, protocol.Code) {
	switch {
	case i.Product != string(in.Product):
		return StageProduct, protocol.ProductMismatch
	case len(i.Versions) > 0 && !slices.Contains(i.Versions, uint16(min(in.Version, 1<<16-1))):
		return StageVersion, protocol.VersionMismatch
	case i.Edition != "" && i.Edition != string(in.Edition):
		return StageEdition, protocol.EditionMismatch
	case i.Deployment != "" && i.Deployment != string(in.Deployment):
		return StageDeployment, protocol.DeploymentMismatch
	case in.ChargeWay != 0 && i.ChargeWay != license.ChargeWay(in.ChargeWay):
		return StageChargeWay, protocol.ChargeWayMismatch
	case !i.hasModules(in):
		return StageModules, protocol.NothingFits
	}
	if i.ChargeWay == license.Domain && !i.licensesDomain(string(in.Domain())) {
		return StageDomain, protocol.DomainMismatch
	}
	return StageDomain, protocol.OK
}

// reaches says whether the item serves a client network; without a list it
// serves all. A client whose address is not known is in none.
func (i *Item) reaches(client netip.Addr) bool {
	return len(i.Networks) == 0 || slices.ContainsFunc(i.Networks, func(n netip.Prefix) bool { return n.Contains(client.Unmap()) })
}

// HasRequirement says whether the item that this one depends on is in force in the
// same project.
func (p *Project) HasRequirement(i *Item, now int64) bool {
	return i.DependsOn == "" || p.Required(i, now) != nil
}

// Required is the item that this one depends on, if it is in force in the project.
func (p *Project) Required(i *Item, now int64) *Item {
	name := i.requiredName()
	for _, other := range p.Items {
		if other.Name() == name && other.Validity(now) == protocol.OK {
			return other
		}
	}
	return nil
}

// requiredName is DependsOn as "LicenseId/ItemId".
func (i *Item) requiredName() string {
	if strings.Contains(i.DependsOn, "/") {
		return i.DependsOn
	}
	return i.License.File.LicenseID + "/" + i.DependsOn
}

// Validity checks the item's own state: suspended or revoked, its time, its grace [EXH-3].
func (i *Item) Validity(now int64) protocol.Code {
	switch {
	case i.License.Suspended != "" || i.Removed || i.Revoked:
		return protocol.InvalidItem
	case now < i.Start:
		return protocol.NotYetEffective
	case now >= i.End():
		return protocol.Expired
	}
	return protocol.OK
}

// registrable reduces a host name to the domain that is licensed as one: the
// label below its public suffix, or below one of the item's own suffixes, the
// longest that fits [DOM-1]. A name that is a suffix itself, an address or a
// single label stays as it is.
func registrable(host string, extraSuffixes []string) string {
	host = strings.ToLower(strings.TrimSuffix(host, "."))
	if name, _, err := net.SplitHostPort(host); err == nil {
		host = name
	}
	if net.ParseIP(host) != nil {
		return host
	}
	longest := ""
	for _, suffix := range extraSuffixes {
		suffix = strings.ToLower(strings.Trim(suffix, "."))
		if strings.HasSuffix(host, "."+suffix) && len(suffix) > len(longest) {
			longest = suffix
		}
	}
	if longest != "" {
		labels := strings.TrimSuffix(host, "."+longest)
		return labels[strings.LastIndexByte(labels, '.')+1:] + "." + longest
	}
	if domain, err := publicsuffix.EffectiveTLDPlusOne(host); err == nil {
		return domain
	}
	return host
}

// licensesDomain says whether a host is under one of the item's domains.
func (i *Item) licensesDomain(host string) bool {
	return host != "" && slices.Contains(i.registrable, registrable(host, i.ExtraSuffixes))
}
