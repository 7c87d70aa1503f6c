package customer

import (
	"html/template"
	"net/http"
	"strings"

	"muster/internal/web/pages"
)

// printedPage is a license file on paper, for the way into a site without a network: as
// text, and as QR codes that a scanner types in.
type printedPage struct {
	*licensePage
	Text  string
	Codes []template.URL // pictures, in the order in which they are scanned
}

func printLicense(x *pageRequest) error {
	p, err := x.license()
	if err != nil {
		return err
	}
	text, err := x.api.Send(pages.Message{Method: http.MethodGet, Path: pages.At("licenses", p.License.License, "files", "newest")}, nil)
	if err != nil {
		return err
	}
	printed := &printedPage{licensePage: p, Text: string(text.Body())}
	for _, part := range parts(printed.Text) {
		code, err := pages.QR(part)
		if err != nil {
			return err
		}
		printed.Codes = append(printed.Codes, code)
	}
	return x.Show("print", "License "+p.License.License+" on paper", printed)
}

// partMax is how much of a file is in one code, bytes: a phone and a hand scanner read that
// from paper.
const partMax = 700

// parts are a text in pieces of whole lines, but for lines that are longer than a piece.
func parts(text string) (list []string) {
	part := ""
	for line := range strings.Lines(text) {
		if part != "" && len(part)+len(line) > partMax {
			list, part = append(list, part), ""
		}
		part += line
	}
	return append(list, part)
}
