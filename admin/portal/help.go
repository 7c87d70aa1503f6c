package portal

import (
	"html/template"
	"io/fs"
	"net/http"
	"strings"

	"muster/docs"
	"muster/internal/manual"
	"muster/internal/web/pages"
)

func (p *Portal) helpRoutes() []route {
	return []route{
		{pattern: "GET /help", handle: p.showHelp},
		{pattern: "GET /help/{page...}", handle: p.showHelp},
	}
}

// helpPage is a page of the manual, or what a search found in it [PKG-4].
type helpPage struct {
	Search string
	Hits   []manual.Hit
	Text   template.HTML
	Index  bool
}

func (p *Portal) showHelp(x *pageRequest) error {
	name := x.R.PathValue("page")
	if strings.HasPrefix(name, "img/") {
		return picture(x, name)
	}
	data := helpPage{Search: strings.TrimSpace(x.R.URL.Query().Get("search")), Index: name == ""}
	if data.Search != "" {
		data.Hits = p.manual.Search(data.Search)
		return x.Show("help", "Help", &data)
	}
	if data.Index {
		name = "README"
	}
	page := p.manual.Page(name)
	if page == nil {
		return pages.Problem(http.StatusNotFound, "not-found", "", "The manual has no such page.")
	}
	var err error
	if data.Text, err = p.manual.HTML(page); err != nil {
		return err
	}
	return x.Show("help", page.Title, &data)
}

// picture serves a picture of the manual.
func picture(x *pageRequest, name string) error {
	data, err := fs.ReadFile(docs.Files, name)
	if err != nil {
		return pages.Problem(http.StatusNotFound, "not-found", "", "The manual has no such picture.")
	}
	x.W.Header().Set("Content-Type", "image/png")
	x.W.Header().Set("Cache-Control", "private, max-age=86400")
	_, err = x.W.Write(data)
	return err
}
