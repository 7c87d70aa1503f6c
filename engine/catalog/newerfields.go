package catalog

import (
	"bytes"
	"encoding/json"
	"strings"
)

// A cluster is upgraded node by node. An older node ignores a field of an object that it does not know, and drops it
// when it leads and writes the object. So a new field waits until all nodes know it [HA-7]. A new kind of object need not
// wait: older nodes keep it untouched.

// NewerField is a field that was added to a kind of object after the first release with clusters. As an error, it
// refuses an edit that would set the field too early.
type NewerField struct {
	Kind     ObjectKind
	Path     string // its names in JSON, joined by dots; it is left out or null while it is not set
	Since    Level  // the first level that knows it
	Function string // its purpose, for people
}

var newerFields = []NewerField{
	{ObjectAccount, "handle", Level3, "passkeys"},
	{ObjectAccount, "passkeys", Level3, "passkeys"},
	{ObjectAccount, "zone", Level3, "personal time zones"},
	{ObjectSession, "link", Level3, "login links"},
	{ObjectAlertSettings, "mail.oauth", Level3, "mail servers with OAuth"},
	{ObjectAlertSettings, "monthly", Level3, "reports by email"},
	{ObjectAlertSettings, "thresholds.runsOutDays", Level3, "alerts before a quota runs out"},
	{ObjectProject, "noBorrowing", Level4, "the setting for borrowing"},
	{ObjectProject, "allow", Level5, "allow lists"},
	{ObjectProject, "idleSeconds", Level5, "the setting for idle seats"},
	{ObjectProject, "showHolders", Level5, "the setting that shows who holds seats"},
	{ObjectProject, "receipt", Level6, "the receipts of hosted sales"},
}

func (f NewerField) Error() string {
	return "a node of the cluster runs a muster that does not know " + f.Function + ": upgrade all nodes first"
}

// setIn reports whether the JSON of an object has a value in the field.
func (f NewerField) setIn(data []byte) bool {
	for name := range strings.SplitSeq(f.Path, ".") {
		if !bytes.Contains(data, []byte(name)) { // as in nearly all objects, which are not decoded then
			return false
		}
		var fields map[string]json.RawMessage
		if json.Unmarshal(data, &fields) != nil {
			return false
		}
		data = fields[name]
	}
	return data != nil && string(data) != "null"
}

// Check refuses data for an object with a [NewerField] that it would set, and that the lowest level in the cluster
// does not know. A field that is set already may stay.
func (t *Objects) Check(key ObjectKey, data []byte, oldest Level) error {
	before, _ := t.Get(key)
	for _, f := range newerFields {
		if f.Kind == key.Kind && f.Since > oldest && f.setIn(data) && !f.setIn(before.Data) {
			return f
		}
	}
	return nil
}

// Needs is the lowest level that knows all fields that are set.
func (t *Objects) Needs() Level {
	needs := Level1
	for _, f := range newerFields {
		for _, o := range t.kinds[f.Kind].all {
			needs = max(needs, o.needs)
		}
	}
	return needs
}

// needsOf is the lowest level that knows the fields of an object.
func needsOf(o Object) Level {
	needs := Level1
	for _, f := range newerFields {
		if f.Kind == o.Key.Kind && f.Since > needs && f.setIn(o.Data) {
			needs = f.Since
		}
	}
	return needs
}

// LicensesNeed is the lowest level that knows the terms of all licenses.
func (e *Edit) LicensesNeed() Level {
	needs := Level1
	for _, r := range e.needs {
		needs = max(needs, LevelOf(r))
	}
	return needs
}
