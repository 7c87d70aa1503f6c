package admin

import (
	"net/http"

	"muster/admin/access"
	"muster/admin/usage"
	"muster/engine"
	"muster/engine/catalog"
	"muster/internal/web"
	"muster/internal/web/rest"
)

// disputeAPI is what devices reported above an item's ceiling [SCAN-3].
type disputeAPI struct{ *shared }

func (a *disputeAPI) routes() []route {
	return []route{
		{Method: "GET", Path: "/api/v1/items/{licenseId}/{itemId}/disputed", Needs: access.ScopeRead,
			Handler: rest.Gives(a.listDisputed), Summary: "List an item's disputed reports that await a decision"},
		{Method: "POST", Path: "/api/v1/items/{licenseId}/{itemId}/disputed", Needs: access.ScopeWrite,
			Handler: rest.JSON(a.settle).Taking(Decision{}),
			Summary: "Accept or reject an item's disputed usage; accepted usage counts on the days for which " +
				"it was reported"},
	}
}

// Decision settles all that is disputed of an item.
type Decision struct {
	Accept bool `json:"accept"` // true counts the disputed use; false rejects it permanently
}

// givenDecision is a [Decision] as it is read: a missing field is refused, not taken for false.
type givenDecision struct {
	Accept *bool `json:"accept"`
}

// Disputes are scans or pages that devices reported above an item's ceiling.
type Disputes struct {
	Disputed uint64 `json:"disputed"` // scans or pages above a device's ceiling that await the operator's decision
	Accepted uint64 `json:"accepted"` // disputed scans or pages that now count as used
	Rejected uint64 `json:"rejected"` // disputed scans or pages that never count
}

// listDisputed answers with as many of the reports as the latest records have, newest first.
func (a *disputeAPI) listDisputed(r *http.Request) (RecordList, error) {
	cat, err := a.catalog()
	if err != nil {
		return RecordList{}, err
	}
	item, err := itemOf(cat, r)
	if err != nil {
		return RecordList{}, err
	}
	var answer RecordList
	err = a.read(r.Context(), cat, func(rd *usage.Reader) { answer = rd.Disputed(item) })
	return answer, err
}

func (a *disputeAPI) settle(r *http.Request, in givenDecision) (Disputes, error) {
	if in.Accept == nil {
		return Disputes{}, web.Invalid("accept", "say true to count what is disputed, or false to leave it out")
	}
	var view Disputes
	err := a.Do(r.Context(), func(c *engine.Core) error {
		item, err := itemOf(c.Edit.Current(), r)
		if err != nil {
			return err
		}
		before := disputesOf(c, item)
		if _, err := c.SettleDisputed(item.Ordinal, *in.Accept); err != nil {
			return err
		}
		view = disputesOf(c, item)
		return a.record(c, r, "item.disputed", item.Name(), before, view)
	})
	if err != nil {
		return Disputes{}, err
	}
	return view, nil
}

func disputesOf(c *engine.Core, i *catalog.Item) Disputes {
	d := c.Disputes(engine.Scope{Item: i.Ordinal})
	return Disputes{Disputed: d.Open, Accepted: d.Accepted, Rejected: d.Rejected}
}
