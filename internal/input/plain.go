package input

import (
	"errors"
	"fmt"
	"net"
	"net/url"
	"os"
	"slices"
	"strings"
	"unicode"

	"github.com/spf13/pflag"
)

// quotePairs are the quotes that stand around values, also those of word processors.
var quotePairs = []string{`""`, "''", "“”", "„“", "‘’"}

// Plain is a value without white space and one pair of quotes around it. Docker keeps the quotes of a file of variables, and
// the last value of each line from Windows ends with \r. Passwords may contain all of these: read them with [Secret].
func Plain(text string) string {
	text = trimUnseen(text)
	for _, pair := range quotePairs {
		open, end := string([]rune(pair)[:1]), string([]rune(pair)[1:])
		if inner, ok := strings.CutPrefix(text, open); ok && strings.HasSuffix(inner, end) {
			return trimUnseen(strings.TrimSuffix(inner, end))
		}
	}
	return text
}

func trimUnseen(text string) string {
	return strings.TrimFunc(text, func(r rune) bool { return unicode.IsSpace(r) || unicode.IsControl(r) || unicode.Is(unicode.Cf, r) })
}

// Path is [Plain] for the name of a file or directory. If the unchanged text names an existing one, it stays: releases up to
// 0.2 created data directories with quotes in their names.
func Path(text string) string {
	if _, err := os.Lstat(text); err == nil {
		return text
	}
	return Plain(text)
}

// Variable is the environment variable of a name, as [Path] reads it.
func Variable(name string) string { return Path(os.Getenv(name)) }

// SetVariable gives a flag the value of an environment variable.
func SetVariable(f *pflag.FlagSet, flag *pflag.Flag, value string) error {
	if l, ok := flag.Value.(*listFlag); ok && !l.names { // in a list of names, quotes are for those with a comma
		value = Plain(value)
	}
	return f.Set(flag.Name, value)
}

// PlainFlags applies [Path] to the values of all text flags that were set, except the chosen names of people and things. It
// refuses control characters.
func PlainFlags(f *pflag.FlagSet, chosen ...string) error {
	var faults []error
	plain := func(name, text string) string {
		if _, err := os.Lstat(text); err == nil {
			return text
		}
		text = Plain(text)
		if i := strings.IndexFunc(text, unicode.IsControl); i >= 0 {
			faults = append(faults, fmt.Errorf("--%s %q: no value has a %q in it; type it again", name, text, text[i]))
		}
		return text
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
