package command

import (
	"context"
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
var listedBy = map[string]string{"license": licenseGroup, "organization": "customer", "template": "template"}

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
		if c.Flags().Lookup(flag) != nil && (c.Name() != "create" || flag != "license") { // that id is new
			_ = c.RegisterFlagCompletionFunc(flag, a.offer(group)) // the flag exists, and has no other
		}
	}
}

// offer lists the first column of a group's list, with the second as its description. After an error it offers nothing,
// and the command itself says what is wrong.
func (a *connection) offer(name string) cobra.CompletionFunc {
	return func(c *cobra.Command, _ []string, begun string) (names []string, _ cobra.ShellCompDirective) {
		list := listOf(name)
		client, err := a.connect(c)
		if list == nil || err != nil {
			return nil, cobra.ShellCompDirectiveNoFileComp
		}
		rows, _ := list.fetch(c.Context(), client, begun)
		for _, found := range rows {
			names = append(names, cobra.CompletionWithDesc(list.nameIn(found), pages.Plain(found[list.columns[1]])))
		}
		return names, cobra.ShellCompDirectiveNoFileComp
	}
}

// listOf is the verb that lists the things of a group, or nil.
func listOf(name string) *verb {
	i := slices.IndexFunc(groups, func(g group) bool { return g.use == name })
	if i < 0 || groups[i].verbs[0].rows == "" {
		return nil
	}
	return &groups[i].verbs[0]
}

type row = map[string]json.RawMessage

// fetch reads the first page of a list. A list that can be searched is narrowed to the beginning of a word.
func (v *verb) fetch(ctx context.Context, client *remote.Client, begun string) (rows []row, err error) {
	path := remote.Path(v.path)
	if begun != "" && slices.Contains(v.query, "search") {
		path += "?search=" + url.QueryEscape(begun)
	}
	var answer map[string]json.RawMessage
	if err := client.Call(ctx, http.MethodGet, path, nil, &answer); err != nil {
		return nil, err
	}
	err = json.Unmarshal(answer[v.rows], &rows)
	return rows, err
}

// nameIn is the first column of a list's row, by which commands name it.
func (v *verb) nameIn(found row) (name string) {
	value := found[v.columns[0]]
	if json.Unmarshal(value, &name) != nil { // a number
		return string(value)
	}
	return name
}
