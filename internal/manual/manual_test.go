package manual_test

import (
	"bytes"
	"os"
	"regexp"
	"strings"
	"testing"

	"muster/docs"
	"muster/internal/manual"
	"muster/protocol"
)

func open(t *testing.T) *manual.Manual {
	t.Helper()
	m, err := manual.Open(docs.Files, docs.Changelog)
	if err != nil {
		t.Fatal(err)
	}
	return m
}

// Every code that a device can get has its remedy in the manual [PKG-4].
func TestEveryCodeHasAPlace(t *testing.T) {
	m := open(t)
	for code := protocol.Code(1); code < 200; code++ {
		number, text, _ := strings.Cut(code.String(), " ")
		if text == "unknown code" {
			continue
		}
		if link := m.Link(number); !strings.HasPrefix(link, "help/reference/errors#1") {
			t.Errorf("%v leads to %q", code, link)
		}
	}
}

func TestTopics(t *testing.T) {
	m := open(t)
	for topic, want := range map[string][]string{
		"113": {"cause: the item was revoked", "remedy: "}, "107": {"106, 107, 108, 109"}, "MusterDiskLow": {"free space"},
		"backup": {"muster backup"}, "settings": {"SETTINGS", "devices-max"}, "quota exhausted": {"THE QUOTA IS USED UP"},
		"mirrored": {"No topic is called \"mirrored\"", "Reliability"}, "grants": {"(Seats"},
	} {
		var out strings.Builder
		if !m.Topic(&out, topic) {
			t.Errorf("%s: nothing", topic)
		}
		for _, w := range want {
			if !strings.Contains(out.String(), w) {
				t.Errorf("%s: no %q in\n%s", topic, w, out.String())
			}
		}
		for line := range strings.Lines(out.String()) {
			if len([]rune(line)) > 140 && !strings.HasPrefix(line, "    ") {
				t.Errorf("%s: a long line: %s", topic, line)
			}
		}
	}
	var out strings.Builder
	if m.Topic(&out, "flux capacitor") || m.Link("flux capacitor") != "" || out.Len() > 0 {
		t.Errorf("of nothing: %s", &out)
	}
}

// The portal's search takes whole words, and shows the reference first.
func TestSearch(t *testing.T) {
	m := open(t)
	for query, want := range map[string]string{
		"port": "install/ports", "How do I reset my password?": "operate/troubleshooting#lost-password",
		"exit codes": "reference/errors#exit-codes",
		"seats":      "operate/seats#seats", "firew": "install/ports", "license key": "operate/projects#projects",
	} {
		if hits := m.Search(query); len(hits) == 0 || !strings.HasPrefix(hits[0].Page+"#"+hits[0].Anchor, want) {
			t.Errorf("%s: %v, want first %s", query, hits, want)
		}
	}
	if manual.Holds("Import it", "port") || !manual.Holds("Ports", "port") || len(m.Search("?")) > 0 {
		t.Error("words do not count as a whole")
	}
	if manual.Holds("floor of a disk", "disk-floor") || !manual.Holds("disk-floor", "--disk-floor disk") {
		t.Error("a name is found as a whole, and by its parts")
	}
}

func TestPagesForContributorsAreLeftOut(t *testing.T) {
	m := open(t)
	if hits := m.Search("a page for contributors archive"); len(hits) > 0 || m.Page("internals/PROTOCOL") != nil {
		t.Errorf("pages for contributors are found: %v", hits)
	}
}

func rendered(t *testing.T, m *manual.Manual, name string) string {
	t.Helper()
	text, err := m.HTML(m.Page(name))
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func TestTopicsByName(t *testing.T) {
	m := open(t)
	for topic, want := range map[string]string{
		"operate/seats#grants": "operate/seats#grants", "docs/operate/api.md": "operate/api",
		"hosting": "sell/hosting", "cluster": "operate/high-availability",
	} {
		if got := m.Link(topic); got != "help/"+want {
			t.Errorf("%s leads to %q, want %s", topic, got, want)
		}
	}
}

func TestPortalHasNoDeadEnds(t *testing.T) {
	m := open(t)
	for name, want := range map[string]string{
		"develop/c":         "(sdk/c/examples/reader.c)",
		"install/upgrade":   `<a href="help/changelog">`,
		"changelog":         `<a href="help/install/upgrade">`,
		"start/individuals": `<img src="help/img/buyer-phone.png"`,
	} {
		if !strings.Contains(rendered(t, m, name), want) {
			t.Errorf("%s lacks %s", name, want)
		}
	}
}

func TestTerminalHasNoDeadEnds(t *testing.T) {
	m := open(t)
	for topic, want := range map[string]string{
		"develop/c":                           "(sdk/c/examples/reader.c)",
		"changelog":                           "BEFORE YOU UPGRADE",
		"entitlement":                         "(Glossary)",
		"quota":                               "(Glossary)",
		"lmstat":                              "muster seats",
		"new-machine":                         "grants: muster help operate/seats#grants\n",
		"operate/high-availability#set-it-up": "\n       # systemctl start muster\n\n4. Repeat",
	} {
		var out strings.Builder
		m.Topic(&out, topic)
		if !strings.Contains(out.String(), want) {
			t.Errorf("%s: no %q in\n%s", topic, want, &out)
		}
	}
}

// Every code of the native library has a row. A refusal's name leads to the row of its number.
func TestNamesOfCodes(t *testing.T) {
	header, err := os.ReadFile("../../cmd/libmuster/muster.h")
	if err != nil {
		t.Fatal(err)
	}
	codes, _, _ := strings.Cut(string(header[bytes.Index(header, []byte("MUSTER_NULL_ARGUMENT =")):]), "};")
	m := open(t)
	for _, code := range regexp.MustCompile(`(MUSTER_\w+) = (\d+)`).FindAllStringSubmatch(codes, -1) {
		if link := m.Link(code[1]); link == "" || len(code[2]) == 3 && link != m.Link(code[2]) {
			t.Errorf("%s leads to %q", code[0], link)
		}
	}
}

var links = regexp.MustCompile(`(?:href|src)="([^"]+)"`)

// Pages link to each other, to headings that are there, and load nothing from elsewhere.
func TestPages(t *testing.T) {
	m := open(t)
	index := m.Page("readme")
	if index == nil {
		t.Fatal("there is no index")
	}
	if html, err := m.HTML(index); err != nil || strings.Contains(string(html), "contributors") || !strings.Contains(string(html), "operate/monitoring") {
		t.Errorf("the index lists pages for developers, or not those for users: %v", err)
	}
	seen, rest := map[string]string{}, []string{index.Path}
	for len(rest) > 0 {
		path := rest[0]
		rest = rest[1:]
		if _, done := seen[path]; done {
			continue
		}
		p := m.Page(path)
		if p == nil {
			t.Errorf("a link leads to %s, which is not there", path)
			continue
		}
		html, err := m.HTML(p)
		if err != nil {
			t.Fatal(err)
		}
		seen[path] = string(html)
		for _, link := range links.FindAllStringSubmatch(string(html), -1) {
			to, _, _ := strings.Cut(link[1], "#")
			switch {
			case strings.HasPrefix(to, "help/img/"), strings.Contains(to, "://"), strings.HasPrefix(to, "mailto:"):
			case strings.HasPrefix(to, "help/"):
				rest = append(rest, strings.TrimPrefix(to, "help/"))
			default:
				t.Errorf("%s links to %s", path, link[1])
			}
		}
	}
	if len(seen) < 20 {
		t.Errorf("%d pages can be reached", len(seen))
	}
	for path, html := range seen {
		for _, link := range links.FindAllStringSubmatch(html, -1) {
			to, anchor, _ := strings.Cut(strings.TrimPrefix(link[1], "help/"), "#")
			if anchor != "" && !strings.Contains(link[1], "://") && !strings.Contains(seen[to], `id="`+anchor+`"`) {
				t.Errorf("%s links to %s, and there is no such place", path, link[1])
			}
		}
	}
}
