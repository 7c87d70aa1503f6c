package input

import (
	"errors"
	"fmt"
	"io"
	"regexp"
	"strings"
	"unicode"

	"go.yaml.in/yaml/v3"
)

// foreignBlanks finds blanks of web pages and word processors where YAML only knows its own: before a name or a dash, and
// behind them. In values they stay.
var foreignBlanks = regexp.MustCompile(`(?m)^[\t\p{Zs}]*(?:-\p{Zs}+)?(?:[\w-]+:\p{Zs}+)?`)

// YAML reads one document; nil if there is none. Reading it into maps instead would take time
// with the square of their length (yaml.v3, decode.go, uniqueKeys).
func YAML(data []byte) (*yaml.Node, error) {
	text, err := Text(data)
	if err != nil {
		return nil, err
	}
	text = foreignBlanks.ReplaceAllStringFunc(text, func(s string) string {
		return strings.Map(func(r rune) rune {
			if unicode.Is(unicode.Zs, r) {
				return ' '
			}
			return r
		}, s)
	})
	decoder := yaml.NewDecoder(strings.NewReader(text))
	var document, more yaml.Node
	if err := decoder.Decode(&document); errors.Is(err, io.EOF) {
		return nil, nil
	} else if err != nil {
		return nil, err
	}
	if err := decoder.Decode(&more); err == nil {
		return nil, errors.New("there is a second document behind \"---\"; write one")
	} else if !errors.Is(err, io.EOF) {
		return nil, err
	}
	return document.Content[0], nil
}

// Scalar is a value of a YAML file as it is written, so that dates stay dates and 010 does
// not become 8. A text whose end YAML takes for a comment, as in "Customer #12", is refused.
func Scalar(value *yaml.Node) (string, error) {
	comment := value.LineComment
	if value.Style == 0 && len(comment) > 1 && comment[1] != ' ' && comment[1] != '#' && comment[1] != '\t' {
		return "", fmt.Errorf("%q goes on with %q, which YAML takes for a comment; put the text in quotes, or a blank behind the #", value.Value, comment)
	}
	return value.Value, nil
}

// Setting is a line of a file of settings: a name with a value, or with a list of them.
type Setting struct {
	Name   string
	Line   int
	Values []string
	IsList bool
	Err    error // it has no value, or fields instead of values; only a known name makes that a fault
}

// SettingsMax bounds a file of settings, in bytes: a server has some fifty.
const SettingsMax = 64 << 10

// Settings reads a YAML file with one level of names. Each stands once and has a value, which a comment may follow
// with or without a blank behind the #.
func Settings(data []byte) (all []Setting, err error) {
	root, err := YAML(data)
	if err != nil || root == nil || root.Tag == "!!null" {
		return nil, err
	}
	if root.Kind != yaml.MappingNode {
		return nil, fmt.Errorf("line %d: a setting is written as \"name: value\"", root.Line)
	}
	seen := map[string]int{}
	for i := 0; i+1 < len(root.Content); i += 2 {
		key, value := root.Content[i], root.Content[i+1]
		if first := seen[key.Value]; first > 0 {
			return nil, fmt.Errorf("line %d: %s is in line %d already", key.Line, key.Value, first)
		}
		seen[key.Value] = key.Line
		s := Setting{Name: key.Value, Line: key.Line, IsList: value.Kind == yaml.SequenceNode}
		values := value.Content
		if !s.IsList {
			values = []*yaml.Node{value}
		}
		for _, v := range values {
			if v.Kind == yaml.AliasNode {
				v = v.Alias
			}
			if v.Kind != yaml.ScalarNode {
				s.Err = fmt.Errorf("line %d: %s takes a value or a list of values, and no fields", v.Line, key.Value)
			} else if v.Tag == "!!null" {
				s.Err = fmt.Errorf("line %d: %s has no value; write one, or remove the line", v.Line, key.Value)
			}
			s.Values = append(s.Values, v.Value)
		}
		all = append(all, s)
	}
	return all, nil
}
