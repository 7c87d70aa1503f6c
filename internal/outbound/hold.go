package outbound

import "context"

// Hold returns an error while a server must contact nobody, as one that runs on restored data [OPS-8]. A [Reach] then
// opens no connection, and a [Queue] lets its messages wait without counting a try. A nil Hold holds nothing.
type Hold func(context.Context) error

// Check returns the reason why nobody may be contacted now, or nil.
func (h Hold) Check(ctx context.Context) error {
	if h == nil {
		return nil
	}
	return h(ctx)
}
