package job

import (
	"context"
	"math/rand/v2"
	"slices"

	"muster/internal/sdkspec/timing"
)

// noModule stands for the job's own seat in a list of modules.
const noModule = ""

// holding are the seats of a job: its own, and those of the modules that no other grant has [MOD-2].
type holding struct {
	seats []*seat // in the order in which they were taken; later ones use the device of the first where they can
	base  *seat   // the job's own
}

// findAll gets the job's seat and all its modules, or nothing. It holds no seat while it waits for another: jobs would
// otherwise fill a token pool with their own seats, and wait for each other forever.
func (f *search) findAll(ctx context.Context, modules []string) (*holding, error) {
	order := slices.Insert(slices.Clone(modules), 0, noModule)
	for pause := timing.QueueRetry; ; pause = min(2*pause, timing.RetryMax) {
		h := &holding{}
		missing, err := f.findInOrder(ctx, h, order)
		if err == nil {
			return h, nil
		}
		h.leave()
		mayPass := noRoom(err) || serverAway(err) && f.patient
		if missing == 0 || !mayPass || f.left() == 0 {
			return nil, err
		}
		order = slices.Concat(order[missing:], order[:missing])
		// Two jobs that wait for different items could otherwise keep each other's seats, again and again.
		if !sleep(ctx, min(rand.N(pause), f.left())) {
			return nil, ctx.Err()
		}
	}
}

// findInOrder waits only for the first seat. After an error, missing is the index of the seat that it did not get.
func (f *search) findInOrder(ctx context.Context, h *holding, order []string) (missing int, err error) {
	for i, module := range order {
		if module != noModule && h.has(module) {
			continue
		}
		s, err := f.forModule(module, h).findByEitherName(ctx)
		if err != nil {
			return i, err
		}
		h.seats = append(h.seats, s)
		if module == noModule {
			h.base = s
		}
	}
	return 0, nil
}

// forModule is the search for one seat. After the first seat, it joins that device as a nested job does.
func (f *search) forModule(module string, h *holding) *search {
	r, next := *f.request, *f
	if len(h.seats) > 0 {
		first := h.seats[0]
		r = *first.request // which knows the product and the items by now
		r.use.Modules, r.parent = f.use.Modules, &first.device
		next.wait, next.patient = 0, false
	}
	if module != noModule {
		r.use.Modules = []string{module}
	}
	if r.parent != nil {
		parent := *r.parent
		parent.kind, parent.use.Modules = parentDevice, r.use.Modules
		r.parent = &parent
	}
	next.request = &r
	return &next
}

// has says whether one of the grants permits a module.
func (h *holding) has(module string) bool {
	return slices.ContainsFunc(h.seats, func(s *seat) bool {
		g := s.spool.Grant()
		if g == nil {
			return false
		}
		_, permitted := g.ModuleOrdinal(module)
		return permitted
	})
}

// leave gives all seats back. The first comes last, since its entry keeps other jobs out of the device.
func (h *holding) leave() {
	for _, s := range slices.Backward(h.seats) {
		s.leave()
	}
}
