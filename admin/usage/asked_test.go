package usage

import (
	"testing"

	"muster/engine/catalog"
)

func TestRefusalSaysWhatWasAskedAndWhatIsLicensed(t *testing.T) {
	for want, items := range map[string][]string{
		"asked for product “P”; licensed: Q, R": {"Product: Q", "Product: R", "Product: Q"},
		"asked for version 3; licensed: 1, 2":   {"Versions: 1", "Versions: 2", "Versions: 4; Product: Q"},
		"asked for version 3; licensed: 1":      {"Versions: 1", "Versions: 2; Revoked: true"},
		"sent no edition; licensed: pro":        {"Edition: pro"},
		"sent no domain; licensed: example.com": {domain},

		"asked for version 3; licensed: 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, …": {
			"Versions: 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15",
		},
	} {
		s := newSite(t)
		for n, terms := range items {
			s.buy(string(rune('L'+n)), terms)
		}
		s.work(1)
		wantEqual(t, "text", s.lastRefused().AskedText, want)
	}
}

func TestRefusalNamesTheProcessButNotTheOperatorsList(t *testing.T) { // [PRJ-5]
	s := newSite(t)
	s.buy("L")
	s.edit("lab", catalog.ProjectEdit{Validation: &catalog.Validation{Processes: []string{"scan.exe"}}})
	for process, want := range map[string]string{
		"":      "sent no process name or application id",
		"print": "sent the process name or application id “print”",
	} {
		s.device(1).asks.Validation = []byte(process)
		s.work(1)
		wantEqual(t, "text", s.lastRefused().AskedText, want)
	}
}
