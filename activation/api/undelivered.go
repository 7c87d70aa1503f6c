package api

import (
	"context"
	"errors"
	"time"

	"muster/activation/access"
	"muster/activation/outbox"
	"muster/activation/sale"
	"muster/activation/store"
	"muster/internal/problems"
)

// UndeliveredOrderList is the answer to GET undelivered-orders.
type UndeliveredOrderList struct {
	Orders []UndeliveredOrder `json:"orders"` // one page of the undelivered orders, newest first
	// Send it as the parameter "before" for the next page; missing on the last page.
	Next int64 `json:"next,omitempty"`
}

func undeliveredRoutes() []route {
	const path = "/api/v1/undelivered-orders"
	return []route{
		{Method: "GET", Path: path, Needs: access.Auditor, Handler: view(listUndelivered), Query: pageQuery,
			Summary: "List the paid orders whose license, renewal or code was not delivered"},
		{Method: "POST", Path: path, Needs: access.Issuer, Handler: change(noteShopFailure),
			Summary: "Report an order that your shop can't deliver, or that this failure is over"},
		{Method: "DELETE", Path: path + "/{id}", Needs: access.Issuer, Handler: changeOnly(dismissOrder),
			Summary: "Dismiss an undelivered order; it no longer counts as a problem, and is not retried"},
	}
}

func listUndelivered(x *apiRequest, tx *store.Tx) (answer UndeliveredOrderList, err error) {
	before, limit, err := x.pageOf()
	if err != nil {
		return answer, err
	}
	answer.Orders, err = x.office.UndeliveredOrders(tx, before, limit)
	if uint64(len(answer.Orders)) == limit {
		answer.Next = answer.Orders[limit-1].ID
	}
	return answer, err
}

func noteShopFailure(x *apiRequest, tx *store.Tx, in ShopFailure) (any, error) {
	if err := x.office.NoteShopFailure(tx, in); err != nil {
		return nil, err
	}
	return nil, x.office.TellUndelivered(tx)
}

func dismissOrder(x *apiRequest, tx *store.Tx) error {
	return x.clerk().Dismiss(tx, x.r.PathValue("id"))
}

// isShop reports whether the caller is a program with a token. People see a refusal themselves.
func (x *apiRequest) isShop() bool { return x.who.Token != 0 }

// noteRefusal stores a refused payment after its transaction was rolled back. If that fails too, the shop still gets
// the refusal.
func (s *Server) noteRefusal(ctx context.Context, note func(*store.Tx) error) {
	err := s.Store.Write(ctx, func(tx *store.Tx) error {
		if err := note(tx); err != nil {
			return err
		}
		return s.office.TellUndelivered(tx)
	})
	if err != nil {
		s.Log.Error("a refused order could not be stored; the shop has to send it again", "error", err)
	}
}

// allProblems are those of the server and that of undelivered orders.
func (s *Server) allProblems(tx *store.Tx) ([]problems.Lasting, error) {
	orders, err := s.office.UndeliveredProblems(tx)
	if err != nil {
		return nil, err
	}
	secrets, err := outbox.LostSecrets(tx)
	return problems.Merge(secrets, orders, s.Problems.List()), err
}

const (
	retryEvery = time.Minute
	// retriesMax bounds the facts that are tried at a time. The others follow in turn.
	retriesMax = 100
)

// followUpOrders tries refused facts again, and tells the staff of the orders that remain. One goroutine calls it.
func (s *Server) followUpOrders(ctx context.Context) {
	var ids []int64
	err := s.Store.Read(ctx, func(tx *store.Tx) (err error) {
		ids, err = sale.RefusedFacts(tx, s.lastRetried, retriesMax)
		return err
	})
	s.lastRetried = 0
	if len(ids) == retriesMax {
		s.lastRetried = ids[retriesMax-1]
	}
	for _, id := range ids {
		s.retryFacts(ctx, id)
	}
	if err := errors.Join(err, s.Store.Write(ctx, s.office.TellUndelivered)); err != nil && ctx.Err() == nil {
		s.Log.Error("undelivered orders could not be followed up; it is tried again", "error", err)
	}
}

func (s *Server) retryFacts(ctx context.Context, id int64) {
	refusal := s.Store.Write(ctx, func(tx *store.Tx) error {
		return sale.Clerk{Office: s.office, Who: "server"}.RetryFacts(tx, id)
	})
	if refusal != nil {
		s.noteRefusal(ctx, func(tx *store.Tx) error { return sale.NoteRetry(tx, id, refusal) })
	}
}
