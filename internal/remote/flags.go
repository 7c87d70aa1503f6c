package remote

import (
	"fmt"
	"io"
	"net/url"
	"slices"
	"strings"

	"github.com/spf13/pflag"

	"muster/internal/input"
	"muster/internal/outbound"
)

// UsageError is a mistake in the command line.
type UsageError struct{ Err error }

// Error is the mistake.
func (e UsageError) Error() string { return e.Err.Error() }

// Unwrap is the mistake.
func (e UsageError) Unwrap() error { return e.Err }

// Usage returns a [UsageError].
func Usage(format string, args ...any) error { return UsageError{fmt.Errorf(format, args...)} }

// Query returns those of the named flags that were given, as parameters of the same names. It begins with "?".
func Query(flags *pflag.FlagSet, names ...string) string {
	q := url.Values{}
	for _, name := range names {
		if flags.Changed(name) {
			q.Set(name, flags.Lookup(name).Value.String())
		}
	}
	return "?" + q.Encode()
}

// Several warns of single names in list flags that look like several, such as "ops, dev".
func Several(flags *pflag.FlagSet, names ...string) (warnings []string) {
	for _, name := range names {
		f := flags.Lookup(name)
		if !f.Changed {
			continue
		}
		how := "write no blank behind the comma"
		if f.Value.Type() == "stringArray" {
			how = "give --" + name + " several times"
		}
		warnings = append(warnings, input.Several(f.Value.(pflag.SliceValue).GetSlice(), how)...)
	}
	return warnings
}

// KeepOthers is for a command that changes only what its flags name. It calls before, which sets the
// variables of all flags to the current values, and then restores the flags that were given. It returns
// a line for each value that stays and that the person may want to remove, except for the flags in silent.
func KeepOthers(flags *pflag.FlagSet, before func(), silent ...string) (kept []string) {
	var again []func() error
	others := map[*pflag.Flag]string{}
	flags.VisitAll(func(f *pflag.Flag) {
		if !f.Changed && !slices.Contains(silent, f.Name) {
			others[f] = f.Value.String()
		}
	})
	flags.Visit(func(f *pflag.Flag) {
		if list, ok := f.Value.(pflag.SliceValue); ok {
			values := slices.Clone(list.GetSlice())
			again = append(again, func() error { return list.Replace(values) })
			return
		}
		text := f.Value.String()
		again = append(again, func() error { return f.Value.Set(text) })
	})
	before()
	for _, set := range again {
		if err := set(); err != nil {
			panic(err) // it was read before
		}
	}
	flags.VisitAll(func(f *pflag.Flag) {
		value := f.Value.String()
		if former, other := others[f]; !other || value == former {
			return
		}
		if list, ok := f.Value.(pflag.SliceValue); ok {
			value = strings.Join(list.GetSlice(), ", ")
		}
		kept = append(kept, input.Kept(f, value))
	})
	return kept
}

// TrustFlags say which certificate of a mail server, a webhook or a sign-on provider is trusted.
type TrustFlags struct {
	flags   *pflag.FlagSet
	ca, pin string
	any     bool
}

// Add declares the flags.
func (t *TrustFlags) Add(f *pflag.FlagSet) {
	t.flags = f
	f.StringVar(&t.ca, "trust-ca", "",
		"PEM, .cer or .p7b file with the certificate that signed the server's (default: the system's root certificates)")
	f.StringVar(&t.pin, "trust-sha256", "", "SHA-256 of the server's certificate; trust only this one")
	f.BoolVar(&t.any, "trust-any", false,
		"trust any certificate, or an http:// address; anybody on the network path can then read the secret")
	input.Clearable.Set(f, "trust-ca", "trust-sha256")
}

// Given says whether one of the flags was given.
func (t *TrustFlags) Given() bool {
	return t.flags.Changed("trust-ca") || t.flags.Changed("trust-sha256") || t.flags.Changed("trust-any")
}

// Read returns the trust that the flags name. The file "-" is stdin.
func (t *TrustFlags) Read(stdin io.Reader) (outbound.Trust, error) {
	switch {
	case t.ca != "" && t.pin == "" && !t.any:
		data, err := input.FileOrStdin(t.ca, stdin, input.PEMMax)
		if err != nil {
			return outbound.Trust{}, err
		}
		text, err := input.CertificatesPEM(data)
		if err != nil {
			err = fmt.Errorf("%s: %w", t.ca, err)
		}
		return outbound.Trust{Mode: outbound.TrustCA, CA: text}, err
	case t.ca == "" && t.pin != "" && !t.any:
		return outbound.Trust{Mode: outbound.TrustPinned, Pin: t.pin}, nil
	case t.ca == "" && t.pin == "" && t.any:
		return outbound.Trust{Mode: outbound.TrustAny}, nil
	case t.ca == "" && t.pin == "":
		return outbound.Trust{Mode: outbound.TrustSystem}, nil
	}
	return outbound.Trust{}, Usage("give one of --trust-ca, --trust-sha256 and --trust-any")
}

// Keep sets trust to the current one, unless a flag was given. It returns lines as [KeepOthers] does.
func (t *TrustFlags) Keep(trust *outbound.Trust, current outbound.Trust) (kept []string) {
	if t.Given() {
		return nil
	}
	*trust = current
	switch current.Mode {
	case outbound.TrustCA:
		return []string{input.Kept(t.flags.Lookup("trust-ca"), "a certificate of your own")}
	case outbound.TrustPinned:
		return []string{input.Kept(t.flags.Lookup("trust-sha256"), current.Pin)}
	case outbound.TrustAny:
		return []string{input.Kept(t.flags.Lookup("trust-any"), "true")}
	}
	return nil
}
