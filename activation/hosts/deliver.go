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
)

// Project is the part of a host that belongs to one license.
type Project struct{ License, Organization string }

// ID is the project's id. License ids may have characters that project ids can't, so it has a hash of the id.
func (p Project) ID() string { return p.Organization + "-" + p.suffix() }

func (p Project) suffix() string { return fmt.Sprintf("%.10x", sha256.Sum256([]byte(p.License))) }

// File is a license file for a host.
type File struct {
	Text     string `json:"text"`
	Revision uint32 `json:"revision"`
	KeyID    string `json:"keyId"`
}

// AheadError means that the host has a file that this activation server does not know, as after its restore.
type AheadError struct{ Revision uint32 }

// Error names the revision.
func (e *AheadError) Error() string {
	return fmt.Sprintf("the host has revision %d already", e.Revision)
}

// Deliver makes the host serve a license file. A host with a revision below keyFrom first gets the project with a new
// password, so that no item is ever served without one, or under one that was withdrawn.
//
// The import is the last step, and the host's revision tells whether it has happened. So Deliver can be repeated after
// a crash or a lost answer at any point.
func (l *Link) Deliver(ctx context.Context, p Project, f File, keyFrom uint32) error {
	var there struct{ Revision uint32 }
	err := l.get(ctx, pathOf("license-files", p.License), nil, &there)
	switch {
	case err != nil && !refused(err, http.StatusNotFound):
		return err
	case there.Revision > f.Revision:
		return &AheadError{there.Revision}
	case there.Revision < keyFrom:
		if err := l.protect(ctx, p); err != nil {
			return err
		}
	}
	var imported struct{ Added []string }
	query := url.Values{"project": {p.ID()}, "trust": {f.KeyID}}
	err = l.call(ctx, request{http.MethodPost, "license-files", query, f.Text}, &imported)
	if refusal := (*web.Problem)(nil); errors.As(err, &refusal) && refusal.Field == "Revision" {
		return &AheadError{f.Revision}
	}
	l.took(len(imported.Added))
	return err
}

// protect makes the project, unless it is there, and gives it a password that only the host keeps.
func (l *Link) protect(ctx context.Context, p Project) error {
	project := map[string]any{"name": p.License, "organizationId": p.Organization, "suffix": p.suffix(), "unlicensed": true}
	err := l.call(ctx, request{method: http.MethodPost, path: "projects", body: project}, nil)
	if refusal := (*web.Problem)(nil); errors.As(err, &refusal) && refusal.Field == "suffix" {
		err = nil // it exists
	}
	if err != nil {
		return err
	}
	settings := map[string]any{"password": rand.Text(), "deviceLabels": true}
	return l.call(ctx, request{method: http.MethodPatch, path: pathOf("projects", p.ID()), body: settings}, nil)
}

// Revisions returns the revision of each license on the host, by its id.
func (l *Link) Revisions(ctx context.Context) (map[string]uint32, error) {
	var list struct {
		LicenseFiles []struct {
			LicenseID string
			Revision  uint32
		}
	}
	err := l.get(ctx, "license-files", nil, &list)
	revisions := make(map[string]uint32, len(list.LicenseFiles))
	for _, f := range list.LicenseFiles {
		revisions[f.LicenseID] = f.Revision
	}
	return revisions, err
}

// LicenseKey returns the key of a project, with the addresses that the host has now.
func (l *Link) LicenseKey(ctx context.Context, p Project) (string, error) {
	var key struct{ LicenseKey string }
	err := l.get(ctx, pathOf("projects", p.ID(), "key"), nil, &key)
	return key.LicenseKey, err
}
