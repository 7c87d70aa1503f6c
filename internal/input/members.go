package input

import (
	"bytes"
	"encoding/json"
)

// EachMember reads a JSON object, or null, in the order of its text. A map would lose the order, and a repeated name.
func EachMember(object []byte, take func(name string, value json.RawMessage) error) error {
	d := json.NewDecoder(bytes.NewReader(object))
	if first, err := d.Token(); err != nil || first != json.Delim('{') {
		return json.Unmarshal(object, new(map[string]any)) // its error names the fault
	}
	for d.More() {
		name, err := d.Token()
		if err != nil {
			return err
		}
		var value json.RawMessage
		if err := d.Decode(&value); err != nil {
			return err
		}
		if err := take(name.(string), value); err != nil {
			return err
		}
	}
	return nil
}
