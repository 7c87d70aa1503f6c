package api

import (
	"slices"

	"muster/activation/signer"
	"muster/activation/store"
	"muster/internal/web"
	"muster/license/issue"
)

// serverDefaults are the defaults of new templates, and of items that are sold without a template.
func serverDefaults(tx *store.Tx) (issue.Defaults, error) {
	var binds bool
	if err := tx.Setting(store.BindsMachines, &binds); err != nil {
		return nil, err
	}
	if binds {
		return append(issue.Usual(), issue.MachineBound), nil
	}
	return issue.Usual(), nil
}

// fillDefaults completes a template that is about to be stored. It inherits the defaults of the template that it
// replaces, so a script that stores it at each deployment never changes what it sells.
func (t *Template) fillDefaults(tx *store.Tx) error {
	if err := t.Defaults.Check(); err != nil {
		return web.Invalid("defaults", "%v", err)
	}
	if t.Defaults != nil {
		return nil
	}
	former, found, err := templates.One(tx, "name = ?", t.Name)
	if err != nil {
		return err
	}
	if found {
		t.Defaults = former.V.Defaults
		return nil
	}
	t.Defaults, err = serverDefaults(tx)
	return err
}

// soldItem is an item of an order with the template's defaults.
func (t *Template) soldItem(item signer.Terms) signer.Terms {
	sold := signer.Terms{}
	for _, f := range t.Defaults.Apply(item.Fields()) {
		sold[f.Name] = f.Value
	}
	if t.Trial && sold["Grace"] == "" && slices.Contains(t.Defaults, issue.TrialWithoutGrace) {
		sold["Grace"] = "0s"
	}
	return sold
}
