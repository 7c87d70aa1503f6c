package operator

import (
	"net/http"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"muster/admin"
	"muster/internal/remote"
	"muster/internal/web"
	"muster/internal/words"
	"muster/license"
)

// seatRuleFlags set who may have a project's seats, for how long without use, and who sees the holders.
type seatRuleFlags struct {
	allow       []string
	idle        string
	showHolders bool
}

func (f *seatRuleFlags) bind(flags *pflag.FlagSet) {
	flags.StringArrayVar(&f.allow, "allow", nil, "who may use the project, such as anna@* or *@build-*; repeat for "+
		"the whole list; needs --device-labels")
	flags.StringVar(&f.idle, "idle", "",
		"time without use, such as 30m, after which a floating seat goes to a device that waits; 0s: never")
	flags.BoolVar(&f.showHolders, "show-holders", false,
		`let "muster seats" show the labels of those who hold seats; =false stops it`)
}

func (f *seatRuleFlags) change(flags *pflag.FlagSet, in *admin.ProjectChange) error {
	if flags.Changed("allow") {
		in.Allow = new(listOf(f.allow))
	}
	if flags.Changed("show-holders") {
		in.ShowHolders = &f.showHolders
	}
	if flags.Changed("idle") {
		idle, err := web.ParseDuration(f.idle)
		if err != nil {
			return remote.Usage("--idle: %w", err)
		}
		in.IdleSeconds = new(int64(idle / time.Second))
	}
	return nil
}

func showSeatRules(t *table, p *admin.Project) {
	if len(p.Allow) > 0 {
		t.row("allow list", p.Allow)
	}
	if p.IdleSeconds > 0 {
		t.row("idle seats go after", words.Length(p.IdleSeconds))
	}
	if p.ShowHolders {
		t.row("holders are shown", true)
	}
}

func (a *connection) allowDeviceCommand() *cobra.Command {
	const short = "Add a refused device or user to the allow list of a project (error 164)"
	return a.command("allow UUID PROJECT", short, cobra.ExactArgs(2), func(s *session, args []string) error {
		uuid, err := license.PastedUUID(args[0])
		if err != nil {
			return remote.Usage("client UUID %w", err)
		}
		change := &admin.ProjectChange{AllowDevice: &uuid}
		return showAnswer(s, http.MethodPatch, remote.Path("projects", args[1]), change, showProject)
	})
}
