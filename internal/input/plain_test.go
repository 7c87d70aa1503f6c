package input_test

import (
	"os"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/spf13/pflag"

	"muster/internal/input"
)

func TestPlainValues(t *testing.T) {
	t.Chdir(t.TempDir())
	for text, want := range map[string]string{
		"/var/lib/muster": "/var/lib/muster", " \u00a0/var/lib/muster \t\r": "/var/lib/muster",
		`/var/lib/John "Jack"`: `/var/lib/John "Jack"`, `"`: `"`, "": "", "\ufeffa\u200cb\u200b": "a\u200cb",
	} {
		if got, err := input.Path(text), input.CheckPlain(text); got != want || err != nil {
			t.Errorf("%q: got %q, %v; want %q", text, got, err, want)
		}
	}
	for text, want := range map[string]string{
		`"data"`: "quotes", "'data'": "quotes", "“data”": "quotes", "\"data\"\r": "quotes", `""`: "quotes",
		"da\rta":                          `'\r'`,
		"-----BEGIN PRIVATE KEY-----\nAA": "save it in a file",
	} {
		if err := input.CheckPlain(text); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got %v, want an error with %s", text, err, want)
		}
	}
	for _, name := range []string{`"data"`, "data\r"} {
		if err := os.Mkdir(name, 0o700); err != nil {
			t.Fatal(err)
		}
		if got, err := input.Path(name), input.CheckPlain(name); got != name || err != nil {
			t.Errorf("the existing directory %q: got %q, %v", name, got, err)
		}
	}
}

// Each kind of flag takes a value from the environment with white space around it.
func TestVariables(t *testing.T) {
	for name, form := range map[string]func(string) string{
		"as it is":           func(s string) string { return s },
		"Windows' line ends": func(s string) string { return s + "\r" },
		"blanks":             func(s string) string { return "  " + s + "\t" },
	} {
		f := pflag.NewFlagSet("", pflag.ContinueOnError)
		data, on, size, idle := f.String("data", "", ""), f.Bool("on", false, ""), f.Uint64("size", 0, ""), f.Duration("idle", 0, "")
		hosts, keys := f.StringSlice("hosts", nil, ""), f.StringSlice("keys", nil, "")
		input.Names(f, "keys")
		input.Flags(f)
		for flag, value := range map[string]string{"data": "/a b", "on": "yes", "size": "2000", "idle": "10m", "hosts": "a.example,b.example", "keys": "acme.pub"} {
			if err := input.SetVariable(f, f.Lookup(flag), form(value)); err != nil {
				t.Errorf("%s: %s: %v", name, flag, err)
			}
		}
		if err := input.PlainFlags(f); err != nil {
			t.Errorf("%s: %v", name, err)
		}
		if *data != "/a b" || !*on || *size != 2000 || *idle != 10*time.Minute || !reflect.DeepEqual(*hosts, []string{"a.example", "b.example"}) || !reflect.DeepEqual(*keys, []string{"acme.pub"}) {
			t.Errorf("%s: %q, %v, %d, %s, %q, %q", name, *data, *on, *size, *idle, *hosts, *keys)
		}
	}
}

// A value that can't be read is refused with the form that it should have, and changes nothing.
func TestRefusedValues(t *testing.T) {
	f := pflag.NewFlagSet("", pflag.ContinueOnError)
	f.String("data", "", "")
	on, size, idle := f.Bool("on", true, ""), f.Uint64("size", 5, ""), f.Duration("idle", time.Minute, "")
	input.Flags(f)
	for _, c := range [][3]string{{"on", "perhaps", "neither true nor false"}, {"size", "2GB", "digits alone, such as"}, {"idle", "600", "such as 90s, 10m"}} {
		if err := f.Set(c[0], c[1]); err == nil || !strings.Contains(err.Error(), c[2]) {
			t.Errorf("%s: %v, want %q", c[1], err, c[2])
		}
	}
	if !*on || *size != 5 || *idle != time.Minute {
		t.Errorf("%v, %d, %s", *on, *size, *idle)
	}
	if err := f.Set("data", "/var\r/lib"); err != nil {
		t.Fatal(err)
	}
	if err := input.PlainFlags(f); err == nil || !strings.Contains(err.Error(), `--data: the value has a '\r'`) {
		t.Errorf("a line end within a value: %v", err)
	}
}

func TestHosts(t *testing.T) {
	for text, want := range map[string][]string{
		"licenses.example.com":                     {"licenses.example.com"},
		"https://licenses.example.com/":            {"licenses.example.com"},
		"https://licenses.example.com:8443/muster": {"licenses.example.com"},
		"licenses.example.com:443":                 {"licenses.example.com"},
		"licenses.example.com/":                    {"licenses.example.com"},
		"one.example two.example":                  {"one.example", "two.example"},
		"Büro.example":                             {"xn--bro-hoa.example"},
		"":                                         nil,
	} {
		if got := input.Hosts([]string{text}); !reflect.DeepEqual(got, want) {
			t.Errorf("%q: %q, want %q", text, got, want)
		}
	}
}

// Blanks that were copied from a web page are as good as others.
func TestSettingsFromWebPage(t *testing.T) {
	got, err := input.Settings([]byte("\u00a0data:\u00a0/var/lib/muster\n\u00a0hosts:\n\u00a0\u00a0-\u00a0a\u00a0b\n"))
	if err != nil || len(got) != 2 || got[0].Values[0] != "/var/lib/muster" || got[1].Values[0] != "a\u00a0b" {
		t.Errorf("%+v, %v", got, err)
	}
}
