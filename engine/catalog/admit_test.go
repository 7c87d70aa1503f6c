package catalog

import (
	"testing"

	"muster/protocol"
)

func TestAdmit(t *testing.T) { // [CLI-1], [ERR-1]
	s := newServer(t)
	s.edit(s.addProject("main"), ProjectEdit{Password: new("secret")})
	s.edit(s.addProject("off"), ProjectEdit{Disabled: new(true)})
	for name, c := range map[string]struct {
		project, organization, password string
		want                            Admission
	}{
		"a project and its password":        {"acme-main", "", "secret", Admission{protocol.OK, 1, 2}},
		"a project and its organization":    {"acme-main", "acme", "secret", Admission{protocol.OK, 1, 2}},
		"an organization means its default": {"", "acme", "secret", Admission{protocol.OK, 1, 2}},
		"a wrong password":                  {"acme-main", "", "Secret", Admission{protocol.WrongPassword, 1, 0}},
		"a missing password":                {"acme-main", "", "", Admission{protocol.WrongPassword, 1, 0}},
		"a disabled project":                {"acme-off", "", "", Admission{protocol.ProjectDisabled, 2, 1}},
		"the organization is checked first": {"acme-off", "other", "x", Admission{protocol.ProjectOfOther, 2, 0}},
		"an unknown project":                {"acme-none", "", "", Admission{Code: protocol.NoSuchProject}},
		"a malformed project id":            {"acme main", "", "", Admission{Code: protocol.BadProjectID}},
		"an unknown organization":           {"", "other", "", Admission{Code: protocol.NoDefaultProject}},
		"neither project nor organization":  {"", "", "secret", Admission{Code: protocol.NoProjectGiven}},
	} {
		if got := s.Current().Admit(c.project, c.organization, c.password, s.now); got != c.want {
			t.Errorf("%s: got %+v, want %+v", name, got, c.want)
		}
	}
}

func TestOldPasswords(t *testing.T) { // [PRJ-3], [CLI-12]
	withGrace := func(password string) ProjectEdit { return ProjectEdit{Password: &password, PasswordGrace: 60} }
	for name, c := range map[string]struct {
		edits   []ProjectEdit
		seconds int64
		valid   bool
	}{
		"a new password ends the old one":         {[]ProjectEdit{{Password: new("b")}}, 0, false},
		"the same password changes nothing":       {[]ProjectEdit{{Password: new("a")}}, 0, true},
		"the old password is valid in its grace":  {[]ProjectEdit{withGrace("b")}, 59, true},
		"the old password ends with its grace":    {[]ProjectEdit{withGrace("b")}, 60, false},
		"a second grace keeps the first":          {[]ProjectEdit{withGrace("b"), withGrace("c")}, 0, true},
		"a password without a grace ends graces":  {[]ProjectEdit{withGrace("b"), {Password: new("c")}}, 0, false},
		"the operator can end all graces at once": {[]ProjectEdit{withGrace("b"), {EndGraces: true}}, 0, false},
	} {
		t.Run(name, func(t *testing.T) {
			s := newServer(t)
			id := s.addProject("main")
			generation := s.edit(id, ProjectEdit{Password: new("a")}).Generation
			for _, change := range c.edits {
				s.edit(id, change)
			}
			admitted := s.Current().Admit(id, "", "a", s.now+c.seconds).Code == protocol.OK
			ticketValid := s.project(id).GenerationValid(generation, s.now+c.seconds)
			if admitted != c.valid || ticketValid != c.valid {
				t.Errorf("password valid: %t, ticket valid: %t; want %t for both", admitted, ticketValid, c.valid)
			}
		})
	}
}
