package admin

import (
	"context"
	"slices"
	"strings"

	"muster/admin/usage"
	"muster/engine"
	"muster/engine/catalog"
	"muster/internal/words"
)

// Losses lists the effects of a change that "muster audit undo" can't take back, in sentences. p has its password.
func (in *ProjectChange) Losses(p *Project) (effects []string) {
	grace := in.PasswordGraceSeconds
	switch {
	case in.Password != nil && *in.Password == "" && p.PasswordSet:
		effects = append(effects, "The session password is removed, so anybody who knows the project can use it.")
		fallthrough
	case in.Password != nil && *in.Password != p.Password:
		keys := "Applications with the present key are refused at once, since there is no grace period."
		if grace != nil && *grace > 0 {
			keys = "Applications need the new key within " + words.Length(*grace) + "."
		}
		effects = append(effects, "The license key changes. "+keys)
	}
	if ended := in.endedPasswords(p); len(ended) > 0 {
		effects = append(effects, "Applications with an earlier license key are refused from now on."+lastUse(ended))
	}
	if in.DeviceLabels != nil && !*in.DeviceLabels && p.DeviceLabels {
		effects = append(effects, "The labels that its applications sent are deleted.")
	}
	return effects
}

// endedPasswords returns the old passwords whose grace a change ends.
func (in *ProjectChange) endedPasswords(p *Project) []OldPassword {
	replaces := in.Password != nil && *in.Password != p.Password
	if *orZero(in.PasswordGraceSeconds) == 0 && (replaces || in.PasswordGraceSeconds != nil) {
		return p.OldPasswords
	}
	stays := func(old OldPassword) bool { return old.Number != *orZero(in.EndOldPassword) }
	return slices.DeleteFunc(slices.Clone(p.OldPasswords), stays)
}

// lastUse says in a sentence when one of some old passwords was last used, or is "" if none was.
func lastUse(passwords []OldPassword) string {
	last := slices.MaxFunc(passwords, func(a, b OldPassword) int { return a.LastUsed.Compare(b.LastUsed) })
	if last.LastUsed.IsZero() {
		return ""
	}
	return " Such a key was last used on " + words.Minute(last.LastUsed) + " UTC."
}

// editedParts says which parts of a project a change has set.
type editedParts struct{ password, validation, allow, shares bool }

// editWarnings names the possible mistakes in a change. before is nil for a new project.
func (a *shared) editWarnings(ctx context.Context, before, after *catalog.Project, given editedParts) (list []string) {
	if given.password && before != nil && before.Password != after.Password {
		list = append(list, keysChanged("the license key of "+after.ID))
	}
	if names := after.Validation.Processes; len(names) > 0 && !slices.Equal(names, orZero(before).Validation.Processes) {
		list = append(list, ProcessNamesNote)
	}
	if given.validation {
		list = append(list, validationWarnings(after.Validation)...)
	}
	if given.allow {
		list = append(list, a.allowWarnings(ctx, after, before == nil)...)
	}
	if given.shares {
		list = append(list, a.surplusWarnings(ctx, after)...)
	}
	return list
}

// allowWarnings follow a change of the allow list.
func (a *shared) allowWarnings(ctx context.Context, p *catalog.Project, isNew bool) (list []string) {
	if odd := p.Allow.Doubtful(); len(odd) > 0 {
		list = append(list, "the allow list takes commas, semicolons, quotes, <, >, ? and # as they are, so these "+
			"entries may fit nobody: "+someOf(odd, len(odd))+
			"; give each name as an entry of its own, with * for any text")
	}
	if isNew || len(p.Allow) == 0 {
		return list
	}
	if out := a.holdersShutOut(ctx, p); len(out) > 0 {
		list = append(list, "the allow list shuts out devices that work now: "+someOf(out, len(out))+
			"; add those that should go on")
	}
	return list
}

// validationWarnings name the entries that no SDK sends by default. They are accepted, because an application can
// pass any text as its validation value.
func validationWarnings(v catalog.Validation) []string {
	plain := func(entry string) bool { return !strings.ContainsAny(entry, `/\*,;"<>`) }
	odd := slices.DeleteFunc(slices.Concat(v.Applications, v.Processes), plain)
	if len(odd) == 0 {
		return nil
	}
	return []string{"application ids and process names must match exactly, so these entries may fit nobody: " +
		someOf(odd, len(odd)) + "; give each name as a separate entry, without a path or *"}
}

// checkedHoldersMax is how many holders are compared with a new allow list.
const checkedHoldersMax = 1000

// holdersShutOut names the holders that an allow list lacks. A device that has not sent its label yet is left out.
func (a *shared) holdersShutOut(ctx context.Context, p *catalog.Project) (names []string) {
	var holders []engine.DeviceView
	filter, next := &engine.DeviceFilter{Project: p.Ordinal, Held: true}, uint32(0)
	_ = a.read(ctx, a.Catalog(), func(r *usage.Reader) {
		r.Steps(func(c *engine.Core) bool {
			var found []engine.DeviceView
			found, next = c.FindDevices(filter, next, devicesPage)
			holders = append(holders, found...)
			return next == 0 || len(holders) >= checkedHoldersMax
		})
	})
	for _, d := range holders {
		if d.OwnLabel != "" && !p.Allow.Admits(d.UUID, d.OwnLabel, d.Label) {
			names = append(names, d.OwnLabel)
		}
	}
	return names
}
