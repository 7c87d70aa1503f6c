package catalog

import "testing"

func TestFindItem(t *testing.T) {
	s := newServer(t)
	s.buy("L", "Description: Scanner", "Product: Q; Description: Printer", "Product: Scanner", "Product: R")
	s.buy("Old", "Description: Printer; Revoked: true", "Description: Fax; Revoked: true")
	_, err := s.ArchiveLicense("Old", true)
	s.must(err)
	s.buy("M", "Product: R")
	for rule, c := range map[string]struct{ text, want string }{
		"by id, without blanks around it":      {" L/b ", "L/b"},
		"by product, in any case":              {"q", "L/b"},
		"a description goes before a product":  {"scanner", "L/a"},
		"a listed item before an archived one": {"Printer", "L/b"},
		"an archived item if no other fits":    {"Fax", "Old/b"},
	} {
		if got := s.item(c.text).Name(); got != c.want {
			t.Errorf("%s: got %s, want %s", rule, got, c.want)
		}
	}
	for text, want := range map[string]string{"R": "such as L/d and M/a", "Scan": `no item "Scan"`, "": `no item ""`} {
		_, err := s.Current().FindItem(text)
		wantRefusal(t, err, ErrNotFound, want)
	}
}
