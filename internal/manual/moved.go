package manual

import (
	"fmt"
	"html"
	"html/template"
	"maps"
	"path"
	"slices"
	"strings"
)

// addPointers adds a page that names the file for each of forContributors. They are neither listed nor searched.
func (m *Manual) addPointers() {
	const text = "# A page for contributors\n\nSee `%s`, in the sources or in the archive of a release.\n"
	for name, file := range forContributors {
		m.add(name, docsFolder, fmt.Appendf(nil, text, file))
	}
}

// presentAddress is where a page is now: a path, or a section's address if it was merged into another page.
func presentAddress(name string) string {
	if successors := movedPages[strings.ToLower(name)]; successors != nil {
		return successors[0]
	}
	return name
}

// MergedInto is the portal's address of the section that an earlier page has become, or "".
func MergedInto(name string) string {
	if address := presentAddress(name); address != name && strings.Contains(address, "#") {
		return helpAddress + address
	}
	return ""
}

// movedAnchors has the present address for each anchor of an earlier page.
func (m *Manual) movedAnchors(name string) map[string]string {
	name = strings.ToLower(name)
	addresses := map[string]string{}
	for _, successor := range slices.Backward(movedPages[name]) { // the first one wins
		p := m.Page(successor)
		for _, anchor := range p.anchors {
			addresses[anchor] = p.Path + "#" + anchor
		}
	}
	for earlier, address := range renamedHeadings {
		if anchor, ok := strings.CutPrefix(earlier, name+"#"); ok {
			addresses[anchor] = address
		}
	}
	return addresses
}

// movedTopic is the present address for an earlier page or heading, also by its last part alone; "" for none.
func (m *Manual) movedTopic(topic string) string {
	if name, anchor, ok := strings.Cut(topic, "#"); ok {
		return m.movedAnchors(name)[anchor]
	}
	for _, earlier := range slices.Sorted(maps.Keys(movedPages)) {
		if spelling(path.Base(earlier)) == spelling(topic) {
			return presentAddress(earlier)
		}
	}
	for _, earlier := range slices.Sorted(maps.Keys(renamedHeadings)) {
		if _, anchor, _ := strings.Cut(earlier, "#"); singular(anchor) == singular(Anchor(topic)) {
			return renamedHeadings[earlier]
		}
	}
	return ""
}

// Forwards renders a link for each anchor of an earlier page that is missing on the page shown in its place. A browser
// does not send the anchor, so the server can't redirect it. The portal's script follows the link that the address
// names, and the style sheet hides the others.
func (m *Manual) Forwards(name string) template.HTML {
	var out strings.Builder
	shown, addresses := m.Page(name), m.movedAnchors(name)
	for _, anchor := range slices.Sorted(maps.Keys(addresses)) {
		if to := addresses[anchor]; !slices.Contains(shown.anchors, anchor) {
			fmt.Fprintf(&out, `<p class="moved" id="%s">This topic is on the page <a href="%s">%s</a>.</p>`,
				anchor, helpAddress+to, html.EscapeString(m.Page(to).Title))
		}
	}
	return template.HTML(out.String())
}
