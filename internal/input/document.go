package input

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"
)

// Document is a YAML file whose fields are those of a type of the API, under their names in JSON.
type Document struct {
	// Secrets are the names of the fields whose value must be a reference, see [Document.Resolve].
	Secrets []string
	// Resolve returns the text that a reference such as {file: PATH} stands for. Any text may be a reference.
	Resolve func(kind, name string, secret bool) (string, error)

	root    *yaml.Node
	size    int          // of the values so far, see documentSizeMax
	merging []*yaml.Node // the values of the keys << that are being read
	fields  map[reflect.Type]map[string]reflect.Type
}

// documentSizeMax bounds a document with its aliases and references expanded. Each value counts with valueSize and the
// bytes of its text.
const documentSizeMax, valueSize = 64 << 20, 16

// LineError is a fault in a line of a file.
type LineError struct {
	Line int
	Err  error
}

// Error implements the error interface.
func (e *LineError) Error() string { return fmt.Sprintf("line %d: %v", e.Line, e.Err) }

// Unwrap returns the fault.
func (e *LineError) Unwrap() error { return e.Err }

func faultAt(n *yaml.Node, format string, args ...any) error {
	return &LineError{n.Line, fmt.Errorf(format, args...)}
}

// Read returns the content of a file as a value for [json.Marshal], with only the fields that the file has.
func (d *Document) Read(data []byte, t reflect.Type) (content any, err error) {
	d.root, err = YAML(data)
	switch {
	case err != nil && strings.Contains(err.Error(), "alphabetic or numeric"):
		return nil, fmt.Errorf("%w; put a value that begins with * or & in quotes", err)
	case err != nil:
		return nil, err
	case d.root == nil || d.root.Tag == "!!null":
		return nil, errors.New("the file is empty")
	}
	d.fields = map[reflect.Type]map[string]reflect.Type{}
	return d.value("the file", d.root, t)
}

func (d *Document) value(name string, n *yaml.Node, t reflect.Type) (any, error) {
	n = cmp.Or(n.Alias, n)
	d.size += valueSize + len(n.Value)
	switch {
	case d.size > documentSizeMax:
		return nil, faultAt(n, "with its aliases and references, the file has more than %s; split it", size(documentSizeMax))
	case t.Kind() == reflect.Pointer:
		return d.value(name, n, t.Elem())
	case n.Tag == "!!null":
		return nil, faultAt(n, "%s has no value; write one, such as [] for an empty list, or remove the line", name)
	case t.Kind() == reflect.Struct:
		return d.object(name, n, t)
	case t.Kind() == reflect.Slice:
		return d.list(name, n, t.Elem())
	case t.Kind() == reflect.String && n.Kind == yaml.MappingNode:
		return d.reference(name, n)
	case slices.Contains(d.Secrets, name):
		return nil, faultAt(n, "a secret is not written into this file; "+
			"write %s: {file: PATH} or %[1]s: {env: VARIABLE}", name)
	case n.Kind != yaml.ScalarNode:
		return nil, faultAt(n, "%s takes a single value", name)
	}
	v, err := scalarOf(n, t)
	if err != nil {
		return nil, faultAt(n, "%s: %w", name, err)
	}
	return v, nil
}

func scalarOf(n *yaml.Node, t reflect.Type) (any, error) {
	switch t.Kind() {
	case reflect.String:
		return Scalar(n)
	case reflect.Bool:
		var b bool
		if n.Decode(&b) != nil {
			return nil, fmt.Errorf("%q is neither true nor false", n.Value)
		}
		return b, nil
	}
	if number, err := strconv.ParseUint(n.Value, 10, 64); err == nil && t.Kind() == reflect.Uint64 { // Whole has 63 bits
		return number, nil
	}
	return WholeUpTo(n.Value, 1<<t.Bits()-1)
}

func (d *Document) list(name string, n *yaml.Node, t reflect.Type) (any, error) {
	if n.Kind != yaml.SequenceNode {
		return nil, faultAt(n, "%s takes a list; write [a, b], or begin each entry with a hyphen", name)
	}
	list := make([]any, len(n.Content))
	for i, entry := range n.Content {
		v, err := d.value("an entry of "+name, entry, t)
		if err != nil {
			return nil, err
		}
		list[i] = v
	}
	return list, nil
}

func (d *Document) object(name string, n *yaml.Node, t reflect.Type) (map[string]any, error) {
	if n.Kind != yaml.MappingNode {
		return nil, faultAt(n, `%s takes fields, each written as "name: value"`, name)
	}
	object, merged, fields := map[string]any{}, map[string]any{}, d.fieldsOf(t)
	for pair := range slices.Chunk(n.Content, 2) {
		key := pair[0]
		var err error
		switch {
		case key.Tag == "!!merge":
			err = d.merge(merged, pair[1], t)
		case fields[key.Value] == nil:
			err = faultAt(key, "unknown field %q%s", key.Value, DidYouMean(key.Value, slices.Sorted(maps.Keys(fields))))
		case object[key.Value] != nil:
			err = faultAt(key, "%s appears twice; keep one, or begin a new entry with a hyphen", key.Value)
		default:
			object[key.Value], err = d.value(key.Value, pair[1], fields[key.Value])
		}
		if err != nil {
			return nil, err
		}
	}
	maps.Copy(merged, object)
	return merged, nil
}

// merge adds the fields behind the key <<. Of several mappings, the first one wins.
func (d *Document) merge(into map[string]any, n *yaml.Node, t reflect.Type) error {
	if slices.Contains(d.merging, n) {
		return faultAt(n, "a mapping is merged into itself; remove this line")
	}
	d.merging = append(d.merging, n)
	defer func() { d.merging = d.merging[:len(d.merging)-1] }()
	sources := []*yaml.Node{n}
	if n.Kind == yaml.SequenceNode {
		sources = n.Content
	}
	for _, source := range slices.Backward(sources) {
		fields, err := d.value("<<", source, t)
		if err != nil {
			return err
		}
		maps.Copy(into, fields.(map[string]any))
	}
	return nil
}

func (d *Document) fieldsOf(t reflect.Type) map[string]reflect.Type {
	if d.fields[t] == nil {
		d.fields[t] = map[string]reflect.Type{}
		for _, f := range reflect.VisibleFields(t) {
			if name, _, _ := strings.Cut(f.Tag.Get("json"), ","); name != "" {
				d.fields[t][name] = f.Type
			}
		}
	}
	return d.fields[t]
}

func (d *Document) reference(name string, n *yaml.Node) (any, error) {
	if len(n.Content) != 2 || n.Content[1].Kind != yaml.ScalarNode {
		return nil, faultAt(n, "%s takes a text, {file: PATH} or {env: VARIABLE}; put a text with a colon in quotes", name)
	}
	text, err := d.Resolve(n.Content[0].Value, n.Content[1].Value, slices.Contains(d.Secrets, name))
	if err != nil {
		return nil, faultAt(n, "%s: %w", name, err)
	}
	d.size += len(text)
	return text, nil
}

// Line returns the line of a field such as projects.2.items, or else that of the nearest outer field. Within a list,
// it is the line of the first entry with a value for which isMeant is true.
func (d *Document) Line(field string, isMeant func(value string) bool) int {
	n, line := d.root, d.root.Line
	for name := range strings.SplitSeq(field, ".") {
		key, value := childOf(n, name)
		if value == nil {
			break
		}
		n, line = cmp.Or(value.Alias, value), key.Line
	}
	hasMeant := func(n *yaml.Node) bool { return n.Kind == yaml.ScalarNode && isMeant(n.Value) }
	for _, entry := range n.Content {
		if n.Kind == yaml.SequenceNode && (hasMeant(entry) || slices.ContainsFunc(entry.Content, hasMeant)) {
			return entry.Line
		}
	}
	return line
}

// childOf finds a field of a mapping, or an entry of a list by its index. The key of an entry is the entry itself.
func childOf(n *yaml.Node, name string) (key, value *yaml.Node) {
	if i, err := strconv.Atoi(name); err == nil && n.Kind == yaml.SequenceNode && i >= 0 && i < len(n.Content) {
		return n.Content[i], n.Content[i]
	}
	for pair := range slices.Chunk(n.Content, 2) {
		if n.Kind == yaml.MappingNode && pair[0].Value == name {
			return pair[0], pair[1]
		}
	}
	return nil, nil
}

// JSONToYAML converts a JSON text to the form that [Document.Read] reads, and keeps the order of its fields.
func JSONToYAML(text []byte) ([]byte, error) {
	decoder := json.NewDecoder(bytes.NewReader(text))
	decoder.UseNumber()
	root, err := nodeOf(decoder)
	if err != nil {
		return nil, err
	}
	var out bytes.Buffer
	encoder := yaml.NewEncoder(&out)
	encoder.SetIndent(2)
	err = errors.Join(encoder.Encode(root), encoder.Close())
	return out.Bytes(), err
}

func nodeOf(decoder *json.Decoder) (*yaml.Node, error) {
	token, err := decoder.Token()
	if err != nil {
		return nil, err
	}
	switch token := token.(type) {
	case json.Delim:
		return collectionOf(decoder, token)
	case string:
		n := &yaml.Node{Kind: yaml.ScalarNode, Tag: "!!str", Value: token}
		if strings.TrimSpace(token) != token { // [YAML] replaces foreign blanks
			n.Style = yaml.DoubleQuotedStyle
		}
		return n, nil
	case nil:
		return &yaml.Node{Kind: yaml.SequenceNode}, nil // a nil list
	}
	return &yaml.Node{Kind: yaml.ScalarNode, Value: fmt.Sprint(token)}, nil
}

func collectionOf(decoder *json.Decoder, open json.Delim) (*yaml.Node, error) {
	n := &yaml.Node{Kind: yaml.MappingNode}
	for decoder.More() {
		child, err := nodeOf(decoder)
		if err != nil {
			return nil, err
		}
		n.Content = append(n.Content, child)
	}
	if open == '[' {
		n.Kind = yaml.SequenceNode
		if len(n.Content) > 0 && n.Content[0].Kind == yaml.ScalarNode && n.Content[0].Tag == "" { // numbers
			n.Style = yaml.FlowStyle
		}
	}
	_, err := decoder.Token()
	return n, err
}
