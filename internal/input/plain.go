package input

import (
	"errors"
	"fmt"
	"net"
	"net/url"
	"os"
	"regexp"
	"slices"
	"strings"
	"unicode"

	"github.com/spf13/pflag"
)

// Plain is a value without white space and invisible characters around it, such as the \r of a line from Windows.
func Plain(text string) string {
	return strings.TrimFunc(text, func(r rune) bool { return unicode.IsSpace(r) || unicode.In(r, unicode.Cc, unicode.Cf) })
}

// Path is [Plain] for the name of a file or directory. The name of an existing one stays as it is, so that a server finds
// its data.
func Path(text string) string {
	if exists(text) {
		return text
	}
	return Plain(text)
}

func exists(path string) bool {
	_, err := os.Lstat(path)
	return err == nil
}

// Variable is the environment variable of a name, as [Path] reads it.
func Variable(name string) string { return Path(os.Getenv(name)) }

var inQuotes = regexp.MustCompile(`^["'“„‘].*["'”“’]$`)

// CheckPlain refuses a value with a control character, or with the quotes that Docker keeps in a file of variables. A server
// would create a new directory of that name. The error leaves out the value, which may be a token.
func CheckPlain(text string) error {
	value := Plain(text)
	switch control := strings.IndexFunc(value, unicode.IsControl); {
	case exists(text):
	case strings.Contains(value, keyLabel+"-"):
		return ErrKeyAsPath
	case inQuotes.MatchString(value):
		return errors.New("the quotes around the value would become part of it; write it without them, as in NAME=value")
	case control >= 0:
		return fmt.Errorf("the value has a %q in it; type it again", value[control])
	}
	return nil
}

// SetVariable gives a flag the value of an environment variable.
func SetVariable(f *pflag.FlagSet, flag *pflag.Flag, value string) error {
	if !ofNames.Marks(flag) { // in a list of names, quotes are for those with a comma
		if err := CheckPlain(value); err != nil {
			return err
		}
	}
	return f.Set(flag.Name, value)
}

// PlainFlags applies [CheckPlain] and [Path] to the values of all text flags that were set, except the chosen names of
// people and things.
func PlainFlags(f *pflag.FlagSet, chosen ...string) error {
	var faults []error
	plain := func(name, text string) string {
		if err := CheckPlain(text); err != nil {
			faults = append(faults, fmt.Errorf("--%s: %w", name, err))
		}
		return Path(text)
	}
	f.VisitAll(func(flag *pflag.Flag) {
		list, isList := flag.Value.(pflag.SliceValue)
		switch {
		case !flag.Changed, slices.Contains(chosen, flag.Name):
		case isList:
			values := list.GetSlice()
			for i := range values {
				values[i] = plain(flag.Name, values[i])
			}
			faults = append(faults, list.Replace(values))
		case flag.Value.Type() == "string":
			faults = append(faults, flag.Value.Set(plain(flag.Name, flag.Value.String())))
		}
	})
	return errors.Join(faults...)
}

// Hosts are the names of a server, as browsers send them. People also write several in one text, or an address such as
// https://licenses.example.com/.
func Hosts(texts []string) (names []string) {
	for _, text := range strings.FieldsFunc(strings.Join(texts, " "), func(r rune) bool { return unicode.IsSpace(r) || r == ',' || r == ';' }) {
		if u, err := url.Parse(text); err == nil && u.Host != "" {
			text = u.Host
		}
		text, _, _ = strings.Cut(text, "/")
		if host, _, err := net.SplitHostPort(text); err == nil {
			text = host
		}
		names = append(names, Domain(text))
	}
	return names
}
