package admin

import (
	"context"
	"errors"
	"log/slog"
	"net/http"
	"slices"

	"muster/engine/catalog"
	"muster/internal/outbound"
	"muster/internal/web"
	"muster/license"
)

type editKind struct {
	err    error
	status int
	kind   string
}

// editKinds maps the engine's errors [IMP-1], [PRJ-1].
var editKinds = []editKind{
	{catalog.ErrNotFound, http.StatusNotFound, "not-found"},
	{catalog.ErrConflict, http.StatusConflict, "conflict"},
	{catalog.ErrInvalid, http.StatusUnprocessableEntity, "invalid"},
}

// problemOf turns an error into the answer for the caller; ok is false when it is
// none of the caller's business.
func problemOf(err error) (p *web.Problem, ok bool) {
	var tooLarge *http.MaxBytesError
	var fault *license.Error
	var setting *outbound.Fault
	var edit *catalog.EditError
	switch {
	case errors.As(err, &p):
		return p, true
	case errors.As(err, &tooLarge):
		return web.Refuse(http.StatusRequestEntityTooLarge, "too-large", "the request's body has more than %d bytes, which is the limit here", tooLarge.Limit), true
	case errors.As(err, &fault):
		return problemOfLicense(err, fault), true
	case errors.As(err, &setting):
		return web.RefuseField(http.StatusUnprocessableEntity, "invalid", setting.Field, "%s", setting.Error()), true
	case errors.As(err, &edit):
		return problemOfEdit(edit), true
	case errors.Is(err, ErrUnavailable):
		return web.Refuse(http.StatusServiceUnavailable, "not-ready", "the server is starting or stopping; try again in a moment"), true
	case errors.Is(err, context.Canceled), errors.Is(err, context.DeadlineExceeded):
		return web.Refuse(http.StatusServiceUnavailable, "canceled", "the request ended before it was decided; look whether it took effect, and send it again if not"), true
	}
	return web.Refuse(http.StatusInternalServerError, "internal", "the server failed at this request; its log says why"), false
}

func problemOfEdit(edit *catalog.EditError) *web.Problem {
	i := slices.IndexFunc(editKinds, func(k editKind) bool { return k.err == edit.Kind })
	p := web.RefuseField(editKinds[i].status, editKinds[i].kind, edit.Field, "%s", edit.Text)
	p.Item = edit.Item
	return p
}

func problemOfLicense(err error, fault *license.Error) *web.Problem {
	status := http.StatusUnprocessableEntity
	if fault.Kind == license.TooLarge {
		status = http.StatusRequestEntityTooLarge
	}
	p := web.Refuse(status, fault.Kind.String(), "%s", err)
	p.Line, p.Item, p.Field = fault.Line, fault.Item, fault.Field
	return p
}

// writeProblem answers a failed request. What the caller may not see is logged.
func (a *shared) writeProblem(w http.ResponseWriter, r *http.Request, err error) {
	p, ok := problemOf(err)
	if !ok {
		a.notices.Tell(slog.LevelError, "request "+r.Pattern, 1,
			"an admin request failed; if it lasts, please report this line as a bug",
			"method", r.Method, "path", r.URL.Path, "error", err)
	}
	p.Write(w)
}
