package portal

import (
	"regexp"
	"strings"
	"testing"

	"muster/admin"
	"muster/admin/access"
	"muster/internal/web/pages"
	"muster/license"
)

var tags = regexp.MustCompile(`<[^>]*>`)

// Ids stand on the page of their thing alone.
func TestNamesInsteadOfIDs(t *testing.T) {
	b, project := gates(t)
	v := b.as(access.RoleAdmin)
	v.post("/alerts/check")
	v.done("/projects", "name", "Yard")
	added := v.done("/projects/2001-100002/items", "do", "add", "add", "1001/gates")
	added.has("Gate servers is added")
	v.page("/projects/"+project+"?tab=items").has("2 devices hold a seat through this project", `<td class="num">2</td>`)
	for _, path := range []string{
		"/", "/items", "/projects", "/devices", "/devices?state=refused", "/devices/" + deviceName(1), "/items/1001/gates/seats",
		"/report?period=term", "/statistics", "/statistics?measure=concurrency", "/statistics/day?item=1001/gates&project=" + project,
		"/alerts", "/search?q=gate", "/audit?search=project.edit",
	} {
		text := tags.ReplaceAllString(v.page(path).body, " ")
		for _, id := range []string{"1001/gates", project, deviceName(2)} {
			if strings.Contains(text, id) {
				t.Errorf("%s shows the id %s", path, id)
			}
		}
	}
	v.page("/items/1001/gates").has("1001/gates")
}

func TestItemsWithOneDescription(t *testing.T) {
	b, _ := gates(t)
	b.call("POST", "license-files?project=new&name=Yard", b.signed("1002", 1, gateItems("5")), nil)
	b.as(access.RoleViewer).page("/items").has("Gate servers (1001/gates)", "Gate servers (1002/gates)")
}

func TestOrderOfItems(t *testing.T) {
	b, _ := gates(t) // full
	item := append(itemOf("z", "scan", "5"), license.Field{Name: "Description", Value: "archive scans"})
	b.call("POST", "license-files?project=new&name=Yard", b.signed("1002", 1, [][]license.Field{item}), nil)
	v := b.as(access.RoleViewer)
	first := regexp.MustCompile(`class="row-name"[^>]*>([^<]*)`)
	for query, want := range map[string]string{"": "Gate servers", "?sort=name": "archive scans"} {
		if got := first.FindStringSubmatch(v.page("/items" + query).body)[1]; got != want {
			t.Errorf("%q begins with %q, want %q", query, got, want)
		}
	}
}

// A page that shows one project's numbers says so.
func TestStatisticsOfOneProject(t *testing.T) {
	b, _ := gates(t)
	b.call("POST", "projects", admin.NewProject{Name: "Yard"}, nil)
	v := b.as(access.RoleViewer)
	v.page("/statistics").lacks(`id="narrowed"`)
	g := v.page("/statistics?measure=devices")
	g.has(`id="narrowed"`)
}

// The page drops a project that it chose itself as soon as it needs none. The user's own choice stays.
func TestStatisticsDropAutomaticProject(t *testing.T) {
	b, _ := gates(t)
	var yard admin.Project
	var list admin.ItemList
	b.call("POST", "projects", admin.NewProject{Name: "Yard"}, &yard)
	b.call("GET", "items", nil, &list)
	v, selected := b.as(access.RoleViewer), `value="`+yard.ID+`" selected`
	for _, measure := range []string{"uses", "devices", "concurrency"} {
		path := "/statistics?measure=" + measure + "&item=" + list.Items[0].Name + "&project=" + yard.ID
		v.page(path+"&chosen="+yard.ID).lacks(selected, `id="narrowed"`)
		own := v.page(path + "&chosen=another")
		own.has(selected)
		own.lacks(`name="chosen"`)
	}
}

func TestModuleKeepsItsColor(t *testing.T) {
	x := &pageRequest{}
	colors := func(lines ...admin.DataLine) map[string]int {
		byName := map[string]int{}
		for _, l := range x.chartOf(&admin.Statistics{Measure: "uses", Series: lines}).Series {
			byName[l.Name] = l.Color
		}
		return byName
	}
	line := func(name string, number uint32) admin.DataLine {
		return admin.DataLine{Name: name, Number: number, Total: 1}
	}
	both, other := colors(line("1D", 1), line("QR", 2)), colors(line("QR", 2), line("PDF", 14))
	if both["QR"] != other["QR"] || both["QR"] == both["1D"] || other["QR"] == other["PDF"] {
		t.Errorf("%v, then %v", both, other)
	}
}

// Ctrl K offers the place before the manual.
func TestSearchFindsThePlace(t *testing.T) {
	b, _ := gates(t)
	v := b.as(access.RoleAdmin)
	v.done("/projects", "name", "Gate") // a word of the item's name, too
	first := regexp.MustCompile(`(?s)id="found".*?<a href="([^"]*)"`)
	for text, want := range map[string]string{
		"backup": "settings/backup", "password": "security#own-title", "mail": "alerts?set=mail#mail-title",
		"another computer": "settings/portal", "certificate": "settings/portal", "time zone": "security#zone",
		"error 120": "items/1001/gates/seats", "120": "items/1001/gates/seats", "limit exceeded (error 120, item 1001/gates)": "items/1001/gates/seats",
		"audit": "audit", "statistics": "statistics", "warehouse": "projects/2001-100001", "gate": "projects/2001-100002",
	} {
		if got := first.FindStringSubmatch(v.page("/search" + pages.Query("q", text)).body); got == nil || got[1] != want {
			t.Errorf("%q leads to %q, want %s", text, got[1:], want)
		}
	}
	for _, p := range places {
		path, anchor, _ := strings.Cut(strings.TrimPrefix(p.Path, "./"), "#")
		if g := v.page("/" + path); anchor != "" {
			g.has(`id="` + anchor + `"`)
		}
	}
	v.page("/devices?search=" + deviceName(5)[:8]).has("Devices that were refused in the last")
	b.as(access.RoleViewer).page("/search?q=backup").lacks("settings/backup")
}
