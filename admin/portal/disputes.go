package portal

import (
	"net/http"
	"strconv"

	"muster/admin"
	"muster/internal/web"
	"muster/internal/web/pages"
)

// settleDisputed accepts or rejects what devices reported above an item's ceiling
// [SCAN-3].
func settleDisputed(x *pageRequest) error {
	return x.submit("disputed", showItem, func() error {
		path, accept := pages.At("items", x.R.PathValue("licenseId"), x.R.PathValue("itemId")), x.R.PostForm.Get("decision") == "accept"
		var item admin.Item
		err := x.api.Get(path, &item)
		shown, _ := strconv.ParseUint(x.R.PostForm.Get("uses"), 10, 64)
		if now := item.Usage.Disputed; err == nil && (now == 0 || now > 2*shown) { // some more may come at any time
			return x.Done(path, "Nothing was decided.", web.Number(now)+" uses are disputed now, and not "+web.Number(shown)+": look at it again.")
		}
		if err := x.api.Change(http.MethodPost, path+"/disputed", admin.Decision{Accept: accept}, nil); err != nil {
			return err
		}
		if accept {
			return x.Done(path, "What was disputed counts as used, on the days that it was reported for.")
		}
		return x.Done(path, "What was disputed does not count.")
	})
}
