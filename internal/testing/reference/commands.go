package reference

import (
	"cmp"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// commandPage shows a program's commands. Cobra's own generator writes a file for each command, and repeats the
// common flags in each.
type commandPage struct {
	*page
	common    []string          // the help texts of the flags that are explained once
	elsewhere map[string]string // replaces the flags of a command, by its path
}

// CheckCommands checks the page of a program. The flags of its command "status" count as the common ones. elsewhere
// has a sentence for each command whose flags are on another page.
func CheckCommands(t *testing.T, root *cobra.Command, introduction string, elsewhere map[string]string) {
	root.InitDefaultHelpCmd()
	p := &commandPage{page: newPage("Commands of "+root.Name(), introduction), elsewhere: elsewhere}
	p.index(root)
	status, _, err := root.Find([]string{"status"})
	must(t, err)
	p.commonFlags(flagsOf(status))
	p.commandsBelow(root, "##")
	p.check(t, root.Name())
}

func (p *commandPage) index(root *cobra.Command) {
	var rows [][]string
	for _, group := range root.Groups() {
		var links []string
		for _, c := range shownCommands(root) {
			if c.GroupID == group.ID {
				links = append(links, link(c.Name(), c.CommandPath()))
			}
		}
		rows = append(rows, []string{group.ID, strings.Join(links, ", ")})
	}
	p.table(rows, "topic", "commands")
}

func shownCommands(parent *cobra.Command) []*cobra.Command {
	return slices.DeleteFunc(slices.Clone(parent.Commands()), func(c *cobra.Command) bool { return c.Hidden })
}

func (p *commandPage) commonFlags(flags []*pflag.Flag) {
	p.block("## Common flags\n\nCommands that talk to a running server take these flags.")
	p.flags(flags)
	for _, f := range flags {
		p.common = append(p.common, f.Usage)
	}
}

func (p *commandPage) commandsBelow(parent *cobra.Command, level string) {
	for _, c := range shownCommands(parent) {
		p.block("%s %s", level, c.CommandPath())
		p.command(c)
		p.commandsBelow(c, "###")
	}
}

func (p *commandPage) command(c *cobra.Command) {
	flags := flagsOf(c)
	p.explanation(cmp.Or(c.Long, sentence(c.Short)))
	p.listing(usageOf(c))
	if len(c.Aliases) > 0 {
		p.block("Also called %s.", code(strings.Join(c.Aliases, "`, `")))
	}
	if text := p.elsewhere[c.CommandPath()]; text != "" {
		p.block("%s", text)
	} else {
		p.flags(flags)
	}
	p.example(unindent(c.Example))
}

func usageOf(c *cobra.Command) string {
	if c.HasAvailableSubCommands() {
		return c.UseLine() + "\n" + c.CommandPath() + " COMMAND"
	}
	return c.UseLine()
}

func unindent(text string) string { return strings.ReplaceAll("\n"+text, "\n  ", "\n")[1:] }

// explanation keeps the layout of a paragraph that has indented lines.
func (p *commandPage) explanation(text string) {
	for paragraph := range strings.SplitSeq(strings.TrimSpace(text), "\n\n") {
		if strings.Contains("\n"+paragraph, "\n  ") {
			p.listing(paragraph)
		} else {
			p.block("%s", escape(paragraph))
		}
	}
}

func flagsOf(c *cobra.Command) (flags []*pflag.Flag) {
	for _, set := range []*pflag.FlagSet{c.LocalFlags(), c.InheritedFlags()} {
		set.VisitAll(func(f *pflag.Flag) { flags = append(flags, f) })
	}
	return slices.DeleteFunc(flags, func(f *pflag.Flag) bool { return f.Hidden })
}

func (p *commandPage) flags(flags []*pflag.Flag) {
	var rows [][]string
	for _, f := range flags {
		names := code("--" + f.Name)
		if f.Shorthand != "" {
			names += ", " + code("-"+f.Shorthand)
		}
		if !slices.Contains(p.common, f.Usage) {
			rows = append(rows, []string{names, valueOf(f), meaningOf(f)})
		}
	}
	p.table(rows, "flag", "value", "meaning")
}

// valueWords replace the names of Go's types.
var valueWords = map[string]string{
	"": "switch", "string": "text", "strings": "list", "stringArray": "text, repeatable", "uints": "numbers",
	"int": "number", "uint": "number", "uint16": "number", "uint32": "number", "float": "number",
}

func valueOf(f *pflag.Flag) string {
	kind, _ := pflag.UnquoteUsage(f)
	return cmp.Or(valueWords[kind], kind)
}

func meaningOf(f *pflag.Flag) string {
	_, usage := pflag.UnquoteUsage(f)
	if slices.Contains([]string{"", "0", "0s", "false", "[]"}, f.DefValue) {
		return escape(usage)
	}
	return escape(usage) + " (default: " + code(strings.Trim(f.DefValue, "[]")) + ")"
}

// CheckSettings checks the page of the flags of "muster serve". variable names the environment variable of a flag.
func CheckSettings(t *testing.T, serve *cobra.Command, introduction string, variable func(flag string) string) {
	p := newPage("All settings", introduction)
	var rows [][]string
	for _, f := range flagsOf(serve) {
		rows = append(rows, []string{code(f.Name), code(variable(f.Name)), valueOf(f), meaningOf(f)})
	}
	p.table(rows, "setting", "variable", "value", "meaning")
	p.check(t, "settings")
}
