package main

import (
	"os"
	"regexp"
	"strings"
	"testing"
	"time"

	"muster/license/issue"
)

// modelRow is a row of the table of models: the name, the charge way, the other terms, and the command.
var modelRow = regexp.MustCompile("(?m)^\\| \\*\\*(.+)\\*\\* \\|.+\\| `(\\S+)` \\|(.*)\\| `muster-vendor (.+)` \\|$")

// Each command of the manual's table makes a license with the charge way and the terms of its row.
func TestTableOfModels(t *testing.T) {
	manual, err := os.ReadFile("../../docs/sell/license-models.md")
	if err != nil {
		t.Fatal(err)
	}
	rows := modelRow.FindAllStringSubmatch(string(manual), -1)
	if len(rows) != len(issue.Models) {
		t.Fatalf("the table has %d rows for %d models", len(rows), len(issue.Models))
	}
	t.Chdir(t.TempDir())
	run := func(line string) string {
		var out, said strings.Builder
		if code := Run(strings.Fields(line), nil, &out, &said); code != exitOK {
			t.Fatalf("%s: exit code %d: %s", line, code, &said)
		}
		return out.String()
	}
	run("keygen --vendor Acme --out acme.key")
	common := regexp.MustCompile("`…` stands for `(.+?)`").FindSubmatch(manual)[1]
	filled := strings.NewReplacer("…", string(common), "DAY", time.Now().AddDate(1, 0, 0).Format(time.DateOnly))
	for i, row := range rows {
		if m, err := issue.ParseModel(row[1]); m.Name != issue.Models[i].Name || !strings.Contains(row[0], m.Sells) {
			t.Errorf("row %d is not that of %+v: %s, %v", i+1, issue.Models[i], row[0], err)
		}
		text := run(filled.Replace(row[4]))
		terms := "`ChargeWay: " + row[2] + "`" + row[3]
		for _, term := range regexp.MustCompile("`(.+?)`").FindAllStringSubmatch(terms, -1) {
			if !strings.Contains(text, term[1]+"\n") {
				t.Errorf("%s: no %q in\n%s", row[1], term[1], text)
			}
		}
	}
}
