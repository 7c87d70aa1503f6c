package input

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"strings"
	"unicode/utf8"

	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/encoding/unicode"

	"muster/internal/textfile"
)

var errWorkbook = errors.New("this is a workbook or an archive, not a text; in a spreadsheet, save the table as CSV (UTF-8)")

// Text is the text of a file, see [textfile.Decode]. Its lines end with \n.
func Text(data []byte) (string, error) {
	if bytes.HasPrefix(data, []byte("PK\x03\x04")) || bytes.HasPrefix(data, []byte("\xd0\xcf\x11\xe0")) { // .xlsx, .ods; .xls
		return "", errWorkbook
	}
	text, err := textfile.Decode(data)
	if err != nil {
		return "", err
	}
	return strings.NewReplacer("\r\n", "\n", "\r", "\n").Replace(text), nil
}

// TextFile is the [Text] of a [File].
func TextFile(path string, max int64) (string, error) { return decodeFile(path, max, Text) }

// SecretFile is the [Secret] in a [File].
func SecretFile(path string, max int64) (string, error) { return decodeFile(path, max, Secret) }

func decodeFile(path string, max int64, decode func([]byte) (string, error)) (string, error) {
	data, err := File(path, max)
	if err != nil {
		return "", err
	}
	text, err := decode(data)
	if err != nil {
		return "", fmt.Errorf("%s: %w", path, err)
	}
	return text, nil
}

// Secret is the password in the first line of a file. With a [textfile.ErrEncoding] it returns the bytes of that line,
// which may still open an existing key or backup.
func Secret(data []byte) (string, error) {
	text, err := textfile.Decode(data)
	line, _, _ := strings.Cut(text, "\n")
	return strings.TrimSuffix(line, "\r"), err
}

// SecretLine is the [Secret] in the first line of a stream. It waits for no more than that line,
// so a pipe may stay open; UTF-16 is read to its end.
func SecretLine(r io.Reader) (string, error) {
	in := bufio.NewReader(io.LimitReader(Interruptible(r), secretLineMax+1))
	data, err := in.ReadBytes('\n')
	if textfile.IsUTF16(data) && err == nil {
		var rest []byte
		rest, err = io.ReadAll(in)
		data = append(data, rest...)
	}
	if err != nil && !errors.Is(err, io.EOF) {
		return "", err
	}
	if len(data) > secretLineMax {
		return "", errors.New("the first line of the standard input is too long for a password")
	}
	secret, err := Secret(data)
	if err != nil {
		err = fmt.Errorf("the standard input: %w", err)
	}
	return secret, err
}

// secretLineMax bounds what [SecretLine] reads, bytes.
const secretLineMax = 64 << 10

// FormerSecrets are the other forms of a password with which stored keys and backups may be sealed: the bytes of its
// file in another encoding, or the text of a file in Windows-1252.
func FormerSecrets(secret string) (former []string) {
	if !utf8.ValidString(secret) {
		secret, _ = charmap.Windows1252.NewDecoder().String(secret) // it takes all bytes
		former = append(former, secret)
	}
	former = append(former, "\ufeff"+secret)
	if windows, err := charmap.Windows1252.NewEncoder().String(secret); err == nil && windows != secret {
		former = append(former, windows)
	}
	for _, end := range []string{"", "\r"} { // the text before the \n that ends the line
		for _, order := range []unicode.Endianness{unicode.LittleEndian, unicode.BigEndian} {
			text, err := unicode.UTF16(order, unicode.UseBOM).NewEncoder().String(secret + end)
			if err != nil {
				continue
			}
			former = append(former, text)
			if order == unicode.BigEndian {
				former = append(former, text+"\x00") // the first half of the \n
			}
		}
	}
	return former
}
