// Package pasted finds codes in a text that went through mail, a chat, a link scanner or a terminal.
//
// A reader of a code calls [Find] with a function that lists the intact codes in one reading of the text. Only the
// code's checksum or its form tells which reading is right. The SDKs in Java and TypeScript have the same escapes.
//
// [Entry], [Split] and [Recipients] read pasted lists of names.
package pasted

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// TextMax bounds a text with a code in it, in bytes. A long mail in HTML fits.
const TextMax = 256 << 10

// Errors of [Find]. Each completes a sentence about the text.
var (
	ErrNone    = errors.New("has none")
	ErrSeveral = errors.New("has two different ones; paste only the one that you mean")
	ErrTooLong = fmt.Errorf("is longer than %d KiB; paste it without the text around it", TextMax>>10)
)

// Find returns the one code in a text. It may be repeated there.
func Find[T comparable](text string, intact func(reading string) []T) (code T, err error) {
	all, err := All(text, intact)
	switch {
	case err != nil:
		return code, err
	case len(all) == 0:
		return code, ErrNone
	case slices.ContainsFunc(all, func(other T) bool { return other != all[0] }):
		return code, ErrSeveral
	}
	return all[0], nil
}

// All lists the codes in all readings of a text, those of the unchanged text first. Its error is [ErrTooLong].
func All[T any](text string, intact func(reading string) []T) (all []T, err error) {
	if len(text) > TextMax {
		return nil, ErrTooLong
	}
	for range scannersMax + 1 {
		all = append(all, intact(text)...)
		plain := Unescape(text)
		if plain == text {
			break
		}
		text = plain
	}
	return all, nil
}

// scannersMax is how often a text may have been escaped: each link scanner on a mail's way does it again.
const scannersMax = 3

// escapes have letters or digits that don't belong to the code.
var escapes = regexp.MustCompile(`(?i)` +
	`[%=][0-9a-f]{2}|=\r?\n` + // of links, and of quoted-printable mail
	`|</?(?:br|wbr|p|div|span|font|b|i|code|pre)\b[^<>]*>|&#?[0-9a-z]{2,8};` + // of HTML
	`|\\[nrt/]|\\u[0-9a-f]{4}` + // of JSON and source code
	`|\x1b\[[0-9;]*m`) // colours of a terminal

// Unescape takes one layer of escapes off a text. An escape for anything but printable ASCII becomes a line break, which
// every code may contain.
func Unescape(text string) string { return escapes.ReplaceAllStringFunc(text, unescaped) }

func unescaped(escape string) string {
	digits, base := "", 16
	switch lower := strings.ToLower(escape); {
	case lower == `\/`:
		return "/"
	case lower[0] == '%', lower[0] == '=':
		digits = lower[1:]
	case strings.HasPrefix(lower, "&#x"), strings.HasPrefix(lower, `\u`):
		digits = strings.Trim(lower, `&#x\u;`)
	case strings.HasPrefix(lower, "&#"):
		digits, base = strings.Trim(lower, "&#;"), 10
	}
	if n, err := strconv.ParseUint(digits, base, 8); err == nil && n >= ' ' && n <= '~' {
		return string(rune(n))
	}
	return "\n"
}
