package hosts

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"fmt"
	"net/http"
	"net/url"

	"muster/internal/web"
	"muster/license"
)

// Project is the part of a host that belongs to one license.
type Project struct {
	License, Organization string
	Erased                bool // its buyer was erased, so it takes no labels of devices
}

// ID is the project's id. License ids may have characters that project ids can't, so it has a hash of the id.
func (p Project) ID() string { return p.Organization + "-" + p.suffix() }

func (p Project) suffix() string { return fmt.Sprintf("%.10x", sha256.Sum256([]byte(p.License))) }

// File is a license file for a host.
type File struct {
	Text     string `json:"text"`
	Revision uint32 `json:"revision"`
	KeyID    string `json:"keyId"`
	Receipt  string `json:"receipt,omitempty"` // the host keeps it with the project
}

// Revision returns the revision of a license on the host, or 0 if the host lacks it.
func (l *Link) Revision(ctx context.Context, p Project) (uint32, error) {
	var there struct{ Revision uint32 }
	err := l.get(ctx, pathOf("license-files", p.License), nil, &there)
	if refused(err, http.StatusNotFound) {
		return 0, nil
	}
	return there.Revision, err
}

// File returns the license file that the host has. Its signature is not checked.
func (l *Link) File(ctx context.Context, p Project) (*license.File, error) {
	var text []byte
	if err := l.get(ctx, pathOf("license-files", p.License, "text"), nil, &text); err != nil {
		return nil, err
	}
	return license.ParseUnverified(text)
}

// ErrRevisionTaken means that the host has another file with the same revision, or a higher one.
var ErrRevisionTaken = errors.New("the host has got another license file meanwhile; a new one is signed")

// Deliver makes the host serve a license file. With newKey, it first gets the project with a new password, so that no
// item is ever served without one, or under one that was withdrawn.
//
// The import is the last step, and [Link.Revision] tells whether it has happened. So Deliver can be repeated after
// a crash or a lost answer at any point.
func (l *Link) Deliver(ctx context.Context, p Project, f File, newKey bool) error {
	if newKey {
		if err := l.protect(ctx, p); err != nil {
			return err
		}
	}
	if err := l.keepReceipt(ctx, p, f.Receipt); err != nil {
		return err
	}
	var imported struct{ Added []string }
	query := url.Values{"project": {p.ID()}, "trust": {f.KeyID}}
	err := l.call(ctx, request{http.MethodPost, "license-files", query, f.Text}, &imported)
	if refusal := (*web.Problem)(nil); errors.As(err, &refusal) && refusal.Field == "Revision" {
		return ErrRevisionTaken
	}
	l.took(len(imported.Added))
	return err
}

// protect makes the project, unless it is there, and gives it a password that only the host keeps.
func (l *Link) protect(ctx context.Context, p Project) error {
	project := map[string]any{"name": p.License, "organizationId": p.Organization, "suffix": p.suffix(), "unlicensed": true}
	create := request{method: http.MethodPost, path: "projects", body: project}
	err := l.call(ctx, create, nil)
	if refusal := (*web.Problem)(nil); errors.As(err, &refusal) && refusal.Field == "name" {
		project["name"] = p.ID() // another project of the host has the license id as its name
		err = l.call(ctx, create, nil)
	}
	if refusal := (*web.Problem)(nil); errors.As(err, &refusal) && refusal.Field == "suffix" {
		err = nil // it exists
	}
	if err != nil {
		return err
	}
	settings := map[string]any{"password": rand.Text(), "deviceLabels": !p.Erased}
	return l.call(ctx, request{method: http.MethodPatch, path: pathOf("projects", p.ID()), body: settings}, nil)
}

// Revisions returns the revision of each license on the host by its id, also of those in the archive.
func (l *Link) Revisions(ctx context.Context) (map[string]uint32, error) {
	revisions := map[string]uint32{}
	for _, archived := range []string{"false", "true"} {
		var list struct {
			LicenseFiles []struct {
				LicenseID string
				Revision  uint32
			}
		}
		if err := l.get(ctx, "license-files", url.Values{"archived": {archived}}, &list); err != nil {
			return nil, err
		}
		for _, f := range list.LicenseFiles {
			revisions[f.LicenseID] = f.Revision
		}
	}
	return revisions, nil
}

// keepReceipt stores a text with the project.
func (l *Link) keepReceipt(ctx context.Context, p Project, receipt string) error {
	change := map[string]string{"receipt": receipt}
	return l.call(ctx, request{method: http.MethodPatch, path: pathOf("projects", p.ID()), body: change}, nil)
}

// Receipts returns the receipts of all projects that have one.
func (l *Link) Receipts(ctx context.Context) (receipts []string, err error) {
	var list struct{ Projects []struct{ Receipt string } }
	err = l.get(ctx, "projects", nil, &list)
	for _, p := range list.Projects {
		if p.Receipt != "" {
			receipts = append(receipts, p.Receipt)
		}
	}
	return receipts, err
}

// LicenseKey returns the key of a project, with the addresses that the host has now.
func (l *Link) LicenseKey(ctx context.Context, p Project) (string, error) {
	var key struct{ LicenseKey string }
	err := l.get(ctx, pathOf("projects", p.ID(), "key"), nil, &key)
	return key.LicenseKey, err
}
