package sale

import (
	"context"
	"errors"
	"net/http"

	"muster/internal/outbound"
	"muster/internal/web"
	"muster/license"
	"muster/license/issue"
)

// ProblemOf is the answer that a caller gets for an error.
func ProblemOf(err error) *web.Problem {
	var p *web.Problem
	switch {
	case errors.As(err, &p):
		return p
	case errors.Is(err, context.Canceled), errors.Is(err, context.DeadlineExceeded):
		return web.Refuse(http.StatusServiceUnavailable, "canceled", "the request ended before it was decided; look whether it took effect, and send it again if not")
	}
	if p := problemOfTerms(err); p != nil {
		return p
	}
	return web.Refuse(http.StatusInternalServerError, "internal", "the server failed at this request; its log says why")
}

// problemOfTerms is what is wrong with the terms of a license, a server UUID or a setting,
// nil for any other error.
func problemOfTerms(err error) *web.Problem {
	var terms *license.Error
	var fault *issue.Fault
	var setting *outbound.Fault
	switch {
	case errors.As(err, &terms):
		p := web.Refuse(http.StatusUnprocessableEntity, terms.Kind.String(), "%s", err)
		p.Item, p.Field = terms.Item, terms.Field
		return p
	case errors.As(err, &fault):
		return web.RefuseField(http.StatusUnprocessableEntity, "invalid", fault.Field, "%s", fault.Text)
	case errors.As(err, &setting):
		return web.RefuseField(http.StatusUnprocessableEntity, "invalid", setting.Field, "%s", setting.Error())
	}
	return nil
}
