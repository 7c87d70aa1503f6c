package operator

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"

	"filippo.io/age"
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"muster/internal/cli"
	"muster/internal/files"
	"muster/internal/fips"
	"muster/internal/input"
	"muster/internal/memory"
	"muster/internal/remote"
	"muster/internal/terminal"
	"muster/internal/textfile"
)

func (a *connection) backupCommand() *cobra.Command {
	var e encryption
	cmd := a.command("backup FILE", "Back up a running server, with its keys; \"-\" is the standard output", cobra.ExactArgs(1), func(s *session, args []string) error {
		path := args[0]
		if path == "-" {
			return s.backupToPipe(&e)
		}
		return s.backupToFile(path, &e)
	})
	cmd.Long = cmd.Short + `.
For backups on a schedule, see "muster backups". To bring one back, see "muster restore".`
	e.flags(cmd.Flags())
	return cli.NamesBackup(cmd)
}

func (s *session) backupToFile(path string, e *encryption) error {
	if remote.Exists(path) {
		return remote.Usage("%s is there already: name a new file", path)
	}
	recipients, err := e.read(s)
	if err != nil {
		return err
	}
	var n int64
	err = files.WriteWhole(path, func(partial string) error {
		f, err := os.OpenFile(partial, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
		if err != nil {
			return err
		}
		n, err = s.backupTo(f, recipients)
		return errors.Join(err, f.Sync(), f.Close())
	})
	if err != nil {
		return err
	}
	keep := "It holds the server's private keys: keep it as you keep a password, or encrypt it with --passphrase or --recipient."
	if recipients != nil {
		keep = "It is encrypted."
	}
	return cli.Print(s.cmd, cli.Fields{"file": path, "bytes": n, "encrypted": recipients != nil},
		"%s: %s. %s", path, sizeOf(n), keep)
}

// backupTo writes a backup, encrypted unless there are no recipients.
func (s *session) backupTo(w io.Writer, recipients []age.Recipient) (n int64, err error) {
	if recipients == nil {
		return s.download(remote.Path("backup"), w)
	}
	sealed, err := age.Encrypt(w, recipients...)
	if err != nil {
		return 0, err
	}
	n, err = s.download(remote.Path("backup"), sealed)
	return n, errors.Join(err, sealed.Close())
}

// backupToPipe writes a backup to the standard output.
func (s *session) backupToPipe(e *encryption) error {
	if input.IsTerminal(s.out) {
		return remote.Usage("a backup is no text for a terminal: send it to a file or to another program")
	}
	recipients, err := e.read(s)
	if err == nil {
		_, err = s.backupTo(s.out, recipients)
	}
	return err
}

// download reads an answer into w, however long that takes, and shows how far it is.
func (s *session) download(path string, w io.Writer) (n int64, err error) {
	answer, err := s.Open(s.ctx, path)
	if err != nil {
		return 0, err
	}
	defer answer.Close()
	p := &receiving{to: w, progress: terminal.StartProgress(s.cmd.ErrOrStderr(), "waiting for the server")}
	defer p.progress.Stop()
	if n, err = io.Copy(p, answer); p.fault != nil {
		return n, fmt.Errorf("what %s sent can't be written here, after %.1f MB: %w; free space, or name a file on another disk", s.Base, float64(n)/1e6, p.fault)
	} else if err != nil {
		return n, fmt.Errorf("the answer of %s broke off after %.1f MB: %w; the server's log says why", s.Base, float64(n)/1e6, err)
	}
	return n, nil
}

func sizeOf(n int64) string {
	if n < 1e6 {
		return fmt.Sprintf("%d kB", (n+999)/1000)
	}
	return fmt.Sprintf("%.1f MB", float64(n)/1e6)
}

// receiving shows how much has passed through it.
type receiving struct {
	to       io.Writer
	progress *terminal.Progress
	n        int64
	fault    error // of writing
}

func (r *receiving) Write(b []byte) (int, error) {
	n, err := r.to.Write(b)
	r.n, r.fault = r.n+int64(n), err
	r.progress.Step("received " + sizeOf(r.n))
	return n, err
}

// encryption is how a backup is encrypted on its way to the disk: in the format of
// age, to a passphrase or to recipients, whose identities need not be on this machine.
type encryption struct {
	passphrase bool
	recipients []string
}

func (e *encryption) flags(f *pflag.FlagSet) {
	f.BoolVar(&e.passphrase, "passphrase", false, "encrypt with a passphrase; the command asks for it, or reads it from standard input if that is not a terminal")
	f.StringSliceVar(&e.recipients, "recipient", nil, "encrypt for an age recipient, such as age1…; can be given several times")
}

// read asks for what is needed; no recipients mean no encryption.
func (e *encryption) read(s *session) ([]age.Recipient, error) {
	if err := checkAge(); err != nil && (e.passphrase || len(e.recipients) > 0) {
		return nil, err
	}
	switch {
	case e.passphrase && len(e.recipients) > 0:
		return nil, remote.Usage("give --passphrase or --recipient, not both")
	case e.passphrase:
		warnOfMemory(s.notice, "raise the limit, or encrypt with --recipient")
		passphrase, err := s.newPassword("passphrase of the backup: ")
		if err != nil {
			return nil, err
		}
		recipient, err := age.NewScryptRecipient(passphrase)
		if err != nil {
			return nil, remote.Usage("no passphrase was given; nothing is backed up")
		}
		return []age.Recipient{recipient}, nil
	case len(e.recipients) > 0:
		list, err := age.ParseRecipients(strings.NewReader(strings.Join(e.recipients, "\n")))
		if err != nil {
			return nil, remote.Usage("--recipient: expected age1…, as \"age-keygen\" prints it: %v", err)
		}
		return list, nil
	}
	return nil, nil
}

func checkAge() error { return fips.Check("an encrypted backup", "ChaCha20-Poly1305") }

// ageIntro begins every file of age.
const ageIntro = "age-encryption.org/v1\n"

// scryptMax is the work that a passphrase may take, as a power of two: what age itself
// asks for. Each further one doubles the memory, of which this is 256 MiB.
const scryptMax = 18

// passphraseMemory is the smallest memory limit that has room for that work beside a small server.
const passphraseMemory = 512 << 20

// warnOfMemory explains a kill beforehand. It is no refusal, since swap or a smaller margin may be enough.
func warnOfMemory(w io.Writer, remedy string) {
	if limit := memory.Limit(); limit > 0 && limit < passphraseMemory {
		fmt.Fprintf(w, "warning: a passphrase takes about 300 MiB, and the memory limit here is %d MiB; if this command is killed, %s\n",
			limit>>20, remedy)
	}
}

// identityMax bounds a file of identities; age reads no more either.
const identityMax = 1 << 20

// decrypted reads a backup as it was before it was encrypted, if it was: with the
// identities in a file, or else with the passphrase, which is asked for.
func decrypted(cmd *cobra.Command, r io.Reader, identityFile string) (io.Reader, error) {
	in := bufio.NewReader(input.Interruptible(r))
	intro, err := in.Peek(len(ageIntro))
	if errors.Is(err, input.ErrInterrupted) {
		return nil, err
	}
	if string(intro) != ageIntro {
		return in, nil
	}
	if err := checkAge(); err != nil {
		return nil, err
	}
	if identityFile == "" && r == cmd.InOrStdin() {
		return nil, errors.New("it is encrypted: name its file, or the identity that opens it (--identity FILE), since a passphrase can't be typed where the backup comes in")
	}
	identities := []age.Identity{passphraseOf{cmd}}
	if identityFile != "" {
		s := &session{in: cmd.InOrStdin()}
		text, err := s.readText(identityFile, identityMax)
		if err != nil {
			return nil, remote.Usage("--identity %v", err)
		}
		if identities, err = age.ParseIdentities(strings.NewReader(text)); err != nil {
			return nil, remote.Usage("--identity %s: %v", identityFile, err)
		}
	}
	plain, err := age.Decrypt(in, identities...)
	if errors.As(err, new(*age.NoIdentityMatchError)) {
		return nil, errors.New("it is encrypted, and not to this passphrase or identity; for one that was encrypted to a recipient give the file with its identity: --identity FILE")
	}
	return plain, err
}

// passphraseOf asks for the passphrase of a file that is encrypted to one.
type passphraseOf struct{ cmd *cobra.Command }

// Unwrap implements [age.Identity]. A backup may be sealed with one of the [input.FormerSecrets].
func (p passphraseOf) Unwrap(stanzas []*age.Stanza) (key []byte, err error) {
	if len(stanzas) != 1 || stanzas[0].Type != "scrypt" {
		return nil, age.ErrIncorrectIdentity
	}
	warnOfMemory(p.cmd.ErrOrStderr(), "raise the limit")
	passphrase, err := input.AskSecret(p.cmd.InOrStdin(), p.cmd.ErrOrStderr(), "passphrase of the backup: ")
	if err != nil && !errors.Is(err, textfile.ErrEncoding) { // the backup shows whether such bytes are right
		return nil, err
	}
	for _, tried := range append([]string{passphrase}, input.FormerSecrets(passphrase)...) {
		identity, bad := age.NewScryptIdentity(tried)
		if bad != nil {
			return nil, fmt.Errorf("it is encrypted: %w", bad)
		}
		identity.SetMaxWorkFactor(scryptMax)
		if key, err = identity.Unwrap(stanzas); !errors.Is(err, age.ErrIncorrectIdentity) {
			return key, err
		}
	}
	return nil, err
}
