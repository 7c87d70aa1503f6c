package main

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// draftCommand is a command line for a draft that lacks only its items.
func draftCommand(t *testing.T) []string {
	key := filepath.Join(t.TempDir(), "acme.key")
	muster(t, exitOK, "keygen", "--vendor", "Acme Inc", "--out", key)
	return []string{"draft", "--key", key, "--organization", "1", "--model", "perpetual"}
}

// says runs a command, and looks for a text in all that it prints.
func says(t *testing.T, args []string, code int, want string) {
	t.Helper()
	var out strings.Builder
	got := Run(args, strings.NewReader(""), &out, &out)
	if got != code || !strings.Contains(out.String(), want) {
		t.Errorf("%q: exit code %d, want %d and %q in:\n%s", args, got, code, want, &out)
	}
}

const twoValues = "Values: MaxCores=16, Region=EU\n"

func TestFlagsAsWritten(t *testing.T) {
	draft := append(draftCommand(t), "--product", "DBR", "--quota", "5")
	for _, c := range []struct {
		flags string // with | between them
		code  int
		want  string
	}{
		{"--values|MaxCores=16|--values|Region=EU", exitOK, twoValues},
		{"--values|MaxCores=16|--values|MaxCores=16,Region=EU", exitOK, twoValues},
		{"--values|MaxCores=16 Region=EU", exitOK, twoValues},
		{"--values|MaxCores=16;Region=EU;", exitOK, twoValues},
		{"--values|MaxCores=16\r\nRegion=EU\r\n", exitOK, twoValues},
		{"--values|\ufeffMaxCores=16\u200b\u00a0Region=EU", exitOK, twoValues},
		{"--values|Owner=Acme Inc; Region=EU", exitOK, "Values: Owner=Acme Inc, Region=EU\n"},
		{"--values|Db=Host=a;Port=1", exitOK, "Values: Db=Host=a;Port=1\n"},
		{"--values|Owner=Acme Inc Region=EU", exitOK, `one value Owner with the text "Acme Inc Region=EU"`},
		{"--values|A=1|--values|A=2", exitFailed, "names A twice"},
		{"--modules|1D|--modules|QR", exitOK, "Modules: 1D, QR\n"},
		{"--modules|1D; QR\tPDF417,", exitOK, "Modules: 1D, QR, PDF417\n"},
		{"--modules|,", exitFailed, "Modules"},
		{"--versions|10 11|--versions|12", exitOK, "Versions: 10, 11, 12\n"},
		{"--networks|10.0.0.0/8|--networks|192.168.0.0/16", exitOK, "Networks: 10.0.0.0/8, 192.168.0.0/16\n"},
		{"--bindings|key|--bindings|hardware", exitOK, "Bindings: key, hardware\n"},
		{"--quota|5", exitOK, "Quota: 5\n"},
		{"--quota|50", exitUsage, `given twice, as "5" and as "50"`},
		{"--product|DLR", exitUsage, "given twice"},
		{"--model|floating|--expiry|never", exitUsage, "given twice"},
		{"--description|Hand\u00adheld\u202freaders\u200e ", exitOK, "Description: Handheld readers\n"},
		{"--alias|Acme\u00a0Lab", exitOK, "Alias: Acme Lab\n"},
		{"--description|One\ntwo", exitFailed, "character 4 is U+000A"},
		{"--values|A=é\u200db", exitFailed, "character 2 is U+200D"},
	} {
		says(t, slices.Concat(draft, strings.Split(c.flags, "|")), c.code, c.want)
	}
}

func TestRevisionAsWritten(t *testing.T) {
	draft, file := draftCommand(t), filepath.Join(t.TempDir(), "draft.lic")
	muster(t, exitOK, append(draft, "--product", "DBR", "--quota", "5", "-o", file)...)
	revise := []string{"revise", "--key", draft[2], file}
	says(t, append(revise, "--values", "MaxCores=16", "--values", "Region=EU"), exitOK, twoValues)
	says(t, append(revise, "--alias", "Acme\u00a0Lab"), exitOK, "Alias: Acme Lab\n")
	says(t, append(revise, "--revoke", "--revoke=false", "--quota", "9"), exitUsage, "given twice")
	says(t, append(revise, "--add-from", "a.yaml", "--add-from", "b.yaml"), exitUsage, "given twice")
	says(t, []string{"template", "set", "a", "--items", "a.yaml", "--items", "b.yaml"}, exitUsage, "given twice")
	says(t, []string{"template", "set", "a", "--days", "30", "--days", "365"}, exitUsage, "given twice")
	says(t, []string{"entitlement", "create", "--term", "Quota=1", "--term", "Quota=2"}, exitUsage, "given twice")
}

func TestDescriptionsAsWritten(t *testing.T) {
	draft, from := draftCommand(t), filepath.Join(t.TempDir(), "from.yaml")
	for _, c := range []struct {
		term string
		code int
		want string
	}{
		{"Values:\n    MaxCores: 16\n    Region: EU", exitOK, twoValues},
		{"Values:\n    - MaxCores: 16\n    - Region=EU", exitOK, twoValues},
		{"Values: |\n    MaxCores=16\n    Region=EU", exitOK, twoValues},
		{"Values: >\n    MaxCores=16\n    Region=EU", exitOK, twoValues},
		{"Values: {Version: 1.10, Code: 007, Beta: no}", exitOK, "Values: Version=1.10, Code=007, Beta=no\n"},
		{"Values: {Regions: [EU, US]}", exitFailed, "MaxCores: 16"},
		{"Values: {Note: 'a, B=c'}", exitFailed, "several values"},
		{"Values: {MaxCores: ~}", exitFailed, "MaxCores needs"},
		{"Modules: {QR: true}", exitFailed, "Modules is a value or a list"},
		{"Modules: |\n    1D\n    QR", exitOK, "Modules: 1D, QR\n"},
		{"Description: >\n    Readers for\n    the\u00a0warehouse", exitOK, "Description: Readers for the warehouse\n"},
	} {
		text := "Items:\n- ItemId: a\n  Product: DBR\n  Quota: 5\n  " + c.term + "\n"
		if err := os.WriteFile(from, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		says(t, append(draft, "--from", from), c.code, c.want)
	}
}
