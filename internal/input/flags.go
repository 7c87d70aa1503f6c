package input

import (
	"cmp"
	"errors"
	"fmt"
	"strconv"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// Commands makes all flags of a command and those below it read their values as [Flags] says.
func Commands(c *cobra.Command) *cobra.Command {
	Flags(c.Flags())
	Flags(c.PersistentFlags())
	for _, below := range c.Commands() {
		Commands(below)
	}
	return c
}

// Flags makes flags read numbers and lists as forms do. Package pflag takes 0365 for an octal
// number, and splits lists at every comma.
func Flags(f *pflag.FlagSet) {
	f.VisitAll(func(flag *pflag.Flag) {
		switch flag.Value.Type() {
		case "int", "int64", "uint", "uint32", "uint64":
			flag.Value = &wholeFlag{flag.Value}
		case "bool":
			flag.Value = &boolFlag{flag.Value}
		case "duration":
			if flag.Value = (&durationFlag{flag.Value}); flag.DefValue == "0s" {
				flag.DefValue = "" // as for lists
			}
		case "stringSlice", "uintSlice":
			flag.Value = &listFlag{Value: flag.Value, SliceValue: flag.Value.(pflag.SliceValue), names: ofNames.Marks(flag)}
			if flag.DefValue == "[]" {
				flag.DefValue = "" // pflag leaves it out of the help for its own type alone
			}
		}
	})
}

// Mark is a property of a flag.
type Mark string

// Marks.
const (
	Clearable Mark = "muster clearable" // "--clear NAME" removes the value
	Single    Mark = "muster single"    // a second, different value is refused
	ofNames   Mark = "muster of names"  // read by [ListOfNames]
)

// Set marks some flags.
func (m Mark) Set(f *pflag.FlagSet, flags ...string) {
	for _, name := range flags {
		if err := f.SetAnnotation(name, string(m), []string{}); err != nil {
			panic(err) // there is no such flag
		}
	}
}

// Marks reports whether a flag has the mark.
func (m Mark) Marks(flag *pflag.Flag) bool { return flag.Annotations[string(m)] != nil }

// Names makes some flags of a command take lists of names, see [ListOfNames].
func Names(f *pflag.FlagSet, flags ...string) { ofNames.Set(f, flags...) }

type wholeFlag struct{ pflag.Value }

// Set implements [pflag.Value].
func (w *wholeFlag) Set(text string) error {
	text = Plain(text)
	n, err := Whole(text)
	if err == nil {
		text = strconv.FormatUint(n, 10)
	}
	if fault := setOrKeep(w.Value, text); fault != nil {
		return cmp.Or(err, fault)
	}
	return nil
}

// setOrKeep sets a value, or leaves it as it is: pflag sets it to zero when it can't read a text.
func setOrKeep(v pflag.Value, text string) error {
	before := v.String()
	err := v.Set(text)
	if err != nil {
		err = errors.Join(err, v.Set(before))
	}
	return err
}

type boolFlag struct{ pflag.Value }

// Set implements [pflag.Value]. YAML and service managers also write yes and no.
func (b *boolFlag) Set(text string) error {
	switch text = strings.ToLower(Plain(text)); text {
	case "yes", "y", "on":
		text = "true"
	case "no", "n", "off":
		text = "false"
	}
	if setOrKeep(b.Value, text) != nil {
		return fmt.Errorf("%q is neither true nor false", text)
	}
	return nil
}

type durationFlag struct{ pflag.Value }

// Set implements [pflag.Value]. A text that can't be read leaves the value as it is.
func (d *durationFlag) Set(text string) error {
	length, err := Duration(text)
	if err != nil {
		return err
	}
	return d.Value.Set(length.String())
}

type listFlag struct {
	pflag.Value
	pflag.SliceValue
	names bool // read by [ListOfNames]
	given bool
}

// Set implements [pflag.Value]. The first call replaces the default.
func (l *listFlag) Set(text string) error {
	read := List
	if l.names {
		read = ListOfNames
	}
	values, err := read(text)
	if err != nil {
		return err
	}
	return l.add(values)
}

func (l *listFlag) add(values []string) error {
	if l.given {
		values = append(l.GetSlice(), values...)
	}
	if l.given = true; values == nil {
		values = []string{} // given, and empty: commands empty a list by that
	}
	return l.Replace(values)
}

// GivenTwice is the error of something that has one value and was given two.
func GivenTwice(first, second string) error {
	return fmt.Errorf("given twice, as %q and as %q; keep one of them", first, second)
}

// SetAll gives a flag the values of a list as they are.
func SetAll(flag *pflag.Flag, values []string) error {
	if l, ok := flag.Value.(*listFlag); ok {
		flag.Changed = true
		return l.add(values)
	}
	return flag.Value.Set(strings.Join(values, ","))
}

// Kept says that a command left the value of a flag as it was, and how to remove that value.
func Kept(flag *pflag.Flag, value string) string {
	name := "--" + flag.Name
	how := "--clear " + flag.Name + " removes it"
	switch kind := flag.Value.Type(); {
	case Clearable.Marks(flag):
	case kind == "bool":
		how = name + "=false turns it off"
	case strings.HasPrefix(kind, "int"):
		how = name + " 0 removes it"
	case flag.DefValue != "":
		how = name + " " + flag.DefValue + " sets the default"
	}
	return fmt.Sprintf("%s: %s, as before; %s", flag.Name, value, how)
}

// Several warns of a name of a list that looks like several names, such as "ops, dev". how says how to give several.
func Several(names []string, how string) (warnings []string) {
	for _, name := range names {
		if strings.Contains(name, ", ") {
			warnings = append(warnings, fmt.Sprintf("%q is one name; for several, %s", name, how))
		}
	}
	return warnings
}
