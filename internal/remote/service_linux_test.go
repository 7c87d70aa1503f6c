package remote

import (
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"muster/internal/files"
)

// The lines have the form that "systemctl show" prints.
func TestServiceData(t *testing.T) {
	dir := t.TempDir()
	p := Program{Name: "muster", Env: "MUSTER"}
	p.ServiceData, p.ServiceSettings, systemd = "/var/lib/muster", filepath.Join(dir, "usual.yaml"), dir
	defer func() { systemd = "/run/systemd/system" }()
	write(t, dir, "usual.yaml", "# settings\r\ndata: '/srv/usual' # moved\r\n")
	write(t, dir, "other.yaml", "data: /srv/other")
	write(t, dir, "faulty.yaml", "data: [")
	t.Setenv("PATH", dir)
	if err := os.WriteFile(filepath.Join(dir, "systemctl"), []byte("#!/bin/sh\necho \"$UNIT\"\n"), 0o700); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct{ flags, variables, want string }{
		{"", "", "/srv/usual"},
		{"--config DIR/other.yaml", "", "/srv/other"},
		{"--config DIR/faulty.yaml", "", "/var/lib/muster"},
		{"--config DIR/other.yaml", "MUSTER_DATA=/srv/variable MUSTER_BINDING=key", "/srv/variable"},
		{"", `A=1 "MUSTER_DATA=/srv/two words" B=2`, "/srv/two words"},
		{"--data=/srv/flag", "MUSTER_DATA=/srv/variable", "/srv/flag"},
		{"--data /srv/two words --loops 2", "", "/srv/two words"},
	} {
		t.Setenv("UNIT", "ExecStart={ path=/usr/bin/muster ; argv[]=/usr/bin/muster serve "+
			strings.ReplaceAll(c.flags, "DIR", dir)+" ; ignore_errors=no ; pid=0 }\nEnvironment="+c.variables)
		if got := p.Service().Data; got != c.want {
			t.Errorf("flags %q, variables %q: got %q, want %q", c.flags, c.variables, got, c.want)
		}
	}
}

func TestDirPrefersARunningServer(t *testing.T) {
	folder, service := t.TempDir(), t.TempDir()
	p := &Program{Name: "muster-test", Env: "MUSTER_TEST", URLFile: "url", ServiceData: service}
	start := func(dir string) io.Closer {
		lock, err := files.LockDir(dir, false)
		if err := errors.Join(err, os.WriteFile(filepath.Join(dir, p.URLFile), nil, 0o600)); err != nil {
			t.Fatal(err)
		}
		return lock
	}
	check := func(when, want string) {
		t.Helper()
		if got := p.Dir(Flags{Data: folder}); got != want {
			t.Errorf("%s: got %s, want %s", when, got, want)
		}
	}
	check("none runs", service)
	defer start(service).Close()
	trial := start(folder)
	check("both run", folder)
	_ = trial.Close()
	check("the default directory's server was killed", service)
	t.Setenv("MUSTER_TEST_DATA", "named")
	check("with the variable", "named")
}
