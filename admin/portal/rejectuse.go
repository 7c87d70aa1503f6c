package portal

import (
	"cmp"
	"net/http"
	"strings"
	"time"

	"muster/admin"
	"muster/internal/input"
	"muster/internal/web"
	"muster/internal/web/pages"
)

// rejectUse rejects what a device has reported since a day, after it was counted.
func rejectUse(x *pageRequest) error {
	return x.submit("reject-use", showDevice, func() error {
		path, form := pages.At("devices", x.R.PathValue("uuid")), x.R.PostForm
		in := admin.UseToReject{Reason: strings.TrimSpace(form.Get("reason"))}
		if err := cmp.Or(readDay(form.Get("from"), "from", &in.From), readDay(form.Get("to"), "to", &in.To)); err != nil {
			return err
		}
		if !in.To.IsZero() {
			in.To = in.To.AddDate(0, 0, 1)
		}
		var rejected admin.RejectedUse
		if err := x.api.Change(http.MethodPost, path+"/reject-use", in, &rejected); err != nil {
			return err
		}
		uses := uint64(0)
		for _, i := range rejected.Items {
			uses += i.Uses
		}
		return x.Done(path, web.Number(uses)+" scans or pages are rejected. They draw no quota any more.")
	})
}

// readDay reads a day that somebody typed; none is the zero time.
func readDay(text, field string, day *time.Time) error {
	if text = strings.TrimSpace(text); text == "" {
		return nil
	}
	written, err := input.Day(text)
	if err != nil {
		return web.RefuseField(http.StatusUnprocessableEntity, "invalid", field, "%v", err)
	}
	*day, err = time.Parse(time.DateOnly, written)
	return err
}
