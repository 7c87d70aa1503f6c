package license

import (
	"fmt"
	"slices"
	"strings"
)

// Limits of an item's values. Together they keep a device license within a QR code.
const (
	ValuesMax      = 32  // entries
	ValuesBytesMax = 512 // names and texts together
	valueNameMax   = 32  // characters
	valueTextMax   = 200 // bytes
)

// Value is a term of the vendor's own, such as MaxCores=16. It is signed like the others, and only the application
// knows what it means [VAL-1].
type Value struct {
	Name string // [A-Za-z0-9._-]{1,32}
	Text string // printable, without commas
}

// String is the form of the license text: "MaxCores=16".
func (v Value) String() string { return v.Name + "=" + v.Text }

// Values are those of an item, in the order of its license file.
type Values []Value

// Lookup finds a value by its name, in which case matters.
func (list Values) Lookup(name string) (text string, ok bool) {
	i := slices.IndexFunc(list, func(v Value) bool { return v.Name == name })
	if i < 0 {
		return "", false
	}
	return list[i].Text, true
}

// Map has the texts by their names. It is nil without values.
func (list Values) Map() (texts map[string]string) {
	if len(list) > 0 {
		texts = make(map[string]string, len(list))
	}
	for _, v := range list {
		texts[v.Name] = v.Text
	}
	return texts
}

func parseValue(s string) (Value, error) {
	name, text, ok := strings.Cut(s, "=")
	if !ok {
		return Value{}, fmt.Errorf("%q is not a name with a value; write it as MaxCores=16, and no comma in a value", s)
	}
	return Value{strings.TrimSpace(name), strings.TrimSpace(text)}, nil
}

func (c *itemCheck) values() {
	if len(c.Values) > ValuesMax {
		c.bad("Values", "has %d entries; at most %d are allowed", len(c.Values), ValuesMax)
		return
	}
	size := 0
	for i, v := range c.Values {
		size += len(v.Name) + len(v.Text)
		_, twice := c.Values[:i].Lookup(v.Name)
		switch {
		case !token(v.Name, valueNameMax, "._-"):
			c.bad("Values", "%q is not a name; use 1 to %d of A-Z a-z 0-9 . _ -", v.Name, valueNameMax)
		case !printable(v.Text, valueTextMax) || len(v.Text) > valueTextMax || strings.Contains(v.Text, ","):
			c.bad("Values", "%s needs 1 to %d bytes of printable text without commas%s",
				v.Name, valueTextMax, unprintable(v.Text))
		case twice:
			c.bad("Values", "names %s twice", v.Name)
		}
	}
	if size > ValuesBytesMax {
		c.bad("Values", "names and values have %d bytes together; at most %d are allowed", size, ValuesBytesMax)
	}
}
