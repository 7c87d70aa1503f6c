package operator

import (
	"fmt"
	"net/http"
	"strings"

	"muster/admin"
	"muster/internal/cli"
	"muster/internal/input"
	"muster/internal/remote"
)

// canAsk reports whether the input is a terminal.
func (s *session) canAsk() bool { return input.IsTerminal(s.in) }

// agreeToTrust asks whether a vendor's key is to be trusted [LINK-0]. A script learns which flag it needs.
func (s *session) agreeToTrust(key *admin.NewKey, otherwise string) error {
	signed := fmt.Sprintf("Signed by %s, fingerprint %s.", key.Vendor, key.Fingerprint)
	if doubt := key.Doubt(); doubt != "" {
		signed += " " + doubt
	}
	if !s.canAsk() {
		return fmt.Errorf("%s: its key is not trusted here. %s If that is your vendor's fingerprint, add --trust %s",
			otherwise, signed, key.Fingerprint)
	}
	return cli.Agree(s.cmd, signed+"\nTrust this vendor and continue?")
}

// confirmProject asks about a project by its name, since the command line may have its id.
func (s *session) confirmProject(id string, question func(p *admin.Project) string) error {
	return cli.ConfirmWith(s.cmd, func() (string, error) {
		var p admin.Project
		err := s.call(http.MethodGet, remote.Path("projects", id), nil, &p)
		return question(&p), err
	})
}

// changeQuestion lists what "muster audit undo" can't take back of a change. It is "" if there is nothing.
func changeQuestion(p *admin.Project, in *admin.ProjectChange) string {
	effects := in.Losses(p)
	if effects == nil {
		return ""
	}
	return fmt.Sprintf("Change the project %s (%s)? %s", p.Name, p.ID, strings.Join(effects, " "))
}
