package program

import (
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/spf13/pflag"

	"muster/internal/input"
)

// configured is the settings that a server gets from its command line, the environment and the file of settings.
func configured(t *testing.T, args ...string) (c serveConfig, err error) {
	t.Helper()
	flags := pflag.NewFlagSet("serve", pflag.ContinueOnError)
	c.flags(flags)
	input.Flags(flags)
	if err := flags.Parse(args); err != nil {
		t.Fatal(err)
	}
	return c, c.complete(flags)
}

// A retired setting is accepted where it is stored. As a flag, it fails with what applies now.
func TestRetiredSettings(t *testing.T) {
	for name, now := range retiredSettings {
		path := filepath.Join(t.TempDir(), "muster.yaml")
		if err := os.WriteFile(path, []byte(name+": true\n"), 0o600); err != nil {
			t.Fatal(err)
		}
		t.Setenv(envName(name), "true")
		if _, err := configured(t, "--config", path); err != nil {
			t.Errorf("%s: %v", name, err)
		}
		var out strings.Builder
		code := Run(t.Context(), []string{"serve", "--" + name + "=true"}, &out, &out)
		if code == ExitOK || !strings.Contains(out.String(), now) {
			t.Errorf("--%s: exit code %d and %q, want a failure with %q", name, code, out.String(), now)
		}
	}
}

// A setting means the same wherever it comes from, with what Windows and web pages put around it.
func TestForms(t *testing.T) {
	t.Chdir(t.TempDir())
	data := filepath.Join(t.TempDir(), "data")
	forms := map[string]func(string) string{
		"as it is":            func(s string) string { return s },
		"a file from Windows": func(s string) string { return s + "\r" },
	}
	check := func(t *testing.T, c serveConfig, err error) {
		t.Helper()
		if err != nil || c.Data != data || c.Binding != "key" || !c.AdminTLS || c.Guards.IdleTime != 10*time.Minute || !reflect.DeepEqual(c.AdminHosts, []string{"licenses.example.com"}) {
			t.Errorf("%v: %q, %q, %v, %s, %q", err, c.Data, c.Binding, c.AdminTLS, c.Guards.IdleTime, c.AdminHosts)
		}
	}
	settings := [][2]string{{"data", data}, {"binding", "key"}, {"admin-tls", "yes"}, {"idle-time", "10m"}, {"admin-host", "https://licenses.example.com/"}}
	for name, form := range forms {
		t.Run(name, func(t *testing.T) {
			var args []string
			file := ""
			for _, s := range settings {
				args = append(args, "--"+s[0]+"="+form(s[1]))
				file += s[0] + ":\u00a0" + form(s[1]) + "\n"
			}
			c, err := configured(t, args...)
			check(t, c, err)
			path := filepath.Join(t.TempDir(), "muster.yaml")
			if err := os.WriteFile(path, []byte(file), 0o600); err != nil {
				t.Fatal(err)
			}
			c, err = configured(t, "--config", path)
			check(t, c, err)
			for _, s := range settings {
				t.Setenv(envName(s[0]), form(s[1]))
			}
			c, err = configured(t)
			check(t, c, err)
		})
	}
}

// Docker keeps the quotes in a file of variables. They must not become part of a name.
func TestQuotedVariablesAreRefused(t *testing.T) {
	for name, value := range map[string]string{
		"MUSTER_BACKUP_DIR": `"/backups"`, "MUSTER_IDLE_TIME": `'10m'`, "MUSTER_ADMIN_HOST": `"a.example,b.example"`,
		"MUSTER_LICENSE_FILE": `'/licenses'`,
	} {
		t.Run(name, func(t *testing.T) {
			t.Setenv(name, value)
			if _, err := configured(t); err == nil || !strings.Contains(err.Error(), "write it without them") {
				t.Errorf("got %v, want the advice to remove the quotes", err)
			}
		})
	}
}

// A value that can't be read is one fault, which names the setting and the form that it should have.
func TestFaultsOfSettings(t *testing.T) {
	path := filepath.Join(t.TempDir(), "muster.yaml")
	if err := os.WriteFile(path, []byte("disk-floor: 2GB\nidle-time: 600\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	_, err := configured(t, "--config", path)
	if err == nil || strings.Count(err.Error(), "\n") != 1 || !strings.Contains(err.Error(), "digits alone") || !strings.Contains(err.Error(), "10m") {
		t.Errorf("%v, want two faults", err)
	}
}

func TestOptionalVendorKey(t *testing.T) {
	t.Setenv("MUSTER_VENDOR_KEY", "-/no/such/vendor.pub")
	if _, err := configured(t); err != nil {
		t.Error(err)
	}
	t.Setenv("MUSTER_VENDOR_KEY", "/no/such/vendor.pub")
	if _, err := configured(t); err == nil {
		t.Error("a missing key file is accepted without the dash")
	}
}

func TestSettingsForManyCustomers(t *testing.T) {
	if c, err := configured(t); err != nil || c.Config.MetricsItems != nil {
		t.Errorf("by default, metrics are limited: %v", err)
	}
	t.Setenv("MUSTER_RECORDS_MAX", "7")
	c, err := configured(t, "--counters-max=5", "--metrics-items=0")
	if err != nil || c.CountersMax != 5 || c.RecordsMax != 7 || !reflect.DeepEqual(c.Config.MetricsItems, new(0)) {
		t.Errorf("%d rows, %d pages, items %v: %v", c.CountersMax, c.RecordsMax, c.Config.MetricsItems, err)
	}
	for _, wrong := range []string{"--counters-max=0", "--records-max=99999999", "--metrics-items=-1"} {
		if _, err := configured(t, wrong); err == nil {
			t.Errorf("%s is accepted", wrong)
		}
	}
}

func TestKeyInASettingIsNotPrinted(t *testing.T) {
	const key = "-----BEGIN PRIVATE KEY-----\nc2VjcmV0\n-----END PRIVATE KEY-----"
	for _, arg := range []string{"--admin-key=" + key, "--loops=" + key, key} {
		var out strings.Builder
		Run(t.Context(), []string{"serve", "--data", t.TempDir(), arg}, &out, &out)
		if strings.Contains(out.String(), "c2VjcmV0") || !strings.Contains(out.String(), "save it in a file") {
			t.Errorf("it prints %s", &out)
		}
	}
}

// serve --check finds what a start would, and leaves the data directory alone.
func TestServeCheck(t *testing.T) {
	t.Chdir(t.TempDir())
	for settings, want := range map[string]string{
		"data: here\ndevice-address: [example.com]\n": "the settings are valid",
		"colors:\n  - name: red\n":                    `line 1: unknown setting "colors"`,
		"projects:\n  - name: Prod\n":                 `unknown setting "projects"; put it into a file of its own, for "muster apply"`,
		"check: true\n":                               `unknown setting "check"`,
		"data:\n":                                     "line 1: data has no value",
		"data: {a: b}\n":                              "line 1: data takes a value",
		"data: muster.yaml\n":                         "this is a file",
		"listen: :4808\nhttp: :4808\n":                ":4808 is given twice",
		"loops: 0\n":                                  "--loops 0",
		"admin-cert: a.pem\nadmin-key: b.pem\n":       "--admin-cert: a.pem: there is no such file",
		"license-file: muster.yaml\n":                 "muster.yaml: the text has no signature block",
		"device-address: [\"udp://example.com\"]\n":   "device-address: there are only udp://",
	} {
		if err := os.WriteFile("muster.yaml", []byte(settings), 0o600); err != nil {
			t.Fatal(err)
		}
		var out strings.Builder
		code, wantCode := Run(t.Context(), []string{"serve", "--check", "--config", "muster.yaml"}, &out, &out), ExitSettings
		if want == "the settings are valid" {
			wantCode = ExitOK
		}
		if files, _ := os.ReadDir("."); code != wantCode || !strings.Contains(out.String(), want) || len(files) != 1 {
			t.Errorf("%q: exit code %d, %q and %d files; want %d, %q and one file", settings, code, out.String(), len(files), wantCode, want)
		}
	}
}
