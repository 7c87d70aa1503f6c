package sale

import (
	"testing"

	"muster/activation/store"
)

// [SALE-7]
func TestErasureChangesOnlyTheBuyersPartOfKeptAnswers(t *testing.T) {
	s := newShop(t)
	s.sellTo(`"organization": "7", "name": "Maria", "contacts": ["maria@example.org"]`)
	answers := []struct{ rule, kept, want string }{
		{"the buyer", `{"name":"Mary","organization":"7"}`, `{"name":"(erased)","organization":"7"}`},
		{"a namesake", `{"organization": "8", "name": "Maria"}`, `{"organization": "8", "name": "Maria"}`},
		{"an address alone", `{"contacts":["maria@example.org","e@b.org"]}`, `{"contacts":["(erased)","e@b.org"]}`},
		{
			"a warning that quotes the buyer", `{"organization":"8","warnings":["Maria has it too","no quota"]}`,
			`{"organization":"8","warnings":["(erased)","no quota"]}`,
		},
		{"an empty answer", ``, ``},
	}
	const keep = "INSERT INTO answers (caller, key, request, status, body, at) VALUES ('shop', ?, '', 200, ?, 0)"
	for _, a := range answers {
		s.write(func(tx *store.Tx) error { return tx.Run(keep, a.rule, s.Store.Seal([]byte(a.kept))) })
	}
	s.erase("7")
	for _, a := range answers {
		got, err := s.Store.Vault.Open([]byte(s.column("SELECT body FROM answers WHERE key = ?", a.rule)))
		s.must(err)
		s.want(a.rule, string(got), a.want)
	}
}
