package command

import (
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"muster/activation/signer"
	"muster/internal/input"
	"muster/internal/remote"
	"muster/license/issue"
)

// kind is how a flag becomes JSON.
type kind int

const (
	text   kind = iota
	number      // a whole number
	truth       // true or false
	list        // may be given several times
	// The kinds from here on are not shown as kept.
	terms    // NAME=VALUE, may be given several times
	items    // a YAML file with Items, as "muster-vendor draft" takes it
	secret   // asked for, or read from a file: so it stays out of the shell's history
	textFile // a text file
)

// field is a flag of a verb, and the field of the request's body that it gives.
type field struct {
	flag, name string // name may be outer.inner
	kind       kind
	usage      string
}

func (f field) add(flags *pflag.FlagSet) {
	switch f.kind {
	case number:
		flags.Int64(f.flag, 0, f.usage)
	case truth:
		flags.Bool(f.flag, false, f.usage)
	case list:
		flags.StringArray(f.flag, nil, f.usage)
	case terms:
		flags.StringArray(f.flag, nil, f.usage)
		flags.StringArray(clearTermFlag, nil, "term to remove from all items, such as Modules (repeatable)")
	default:
		flags.String(f.flag, "", f.usage)
	}
}

func (f field) isRequired() bool { return strings.Contains(f.usage, "(required") }

// read puts the value of the flag into an object, if there is one.
func (f field) read(c *cobra.Command, object map[string]any) error {
	flag := c.Flags().Lookup(f.flag)
	if !flag.Changed && f.kind != secret && (f.kind != terms || !c.Flags().Changed(clearTermFlag)) {
		return nil
	}
	value, err := f.value(c, flag)
	if err != nil || value == nil {
		return err
	}
	outer, inner, nested := strings.Cut(f.name, ".")
	if !nested {
		object[f.name] = value
		return nil
	}
	part, _ := object[outer].(map[string]any)
	if part == nil {
		part = map[string]any{}
		object[outer] = part
	}
	part[inner] = value
	return nil
}

func (f field) value(c *cobra.Command, flag *pflag.Flag) (any, error) {
	switch f.kind {
	case number:
		return strconv.ParseInt(flag.Value.String(), 10, 64)
	case truth:
		return flag.Value.String() == "true", nil
	case list:
		values, err := c.Flags().GetStringArray(f.flag)
		return slices.DeleteFunc(values, func(value string) bool { return value == "" }), err // --clear gives ""
	case terms:
		return readTerms(c.Flags(), f.flag)
	case items:
		return readItems(c.InOrStdin(), flag.Value.String())
	case textFile:
		return input.TextFile(flag.Value.String(), textMax)
	case secret:
		return readSecret(c, f.flag, flag.Value.String())
	}
	return flag.Value.String(), nil
}

const clearTermFlag = "clear-term"

// readTerms reads the terms to set and to remove. The server removes a term whose value is empty.
func readTerms(flags *pflag.FlagSet, flag string) (signer.Terms, error) {
	all := func(name string) []string { return flags.Lookup(name).Value.(pflag.SliceValue).GetSlice() }
	values := signer.Terms{}
	for _, pair := range all(flag) {
		name, value, found := strings.Cut(pair, "=")
		name = strings.TrimSpace(name)
		if !found {
			return nil, remote.Usage("--%s %q: expected NAME=VALUE, such as Quota=50", flag, pair)
		}
		if input.Plain(value) == "" {
			return nil, remote.Usage("--%s %s is empty: give a value, or write \"--%s %[2]s\" to remove the term", flag, name, clearTermFlag)
		}
		if err := values.Add(name, value); err != nil {
			return nil, remote.Usage("--%s: %w", flag, err)
		}
	}
	for _, name := range all(clearTermFlag) {
		if err := values.Add(name, ""); err != nil {
			return nil, remote.Usage("--%s: %w", clearTermFlag, err)
		}
	}
	return values, nil
}

// textMax bounds the files that flags name.
const textMax = 16 << 20

// readItems reads the items of a YAML description.
func readItems(stdin io.Reader, path string) ([]signer.Terms, error) {
	data, err := input.FileOrStdin(path, stdin, textMax)
	if err != nil {
		return nil, err
	}
	d, err := issue.ParseDescription(data)
	var list []signer.Terms
	if err == nil {
		list, err = signer.ItemsOf(d)
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return list, nil
}

// readSecret reads the first line of a file, or asks for it.
func readSecret(c *cobra.Command, what, path string) (any, error) {
	if path != "" {
		return input.SecretFile(path, textMax)
	}
	prompt := strings.ReplaceAll(strings.TrimSuffix(what, "-file"), "-", " ") + ": "
	secret, err := input.AskSecret(c.InOrStdin(), c.ErrOrStderr(), prompt)
	if secret == "" { // the request leaves it out
		return nil, err
	}
	return secret, err
}

// usual are the values that the server takes where a person names none.
var usual = map[string]any{"tls": "starttls", "serversMax": 1.0}

// show sets the flag to the value that an object has, unless the person can't or need not remove that value.
func (f field) show(flag *pflag.Flag, object map[string]any) {
	outer, inner, nested := strings.Cut(f.name, ".")
	value := object[outer]
	if part, _ := value.(map[string]any); nested {
		value = part[inner]
	}
	if value == nil || f.kind > list || f.isRequired() ||
		value == usual[f.name] || f.name == "port" && value == usualPorts[object["tls"]] {
		return
	}
	switch value := value.(type) { // the flag has the field's type, so it takes the value
	case []any:
		for _, each := range value {
			_ = flag.Value.Set(fmt.Sprint(each))
		}
	case float64:
		_ = flag.Value.Set(strconv.FormatFloat(value, 'f', -1, 64))
	default:
		_ = flag.Value.Set(fmt.Sprint(value))
	}
}
