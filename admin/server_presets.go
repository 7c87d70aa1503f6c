package admin

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"muster/admin/vendorapi"
	"muster/engine"
	"muster/internal/web"
)

// Presets are what a server's settings say about its licenses and addresses, so that it needs no step by hand [TOOL-3].
// They never take anything away, and their faults stop no server: [Server] lists them.
type Presets struct {
	// LicenseFiles are files or folders of them. A file has a license or an activation link.
	LicenseFiles []string
	Links        []string // for activation
	Trust        []string // fingerprints of vendor keys
	Addresses    []string // for license keys [PRJ-4]
}

// PresetProblem is a license file, an activation link or the addresses of the settings that are not in force.
type PresetProblem struct {
	Source string `json:"source"` // the file, or the name of the setting
	Text   string `json:"text"`   // why it is not in force
}

// settingsName is the name in the audit for what the settings change.
const settingsName = "settings"

// presetsPoll is how often the files are read again: a mounted secret changes under a running server.
const presetsPoll = 5 * time.Second

// presets brings the settings into force. Each node reads its own; the one that serves makes the changes.
type presets struct {
	*activations
	applying sync.Mutex
	settled  map[[32]byte]bool     // hashes of the texts that need no more work
	links    map[string]*linkRetry // by code
	// rebuilding is true while the settings set up a server that has keys of 1.3 and no project, such as a container
	// that keeps only its identity. Its applications may have license keys of the projects that are created now.
	rebuilding bool
	began      bool // a round has run

	mu       sync.Mutex
	problems map[string]string // by source
}

func (p Presets) isZero() bool { return len(p.LicenseFiles)+len(p.Links)+len(p.Addresses) == 0 }

// Check returns the faults that show without a server. It does not verify signatures, and contacts no vendor.
func (p Presets) Check() error {
	var faults []error
	note := func(source string, err error) {
		if err != nil {
			faults = append(faults, fmt.Errorf("%s: %s", source, strings.TrimPrefix(err.Error(), source+": ")))
		}
	}
	_, err := checkedAddresses(p.Addresses, ":1") // any port will do
	note("device-address", err)
	p.eachFile(note, func(text []byte) error {
		_, err := linkIn(text)
		return err
	})
	for i, link := range p.Links {
		_, err := vendorapi.ParseLink(link, "")
		note(fmt.Sprintf("activation-link %d", i+1), err)
	}
	return errors.Join(faults...)
}

// ApplyPresets imports the license files of the settings and sets their addresses. It contacts no vendor.
func (a *Admin) ApplyPresets(ctx context.Context) { a.presets.apply(ctx, false) }

// RunPresets also activates the links of the settings, and follows changes of the files, until ctx ends.
func (a *Admin) RunPresets(ctx context.Context) {
	if a.Presets.isZero() {
		return
	}
	for wait := time.Duration(0); ; {
		select {
		case <-ctx.Done():
			return
		case <-time.After(wait):
		}
		wait = min(presetsPoll, max(a.AlertInterval, time.Second))
		if !a.presets.apply(ctx, true) {
			wait = presetsPoll / 50
		}
	}
}

// apply makes one round. It returns false while the server neither serves nor follows.
func (p *presets) apply(ctx context.Context, online bool) bool {
	if state := p.Condition().State; p.Presets.isZero() || state != StateServing && state != StateFollowing {
		return false
	}
	p.applying.Lock()
	defer p.applying.Unlock()
	if !p.began {
		p.began, p.rebuilding = true, p.OldIdentity && len(p.Catalog().Projects) <= 1 // ordinals begin at 1
	}
	found := map[string]string{}
	note := func(source string, err error) {
		if err != nil && !errors.Is(err, ErrUnavailable) && !errors.Is(err, ErrHandedOver) {
			found[source] = err.Error()
		}
	}
	note("device-address", p.applyAddresses(ctx))
	p.Presets.eachFile(note, func(text []byte) error { return p.applyText(ctx, text, online) })
	for i, link := range p.Presets.Links {
		note(fmt.Sprintf("activation-link %d", i+1), p.applyLink(ctx, link, online))
	}
	if ctx.Err() == nil {
		p.publish(found)
		p.rebuilding = p.rebuilding && (!online || p.retriesLink())
	}
	return true
}

// publish shows the problems of a round, and logs those that are new.
func (p *presets) publish(found map[string]string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for source, text := range found {
		if p.problems[source] != text {
			p.Log.Warn("a setting is not in force; the server goes on without it", "source", source, "problem", text)
		}
	}
	p.problems = found
}

func (p *presets) list() (list []PresetProblem) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, source := range slices.Sorted(maps.Keys(p.problems)) {
		list = append(list, PresetProblem{source, p.problems[source]})
	}
	return list
}

func (p *presets) applyAddresses(ctx context.Context) error {
	if len(p.Presets.Addresses) == 0 {
		return nil
	}
	addresses, err := checkedAddresses(p.Presets.Addresses, p.DeviceAddr())
	if err != nil || !p.isReady() || slices.Equal(p.Catalog().Addresses, addresses) {
		return err
	}
	return p.Do(ctx, func(c *engine.Core) error {
		before := NewAddresses{c.Edit.Current().Addresses}
		c.Edit.SetAddresses(addresses)
		return p.audit.Record(c, settingsName, "server.addresses", "server", before, NewAddresses{addresses})
	})
}

// howToSetAddresses ends a warning about the addresses.
func (a *shared) howToSetAddresses() string {
	if len(a.Presets.Addresses) > 0 {
		return "in the setting device-address"
	}
	return "(muster address set tcp://host:port)"
}

// addressesAreFree refuses a change of the addresses that the settings would take back.
func (a *shared) addressesAreFree() error {
	if len(a.Presets.Addresses) == 0 {
		return nil
	}
	return web.RefuseField(http.StatusConflict, "conflict", "addresses",
		"the addresses come from the server's setting device-address: change that, and restart the server")
}
