package admin

import (
	"net/http"

	"muster/admin/access"
	"muster/engine"
	"muster/engine/catalog"
	"muster/internal/web"
	"muster/internal/web/rest"
)

// disputeAPI is what devices reported above an item's ceiling [SCAN-3].
type disputeAPI struct{ *shared }

func (a *disputeAPI) routes() []route {
	return []route{
		{Method: "POST", Path: "/api/v1/items/{licenseId}/{itemId}/disputed", Needs: access.ScopeWrite,
			Handler: rest.JSON(a.settle).Taking(Decision{}),
			Summary: "Accept or reject what is disputed of an item: accepted, it counts as used, on the days " +
				"that it was reported for"},
	}
}

// Decision settles all that is disputed of an item.
type Decision struct {
	Accept bool `json:"accept"` // false: it never counts
}

// givenDecision is a [Decision] as it is read: a missing field is refused, not taken for false.
type givenDecision struct {
	Accept *bool `json:"accept"`
}

// Disputes are scans or pages that devices reported above an item's ceiling.
type Disputes struct {
	Disputed uint64 `json:"disputed"` // not decided yet
	Accepted uint64 `json:"accepted"`
	Rejected uint64 `json:"rejected"`
}

func (a *disputeAPI) settle(r *http.Request, in givenDecision) (Disputes, error) {
	if in.Accept == nil {
		return Disputes{}, web.RefuseField(http.StatusUnprocessableEntity, "invalid", "accept", "say true to count what is disputed, or false to leave it out")
	}
	var view Disputes
	name := r.PathValue("licenseId") + "/" + r.PathValue("itemId")
	err := a.Do(r.Context(), func(c *engine.Core) error {
		item, ok := c.Current().ItemByName(name)
		if !ok {
			return catalog.Refuse(catalog.ErrNotFound, "", "no item %q: an item is named LicenseId/ItemId, see the list of items", name)
		}
		before := disputesOf(c, item)
		if _, err := c.SettleDisputed(item.Ordinal, *in.Accept); err != nil {
			return err
		}
		view = disputesOf(c, item)
		return a.record(c, r, "item.disputed", name, before, view)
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
