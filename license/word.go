package license

import (
	"encoding/base32"
	"encoding/binary"
	"errors"
	"hash/crc32"
	"regexp"
	"strings"
	"unicode"
	"unicode/utf8"

	"muster/internal/pasted"
)

// A license key and a device license are each one word: a head, and then base32 of bytes that end with their CRC-32.
// This file finds such a word in a text. docs/internals/PROTOCOL.md describes it for the other SDKs.

const wordAlphabet = "abcdefghijklmnopqrstuvwxyz234567"

var (
	keyEncoding = base32.NewEncoding(wordAlphabet).WithPadding(base32.NoPadding)
	// wordHead ends with a digit that base32 lacks, so no word has a head in it.
	wordHead  = regexp.MustCompile(licenseKeyHead + "|" + deviceLicenseHead)
	newerHead = regexp.MustCompile(`(?i)\bmuster(?:device)?[2-9][a-z2-7]`)
)

// word is a license key or a device license with the right checksum.
type word struct {
	head string
	body string // the bytes before the checksum
}

// wordIn returns the bytes of the one word in a text, which must have this head. what names it in errors.
func wordIn(text, head, what string) ([]byte, *Error) {
	w, err := pasted.Find(text, intactWords)
	switch {
	case errors.Is(err, pasted.ErrNone):
		return nil, whyNoWord(text, head, what)
	case err != nil:
		return nil, textFault(what, err)
	case w.head != head:
		return nil, fault(Syntax, what, "the text has a word that begins with %q; a %s begins with %q", w.head, what, head)
	}
	return []byte(w.body), nil
}

// textFault is the error of a text that is too long, or that has several codes.
func textFault(what string, err error) *Error {
	kind := Syntax
	if errors.Is(err, pasted.ErrTooLong) {
		kind = TooLarge
	}
	return fault(kind, what, "the text %v", err)
}

func intactWords(text string) (words []word) {
	letters := asciiLetters(text)
	for _, at := range wordHead.FindAllStringIndex(letters, -1) {
		if body := checkedStart(letters[at[1]:]); len(body) > 0 {
			words = append(words, word{letters[at[0]:at[1]], string(body)})
		}
	}
	return words
}

// asciiLetters is the letters and digits of a text that ASCII has, in lower case.
func asciiLetters(text string) string {
	return strings.Map(func(r rune) rune {
		if r >= utf8.RuneSelf || !isAlphanumeric(r) {
			return -1
		}
		return unicode.ToLower(r)
	}, text)
}

func isAlphanumeric(r rune) bool { return unicode.IsLetter(r) || unicode.IsDigit(r) }

// checkedStart decodes base32 as far as it goes, and returns the longest start that is followed by its checksum.
func checkedStart(letters string) (body []byte) {
	var decoded []byte
	var sum, pending, bits uint32
	for i := range len(letters) {
		five := strings.IndexByte(wordAlphabet, letters[i])
		if five < 0 {
			break
		}
		pending, bits = pending<<5|uint32(five), bits+5
		if bits < 8 {
			continue
		}
		bits -= 8
		decoded = append(decoded, byte(pending>>bits))
		if n := len(decoded) - crc32.Size; n > 0 {
			sum = crc32.Update(sum, crc32.IEEETable, decoded[n-1:n])
			if sum == binary.BigEndian.Uint32(decoded[n:]) {
				body = decoded[:n]
			}
		}
	}
	return body
}

// whyNoWord names the fault of a text without an intact word. It repeats one character at most.
func whyNoWord(text, head, what string) *Error {
	_, rest, found := strings.Cut(strings.ToLower(text), head)
	switch {
	case !found && newerHead.MatchString(text):
		return fault(UnsupportedVersion, what, "it was made by a newer version of muster; update the application")
	case !strings.Contains(asciiLetters(text), head):
		return fault(Syntax, what, "the text has no word that begins with %q or %q; copy the license key or the "+
			"device license again as a whole", licenseKeyHead, deviceLicenseHead)
	}
	for i, r := range []rune(rest) {
		if !isAlphanumeric(r) {
			break
		}
		if !strings.ContainsRune(wordAlphabet, r) {
			return fault(BadChecksum, what, "it holds a %c at place %d, and no %s does; copy it again as a whole",
				r, len(head)+i+1, what)
		}
	}
	return fault(BadChecksum, what, "a character of it is wrong or missing; copy it again as a whole")
}
