package operator

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"strings"

	"filippo.io/age"
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"muster/internal/input"
	"muster/internal/remote"
)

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
	switch {
	case e.passphrase && len(e.recipients) > 0:
		return nil, remote.Usage("give --passphrase or --recipient, not both")
	case e.passphrase:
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

// ageIntro begins every file of age.
const ageIntro = "age-encryption.org/v1\n"

// scryptMax is the work that a passphrase may take, as a power of two: what age itself
// asks for. Each further one doubles the memory, of which this is 256 MiB.
const scryptMax = 18

// identityMax bounds a file of identities; age reads no more either.
const identityMax = 1 << 20

// decrypted reads a backup as it was before it was encrypted, if it was: with the
// identities in a file, or else with the passphrase, which is asked for.
func decrypted(cmd *cobra.Command, r io.Reader, identityFile string) (io.Reader, error) {
	in := bufio.NewReader(r)
	if intro, _ := in.Peek(len(ageIntro)); string(intro) != ageIntro {
		return in, nil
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

// Unwrap implements [age.Identity]. Backups of releases up to 0.3 may be sealed with one of the
// [input.FormerSecrets].
func (p passphraseOf) Unwrap(stanzas []*age.Stanza) (key []byte, err error) {
	if len(stanzas) != 1 || stanzas[0].Type != "scrypt" {
		return nil, age.ErrIncorrectIdentity
	}
	passphrase, err := input.AskSecret(p.cmd.InOrStdin(), p.cmd.ErrOrStderr(), "passphrase of the backup: ")
	if err != nil {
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
