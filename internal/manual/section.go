package manual

import (
	"bytes"
	"fmt"
	"html/template"
	"slices"
)

// SectionHTML renders one section of a page, given the anchor of its heading.
func (m *Manual) SectionHTML(p *Page, anchor string) (template.HTML, error) {
	i := slices.IndexFunc(m.sections, func(s *Section) bool { return s.Page == p && s.Anchor == anchor })
	if i < 0 {
		return "", fmt.Errorf("manual: %s has no heading with the anchor %q", p.Path, anchor)
	}
	var out bytes.Buffer
	for _, node := range m.sections[i].nodes {
		if err := m.markdown.Renderer().Render(&out, p.source, node); err != nil {
			return "", fmt.Errorf("manual: %s: %w", p.Path, err)
		}
	}
	return template.HTML(out.String()), nil
}
