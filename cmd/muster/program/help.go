package program

import (
	"cmp"
	"fmt"
	"io"
	"strconv"
	"strings"
	"sync"

	"github.com/spf13/cobra"

	"muster/client"
	"muster/docs"
	"muster/internal/manual"
	"muster/internal/terminal"
	"muster/protocol"
)

var openManual = sync.OnceValues(func() (*manual.Manual, error) { return manual.Open(docs.Files, docs.Changelog) })

// helpCommand explains commands, and every topic of the manual [PKG-4].
func helpCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "help [COMMAND | TOPIC]",
		Short: "Show help for a command, an error, an alert or any other topic of the manual",
		RunE: func(cmd *cobra.Command, args []string) error {
			handbook, err := openManual()
			if err != nil {
				return err
			}
			if columns := terminal.Width(cmd.OutOrStdout()); columns > 0 {
				handbook.Columns = columns
			}
			h := help{cmd.OutOrStdout(), handbook, cmd.Root()}
			if found, rest, err := h.root.Find(args); err == nil && len(rest) == 0 {
				return h.command(found, strings.Join(args, "-"))
			}
			return h.topic(strings.Join(args, " "))
		},
	}
}

// help answers one question.
type help struct {
	out    io.Writer
	manual *manual.Manual
	root   *cobra.Command
}

// command writes the help of a command, and names the page of the same name. For the program itself it lists all pages.
func (h help) command(c *cobra.Command, name string) error {
	c.InitDefaultHelpFlag()
	if err := c.Help(); err != nil {
		return err
	}
	out := terminal.Wrapping(h.out)
	if c == h.root {
		fmt.Fprint(out, "\nTopics for \"muster help TOPIC\"; errors, settings and alerts are topics too:\n\n")
		h.manual.Topics(out)
	} else if page := h.manual.PageCalled(name); page != nil {
		fmt.Fprintf(out, "\nThe manual has the page %q: muster help %s\n", page.Title, page.Path)
	}
	return nil
}

// topic writes the manual's answer, then the setting and the commands that belong to the topic.
func (h help) topic(topic string) error {
	var inManual strings.Builder
	h.manual.Topic(&inManual, cmp.Or(refusalIn(topic), topic))
	setting := h.setting(topic)
	if strings.Contains(inManual.String(), "variable: MUSTER_") { // the reference has defined it
		setting = ""
	}
	answer := strings.TrimSpace(strings.Join([]string{inManual.String(), setting + h.commands(topic)}, "\n"))
	if answer == "" {
		return fmt.Errorf("the manual says nothing about %q; \"muster help\" lists its topics", topic)
	}
	for line := range strings.Lines(answer + "\n") {
		if !strings.HasPrefix(line, "    ") { // code must stay as it is, to be copied
			line = terminal.Wrap(line, terminal.Width(h.out))
		}
		fmt.Fprint(h.out, line)
	}
	return nil
}

// codesEnd is above the codes of all refusals.
const codesEnd = 200

// refusalIn is the code of the refusal that a message describes, or "". Some SDKs print a refusal without its number.
func refusalIn(message string) (number string) {
	unknown, longest := (&client.Error{}).What(), 0
	for code := protocol.NotServing; code < codesEnd && !strings.Contains(message, "(error "); code++ {
		what := (&client.Error{Code: code}).What()
		if what != unknown && len(what) > longest && strings.Contains(message, what) {
			number, longest = strconv.Itoa(int(code)), len(what)
		}
	}
	return number
}

// setting describes the setting of "muster serve" with that name, if there is one.
func (h help) setting(name string) string {
	serve, _, err := h.root.Find([]string{"serve"})
	if err != nil || serve.Flags().Lookup(name) == nil {
		return ""
	}
	flag := serve.Flags().Lookup(name)
	if def := flag.DefValue; def != "" && def != "[]" && !strings.Contains(flag.Usage, "(default") {
		return fmt.Sprintf("Setting:\n  %s: %s (default: %s)\n\n", name, flag.Usage, def)
	}
	return fmt.Sprintf("Setting:\n  %s: %s\n\n", name, flag.Usage)
}

func (h help) commands(topic string) (list string) {
	for _, c := range commandsAbout(h.root, topic) {
		list = cmp.Or(list, "Commands:\n") + fmt.Sprintf("  %-28s %s\n", c.CommandPath(), c.Short)
	}
	return list
}

// commandsAbout finds the commands whose name and description hold the words of a topic.
func commandsAbout(parent *cobra.Command, topic string) (found []*cobra.Command) {
	for _, c := range parent.Commands() {
		if c.IsAvailableCommand() && manual.Holds(c.Name()+" "+c.Short, topic) {
			found = append(found, c)
		}
		found = append(found, commandsAbout(c, topic)...)
	}
	return found
}
