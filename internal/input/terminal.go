package input

import (
	"fmt"
	"io"
	"os"

	"golang.org/x/term"
)

// FileOrStdin is [File], but the path "-" stands for stdin.
func FileOrStdin(path string, stdin io.Reader, max int64) ([]byte, error) {
	if path == "-" {
		return All(stdin, "the standard input", max)
	}
	return File(path, max)
}

// IsTerminal says whether an input or output is a terminal.
func IsTerminal(stream any) bool {
	f, ok := stream.(*os.File)
	return ok && term.IsTerminal(int(f.Fd()))
}

// AskSecret asks for a secret at a terminal, which does not show it. Of another input it reads the [SecretLine].
func AskSecret(in io.Reader, out io.Writer, prompt string) (string, error) {
	if !IsTerminal(in) {
		return SecretLine(in)
	}
	fmt.Fprint(out, prompt)
	defer fmt.Fprintln(out)
	typed, err := term.ReadPassword(int(in.(*os.File).Fd()))
	return string(typed), err
}
