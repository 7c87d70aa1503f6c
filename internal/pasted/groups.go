package pasted

import (
	"regexp"
	"strings"
	"unicode"
)

var word = regexp.MustCompile(`[0-9A-Za-z]+`)

// Groups lists what has the form of a short code in a text, in upper case and without separators: so many letters and
// digits of one case, separated only after whole groups or by line breaks. A part of a longer chain of groups is left
// out. It is for codes whose checksum is too weak to decide alone.
func Groups(text string, length, group int) (found []string) {
	c := chainOf(text)
	for first := range c.words {
		if code, end := c.from(first, length, group); len(code) == length && oneCase(code) && c.isWhole(first, end) {
			found = append(found, strings.ToUpper(code))
		}
	}
	return found
}

// chain is a text as words and the gaps before them. The last gap is behind the last word.
type chain struct{ words, gaps []string }

func chainOf(text string) chain {
	text = strings.Map(func(r rune) rune {
		if unicode.Is(unicode.Cf, r) { // soft hyphens and other characters without a width
			return -1
		}
		return r
	}, text)
	return chain{word.FindAllString(text, -1), word.Split(" "+text+" ", -1)}
}

// from joins the words that may be one code, up to the word before end.
func (c chain) from(first, length, group int) (code string, end int) {
	for end = first; end < len(c.words) && len(code) < length; end++ {
		if len(code)%group != 0 && !strings.Contains(c.gaps[end], "\n") {
			break
		}
		code += c.words[end]
	}
	return code, end
}

// isWhole is false if the sign that joins the groups also joins a word before or behind them.
func (c chain) isWhole(first, end int) bool {
	joins := func(outer, inner string) bool { return outer == inner && strings.TrimSpace(inner) == inner }
	before := joins(c.gaps[first], c.gaps[first+1]) && len(c.words[first-1]) == len(c.words[first])
	return end == first+1 || !before && !joins(c.gaps[end], c.gaps[end-1])
}

func oneCase(code string) bool { return code == strings.ToUpper(code) || code == strings.ToLower(code) }

// Hex returns the one fingerprint of so many bytes in a text, in lower case and without separators.
func Hex(text string, size int) (string, error) {
	return Find(text, func(reading string) (found []string) {
		for _, digits := range Groups(strings.ReplaceAll(strings.ToLower(reading), "0x", " "), 2*size, 2) {
			if strings.Trim(digits, "0123456789ABCDEF") == "" {
				found = append(found, strings.ToLower(digits))
			}
		}
		return found
	})
}
