// Package input reads what people bring: files, form fields and tables, as editors, Windows
// and spreadsheets save them. Everything is read whole or refused: nothing is cut, guessed or
// left out.
//
//   - [File] and [All] read up to a limit, and refuse what is longer.
//   - [Text] decodes a text, and [Secret] a password.
//   - [Whole], [Day], [Duration] and [List] read values of forms and flags.
//   - [ReadTable] reads CSV with any separator, and finds its header and the meaning of its columns.
//   - [PEM] and [Certificates] find certificates and private keys.
//   - [Settings] reads a YAML file of settings.
//   - [AskSecret] asks a person at a terminal.
package input

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"strings"
)

// ErrKeyAsPath is for a private key in a setting that takes a file. Other errors would print it.
var ErrKeyAsPath = errors.New("a private key was given instead of the name of a file; save it in a file, and name that")

// File reads a file of at most max bytes.
func File(path string, max int64) ([]byte, error) {
	if strings.Contains(path, keyLabel+"-") {
		return nil, ErrKeyAsPath
	}
	f, err := os.Open(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, &missingError{path}
	}
	if err != nil {
		return nil, err
	}
	defer f.Close()
	return All(f, path, max)
}

// missingError says that a file is not there, in fewer words than the system's.
type missingError struct{ path string }

func (e *missingError) Error() string { return e.path + ": there is no such file" }

// Is implements what [errors.Is] asks for.
func (e *missingError) Is(target error) bool { return target == fs.ErrNotExist }

// All reads to the end of r, at most max bytes. The name is for errors.
func All(r io.Reader, name string, max int64) ([]byte, error) {
	data, err := io.ReadAll(io.LimitReader(Interruptible(r), max+1))
	if err != nil {
		return nil, fmt.Errorf("%s: %w", name, err)
	}
	if int64(len(data)) > max {
		return nil, fmt.Errorf("%s has more than %s, which is the limit; this is probably another file", name, size(max))
	}
	return data, nil
}

func size(n int64) string {
	switch {
	case n%(1<<20) == 0:
		return fmt.Sprintf("%d MiB", n>>20)
	case n%(1<<10) == 0:
		return fmt.Sprintf("%d KiB", n>>10)
	}
	return fmt.Sprintf("%d bytes", n)
}

// FileOrStdin is [File], but the path "-" stands for stdin.
func FileOrStdin(path string, stdin io.Reader, max int64) ([]byte, error) {
	if path == "-" {
		return All(stdin, "the standard input", max)
	}
	return File(path, max)
}

// CheckSecretFile refuses a flag that should name the file with a secret, and names none. The error leaves out the
// value, which is probably the secret [OPS-11]. other is another way to give the secret.
func CheckSecretFile(flag, path, other string) error {
	if _, err := os.Stat(path); err == nil || errors.Is(err, fs.ErrPermission) {
		return nil
	}
	return fmt.Errorf("--%s names no file. It does not take the secret itself, which other users would see in the list "+
		"of processes: save it in a file, or %s", flag, other)
}
