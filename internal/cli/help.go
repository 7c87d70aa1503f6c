package remote

import (
	"slices"

	"github.com/spf13/cobra"
)

// Group is a heading in a program's help, with the names of its commands in their order.
type Group struct {
	Title    string
	Commands []string
}

// GroupCommands makes the help of root list its commands in groups. Call it after all commands are added. A name
// that root does not have is ignored, since some commands exist on one system only.
func GroupCommands(root *cobra.Command, groups []Group) {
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
