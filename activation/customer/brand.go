package customer

import (
	"net/http"

	"muster/activation/api"
	"muster/internal/web/pages"
)

// readBrand gives the page the vendor's name and logo [HOST-5].
func (x *pageRequest) readBrand() error {
	var brand api.Brand
	err := x.api.Get("brand", &brand)
	x.Brand.Name = brand.Vendor
	if brand.Logo != "" {
		x.Brand.Logo = "logo.png" + pages.Query("v", brand.Logo)
	}
	return err
}

func sendLogo(x *pageRequest) error {
	picture, err := x.api.Send(pages.Message{Method: http.MethodGet, Path: "logo"}, nil)
	if err != nil {
		return err
	}
	x.W.Header().Set("Content-Type", "image/png")
	x.W.Header().Set("Cache-Control", "max-age=86400") // another logo has another address
	_, _ = x.W.Write(picture.Body())
	return nil
}
