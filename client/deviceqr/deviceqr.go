// Package deviceqr draws a device code as a QR code, for a person with a phone [ALONE-1].
//
//	code, err := spool.DeviceCode("Reader")
//	picture, err := deviceqr.New(code, "https://licenses.example")
//	fmt.Print(picture.Terminal())
//
// It is a package of its own, so that only applications which show the picture link a library for it.
package deviceqr

import (
	"fmt"
	"image"
	"image/color"
	"net/url"
	"strings"

	"github.com/boombuler/barcode/qr"

	"muster/license"
)

// PortalMax is how many bytes the address of a portal may have.
const PortalMax = 200

// margin is the light border that readers need, in modules: the squares of a QR code.
const margin = 4

// Picture is a QR code.
type Picture struct {
	// Content is what a reader finds in it.
	Content string
	modules image.Image
}

// New draws a device code. With the address of the vendor's portal, the picture holds a link to the page that
// issues the license. With "", it holds the code alone.
func New(code license.DeviceCode, portal string) (*Picture, error) {
	content := code.String()
	if portal != "" {
		if !isPortal(portal) {
			return nil, fmt.Errorf("%.60q is no address of a portal, such as https://licenses.example, "+
				"of at most %d bytes", portal, PortalMax)
		}
		content = strings.TrimRight(portal, "/") + "/device?code=" + content
	}
	modules, err := qr.Encode(content, qr.M, qr.Auto)
	if err != nil {
		return nil, err
	}
	return &Picture{content, modules}, nil
}

func isPortal(address string) bool {
	u, err := url.Parse(address)
	return err == nil && (u.Scheme == "https" || u.Scheme == "http") && u.Host != "" &&
		!strings.ContainsAny(address, "?# ") && len(address) <= PortalMax
}

// side is the width and the height in modules, with the margin.
func (p *Picture) side() int { return p.modules.Bounds().Dx() + 2*margin }

func (p *Picture) dark(x, y int) bool {
	at := image.Pt(x-margin, y-margin)
	return at.In(p.modules.Bounds()) && color.GrayModel.Convert(p.modules.At(at.X, at.Y)).(color.Gray).Y < 128
}

// SVG is the picture in black on white. It has no size of its own, and fills the room that it gets.
func (p *Picture) SVG() string {
	var path strings.Builder
	for y := range p.side() {
		for x := 0; x < p.side(); x++ {
			from := x
			for p.dark(x, y) {
				x++
			}
			if x > from {
				fmt.Fprintf(&path, "M%d %d.5h%d", from, y, x-from)
			}
		}
	}
	return fmt.Sprintf(`<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 %[1]d %[1]d" shape-rendering="crispEdges">`+
		`<path fill="#fff" d="M0 0h%[1]dv%[1]dH0z"/><path stroke="#000" d="%s"/></svg>`, p.side(), &path)
}

// Terminal is the picture in lines of block characters, for a terminal with light text on a dark background.
func (p *Picture) Terminal() string {
	blocks := map[[2]bool]rune{{false, false}: '█', {false, true}: '▀', {true, false}: '▄', {true, true}: ' '}
	var lines strings.Builder
	for y := 0; y < p.side(); y += 2 {
		for x := range p.side() {
			lines.WriteRune(blocks[[2]bool{p.dark(x, y), p.dark(x, y+1)}])
		}
		lines.WriteByte('\n')
	}
	return lines.String()
}
