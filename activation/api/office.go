package api

import (
	"muster/activation/outbox"
	"muster/activation/signer"
	"muster/activation/store"
	"muster/internal/chain"
	"muster/internal/words"
)

// office is what sales need beside the transaction: the signer, the outbox and the clock.
type office struct {
	Store  *store.Store
	Signer *signer.Signer
	Outbox *outbox.Outbox
	Now    func() int64 // unix nanoseconds
	// CustomerURL is the address of the customers' portal, for links. It ends with a slash.
	CustomerURL func() string
	// IsMailed reports whether customers get a mail at an event.
	IsMailed func(outbox.Type, Delivery) bool
	// HostWork gets a value, if it has room, when a host may lack a change.
	HostWork chan struct{}
}

// unix is the time in seconds.
func (o *office) unix() int64 { return o.Now() / 1e9 }

// clerk makes changes in the name of a caller.
type clerk struct {
	*office
	Who string // as the audit names the caller
}

// audit writes an entry of the audit, as part of a change.
func (cl clerk) audit(tx *store.Tx, what, target string, before, after any) error {
	entry := chain.Entry{Time: words.UnixTime(cl.unix()), Who: cl.Who, What: what, Target: target}
	return store.Audit.Record(tx, entry, before, after)
}
