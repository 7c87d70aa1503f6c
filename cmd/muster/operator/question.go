package operator

import (
	"fmt"
	"slices"
	"strings"

	"muster/admin"
	"muster/internal/input"
)

// canAsk says whether a person can answer questions.
func (s *session) canAsk() bool { return input.IsTerminal(s.in) }

// ask reads a line that a person types.
func (s *session) ask(prompt string) (string, error) {
	fmt.Fprint(s.notice, prompt)
	line, err := input.SecretLine(input.Interruptible(s.in))
	return strings.TrimSpace(line), err
}

// agree asks a question, and returns an error unless the answer is yes.
func (s *session) agree(question, otherwise string) error {
	answer, err := s.ask(question + " [y/N] ")
	if err == nil && !slices.Contains([]string{"y", "yes"}, strings.ToLower(answer)) {
		err = fmt.Errorf("%s, since the answer was not yes", otherwise)
	}
	return err
}

// agreeToTrust asks whether a vendor's key is to be trusted [LINK-0]. A script learns which flag it needs.
func (s *session) agreeToTrust(key *admin.NewKey, otherwise string) error {
	signed := fmt.Sprintf("Signed by %s, fingerprint %s.", key.Vendor, key.Fingerprint)
	if doubt := key.Doubt(); doubt != "" {
		signed += " " + doubt
	}
	if !s.canAsk() {
		return fmt.Errorf("%s: its key is not trusted here. %s If that is your vendor's fingerprint, add --trust %s",
			otherwise, signed, key.Fingerprint)
	}
	return s.agree(signed+"\nTrust this vendor and continue?", otherwise)
}
