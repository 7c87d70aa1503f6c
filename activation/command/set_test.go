package command

import (
	"context"
	"encoding/pem"
	"log/slog"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/spf13/cobra"

	"muster/activation"
	"muster/internal/cli"
	"muster/internal/hashcost"
	"muster/internal/testing/bundle"
)

func init() { hashcost.Lower() }

// desk is a running server, and the command line beside it.
type desk struct {
	t    *testing.T
	data string
}

func newDesk(t *testing.T) *desk {
	t.Helper()
	d := &desk{t, t.TempDir()}
	s, err := activation.Start(activation.Config{
		Data: d.data, Listen: "127.0.0.1:0", Customers: "127.0.0.1:0", Vendor: "Acme Inc", Passphrase: []byte("grün"),
		Now: time.Now, Log: slog.New(slog.DiscardHandler),
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = s.Close() })
	return d
}

// run runs a command with a text as its standard input.
func (d *desk) run(in string, args ...string) (string, error) {
	var out strings.Builder
	root := &cobra.Command{Use: "muster-vendor", SilenceUsage: true, SilenceErrors: true}
	Add(root, func() {})
	cli.Finish(root, nil)
	root.SetIn(strings.NewReader(in))
	root.SetOut(&out)
	root.SetErr(&out)
	_, err := cli.Execute(context.Background(), root, append(args, "--data", d.data, "--yes"))
	return out.String(), err
}

func (d *desk) runs(in string, args ...string) string {
	d.t.Helper()
	said, err := d.run(in, args...)
	if err != nil {
		d.t.Fatalf("%q: %v", args, err)
	}
	return said
}

// A passphrase from the standard input is the same as from a file, whatever editor wrote it.
func TestSecretFromStandardInput(t *testing.T) {
	d := newDesk(t)
	for _, in := range []string{"grün", "\ufeffgrün\r\n", "\xff\xfeg\x00r\x00\xfc\x00n\x00\r\x00\n\x00"} {
		if _, err := d.run(in, "signer", "unlock"); err != nil {
			t.Errorf("%q: %v", in, err)
		}
	}
	if _, err := d.run("gr\xfcn\n", "signer", "unlock"); err == nil || !strings.Contains(err.Error(), "as UTF-8") {
		t.Errorf("Windows-1252: got %v, want how to save the file", err)
	}
	if _, err := d.run("blau", "signer", "unlock"); err == nil {
		t.Error("another passphrase unlocks the key too")
	}
}

// Who changes one thing of a webhook or the mail server loses no other, and --clear removes one.
func TestSetKeepsWhatIsNotNamed(t *testing.T) {
	d := newDesk(t)
	d.runs("a secret of sixteen\n", "webhook", "set", "shop", "--to", "http://127.0.0.1:9/token", "--event", "license.activated", "--event", "license.moved")
	d.runs("", "webhook", "set", "shop", "--event", "license.moved")
	const kept = "event: license.moved, as before; --clear event removes it\n"
	if said := d.runs("", "webhook", "set", "shop", "--to", "http://127.0.0.1:10/token"); !strings.HasPrefix(said, kept) {
		t.Errorf("it says %s, want first %s", said, kept)
	}
	if said := d.runs("", "webhook", "list"); !strings.Contains(said, "127.0.0.1:10/") || !strings.Contains(said, "license.moved") || strings.Contains(said, "license.activated") {
		t.Errorf("the webhook is %s", said)
	}
	d.runs("", "webhook", "set", "shop", "--clear", "event")
	if said := d.runs("", "webhook", "list"); strings.Contains(said, "license.") {
		t.Errorf("without its events the webhook is %s", said)
	}

	certified := httptest.NewTLSServer(nil)
	defer certified.Close()
	ca := filepath.Join(t.TempDir(), "ca.pem")
	text := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: certified.Certificate().Raw})
	text = append(text, bundle.Of(t, 1000<<10)...)
	if err := os.WriteFile(ca, append([]byte("\ufeff"), text...), 0o600); err != nil {
		t.Fatal(err)
	}
	mail := func(want string, args ...string) {
		t.Helper()
		d.runs("", append([]string{"mail", "set"}, args...)...)
		if got := strings.Join(strings.Fields(d.runs("", "mail", "show")), " "); got != want {
			t.Errorf("%q: the mail server is\n%s, want\n%s", args, got, want)
		}
	}
	mail("mail host 127.0.0.1 port 2525 tls tls trust mode pinned sha256 "+strings.Repeat("ab", 32)+" from a@example.com to b@example.com cc c@example.com",
		"--host", "127.0.0.1", "--port", "2525", "--tls", "tls", "--trust-sha256", strings.Repeat("ab", 32), "--from", "a@example.com", "--to", "b@example.com", "--cc", "c@example.com")
	mail("mail host 127.0.0.1 port 2525 tls tls trust mode pinned sha256 "+strings.Repeat("ab", 32)+" from new@example.com to b@example.com cc c@example.com", "--from", "new@example.com")
	mail("mail host 127.0.0.1 port 465 tls tls trust mode system from new@example.com to b@example.com", "--clear", "cc", "--port", "0", "--clear", "trust-sha256")
	mail("mail host 127.0.0.1 port 587 tls starttls trust mode any from new@example.com to b@example.com", "--tls", "starttls", "--trust-any")
	mail("mail host localhost port 587 tls starttls trust mode system from new@example.com to b@example.com", "--host", "localhost")
	if d.runs("", "mail", "set", "--trust-ca", ca); !strings.Contains(d.runs("", "mail", "show"), "BEGIN CERTIFICATE") {
		t.Error("a certificate with a byte order mark is not trusted")
	}
}

// A command that sets something says what stays, but for what is usual or can't be removed.
func TestSetSaysWhatStays(t *testing.T) {
	d := newDesk(t)
	says := func(want string, args ...string) {
		t.Helper()
		if said := d.runs("", args...); !strings.HasPrefix(said, want) {
			t.Errorf("%q says\n%swant first\n%s", args, said, want)
		}
	}
	says("warning: \"1D, QR\" is one name; for several, give --module several times\n", "product", "set", "reader", "--name", "Reader", "--module", "1D, QR")
	says("name: Reader, as before; --clear name removes it\ncode", "product", "set", "reader", "--clear", "module")
	says("mail", "mail", "set", "--host", "127.0.0.1", "--from", "a@example.com", "--to", "b@example.com")
	says("mail", "mail", "set", "--cc", "c@example.com", "--port", "2525", "--tls", "tls", "--trust-any")
	says("cc: c@example.com, as before; --clear cc removes it\nport: 2525, as before; --port 0 removes it\ntls: tls, as before; --clear tls removes it\n"+
		"trust-any: true, as before; --trust-any=false turns it off\nmail", "mail", "set", "--to", "d@example.com")
}

// A password is kept for its server, and is not lost without a word.
func TestMailPasswordStays(t *testing.T) {
	d := newDesk(t)
	d.runs("a password", "mail", "set", "--host", "127.0.0.1", "--from", "a@example.com", "--to", "b@example.com", "--user", "a")
	d.runs("", "mail", "set", "--cc", "c@example.com")
	if _, err := d.run("", "mail", "set", "--host", "localhost"); err == nil || !strings.Contains(err.Error(), "same server") {
		t.Errorf("another server: %v", err)
	}
	d.runs("", "mail", "set", "--host", "localhost", "--clear", "user")
}

// A template that changes its model keeps nothing of the former one.
func TestTemplateChangesItsModel(t *testing.T) {
	d := newDesk(t)
	items := filepath.Join(t.TempDir(), "items.yaml")
	if err := os.WriteFile(items, []byte("Items: [{ItemId: seats, Product: DBR}]"), 0o600); err != nil {
		t.Fatal(err)
	}
	d.runs("", "product", "set", "DBR")
	set := func(args ...string) string {
		said := d.runs("", append([]string{"template", "set", "Reader Pro", "--json"}, args...)...)
		return strings.Join(strings.Fields(said), "")
	}
	if said := set("--model", "floating", "--items", items, "--months", "12"); !strings.Contains(said, "OveruseBudget") {
		t.Errorf("floating: %s", said)
	}
	said := set("--model", "perpetual")
	if !strings.Contains(said, "device-yearly") || strings.Contains(said, "Overuse") || strings.Contains(said, "months") {
		t.Errorf("perpetual: %s", said)
	}
	if said := set("--model", "trial"); !strings.Contains(said, `"days":30`) || !strings.Contains(said, `"trial":true`) {
		t.Errorf("trial: %s", said)
	}
}

func TestRefusalNamesTheFlag(t *testing.T) {
	_, err := newDesk(t).run("", "template", "set", "reader")
	if err == nil || !strings.HasSuffix(err.Error(), "--items") {
		t.Errorf("a template without items: %v", err)
	}
}
