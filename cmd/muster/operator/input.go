package operator

import (
	"fmt"

	"muster/internal/input"
)

// readInput reads a file or, for "-", the standard input, at most max bytes.
func (s *session) readInput(path string, max int64) ([]byte, error) {
	return input.FileOrStdin(path, s.in, max)
}

// readText is readInput for a text, in whatever encoding it was saved.
func (s *session) readText(path string, max int64) (string, error) {
	data, err := s.readInput(path, max)
	if err != nil {
		return "", err
	}
	text, err := input.Text(data)
	if err != nil {
		err = fmt.Errorf("%s: %w", path, err)
	}
	return text, err
}
