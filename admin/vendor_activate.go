package admin

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"muster/admin/objects"
	"muster/admin/vendorapi"
	"muster/engine"
	"muster/engine/catalog"
	"muster/internal/outbound"
	"muster/internal/web"
	"muster/internal/words"
	"muster/license"
)

// Activation by code [LINK-1]: the server binds the license to itself at the vendor, fetches the file and imports it.
// Nothing is stored before the last step, and the vendor answers a repeated activation with the same file. So after a
// crash or a lost answer, the operator sends the same request again.

// ActivationLink is what the vendor sent to the customer.
type ActivationLink struct {
	Link string `json:"link"` // the activation link, or the code alone
	// The URL of the vendor's portal for customers; required with a code alone.
	Address string `json:"address,omitempty"`
	// Certificate says which certificate of the vendor is trusted; missing: those of the system.
	Certificate outbound.Trust `json:"certificate,omitzero"`
}

// NewActivation activates a license for this server.
type NewActivation struct {
	ActivationLink
	Trust      string `json:"trust,omitempty"`      // the key's fingerprint; needed if the preview has newKey
	Reason     string `json:"reason,omitempty"`     // why the license moves here; needed if the preview says moved
	Project    string `json:"project,omitempty"`    // id of the project that gets the items
	NewProject string `json:"newProject,omitempty"` // the name of a new project for the items, instead of project
	// What happens to newer revisions; default: the earlier choice, or tell.
	Updates Updates `json:"updates,omitempty"`
	// Give a new project no session password; default: a random one.
	NoPassword bool `json:"noPassword,omitempty"`
}

func (in NewActivation) target() catalog.ImportTarget {
	return catalog.ImportTarget{Project: in.Project, NewProject: in.NewProject}
}

// ActivationPreview is what an activation would do.
type ActivationPreview struct {
	License     string `json:"license"`     // the LicenseId in the license file
	Vendor      string `json:"vendor"`      // the name of the company that signs licenses
	Address     string `json:"address"`     // the URL of the vendor's portal for customers
	Fingerprint string `json:"fingerprint"` // the fingerprint of the vendor's key, in hexadecimal
	// The signing key, if it is neither trusted nor named by the link [LINK-2].
	NewKey       *NewKey        `json:"newKey,omitempty"`
	Customer     string         `json:"customer"`     // the name of the buyer
	Organization string         `json:"organization"` // the customer number in license files
	Items        []OfferedItem  `json:"items"`        // what the license permits, in words
	Servers      []license.UUID `json:"servers"`      // the UUIDs of the servers that the license will be for
	// What would happen: activated, moved, added (more servers) or unchanged.
	Outcome   string         `json:"outcome"`
	MovesFrom []license.UUID `json:"movesFrom"` // servers that lose the license
	MovesLeft int            `json:"movesLeft"` // how many moves remain afterwards
	Known     bool           `json:"known"`     // this server has a revision of the license
	Projects  []string       `json:"projects"`  // the ids of the projects that the items may be added to
	Warnings  []string       `json:"warnings"`  // possible mistakes, in sentences
}

// OfferedItem is an item as the vendor describes it.
type OfferedItem struct {
	Text    string `json:"text"`    // what the item permits
	LastDay string `json:"lastDay"` // its end in words, such as "2027-12-31 UTC" or "never"
}

// Move says in words what a move costs, or "" if no server loses the license.
func (p *ActivationPreview) Move() string {
	if p.Outcome != vendorapi.Moved {
		return ""
	}
	var from []string
	for _, u := range p.MovesFrom {
		from = append(from, u.String())
	}
	now := "This code was used before: the license is active on server " + words.Joined(from, "and")
	if len(from) == 0 {
		now = "Your vendor hosts this license, and applications with its activation code stop when it moves"
	}
	return now + ". If it moves here, " + words.Plural(p.MovesLeft, "further move is", "further moves are") + " left."
}

// activationPlan is a preview with what is needed to carry it out.
type activationPlan struct {
	ActivationPreview
	client  *vendorapi.Client
	keyFile string // the vendor's, for license files without their key
}

func (a *activations) previewActivation(r *http.Request, in ActivationLink) (ActivationPreview, error) {
	ctx, cancel := context.WithTimeout(r.Context(), vendorTimeout)
	defer cancel()
	plan, err := a.plan(ctx, in)
	if err == nil && plan.Known {
		plan.Warnings = append(plan.Warnings, a.lossesOf(ctx, &plan)...)
	}
	return plan.ActivationPreview, err
}

// lossesOf says what the vendor's newest file takes away. Nothing is known of a file that is still for another server;
// the plan's general warning covers that.
func (a *activations) lossesOf(ctx context.Context, plan *activationPlan) []string {
	cat, err := a.catalog()
	if err != nil {
		return nil
	}
	file, err := a.fetch(ctx, plan.client, plan.License, plan.keyFile)
	if err != nil {
		return nil
	}
	preview, err := cat.PreviewImport(file.ParsedLicense)
	if err != nil {
		return nil
	}
	view, _ := a.previewView(ctx, cat, file.ParsedLicense, preview) // after an error it has the losses up to there
	return view.Losses
}

// plan asks the vendor what an activation would do.
func (a *activations) plan(ctx context.Context, in ActivationLink) (plan activationPlan, err error) {
	link, err := vendorapi.ParseLink(in.Link, in.Address)
	if err := cmp.Or(a.mayContact(ctx), err, in.Certificate.Check()); err != nil {
		return plan, err
	}
	if err := in.Certificate.CheckSecret("link", link.Address, "code"); err != nil {
		return plan, err
	}
	cat, err := a.catalog()
	if err != nil {
		return plan, err
	}
	plan.client = a.client(link, in.Certificate)
	offered, err := plan.client.License(ctx)
	if err != nil {
		return plan, err
	}
	servers, err := a.serversFor(ctx, offered)
	if err != nil {
		return plan, err
	}
	binding, err := plan.client.Preview(ctx, offered.License, servers)
	if err != nil {
		return plan, err
	}
	plan.keyFile = offered.VendorKey
	plan.ActivationPreview, err = activationView(cat, link, offered, binding, servers)
	return plan, err
}

// serversFor are the servers that a license is to name: this one, or all nodes of its cluster. A license that names
// them already keeps its other servers too.
func (a *activations) serversFor(ctx context.Context, offered *vendorapi.License) ([]license.UUID, error) {
	own := []license.UUID{a.ID}
	for _, node := range a.Cluster.Status(ctx).Nodes {
		if node.Role == NodeWitness || a.Mode == license.BindKey { // with that binding, all nodes have one UUID
			continue
		}
		uuid, err := license.ParseUUID(node.Server)
		if err != nil {
			return nil, web.Conflict("node %s does not answer, and the license has to "+
				"name all nodes: start it or remove it from the cluster, then try again", node.Name)
		}
		if !slices.Contains(own, uuid) {
			own = append(own, uuid)
		}
	}
	if len(without(own, offered.Servers)) == 0 {
		return offered.Servers, nil
	}
	return own, nil
}

// without are the servers of a list that another list lacks.
func without(list, other []license.UUID) []license.UUID {
	return slices.DeleteFunc(append([]license.UUID{}, list...), func(u license.UUID) bool {
		return slices.Contains(other, u)
	})
}

func activationView(
	cat *catalog.Catalog, link vendorapi.Link, offered *vendorapi.License, b vendorapi.Binding, servers []license.UUID,
) (ActivationPreview, error) {
	key, err := license.ParsePublicKey([]byte(offered.VendorKey))
	if err != nil {
		return ActivationPreview{}, web.Refuse(http.StatusFailedDependency, vendorapi.Unreachable,
			"%s names no vendor key; check the link", link.Address)
	}
	line := vendorapi.Line
	p := ActivationPreview{
		License: line(offered.License), Vendor: key.Vendor, Address: link.Address, Fingerprint: key.ID,
		Customer: line(offered.Customer), Organization: line(offered.Organization), Items: []OfferedItem{},
		Servers: servers, Outcome: line(b.Outcome), MovesFrom: without(offered.Servers, servers), MovesLeft: b.Left,
		Projects: projectIDs(cat, offered.Organization), Warnings: []string{},
	}
	here, known := cat.License(offered.License)
	if p.Known = known; known && offered.Revision > here.File.Revision {
		p.Warnings = append(p.Warnings, fmt.Sprintf("This server has revision %d. The activation imports the vendor's "+
			"newest revision, even if that permits less.", here.File.Revision))
	}
	for _, item := range offered.Items {
		p.Items = append(p.Items, OfferedItem{line(item.Text), line(item.LastDay)})
	}
	for _, warning := range b.Warnings {
		p.Warnings = append(p.Warnings, line(warning))
	}
	if b.Outcome == vendorapi.Unchanged && len(offered.Files) > 0 { // it may be older than the vendor's key
		p.Fingerprint = line(offered.Files[0].KeyID)
	}
	p.checkKey(cat, link.Fingerprint)
	return p, nil
}

// checkKey finds out whether the operator has to confirm the vendor's key. named is the fingerprint in the link.
func (p *ActivationPreview) checkKey(cat *catalog.Catalog, named string) {
	if _, trusted := cat.Trusted.Lookup(p.Fingerprint); trusted {
		return
	}
	key := newKeyView(cat, p.Vendor, p.Fingerprint)
	if named != p.Fingerprint || len(key.Others) > 0 {
		p.NewKey = key
	}
	if named != p.Fingerprint && named != "" {
		p.Warnings = append(p.Warnings, "The link names the key "+named+", but the license is signed with "+
			p.Fingerprint+". Ask your vendor whether they have changed their key.")
	}
}

// activate answers with the import.
func (a *activations) activate(r *http.Request, in NewActivation) (ImportResult, error) {
	if err := in.Updates.check(); err != nil {
		return ImportResult{}, err
	}
	plan, file, err := a.fetchActivated(r.Context(), in)
	if err != nil {
		return ImportResult{}, err
	}
	var result *catalog.ImportResult
	to := destination{in.target(), passwordChoice{none: in.NoPassword}}
	id := file.File.LicenseID
	err = objects.EditOne(r.Context(), a.kind, id, func(c *engine.Core, o objects.Object[activation]) (err error) {
		if result, err = a.importLicense(c, callerName(r), file, to); err != nil {
			return err
		}
		return a.keep(c, callerName(r), o, file.File, plan.client, in.Updates)
	})
	if err != nil {
		return ImportResult{}, err
	}
	a.tellVendor(r.Context(), plan.client, id)
	return a.importAnswer(r, result)
}

// fetchActivated binds the license to this server, and returns its verified file. It first checks what it can, since a
// move is not taken back.
func (a *activations) fetchActivated(
	ctx context.Context, in NewActivation,
) (plan activationPlan, file incomingLicense, err error) {
	ctx, cancel := context.WithTimeout(ctx, vendorTimeout)
	defer cancel()
	if plan, err = a.plan(ctx, in.ActivationLink); err != nil {
		return plan, file, err
	}
	if err := a.checkAhead(&plan.ActivationPreview, in); err != nil {
		return plan, file, err
	}
	if plan.Outcome != vendorapi.Unchanged {
		if err := plan.client.Activate(ctx, plan.License, plan.Servers, in.Reason); err != nil {
			return plan, file, err
		}
	}
	if file, err = a.fetch(ctx, plan.client, plan.License, plan.keyFile); err != nil {
		return plan, file, err
	}
	if file.newKey != nil && file.newKey.Vendor != plan.Vendor { // the operator has agreed to a name too
		return plan, file, file.newKey.Confirm("")
	}
	return plan, file, file.newKey.Confirm(plan.Fingerprint)
}

// checkAhead refuses a request that lacks a confirmation, or whose import would fail.
func (a *activations) checkAhead(p *ActivationPreview, in NewActivation) error {
	key := p.NewKey
	if in.Trust != "" { // a fingerprint that was given holds, whatever the link says
		key = &NewKey{Vendor: p.Vendor, Fingerprint: p.Fingerprint}
	}
	if err := key.Confirm(in.Trust); err != nil {
		return err
	}
	if p.Outcome == vendorapi.Moved && strings.TrimSpace(in.Reason) == "" {
		return web.RefuseField(http.StatusConflict, "conflict", "reason",
			"%s To move it, give a reason, such as \"new hardware\"", p.Move())
	}
	cat, err := a.catalog()
	if err != nil {
		return err
	}
	return cat.CheckAhead(&license.File{LicenseID: p.License, Vendor: p.Vendor, OrganizationID: p.Organization},
		in.target())
}

// fetch gets the newest file of a license and verifies it.
func (a *activations) fetch(
	ctx context.Context, client *vendorapi.Client, id, keyFile string,
) (incomingLicense, error) {
	text, err := client.File(ctx, id)
	if err != nil {
		return incomingLicense{}, err
	}
	file, err := a.readLicense(ctx, text, keyFile)
	if err == nil && file.File.LicenseID != id {
		err = web.Refuse(http.StatusFailedDependency, vendorapi.Unreachable,
			"%s sent license %s instead of %s; ask your vendor", client.Address, file.File.LicenseID, id)
	}
	return file, err
}
