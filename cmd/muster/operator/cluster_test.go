package operator

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"muster/admin"
)

// A node that joins before each start finds its invitation, or has nothing to do.
func TestJoinUnattended(t *testing.T) {
	dir := t.TempDir()
	invitations, data := filepath.Join(dir, "invitations"), filepath.Join(dir, "data")
	for _, d := range []string{invitations, data} {
		if err := os.Mkdir(d, 0o700); err != nil {
			t.Fatal(err)
		}
	}
	write := func(path, text string) {
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	join := func(name string) []string {
		return []string{"cluster", "join", "--data", data, "--name", name, "--address", name + ":4809", "--first", "a", "--invitation-file", filepath.Join(invitations, name)}
	}
	if out, err := run(t, join("a")...); err != nil || !strings.Contains(out, "begins the cluster") {
		t.Errorf("the first node: %q, %v", out, err)
	}
	fails(t, false, "there is no invitation for node b", join("b")...)
	write(filepath.Join(invitations, "b"), "\n")
	fails(t, false, "has no invitation", join("b")...)
	write(filepath.Join(invitations, "b"), "muster cluster join mustercluster1\n")
	fails(t, false, "this is no invitation", join("b")...)
	write(filepath.Join(invitations, "b"), "\xff\xfem\x00u\x00s\x00t\x00e\x00r\x00c\x00l\x00u\x00s\x00t\x00e\x00r\x001\x00\r\x00\n\x00") // as PowerShell saves it
	if word, _, err := (unattended{file: filepath.Join(invitations, "b")}).invitation(nil, data, "b"); word != "mustercluster1" || err != nil {
		t.Errorf("an invitation in UTF-16: %q, %v", word, err)
	}
	write(filepath.Join(invitations, "b"), strings.Repeat("\n", 1<<20))
	fails(t, false, "more than 16 KiB", join("b")...)
	write(filepath.Join(invitations, "b"), "first\n")
	if out, err := run(t, join("b")...); err != nil || !strings.Contains(out, "begins the cluster") {
		t.Errorf("a node that is asked to begin: %q, %v", out, err)
	}
	if err := os.Mkdir(filepath.Join(data, "journal"), 0o700); err != nil {
		t.Fatal(err)
	}
	write(filepath.Join(data, "journal", "0000000000000001.log"), "")
	if out, err := run(t, join("c")...); err != nil || !strings.Contains(out, "has a server's data already") {
		t.Errorf("a server that has run, without an invitation: %q, %v", out, err)
	}
	write(filepath.Join(data, "FORMAT"), "muster data directory, format 2\n")
	if out, err := run(t, join("b")...); err != nil || !strings.Contains(out, "belongs to a node already") {
		t.Errorf("a node that has joined: %q, %v", out, err)
	}
	fails(t, true, "expected an invitation", "cluster", "join", "--data", data)
	fails(t, true, "expected an invitation", append(join("b"), "mustercluster1")...)
}

// A node is named after its host, and reached under a form of that name which other nodes can look up.
func TestNodeOfHost(t *testing.T) {
	for _, c := range []struct {
		given admin.NewNode
		host  string
		want  admin.NewNode // without an address: it is refused
	}{
		{admin.NewNode{}, "license-a", admin.NewNode{Name: "license-a", Address: "license-a:4809"}},
		{admin.NewNode{}, "BÜRO-PC", admin.NewNode{Name: "BÜRO-PC", Address: "xn--bro-pc-3ya:4809"}},
		{admin.NewNode{}, "lic_server", admin.NewNode{Name: "lic_server", Address: "lic_server:4809"}},
		{admin.NewNode{}, "my pc", admin.NewNode{}},
		{admin.NewNode{Address: "10.0.0.5:4809"}, "my pc", admin.NewNode{Name: "my pc", Address: "10.0.0.5:4809"}},
		{admin.NewNode{Name: "a", Address: "b:1"}, "", admin.NewNode{Name: "a", Address: "b:1"}},
	} {
		got := c.given
		if err := nameNode(&got, c.host); (err != nil) != (c.want.Address == "") || got != c.want {
			t.Errorf("%+v on %q: %+v, %v, want %+v", c.given, c.host, got, err, c.want)
		}
	}
}
