package command

import (
	"encoding/json"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"muster/internal/remote"
	"muster/internal/web/pages"
)

// listedBy is the group of commands that lists the values of a flag.
var listedBy = map[string]string{"license": "entitlement", "organization": "customer", "template": "template"}

// complete lets the Tab key offer what the verb "list" of a group shows: for the first argument of the group's verbs,
// and for the flags in listedBy.
func (a *connection) complete(c *cobra.Command, group string) {
	if places := strings.Fields(c.Use)[1:]; len(places) > 0 && places[0] == strings.ToUpper(places[0]) {
		c.ValidArgsFunction = func(c *cobra.Command, args []string, begun string) ([]string, cobra.ShellCompDirective) {
			if len(args) > 0 {
				return nil, cobra.ShellCompDirectiveNoFileComp
			}
			return a.offer(group)(c, args, begun)
		}
	}
	for flag, group := range listedBy {
		_ = c.RegisterFlagCompletionFunc(flag, a.offer(group)) // it fails if the command has no such flag
	}
}

// offer lists the first column of a group's list, with the second as its description. After an error it offers nothing,
// and the command itself says what is wrong.
func (a *connection) offer(name string) cobra.CompletionFunc {
	return func(c *cobra.Command, _ []string, begun string) (names []string, _ cobra.ShellCompDirective) {
		i := slices.IndexFunc(groups, func(g group) bool { return g.use == name })
		if i < 0 || groups[i].verbs[0].rows == "" {
			return nil, cobra.ShellCompDirectiveNoFileComp
		}
		list := &groups[i].verbs[0]
		for _, row := range a.rowsOf(c, list, begun) {
			names = append(names, cobra.CompletionWithDesc(
				strings.Trim(string(row[list.columns[0]]), `"`), pages.Plain(row[list.columns[1]])))
		}
		return names, cobra.ShellCompDirectiveNoFileComp
	}
}

func (a *connection) rowsOf(c *cobra.Command, list *verb, begun string) (rows []map[string]json.RawMessage) {
	client, err := a.connect(c)
	if err != nil {
		return nil
	}
	path := remote.Path(list.path)
	if begun != "" && slices.Contains(list.query, "search") { // the first page may lack it
		path += "?search=" + url.QueryEscape(begun)
	}
	var answer map[string]json.RawMessage
	if client.Call(c.Context(), http.MethodGet, path, nil, &answer) != nil || json.Unmarshal(answer[list.rows], &rows) != nil {
		return nil
	}
	return rows
}
