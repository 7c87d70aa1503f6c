package admin

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"muster/admin/objects"
	"muster/admin/vendorapi"
	"muster/engine"
	"muster/engine/catalog"
	"muster/internal/input"
	"muster/internal/textfile"
	"muster/license"
)

// The license files and activation links of the settings [TOOL-3].

// presetFilesMax bounds the files of a folder.
const presetFilesMax = 10_000

// eachFile reads the files of the settings, and notes what apply says of each.
func (p Presets) eachFile(note func(source string, err error), apply func(text []byte) error) {
	for _, setting := range p.LicenseFiles {
		paths, err := filesAt(setting)
		note(setting, err)
		for _, path := range paths {
			text, err := input.File(path, fileMax)
			if err == nil {
				err = apply(text)
			}
			note(path, err)
		}
	}
}

// filesAt is a file, or the files of a folder. Vendor keys are left out, and hidden files, such as Kubernetes' own.
func filesAt(path string) (paths []string, err error) {
	if info, err := os.Stat(path); err != nil || !info.IsDir() {
		return []string{path}, nil // reading it tells what is wrong
	}
	entries, err := os.ReadDir(path)
	if len(entries) > presetFilesMax {
		return nil, fmt.Errorf("the folder has more than %d files; give it a folder with license files alone", presetFilesMax)
	}
	for _, entry := range entries {
		file := filepath.Join(path, entry.Name())
		info, err := os.Stat(file)
		other := strings.HasPrefix(entry.Name(), ".") || strings.HasSuffix(entry.Name(), ".pub")
		if !other && (err != nil || info.Mode().IsRegular()) {
			paths = append(paths, file)
		}
	}
	return paths, err
}

// applyText imports a license file, or activates the link in another text.
func (p *presets) applyText(ctx context.Context, text []byte, online bool) error {
	hash := sha256.Sum256(text)
	if p.settled[hash] {
		return nil
	}
	if link, _ := linkIn(text); link != "" { // readLicense reports the fault of any other text
		return p.applyLink(ctx, link, online)
	}
	file, err := p.readLicense(ctx, text, "")
	if err := cmp.Or(err, p.confirm(file.newKey)); err != nil {
		return err
	}
	due, err := dueImport(p.Catalog(), file)
	switch {
	case due && p.isReady():
		err = p.Do(ctx, func(c *engine.Core) error { return p.importDue(c, file) })
	case due:
		err = fmt.Errorf("license %s is not imported yet, since only the node that leads imports files; "+
			`give the file to every node, or run "muster import"`, file.File.LicenseID)
	}
	p.settled[hash] = err == nil
	return err
}

// linkIn returns the activation link of a file, or "" for a license file. The error is for a text that is neither.
func linkIn(text []byte) (link string, err error) {
	if _, err = license.ParseUnverified(text); err == nil {
		return "", nil
	}
	link, _ = textfile.Decode(text)
	if _, notLink := vendorapi.ParseLink(link, ""); notLink != nil {
		return "", err
	}
	return link, nil
}

// confirm refuses a new key that the setting trust does not name.
func (p *presets) confirm(key *NewKey) error {
	if key == nil || p.trusts(key.Fingerprint) {
		return nil
	}
	return fmt.Errorf("the license is signed by %s with key %s, which is not trusted here; "+
		"if that is your vendor's fingerprint, add it to the setting trust", key.Vendor, key.Fingerprint)
}

func (p *presets) trusts(fingerprint string) bool {
	key := &NewKey{Fingerprint: fingerprint}
	return slices.ContainsFunc(p.Presets.Trust, func(given string) bool { return key.Confirm(given) == nil })
}

// dueImport says whether a file is to be imported. A revision that permits less is left to the operator, and one that
// is older than the imported one is passed over.
func dueImport(cat *catalog.Catalog, file incomingLicense) (bool, error) {
	f := file.File
	if here, known := cat.License(f.LicenseID); known && here.File.Revision > f.Revision {
		return false, nil
	}
	preview, err := cat.PreviewImport(file.ParsedLicense)
	switch {
	case err != nil:
		return false, err
	case preview.Outcome == catalog.Updated && !f.Extends(preview.Before.File):
		return false, fmt.Errorf("revision %d of license %s may permit less than revision %d, so it was not imported; "+
			"import it manually, which shows what changes", f.Revision, f.LicenseID, preview.Before.File.Revision)
	}
	return preview.Outcome != catalog.Unchanged || file.newKey != nil, nil
}

// importDue is a part of an edit. It judges the file again, since another import may have come between.
func (p *presets) importDue(c *engine.Core, file incomingLicense) error {
	due, err := dueImport(c.Edit.Current(), file)
	if !due {
		return err
	}
	password := passwordChoice{license: file.File, oldKeys: p.rebuilding}
	_, err = p.importLicense(c, settingsName, file, destination{password: password})
	return err
}

// linkRetry spares the vendor a link that fails: the pause doubles, up to an hour.
type linkRetry struct {
	failure error
	pause   time.Duration
	next    time.Time
}

func (p *presets) retriesLink() bool {
	return slices.ContainsFunc(slices.Collect(maps.Values(p.links)), func(r *linkRetry) bool { return r.failure != nil })
}

// applyLink activates a link, unless a license was activated with its code. The daily contact takes over then. If the
// operator removes that activation, the link rests until the next start.
func (p *presets) applyLink(ctx context.Context, text string, online bool) error {
	link, err := vendorapi.ParseLink(text, "")
	if err != nil {
		return err
	}
	hash := sha256.Sum256([]byte(link.Code))
	if !p.settled[hash] {
		p.settled[hash], err = p.hasCode(ctx, link.Code)
	}
	if p.settled[hash] || err != nil {
		return err
	}
	if !p.isReady() {
		return errors.New("the link is not activated yet; the node that leads shows why")
	}
	if err := p.mayContact(ctx); err != nil { // before the pause begins to grow
		return err
	}
	retry := cmp.Or(p.links[link.Code], &linkRetry{pause: presetsPoll})
	if online && !time.Now().Before(retry.next) {
		retry.failure = p.activateLink(ctx, text)
		retry.next, retry.pause = time.Now().Add(retry.pause), min(2*retry.pause, time.Hour)
		p.links[link.Code], p.settled[hash] = retry, retry.failure == nil
	}
	return retry.failure
}

func (p *presets) hasCode(ctx context.Context, code string) (bool, error) {
	all, err := p.kind.All(ctx)
	return slices.ContainsFunc(all, func(o objects.Object[activation]) bool { return o.V.Code == code }), err
}

// activateLink never moves a license: that would end it on another server.
func (p *presets) activateLink(ctx context.Context, text string) error {
	asking, cancel := context.WithTimeout(ctx, vendorTimeout)
	defer cancel()
	in := NewActivation{ActivationLink: ActivationLink{Link: text}}
	plan, err := p.plan(asking, in.ActivationLink)
	if err := cmp.Or(err, p.confirm(plan.NewKey)); err != nil {
		return err
	}
	if plan.Outcome == vendorapi.Moved {
		return errors.New(plan.Move() + ` To move it, run "muster activate" with the link`)
	}
	in.Trust = plan.Fingerprint
	plan, file, err := p.fetchActivated(ctx, in)
	if err != nil {
		return err
	}
	id := file.File.LicenseID
	err = objects.EditOne(ctx, p.kind, id, func(c *engine.Core, o objects.Object[activation]) error {
		if err := p.importDue(c, file); err != nil {
			return err
		}
		return p.keep(c, settingsName, o, file.File, plan.client, "")
	})
	if err == nil {
		p.tellVendor(ctx, plan.client, id)
	}
	return err
}
