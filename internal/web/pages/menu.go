package pages

import (
	"slices"
	"strings"
)

// Section is a part of a site that the menu leads to, or one of its tabs.
type Section struct {
	Path, Title, Icon string // the addresses of its pages begin with Path; "" is the home page
	Purpose           string // in a sentence, for a page that lists sections
	ForAdmins         bool
	Tabs              []Section // shown above each of its pages but an overview
}

// Has says whether the page with a path belongs to the section.
func (s Section) Has(path string) bool {
	inTab := func(tab Section) bool { return tab.Has(path) }
	return path == s.Path || strings.HasPrefix(path, s.Path+"/") || slices.ContainsFunc(s.Tabs, inTab)
}

// TabsFor are the tabs that a visitor may open.
func (s Section) TabsFor(admin bool) []Section {
	return slices.DeleteFunc(slices.Clone(s.Tabs), func(tab Section) bool { return tab.ForAdmins && !admin })
}

// sections are all entries of the menu.
func (s *Site) sections() []Section { return slices.Concat(s.Nav, s.NavFoot) }

// Tabs are the page and those beside it; none if it is no tab.
func (p *Page) Tabs() []Section {
	for _, s := range p.sections() {
		if slices.ContainsFunc(s.Tabs, func(tab Section) bool { return tab.Has(p.Path) }) {
			return s.TabsFor(p.Admin)
		}
	}
	return nil
}
