package operator

import (
	"cmp"
	"net/http"
	"strings"

	"github.com/spf13/cobra"

	"muster/admin"
	"muster/internal/remote"
)

// completeNames lets the Tab key offer projects, licenses and items, wherever the usage line of a command names one.
func (a *connection) completeNames(parent *cobra.Command) {
	for _, c := range parent.Commands() {
		a.completeNames(c)
		if !c.HasSubCommands() && c.ValidArgsFunction == nil {
			c.ValidArgsFunction = a.namesFor
		}
	}
}

// namesFor asks the server for the values of a command's next argument.
func (a *connection) namesFor(cmd *cobra.Command, args []string, _ string) ([]string, cobra.ShellCompDirective) {
	places := strings.Fields(cmd.Use)[1:]
	if len(args) >= len(places) || namesOf[places[len(args)]] == nil {
		return nil, cobra.ShellCompDirectiveDefault
	}
	s, err := a.session(cmd)
	if err != nil {
		return nil, cobra.ShellCompDirectiveNoFileComp // the command itself says what is wrong
	}
	names, _ := namesOf[places[len(args)]](s) // the same
	return names, cobra.ShellCompDirectiveNoFileComp
}

// namesOf lists the values of each kind of argument, with a word about each.
var namesOf = map[string]func(*session) ([]string, error){
	"PROJECT": func(s *session) (names []string, err error) {
		var list admin.ProjectList
		err = s.call(http.MethodGet, remote.Path("projects"), nil, &list)
		for _, p := range list.Projects {
			names = append(names, cobra.CompletionWithDesc(p.ID, p.Name))
		}
		return names, err
	},
	"LICENSE": func(s *session) (names []string, err error) {
		var list admin.LicenseFileList
		err = s.call(http.MethodGet, remote.Path("license-files"), nil, &list)
		for _, f := range list.LicenseFiles {
			names = append(names, cobra.CompletionWithDesc(f.LicenseID, cmp.Or(f.Title, f.Alias)))
		}
		return names, err
	},
	"ITEM": func(s *session) (names []string, err error) {
		var list admin.ItemList
		err = s.call(http.MethodGet, remote.Path("items"), nil, &list)
		for _, i := range list.Items {
			names = append(names, cobra.CompletionWithDesc(i.Name, cmp.Or(i.Description, i.Product)))
		}
		return names, err
	},
}
