package decider

import "sync"

// betweenBatches are functions that the decider runs between two batches. Their callers bound
// how many there are.
type betweenBatches struct {
	queued chan struct{} // there are some
	mu     sync.Mutex
	list   []func(*Cycle) error
}

func (o *betweenBatches) take() []func(*Cycle) error {
	o.mu.Lock()
	defer o.mu.Unlock()
	list := o.list
	o.list = nil
	return list
}

// Between runs f in the decider's goroutine between two batches, in order with others,
// and does not wait for it. An error of f ends the decider.
func (d *Decider) Between(f func(*Cycle) error) {
	d.betweenBatches.mu.Lock()
	d.betweenBatches.list = append(d.betweenBatches.list, f)
	d.betweenBatches.mu.Unlock()
	select {
	case d.betweenBatches.queued <- struct{}{}:
	default: // it knows already
	}
}

// DiskLow says how many bytes a nearly full disk has left, 0 while there is enough: no checkpoint begins that may not
// fit. Any goroutine may call it.
func (d *Decider) DiskLow(left uint64) { d.Stats.left.Store(left) }
