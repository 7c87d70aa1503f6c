package sale

import (
	"cmp"
	"strings"
	"time"

	"muster/activation/hosts"
	"muster/activation/signer"
	"muster/activation/store"
	"muster/internal/web"
	"muster/internal/words"
	"muster/license"
)

// A hosted entitlement is served by one of the vendor's hosts [HOST-1]. A change only notes that the host lacks
// something, so it waits for neither host nor signer. Package hostsync then signs and delivers a license file.
//
// That file says everything: a suspension, an end, or a move to the customer's own server revokes its items. So one
// number, the host's revision, shows whether both sides agree.

// HostState is the part of an entitlement that concerns its host.
type HostState struct {
	Host  string `json:"host"`            // "" until it is placed
	Moved bool   `json:"moved,omitempty"` // to the customer's own servers [HOST-7]
	// Organization is the customer's number on the host, if the sale was found again after a restore.
	Organization string `json:"organization,omitempty"`

	Waiting  int64       `json:"waiting,omitempty"`  // since when the host lacks a change, unix seconds
	File     *hosts.File `json:"file,omitempty"`     // with all changes, from its signature until it has arrived
	Reserved bool        `json:"reserved,omitempty"` // the next signature takes nothing more from the signer's stock
	Failures int         `json:"failures,omitempty"` // of its deliveries in a row
	Error    string      `json:"error,omitempty"`    // why the last one failed
	Retry    int64       `json:"retry,omitempty"`    // when it is tried again after that

	// The revisions of a host's files count apart from those of the customer's own servers.
	Signed     uint32 `json:"signed,omitempty"`
	Arrived    uint32 `json:"arrived,omitempty"`
	NewKey     bool   `json:"newKey,omitempty"`     // the project needs a new password
	KeyFrom    uint32 `json:"keyFrom,omitempty"`    // the revision that brought the last one
	LeftBehind uint32 `json:"leftBehind,omitempty"` // the last revision on a host that was removed
	Overwrite  bool   `json:"overwrite,omitempty"`  // the next file replaces a newer one of the host

	FirstDevice int64 `json:"firstDevice,omitempty"` // when a comparison first found one, unix seconds

	Counts []movedCount      `json:"counts,omitempty"`
	Told   map[string]string `json:"told,omitempty"` // the last email about each item's quota, see package hostsync
}

// Hosting is how a hosted entitlement stands.
type Hosting struct {
	Host    string    `json:"host,omitempty"`    // the name of its host; missing until a host with room answers
	Project string    `json:"project,omitempty"` // the id of its project on the host
	Waiting time.Time `json:"waiting,omitzero"`  // since when the host lacks a change; missing if it has all
	Error   string    `json:"error,omitempty"`   // why the change was refused
	// FirstDevice is when the host first served a device. It is noticed within 15 minutes.
	FirstDevice time.Time `json:"firstDevice,omitzero"`
	// The host has a file that this server does not know, as after a restore. Only GET of one license has this
	// field.
	Newer bool `json:"newer,omitempty"`
}

func (e *Record) hostingView() *Hosting {
	h := e.Hosting
	if h == nil {
		return nil
	}
	v := &Hosting{Host: h.Host, Waiting: words.UnixTime(h.Waiting), Error: h.Error}
	v.FirstDevice = words.UnixTime(h.FirstDevice)
	if h.Host != "" {
		v.Project = e.Project().ID()
	}
	return v
}

// Delivery is the way in which a license reaches applications.
type Delivery string

// The ways.
const (
	ForServers Delivery = "servers" // of the customer
	ForDevices Delivery = "devices" // without a server
	Hosted     Delivery = "hosted"
)

// Deliveries are all ways.
var Deliveries = []Delivery{Hosted, ForServers, ForDevices}

// Delivery is the way in which the license reaches applications now.
func (e *Record) Delivery() Delivery {
	switch {
	case e.Devices:
		return ForDevices
	case e.IsHosted():
		return Hosted
	}
	return ForServers
}

// IsHosted reports whether a host is to serve the entitlement now.
func (e *Record) IsHosted() bool { return e.Hosting != nil && !e.Hosting.Moved }

// Project is the license's part of its host.
func (e *Record) Project() hosts.Project {
	return hosts.Project{
		License: e.License, Organization: cmp.Or(e.Hosting.Organization, e.Organization), Erased: e.Erased,
	}
}

// changeDelivery says whether an entitlement is for single devices, hosted, or else for the customer's servers. What a
// request asks for replaces the usual answers; nil asks for nothing.
func (e *Record) changeDelivery(devices, hosted bool, askedDevices, askedHosted *bool) error {
	if askedDevices != nil {
		devices, hosted = *askedDevices, hosted && !*askedDevices
	}
	if askedHosted != nil {
		hosted, devices = *askedHosted, devices && (askedDevices != nil || !*askedHosted)
	}
	switch {
	case devices && hosted:
		return errDevicesAndHosted
	case devices == e.Devices && hosted == e.IsHosted():
		return nil
	case e.Revision > 0 && devices != e.Devices:
		return web.Conflict("license %s is in use, so it can't change between servers and single devices; "+
			"sell another license", e.License)
	case e.Revision > 0:
		return web.Conflict("license %s is in use; move it between your host and the customer's server instead", e.License)
	}
	e.Devices, e.Hosting = devices, nil
	if hosted {
		e.Hosting = &HostState{NewKey: true}
	}
	return nil
}

var errDevicesAndHosted = web.Invalid("hosted", "a license is hosted or for single devices without a server, not both; "+
	"leave one of them out")

// LacksChange notes that the host has to get a new file, as part of a change that stores the entitlement.
func (o *Office) LacksChange(tx *store.Tx, e *Record) {
	h := e.Hosting
	if h == nil {
		return
	}
	if h.Host == "" && (e.State != Active || h.Moved) { // no host has it, and none needs it
		h.Waiting = 0
		return
	}
	h.Waiting, h.File = cmp.Or(h.Waiting, o.Unix()), nil
	h.Error, h.Retry, h.Failures = "", 0, 0
	tx.Done = append(tx.Done, o.WakeHosts)
}

// DeliverChange is LacksChange for a sale or a change of it. The signature is taken from the signer's stock now.
// Else the changes that have waited for a host or for the key would stop the signer when they are signed at once.
func (o *Office) DeliverChange(tx *store.Tx, e *Record) error {
	o.LacksChange(tx, e)
	if e.Hosting == nil || e.HostStock() == signer.Unlimited {
		return nil
	}
	reserved, err := signer.Reserve(tx, e.BuyerStock(), o.Unix())
	if err != nil || !reserved {
		return err
	}
	e.Hosting.Reserved = true
	return o.TellIfStopped(tx, e.BuyerStock())
}

// DeliverAgain is LacksChange for a file with the same terms. It needs a signature from the stock only if a change that
// waits already needs one.
func (o *Office) DeliverAgain(tx *store.Tx, e *Record) {
	h := e.Hosting
	h.Reserved = h.Reserved || h.Signed > 0 && (h.Waiting == 0 || h.File != nil)
	o.LacksChange(tx, e)
}

// checkAddOns refuses to host an item that needs an item of another license. That one is in another project [HOST-2].
func (e *Record) checkAddOns() error {
	for _, item := range e.Items {
		other, _, named := strings.Cut(item["DependsOn"], "/")
		if named && other != e.License && item["Revoked"] == "" {
			return web.Invalid("DependsOn", "item %s depends on another license, which a hosted license can't; "+
				"add the item to license %s instead", item["ItemId"], other)
		}
	}
	return nil
}

// HasKey reports whether the host has the project with its present password.
func (h *HostState) HasKey() bool { return !h.NewKey && h.Arrived > 0 && h.Arrived >= h.KeyFrom }

// HostStock is the stock of the next file for the host. A file that sells nothing new takes from none: a signer that has
// stopped must not hold up a refund, and a host that was replaced must not stop the signer.
func (e *Record) HostStock() signer.Stock {
	if e.Hosting.Reserved || e.Hosting.Moved || e.State != Active {
		return signer.Unlimited
	}
	return e.BuyerStock()
}

// hostedGrantMax is how long a refunded license can go on offline, unless the vendor names OfflineFor [HOST-6].
const hostedGrantMax = 30 * day

// ForHost is the entitlement as the file for a host has it.
func (e *Record) ForHost(host license.UUID, now int64) (signer.Entitlement, error) {
	items, err := e.itemsLeft([]license.UUID{host}, now)
	for i := range items {
		it := &items[i]
		if it.OfflineFor == 0 && it.ChargeWay.Period() > hostedGrantMax*time.Second {
			it.OfflineFor = hostedGrantMax
		}
		if e.Recurring {
			it.Expiry, it.Grace = min(it.End(), NoEnd), 0
		}
		it.Revoked = it.Revoked || e.State != Active || e.Hosting.Moved
	}
	file := e.withItems(items)
	file.Organization = e.Project().Organization
	file.Bindings = "" // the vendor's choice is for his customers' servers
	return file, err
}

// forServers is the entitlement as the file for the customer's servers has it: revoked if it has moved to a host.
func (e *Record) forServers(servers []license.UUID, now int64) (signer.Entitlement, error) {
	if e.Hosting == nil {
		return e.withRetired(e.Entitlement), nil
	}
	items, err := e.itemsLeft(servers, now)
	for i := range items {
		items[i].Revoked = items[i].Revoked || e.IsHosted()
	}
	return e.withItems(items), err
}

func (e *Record) withItems(items []license.Item) signer.Entitlement {
	other := e.Entitlement
	other.Items = make([]signer.Terms, len(items))
	for i, it := range items {
		other.Items[i] = signer.TermsOf(it)
	}
	return e.withRetired(other)
}

// overwriteHost confirms that the entitlement replaces whatever file its host has.
func (o *Office) overwriteHost(tx *store.Tx, e *Record) error {
	if e.Hosting == nil || e.Hosting.Host == "" {
		return web.Invalid("overwriteHost", "license %s is on no host; leave overwriteHost out", e.License)
	}
	e.Hosting.Overwrite = true
	o.DeliverAgain(tx, e)
	return nil
}
