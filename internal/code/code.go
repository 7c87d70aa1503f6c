// Package code makes and reads activation codes: what a customer types in to open a purchase
// [VEND-3], such as 7KQ2M-X4DPA-HN9WE-TRC6V-83ZJF.
//
// A code has 24 random signs (118 bits) and one that checks them. Signs that look alike
// are left out, so that [Parse] can tell a typing fault from a code that is unknown.
package code

import (
	"cmp"
	"crypto/rand"
	"errors"
	"fmt"
	"regexp"
	"strings"
	"unicode"

	"muster/internal/pasted"
)

// signs are a prime number of them: so the check finds every wrong sign, and every two
// that changed places.
const signs = "23456789ABCDEFGHJKMNPQRSTUVWXYZ"

const (
	length = 25
	group  = 5
)

// New makes a code.
func New() string {
	text := make([]byte, 0, length)
	for len(text) < length-1 {
		var random [1]byte
		rand.Read(random[:])
		if n := int(random[0] >> 3); n < len(signs) { // of 32, so that each is as likely
			text = append(text, signs[n])
		}
	}
	return grouped(string(append(text, check(string(text)))))
}

// check is the last sign: with it, the sum of all, each times its place, is 0.
func check(text string) byte {
	sum := 0
	for i := range text {
		sum += (i + 1) * strings.IndexByte(signs, text[i])
	}
	// length*x + sum = 0 modulo len(signs)
	for x := range len(signs) {
		if (length*x+sum)%len(signs) == 0 {
			return signs[x]
		}
	}
	panic("code: the length has an inverse modulo a prime")
}

func grouped(text string) string {
	var groups []string
	for i := 0; i < len(text); i += group {
		groups = append(groups, text[i:i+group])
	}
	return strings.Join(groups, "-")
}

// Parse finds a code in a text, such as a mail or a link, and gives it the form of New. Its error says what
// is wrong with it, and does not repeat it.
func Parse(text string) (string, error) {
	found, err := pasted.Find(text, intact)
	if errors.Is(err, pasted.ErrNone) {
		return parseTyped(cmp.Or(form.FindString(text), text))
	}
	if err != nil {
		return "", fmt.Errorf("an activation code is expected, and the text %w", err)
	}
	return found, nil
}

// form is a code in a text, also one with a typing fault.
var form = regexp.MustCompile(`[\pL\d]+(?:-[\pL\d]+){4,}`)

func intact(text string) (codes []string) {
	for _, candidate := range pasted.Groups(text, length, group) {
		if found, err := parseTyped(candidate); err == nil {
			codes = append(codes, found)
		}
	}
	return codes
}

// parseTyped reads a text that is a code and nothing else.
func parseTyped(typed string) (string, error) {
	text := strings.ToUpper(strings.Map(func(r rune) rune {
		if unicode.IsLetter(r) || unicode.IsDigit(r) {
			return r
		}
		return -1
	}, typed))
	if text == "" {
		return "", errors.New("type the activation code in; it has five groups of five letters and digits")
	}
	for _, r := range text {
		if !strings.ContainsRune(signs, r) {
			return "", fmt.Errorf("an activation code has no %q; compare it with the one that you were given", string(r))
		}
	}
	if len(text) != length {
		return "", fmt.Errorf("the activation code has %d letters and digits, and should have %d; compare it with the one that you were given", len(text), length)
	}
	if check(text[:length-1]) != text[length-1] {
		return "", errors.New("the activation code has a typing fault; compare it with the one that you were given")
	}
	return grouped(text), nil
}
