package operator

import (
	"fmt"
	"strings"
	"unicode/utf8"

	"muster/internal/input"
	"muster/internal/remote"
)

// secretMax bounds a file with a password or secret, bytes.
const secretMax = 4 << 10

// readSecret reads a secret from a file, "-" for the standard input; nil for no file.
func (s *session) readSecret(path string) (*string, error) {
	if path == "" {
		return nil, nil
	}
	text, err := s.readInput(path, secretMax)
	if err != nil {
		return nil, err
	}
	secret := strings.TrimRight(string(text), "\r\n")
	if !strings.Contains(secret, "\n") || !utf8.ValidString(secret) { // a secret of several lines stays as it is
		secret = input.Secret(text)
	}
	return &secret, nil
}

// newPassword asks for a new password twice, or reads a line where no person can be asked.
func (s *session) newPassword(prompt string) (string, error) {
	first, err := input.AskSecret(s.in, s.notice, prompt)
	if err != nil || first == "" || !input.IsTerminal(s.in) {
		return first, err
	}
	again, err := input.AskSecret(s.in, s.notice, "once more: ")
	if err == nil && again != first {
		err = remote.Usage("the two are not the same; nothing is changed")
	}
	return first, err
}

// readPassword keeps a password out of the shell's history and the process list.
func (s *session) readPassword(given string) (*string, error) {
	if given != "-" {
		return &given, nil
	}
	line, err := input.SecretLine(s.in)
	if err != nil {
		return nil, fmt.Errorf("password from the standard input: %w", err)
	}
	if line == "" {
		return nil, remote.Usage("--password -: the standard input is empty; give --password \"\" for none")
	}
	return &line, nil
}
