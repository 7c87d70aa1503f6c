// Package input reads what people bring: files, form fields and tables, as editors, Windows
// and spreadsheets save them. Everything is read whole or refused: nothing is cut, guessed or
// left out.
//
//   - [File] and [All] read up to a limit, and refuse what is longer.
//   - [Text] takes UTF-8 and UTF-16, [Prose] also Windows-1252, [Secret] a password.
//   - [Whole], [Day] and [List] read values of forms and flags.
//   - [ReadTable] reads CSV with any separator, and finds its header and the meaning of its columns.
//   - [Settings] reads a YAML file of settings.
//   - [AskSecret] asks a person at a terminal.
package input

import (
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"strings"
)

// File reads a file of at most max bytes.
func File(path string, max int64) ([]byte, error) {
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

// Certificates reads the certificates of a text in PEM form, and passes over what else is in it.
func Certificates(text []byte) (list []*x509.Certificate, err error) {
	for block, rest := pem.Decode(text); block != nil; block, rest = pem.Decode(rest) {
		if block.Type != "CERTIFICATE" {
			continue
		}
		cert, err := x509.ParseCertificate(block.Bytes)
		if err != nil {
			return nil, err
		}
		list = append(list, cert)
	}
	return list, nil
}

// PEM is the text of a file with certificates or keys. A single certificate may be in binary form too.
func PEM(data []byte) (string, error) {
	if _, err := x509.ParseCertificate(data); err == nil {
		return string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: data})), nil
	}
	text, err := Prose(data)
	if err != nil || !strings.Contains(text, "-----BEGIN ") {
		return "", errors.New("the file is no certificate or key in PEM form; " +
			"convert a .pfx or .p12 file with: openssl pkcs12 -in FILE.pfx -noenc -out FILE.pem")
	}
	return text, nil
}

// FileOrStdin is [File], but the path "-" stands for stdin.
func FileOrStdin(path string, stdin io.Reader, max int64) ([]byte, error) {
	if path == "-" {
		return All(stdin, "the standard input", max)
	}
	return File(path, max)
}
