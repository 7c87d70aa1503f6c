package issue

import (
	"crypto/rand"
	"encoding/hex"
	"fmt"
	"slices"
	"strings"
	"time"

	"go.yaml.in/yaml/v3"

	"muster/internal/input"
	"muster/license"
)

// Draft makes a license of status New and revision 1 from a description [FILE-4].
// A header without LicenseId or Bindings gets an id made of date and chance, and
// both bindings; items get the terms that new ones name, see [Usual], and
// start now if they don't say when. The error lists every fault of the description.
func Draft(d Description, at int64) (*license.File, error) {
	header := withDefault(Spelled(d.Header), "Bindings", "key, hardware")
	header = withDefault(header, "LicenseId", NewLicenseID(at))
	if d.Model.Name == TrialModel {
		header = withDefault(header, "Trial", license.TrialFirst.String())
	}
	items, err := d.newItems(names(header, "Trial"), nil, at)
	if err != nil {
		return nil, err
	}
	return license.Draft(header, items, at)
}

// Single describes a license of one item. An item without ItemId or Start is
// called item-1 and starts now.
func Single(header, item []license.Field, at int64) Description {
	item = withDefault(withDefault(item, "ItemId", "item-1"), "Start", license.FormatTime(at))
	return Description{Header: header, Items: [][]license.Field{item}}
}

// withDefault adds a field that is not there yet.
func withDefault(fields []license.Field, name, value string) []license.Field {
	if slices.ContainsFunc(fields, func(f license.Field) bool { return f.Name == name }) {
		return fields
	}
	return append(slices.Clip(fields), license.Field{Name: name, Value: value})
}

// NewLicenseID is unique enough for a vendor that counts nowhere: the day and 40 random bits.
func NewLicenseID(at int64) string {
	var chance [5]byte
	rand.Read(chance[:]) // never fails
	return "L" + time.Unix(at, 0).UTC().Format("20060102") + "-" + hex.EncodeToString(chance[:])
}

// Description is what a license is to be: its fields under the names of the license
// text, in order and unchecked. [Draft] checks names and values, all at once.
type Description struct {
	Header []license.Field
	Items  [][]license.Field
	// Model fills in what the items leave out. An item can name its own in the field Model.
	Model Model
	// Server is the version of the customer's server, see [Defaults.For].
	Server string
}

// ParseDescription reads a description in YAML: fields under their own names, the
// items in a list called Items, lists as YAML lists or with commas, and Values and Tokens also as mappings.
func ParseDescription(text []byte) (d Description, err error) {
	root, err := input.YAML(text)
	switch {
	case err != nil:
		return d, fault(0, "", "%v", err)
	case root == nil:
		return d, fault(0, "", "the description is empty; it begins with LicenseId or Items")
	case root.Kind != yaml.MappingNode:
		return d, fault(root.Line, "", "the description is a list of \"Name: value\", with the items under Items")
	}
	for key, value := range pairs(root) {
		if key.Value != "Items" {
			field, err := fieldOf(key, value)
			if err != nil {
				return d, err
			}
			d.Header = append(d.Header, field)
			continue
		}
		if value.Kind != yaml.SequenceNode || d.Items != nil {
			return d, fault(value.Line, "Items", "Items appears once and is a list of items, each beginning with a hyphen")
		}
		for _, node := range value.Content {
			fields, err := itemOf(node)
			if err != nil {
				return d, err
			}
			d.Items = append(d.Items, fields)
		}
	}
	d.Model, d.Header, err = modelIn(d.Header, Model{})
	return d, err
}

// newItems returns the items with the terms of their models and the usual defaults.
func (d Description) newItems(trial bool, issued []license.Item, at int64) ([][]license.Field, error) {
	items := make([][]license.Field, len(d.Items))
	for i, item := range d.Items {
		modeled, err := d.Modeled(withDefault(item, "Start", license.FormatTime(at)))
		if err != nil {
			return nil, err
		}
		items[i] = modeled
	}
	return Usual().For(trial, d.Server).Apply(items, issued)
}

// Modeled returns one of the items with the terms of its own model, or else of the description's.
func (d Description) Modeled(item []license.Field) ([]license.Field, error) {
	line := fieldNamed(item, "Model").Line
	model, item, err := modelIn(item, d.Model)
	if err != nil {
		return nil, err
	}
	if model.Name == TrialModel && d.Model.Name != TrialModel {
		return nil, fault(line, "Model", "only a whole license can be a trial; write this line above Items")
	}
	if item, err = model.Terms(item); err != nil {
		return nil, err
	}
	return model.dated(item)
}

// pairs is the entries of a mapping in their order.
func pairs(mapping *yaml.Node) func(func(key, value *yaml.Node) bool) {
	return func(yield func(key, value *yaml.Node) bool) {
		for i := 0; i+1 < len(mapping.Content); i += 2 {
			if !yield(mapping.Content[i], mapping.Content[i+1]) {
				return
			}
		}
	}
}

func itemOf(node *yaml.Node) (fields []license.Field, err error) {
	if node.Kind != yaml.MappingNode {
		return nil, fault(node.Line, "Items", "an item is a list of \"Name: value\"")
	}
	for key, value := range pairs(node) {
		field, err := fieldOf(key, value)
		if err != nil {
			return nil, err
		}
		fields = append(fields, field)
	}
	return fields, nil
}

// fieldOf takes a value as it is written, so that dates stay dates and 010 does not become 8.
func fieldOf(key, value *yaml.Node) (license.Field, error) {
	nodes := []*yaml.Node{value}
	if value.Kind == yaml.SequenceNode {
		nodes = value.Content
	}
	texts := make([]string, len(nodes))
	for i, node := range nodes {
		text, err := textOf(key.Value, node)
		if err == nil && text == "" && node != value {
			err = fmt.Errorf("%s has an empty entry; remove it, or put its text in quotes", key.Value)
		}
		if err != nil {
			return license.Field{}, fault(node.Line, key.Value, "%v", err)
		}
		texts[i] = text
	}
	return license.Field{Name: key.Value, Value: strings.Join(texts, ", "), Line: key.Line}, nil
}

// textOf is the text of a field's value, or of an entry of its list.
func textOf(field string, node *yaml.Node) (string, error) {
	switch {
	case node.Kind == yaml.ScalarNode && node.Tag == "!!null":
		return "", nil // the license's check says that the value is missing
	case node.Kind == yaml.ScalarNode:
		return input.Scalar(node)
	case node.Kind == yaml.MappingNode && IsMapping(field):
		return valuesOf(node)
	}
	return "", fmt.Errorf("%s is a value or a list of values, such as [a, b]", field)
}

func valuesOf(mapping *yaml.Node) (string, error) {
	var entries []string
	for name, value := range pairs(mapping) {
		if value.Kind != yaml.ScalarNode {
			return "", fmt.Errorf("%s has one text or number, as in \"MaxCores: 16\"", name.Value)
		}
		text, err := textOf(name.Value, value)
		if err == nil {
			text, err = ValueEntry(name.Value, text)
		}
		if err != nil {
			return "", err
		}
		entries = append(entries, text)
	}
	return strings.Join(entries, ", "), nil
}

// Trial makes a trial of one item, of status New and revision 1 [FILE-4]. It lasts
// license.TrialDays from its Start, without grace. An item that leaves them out is
// called trial, is charged by device-monthly, has the largest quota that a trial
// may have, and starts now. server is as in [Description].
func Trial(header, item []license.Field, server string, at int64) (*license.File, error) {
	model, err := ParseModel(TrialModel)
	if err != nil {
		return nil, err
	}
	item = withDefault(item, "ItemId", "trial")
	return Draft(Description{Header: header, Items: [][]license.Field{item}, Model: model, Server: server}, at)
}
