package pages

import (
	"bytes"
	"encoding/json"
	"maps"
	"slices"
	"strings"
	"time"
	"unicode"

	"muster/internal/words"
)

// DiffLine is one field that changed; nil values were not there.
type DiffLine struct {
	Field         string
	Before, After string
}

// DiffOf are the fields of two JSON objects that differ; either may be missing.
func DiffOf(before, after json.RawMessage) (lines []DiffLine) {
	was, is := map[string]json.RawMessage{}, map[string]json.RawMessage{}
	_ = json.Unmarshal(before, &was) // no object: nothing to show
	_ = json.Unmarshal(after, &is)
	fields := slices.Sorted(maps.Keys(was))
	for _, name := range slices.Sorted(maps.Keys(is)) {
		if _, known := was[name]; !known {
			fields = append(fields, name)
		}
	}
	for _, name := range fields {
		if name == "read" { // of what somebody was only shown
			continue
		}
		if b, a := PlainField(name, was[name]), PlainField(name, is[name]); b != a {
			lines = append(lines, DiffLine{Field: Words(name), Before: b, After: a})
		}
	}
	return lines
}

// Words are a name of JSON or of a license file as people write it: "graceSeconds" is
// "grace seconds", and "ServerUUID" is "server UUID".
func Words(name string) string {
	var out strings.Builder
	runes := []rune(name)
	upper := func(i int) bool { return i >= 0 && i < len(runes) && unicode.IsUpper(runes[i]) }
	for i, r := range runes {
		if upper(i) && i > 0 && !upper(i-1) {
			out.WriteByte(' ')
		}
		if !upper(i-1) && !upper(i+1) {
			r = unicode.ToLower(r)
		}
		out.WriteRune(r)
	}
	return out.String()
}

// Label is a name of JSON or of a license file above its value.
func Label(name string) string {
	text := Words(name)
	return strings.ToUpper(text[:min(1, len(text))]) + text[min(1, len(text)):]
}

// Plain is a JSON value as people write it; "" for none and for what is empty.
func Plain(value json.RawMessage) string {
	d := json.NewDecoder(bytes.NewReader(value))
	d.UseNumber()
	var v any
	if err := d.Decode(&v); err != nil {
		return ""
	}
	return plainValue(v)
}

// names are the fields whose numbers name something, and are typed again: a port is no quantity.
var names = []string{"port", "number", "revision", "id", "next"}

// PlainField is the value of a field as people write it.
func PlainField(name string, value json.RawMessage) string {
	if slices.Contains(names, name) && len(value) > 0 && strings.ContainsRune("-0123456789", rune(value[0])) {
		return string(value)
	}
	return Plain(value)
}

// plainText is a text as people write it: a time without the marks of RFC 3339.
func plainText(text string) string {
	if t, err := time.Parse(time.RFC3339, text); err == nil {
		return Moment(t) + " UTC"
	}
	return text
}

func plainValue(v any) string {
	switch v := v.(type) {
	case nil:
		return ""
	case bool:
		if v {
			return "yes"
		}
		return "no"
	case json.Number:
		return words.Number(v)
	case string:
		return plainText(v)
	case []any:
		var parts []string
		for _, part := range v {
			parts = append(parts, plainValue(part))
		}
		return strings.Join(parts, ", ")
	case map[string]any:
		var parts []string
		for _, name := range slices.Sorted(maps.Keys(v)) {
			if n, isNumber := v[name].(json.Number); isNumber && slices.Contains(names, name) {
				v[name] = n.String()
			}
			if text := plainValue(v[name]); text != "" && text != "no" {
				parts = append(parts, Words(name)+" "+text)
			}
		}
		return strings.Join(parts, ", ")
	}
	return ""
}
