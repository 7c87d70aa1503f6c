package main

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"net/netip"
	"os"
	"os/signal"
	"path/filepath"
	"runtime/debug"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"muster/activation"
	"muster/activation/command"
	"muster/activation/signer"
	"muster/activation/store"
	"muster/internal/input"
	"muster/internal/logqueue"
	"muster/internal/memory"
	"muster/internal/owner"
	"muster/internal/remote"
	"muster/internal/systemd"
	"muster/license"
	"muster/license/issue"
)

// serving is the flags of serve.
type serving struct {
	activation.Config
	passphraseFile, importKey string
	proxies                   []string
	token                     signer.Token
}

func (p *program) serve() *cobra.Command {
	var s serving
	c := &cobra.Command{
		Use:   "serve --data DIR",
		Short: "Run the activation server: portals for your staff and your customers, and an API",
		Long: `serve runs your activation server. On a new directory it creates your signing key, and prints a code with which you create the first owner.

The key is sealed with a passphrase: it is asked for, or read from --passphrase-file, or from the systemd credential "passphrase". Without one the server starts, and signs nothing until an owner unlocks the key.

The staff's port belongs inside your network. The customers' port has their portal alone; put it behind a name that they can reach, and give that address with --url.`,
		Args: cobra.NoArgs,
	}
	f := c.Flags()
	c.RunE = p.operation(func([]string) error {
		if err := input.PlainFlags(f, "vendor", "pkcs11-token", "pkcs11-key"); err != nil {
			return usagef("%w", err)
		}
		s.Hosts = input.Hosts(s.Hosts)
		s.Data = cmp.Or(namedDir(c, s.Data), s.Data)
		if !f.Changed("data") && !hasDatabase(s.Data) && hasDatabase(command.DataDefault) {
			return usagef("%s names %s, which would get a new signing key, but %s has a server already: choose one with --data",
				dataVariable, s.Data, command.DataDefault)
		}
		return p.runServer(&s)
	})
	f.StringVar(&s.Data, "data", command.DataDefault, "directory for everything that the server keeps (MUSTER_VENDOR_DATA)")
	f.StringVar(&s.BackupDir, "backup-dir", "",
		"folder for the backups that the server writes itself (default: backups in the data directory)")
	f.StringVar(&s.Listen, "listen", "127.0.0.1:48090", "address of the staff's portal and API")
	f.StringVar(&s.Customers, "customers", "127.0.0.1:48091", "address of the customers' portal and API")
	f.StringVar(&s.URL, "url", "", "address by which customers reach their portal, such as https://activate.example.com; their links begin with it")
	f.BoolVar(&s.TLS, "tls", false, "serve both ports under TLS, with a certificate that the server makes")
	f.StringVar(&s.Cert, "tls-cert", "", "certificate for both ports, a file in PEM form")
	f.StringVar(&s.Key, "tls-key", "", "its private key")
	f.BoolVar(&s.PlainHTTP, "plain-http", false,
		"serve both ports to other machines without TLS; passwords, tokens and codes then cross the network in clear text")
	f.StringArrayVar(&s.Hosts, "host", nil, "name by which the server is reached, beside the one in --url (repeatable)")
	f.StringArrayVar(&s.proxies, "proxied-from", nil, "network of reverse proxies whose X-Forwarded-For is trusted (repeatable)")
	f.StringVar(&s.Vendor, "vendor", "", "name of your company, which creates a signing key on a new directory")
	f.StringVar(&s.importKey, "import-key", "", "take this private key of \"muster-vendor keygen\", from now on")
	f.StringVar(&s.passphraseFile, "passphrase-file", "", "file with the passphrase of the signing key, or the PIN of its token, in its first line")
	f.StringVar(&s.token.Module, "pkcs11", "", "library of a PKCS#11 token that has the signing key")
	f.StringVar(&s.token.Label, "pkcs11-token", "", "label of the token")
	f.StringVar(&s.token.Key, "pkcs11-key", "muster", "label of the key in the token")
	c.MarkFlagsRequiredTogether("tls-cert", "tls-key")
	return c
}

func hasDatabase(dir string) bool { return remote.Exists(filepath.Join(dir, store.File)) }

// complete reads what the flags name.
func (p *program) complete(s *serving) (err error) {
	for _, text := range s.proxies {
		network, err := netip.ParsePrefix(text)
		if err != nil {
			return usagef("--proxied-from %q: expected a network such as 10.0.0.5/32", text)
		}
		s.ProxiedFrom = append(s.ProxiedFrom, network)
	}
	if s.Passphrase, err = p.servingPassphrase(s); err != nil {
		return err
	}
	if s.token.Module != "" {
		s.token.Vendor, s.Token = s.Vendor, &s.token
	}
	if s.importKey == "" {
		return nil
	}
	text, err := p.read(s.importKey)
	if err != nil {
		return err
	}
	key, err := license.ParsePrivateKey(text, nil)
	if license.KindOf(err) == license.PassphraseNeeded {
		key, err = issue.OpenKey(text, s.Passphrase)
	}
	if err != nil {
		return fmt.Errorf("%s: %w", s.importKey, err)
	}
	s.SigningKey = key
	return nil
}

// credential is the name of the passphrase among systemd's credentials (LoadCredential=).
const credential = "passphrase"

// servingPassphrase is the passphrase from a file, from systemd, or as a person types it;
// nil leaves the key locked. One that is about to seal a new key is typed twice.
func (p *program) servingPassphrase(s *serving) ([]byte, error) {
	path := s.passphraseFile
	if dir := os.Getenv("CREDENTIALS_DIRECTORY"); path == "" && dir != "" {
		if _, err := os.Stat(filepath.Join(dir, credential)); !errors.Is(err, fs.ErrNotExist) {
			path = filepath.Join(dir, credential)
		}
	}
	_, err := os.Stat(filepath.Join(s.Data, store.File))
	isNew, inToken := errors.Is(err, fs.ErrNotExist), s.token.Module != ""
	if path != "" || !input.IsTerminal(p.stdin) {
		return p.readPassphrase(path, !inToken && (!isNew || s.importKey != ""))
	}
	ask := func(what string) ([]byte, error) {
		typed, err := input.AskSecret(p.stdin, p.stderr, what)
		return []byte(typed), err
	}
	typed, err := ask("passphrase of the signing key (empty: leave it locked): ")
	if err != nil || len(typed) == 0 {
		return nil, err
	}
	if isNew && !inToken {
		again, err := ask("the same again, since it seals a new key: ")
		if err != nil {
			return nil, err
		}
		if !bytes.Equal(typed, again) {
			return nil, errors.New("the two passphrases differ; nothing was made, so start again")
		}
	}
	return typed, nil
}

func (p *program) runServer(s *serving) error {
	out, log := logqueue.New(p.stdout), logqueue.New(p.stderr)
	defer out.Close()
	defer log.Close()
	s.Now, s.Log = time.Now, slog.New(slog.NewTextHandler(log, nil))
	log.ReportDrops(s.Log)
	if err := p.complete(s); err != nil {
		return err
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	ctx, stopHangups := systemd.HandleHangup(ctx, s.Log)
	defer stopHangups()
	memory.Respect(ctx, func() uint64 { return 0 })
	if os.Getenv("GOGC") == "" {
		debug.SetGCPercent(gcPercent)
	}
	server, err := activation.Start(s.Config)
	if err != nil {
		return owner.Explain(s.Data, err)
	}
	announce(out, server, s.Data)
	if err := systemd.Ready(); err != nil {
		s.Log.Warn("the service manager can't be told that the server is ready", "error", err)
	}
	<-ctx.Done()
	return server.Close()
}

// announce prints what the vendor needs first.
func announce(out io.Writer, s *activation.Server, data string) {
	line := func(name, value string) { fmt.Fprintf(out, "  %-18s%s\n", name, value) }
	fmt.Fprintln(out, "muster-vendor activation server")
	line("staff, API", s.StaffURL)
	line("customers", s.CustomerURL)
	line("data", data)
	if s.Fingerprint != "" {
		line("certificate", "SHA-256 "+s.Fingerprint)
	}
	if s.SetupCode != "" {
		line("setup code", s.SetupCode)
		fmt.Fprintf(out, "First start: open %s/setup and create the first owner with this code.\n", s.StaffURL)
	}
	if s.Locked {
		fmt.Fprintln(out, "The signing key is locked: no license can be signed until an owner unlocks it, in the portal or with \"muster-vendor signer unlock\".")
	}
	fmt.Fprintln(out, "ready")
}

// gcPercent keeps the server below 700 MB: the largest usage statement needs about 250 MB of heap, which the garbage
// collector would double by default, and SQLite has its caches beside that.
const gcPercent = 40
