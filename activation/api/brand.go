package api

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"fmt"
	"image"
	_ "image/gif"  // a format of logos
	_ "image/jpeg" // another one
	"image/png"

	"muster/activation/access"
	"muster/activation/signer"
	"muster/activation/store"
	"muster/internal/web"
	"muster/internal/web/rest"
)

// Brand is the vendor as the customers' portal shows him [HOST-5].
type Brand struct {
	Vendor string `json:"vendor"`         // the name of the company that signs licenses
	Logo   string `json:"logo,omitempty"` // a tag that changes with the picture; missing without a logo
	Links  Links  `json:"links,omitzero"` // the addresses of the vendor's own pages
}

// Limits of a logo.
const (
	// LogoMax bounds its file, in bytes.
	LogoMax = 2 << 20
	// logoSideMax bounds its width and height, in pixels.
	logoSideMax = 2000
)

// The settings with the picture, and with its name in Brand.
const logoSetting, logoNameSetting = "logo", "logo-name"

var pngImage = rest.File("image/png")

func brandRoutes() []route {
	return []route{
		{Method: "GET", Path: "/api/v1/brand", Handler: view(showBrand), Summary: "Show the vendor's name"},
		{Method: "GET", Path: "/api/v1/logo", Handler: plain(sendLogo, pngImage), Summary: "Show the vendor's logo"},
	}
}

func (s *Server) logoRoutes() []route {
	routes := brandRoutes()
	for i := range routes {
		routes[i].Needs = access.Auditor
	}
	return append(routes, []route{
		{Method: "PUT", Path: "/api/v1/logo", Needs: access.Owner, BodyMax: LogoMax,
			Handler: changeAfter(redrawLogo, setLogo).Taking(pngImage),
			Summary: "Set the logo of the customers' portal: PNG, JPEG or GIF"},
		{Method: "DELETE", Path: "/api/v1/logo", Needs: access.Owner, Handler: changeOnly(removeLogo),
			Summary: "Remove the logo"},
	}...)
}

func showBrand(_ *apiRequest, tx *store.Tx) (b Brand, err error) {
	key, err := signer.Current(tx)
	if err != nil && !errors.Is(err, signer.ErrNoKey) {
		return b, err
	}
	b.Vendor = key.Vendor
	if b.Links, err = linksOf(tx); err != nil {
		return b, err
	}
	err = tx.Setting(logoNameSetting, &b.Logo)
	return b, err
}

func sendLogo(x *apiRequest) error {
	var picture []byte
	err := x.Store.Read(x.r.Context(), func(tx *store.Tx) error { return tx.Setting(logoSetting, &picture) })
	if err != nil {
		return err
	}
	if picture == nil {
		return web.NotFound("there is no logo")
	}
	x.w.Header().Set("Content-Type", "image/png")
	_, _ = x.w.Write(picture)
	return nil
}

// redrawLogo replaces the body by a PNG of its pixels. So nothing else in the file reaches a browser, such as a script.
func redrawLogo(x *apiRequest) error {
	size, _, err := image.DecodeConfig(bytes.NewReader(x.body))
	if err != nil {
		return web.Invalid("file", "the logo is no PNG, JPEG or GIF picture; save it as PNG. SVG is refused, "+
			"since it can contain scripts")
	}
	if size.Width > logoSideMax || size.Height > logoSideMax {
		return web.Invalid("file", "the logo has %d by %d pixels; scale it down to at most %d by %[3]d",
			size.Width, size.Height, logoSideMax)
	}
	picture, _, err := image.Decode(bytes.NewReader(x.body))
	var drawn bytes.Buffer
	if err == nil {
		err = png.Encode(&drawn, picture)
	}
	if err != nil {
		return web.Invalid("file", "the logo's file is damaged (%v); save it again", err)
	}
	if drawn.Len() > LogoMax {
		return web.Invalid("file", "the logo has more than 2 MiB as PNG; scale it down, 400 pixels of width are enough")
	}
	x.body = drawn.Bytes()
	return nil
}

func setLogo(x *apiRequest, tx *store.Tx) (Brand, error) {
	name := fmt.Sprintf("%.8x", sha256.Sum256(x.body))
	if err := errors.Join(tx.Set(logoSetting, x.body), tx.Set(logoNameSetting, name)); err != nil {
		return Brand{}, err
	}
	b, err := showBrand(x, tx)
	if err != nil {
		return b, err
	}
	return b, x.record(tx, "logo.set", "logo", nil, b)
}

func removeLogo(x *apiRequest, tx *store.Tx) error {
	before, err := showBrand(x, tx)
	if err != nil {
		return err
	}
	if before.Logo == "" {
		return web.NotFound("there is no logo")
	}
	if err := errors.Join(tx.Set(logoSetting, nil), tx.Set(logoNameSetting, nil)); err != nil {
		return err
	}
	return x.record(tx, "logo.remove", "logo", before, nil)
}
