package cli

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"muster/internal/terminal"
)

// Group is a heading in a program's help, with the names of its commands in their order.
type Group struct {
	Title    string
	Commands []string
}

// groupCommands makes the help of root list its commands in groups. A name that root does not have is ignored, since
// some commands exist on one system only.
func groupCommands(root *cobra.Command, groups []Group) {
	var order []string
	for _, g := range groups {
		root.AddGroup(&cobra.Group{ID: g.Title, Title: g.Title + ":"})
		order = append(order, g.Commands...)
		for _, c := range root.Commands() {
			if slices.Contains(g.Commands, c.Name()) {
				c.GroupID = g.Title
			}
		}
		if slices.Contains(g.Commands, "help") { // cobra adds these two itself
			root.SetHelpCommandGroupID(g.Title)
		}
		if slices.Contains(g.Commands, "completion") {
			root.SetCompletionCommandGroupID(g.Title)
		}
	}
	usage := root.UsageFunc()
	root.SetUsageFunc(func(c *cobra.Command) error {
		// Commands returns cobra's own list, which it sorts by name only once.
		slices.SortFunc(root.Commands(), func(a, b *cobra.Command) int {
			return slices.Index(order, a.Name()) - slices.Index(order, b.Name())
		})
		return usage(c)
	})
}

// lineBreak is a break inside a paragraph.
var lineBreak = regexp.MustCompile(`(?m)^(\S.*)\n(\S)`)

// fitHelp lists flags in the order of their declaration, which begins with the common ones, and wraps the help at a
// terminal.
func fitHelp(root *cobra.Command) {
	const entry = "{{rpad .Name .NamePadding }} "
	root.SetUsageTemplate(strings.ReplaceAll(root.UsageTemplate(), entry, entry+" ")) // two spaces mark a description
	root.SetHelpFunc(func(cmd *cobra.Command, _ []string) {
		cmd.Flags().SortFlags = false
		text := strings.ReplaceAll(strings.TrimSpace(cmp.Or(cmd.Long, cmd.Short)), "\t", "  ")
		columns := terminal.Width(cmd.OutOrStdout())
		for columns > 0 && lineBreak.MatchString(text) {
			text = lineBreak.ReplaceAllString(text, "$1 $2")
		}
		fmt.Fprint(cmd.OutOrStdout(), terminal.Wrap(text+"\n\n"+cmd.UsageString(), columns))
	})
}
