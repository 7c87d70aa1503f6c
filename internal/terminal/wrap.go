// Package terminal adapts a program to a terminal: it fits text and tables to the width, and shows progress. Output
// that goes to a file or a pipe stays as it is.
package terminal

import (
	"io"
	"os"
	"regexp"
	"strings"

	"golang.org/x/term"
	"golang.org/x/text/width"
)

// Width is the number of columns of an output, or 0 if it is no terminal or has no size.
func Width(out io.Writer) int {
	f, ok := out.(*os.File)
	if !ok {
		return 0
	}
	columns, _, err := term.GetSize(int(f.Fd()))
	if err != nil {
		return 0
	}
	return columns
}

// Wrapping returns a writer that applies [Wrap] to each write, if out is a terminal.
func Wrapping(out io.Writer) io.Writer {
	if columns := Width(out); columns > 0 {
		return wrapping{out, columns}
	}
	return out
}

type wrapping struct {
	out     io.Writer
	columns int
}

// Write implements [io.Writer].
func (w wrapping) Write(text []byte) (int, error) {
	if _, err := io.WriteString(w.out, Wrap(string(text), w.columns)); err != nil {
		return 0, err
	}
	return len(text), nil
}

// Wrap breaks long lines between words. The description in a list goes on below its beginning, and an indented command
// goes on behind a backslash. A line with a word that can't fit, such as a key, stays whole, so that it can be copied.
func Wrap(text string, columns int) string {
	lines := strings.Split(text, "\n")
	for i, line := range lines {
		if columns > 0 && length(line) > columns && longestWord(line) <= columns {
			lines[i] = wrapLine(line, columns)
		}
	}
	return strings.Join(lines, "\n")
}

// textMin is the least width that is left for a description beside its term.
const textMin = 30

var (
	// lineHead is what stands before the text of a line: its indent, and in a list the name with the gap behind it.
	lineHead  = regexp.MustCompile(`^ *(?:\S+(?: \S+){0,3}  +)?`)
	command   = regexp.MustCompile(`^ +(?:[A-Z_]+=\S*\s+)*(?:muster|curl|printf|echo|export|cat|--\w)`)
	shellWord = regexp.MustCompile(`(?:[^\s"']|"[^"]*"|'[^']*'|["'])+`)
	bareFlag  = regexp.MustCompile(`^--?[\w-]+$`)
	// textWord is a word, or a command in quotes, which a reader may copy.
	textWord = regexp.MustCompile(`\S*"muster[^"]*"\S*|\S+`)
)

func wrapLine(line string, columns int) string {
	head := lineHead.FindString(line)
	indent := len(line) - len(strings.TrimLeft(line, " "))
	if len(head) == indent && command.MatchString(line) {
		const more = "    "
		room := columns - indent - len(more) - len(` \`)
		return head + strings.Join(fill(shellWords(line, room), room), " \\\n"+head+more)
	}
	if comment, ok := strings.CutPrefix(line[indent:], "# "); ok {
		head = line[:indent] + "# "
		return head + strings.Join(fill(strings.Fields(comment), columns-len(head)), "\n"+head)
	}
	text, hang := line[len(head):], length(head)
	if hang > indent && columns-hang < max(textMin, longestWord(text)) {
		hang = min(indent+4, columns-longestWord(line))
		head = strings.TrimRight(head, " ") + "\n" + strings.Repeat(" ", hang)
	}
	end := line[len(strings.TrimRight(line, " ")):] // the space behind a question
	room := columns - hang - len(end)
	return head + strings.Join(fill(textWords(text, room), room), "\n"+strings.Repeat(" ", hang)) + end
}

// shellWords keeps a flag beside its value, if both fit on a line.
func shellWords(line string, room int) (words []string) {
	for _, word := range shellWord.FindAllString(line, -1) {
		last := len(words) - 1
		isValue := last >= 0 && bareFlag.MatchString(words[last]) && word[0] != '-'
		if last >= 0 && (word == `\` || isValue && length(words[last]+word) < room) {
			words[last] += " " + word
		} else {
			words = append(words, word)
		}
	}
	return words
}

// textWords keeps a quoted command together, if it fits on a line.
func textWords(text string, room int) (words []string) {
	for _, word := range textWord.FindAllString(text, -1) {
		if length(word) <= room {
			words = append(words, word)
		} else {
			words = append(words, strings.Fields(word)...)
		}
	}
	return words
}

// fill puts as many words on each line as fit.
func fill(words []string, columns int) (lines []string) {
	for _, word := range words {
		last := len(lines) - 1
		if last >= 0 && length(lines[last])+1+length(word) <= columns {
			lines[last] += " " + word
		} else {
			lines = append(lines, word)
		}
	}
	return lines
}

func longestWord(text string) (longest int) {
	for word := range strings.FieldsSeq(text) {
		longest = max(longest, length(word))
	}
	return longest
}

// length is the number of columns that a text takes.
func length(text string) (columns int) {
	for _, r := range text {
		columns++
		if kind := width.LookupRune(r).Kind(); kind == width.EastAsianWide || kind == width.EastAsianFullwidth {
			columns++
		}
	}
	return columns
}
