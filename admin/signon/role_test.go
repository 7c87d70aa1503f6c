package signon

import "testing"

func TestRoleOfPastedGroup(t *testing.T) {
	s := Settings{Admins: []string{"it\u00a0admins\u200b", "\u200b"}, Viewers: []string{"staff"}}
	for group, want := range map[string]string{"it admins": "admin", "staff": "viewer", "sta\u200bff": "", "": ""} {
		if got := s.Role([]string{group}); got != want {
			t.Errorf("the group %q has the role %q, want %q", group, got, want)
		}
	}
}
