package operator

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"muster/admin"
)

// fields are the fields of a JSON object.
type fields = map[string]json.RawMessage

// derivedFields follow from other fields of a project, or from the heading of its change.
var derivedFields = []string{"id", "organizationId", "created", "oldPasswordUntil"}

// secretFields are the fields by which a change of a secret shows.
var secretFields = map[string]string{
	"passwordGeneration": "password", "mail.passwordSet": "mail.password", "webhook.secretSet": "webhook.secret",
	"webhook.urlSet": "webhook.url or its hidden path",
}

func subjectOf(change *admin.ConfigurationChange) string {
	if change.Name == "" {
		return change.Target
	}
	return fmt.Sprintf("project %s (%s)", change.Name, change.Target)
}

// showChanges prints changes with + for a new thing, - for a removed one, and ~ for a changed one.
func showChanges(t *table, changes []admin.ConfigurationChange, withLosses bool) {
	for i := range changes {
		change := &changes[i]
		if i == 0 || changes[i-1].Target != change.Target {
			t.line("%s %s", cmp.Or(marks[change.What], "~"), subjectOf(change))
		}
		for _, line := range changedFields(change) {
			t.line("    %s", line)
		}
		if withLosses && len(change.Losses) > 0 {
			t.line("    ! %s", strings.Join(change.Losses, " "))
		}
	}
}

var marks = map[string]string{"project.create": "+", "project.delete": "-"}

func changedFields(change *admin.ConfigurationChange) []string {
	before, after := maps.Clone(change.Before), maps.Clone(change.After)
	for _, name := range derivedFields {
		delete(before, name)
		delete(after, name)
	}
	switch change.What {
	case "project.delete":
		return nil
	case "project.create": // the fields that differ from a new project's
		before = fields{"name": after["name"], "passwordGeneration": after["passwordGeneration"], "borrowing": []byte("true")}
	}
	return differences("", before, after)
}

// differences returns a line for each field that differs, also of nested objects.
func differences(prefix string, before, after fields) (lines []string) {
	names := slices.Concat(slices.Collect(maps.Keys(before)), slices.Collect(maps.Keys(after)))
	slices.Sort(names)
	for _, name := range slices.Compact(names) {
		lines = append(lines, difference(prefix+name, compact(before[name]), compact(after[name]))...)
	}
	return lines
}

// compact returns a value without white space. Missing and empty values become null.
func compact(value json.RawMessage) []byte {
	var text bytes.Buffer
	if json.Compact(&text, value) != nil || slices.Contains([]string{`""`, "[]", "false"}, text.String()) {
		return []byte("null")
	}
	return text.Bytes()
}

func difference(name string, before, after []byte) []string {
	var objects [2]fields
	var lists [2][]json.RawMessage
	switch {
	case bytes.Equal(before, after):
		return nil
	case secretFields[name] != "" && string(after) == "null":
		return []string{secretFields[name] + ": removed"}
	case secretFields[name] != "":
		return []string{secretFields[name] + ": changed"}
	case json.Unmarshal(before, &objects[0]) == nil && json.Unmarshal(after, &objects[1]) == nil:
		return differences(name+".", objects[0], objects[1])
	case strings.HasPrefix(name, "thresholds."): // short lists of numbers
	case json.Unmarshal(before, &lists[0]) == nil && json.Unmarshal(after, &lists[1]) == nil:
		lines := slices.Concat(lacking(name+": - ", lists[0], lists[1]), lacking(name+": + ", lists[1], lists[0]))
		if lines != nil { // else only the order has changed
			return lines
		}
	case string(before) == "true" || string(after) == "true":
		return []string{fmt.Sprintf("%s: %t", name, string(after) == "true")}
	}
	return []string{fmt.Sprintf("%s: %s -> %s", name, valueText(before), valueText(after))}
}

// lacking returns a line for each entry of a list that another list lacks.
func lacking(prefix string, list, other []json.RawMessage) (lines []string) {
	has := map[string]bool{}
	for _, entry := range other {
		has[string(entry)] = true
	}
	for _, entry := range list {
		if !has[string(entry)] {
			lines = append(lines, prefix+valueText(entry))
		}
	}
	return lines
}

func valueText(value []byte) string {
	var text string
	switch {
	case string(value) == "null":
		return "none"
	case json.Unmarshal(value, &text) == nil:
		return fmt.Sprintf("%q", text)
	}
	return strings.NewReplacer(`,"`, `, "`, `":`, `": `).Replace(string(value))
}
