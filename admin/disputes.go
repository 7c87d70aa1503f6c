package admin

import (
	"errors"
	"net/http"
	"time"

	"muster/admin/access"
	"muster/admin/usage"
	"muster/engine"
	"muster/engine/catalog"
	"muster/internal/web"
	"muster/internal/web/rest"
	"muster/internal/words"
	"muster/license"
)

// disputeAPI is what devices reported above an item's ceiling [SCAN-3].
type disputeAPI struct{ *shared }

func (a *disputeAPI) routes() []route {
	return []route{
		{Method: "GET", Path: "/api/v1/items/{licenseId}/{itemId}/disputed", Needs: access.ScopeRead,
			Handler: rest.Gives(a.listDisputed), Summary: "List the reports of an item whose disputes are undecided"},
		{Method: "POST", Path: "/api/v1/items/{licenseId}/{itemId}/disputed", Needs: access.ScopeWrite,
			Handler: rest.JSON(a.settle).Taking(Decision{}),
			Summary: "Accept or reject what is disputed of an item: accepted, it counts as used, on the days " +
				"that it was reported for"},
	}
}

// Decision settles all that is disputed of an item.
type Decision struct {
	Accept bool `json:"accept"` // true counts the disputed use; false leaves it out for good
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

// UseToReject says what of a device's reports is rejected after it was counted.
type UseToReject struct {
	From    time.Time      `json:"from"`              // reject the reports that arrived from this time on
	To      time.Time      `json:"to,omitzero"`       // reject the reports that arrived before this time; default: now
	Item    string         `json:"item,omitempty"`    // LicenseId/ItemId; left out: all items
	Reason  string         `json:"reason,omitempty"`  // why they are rejected, for the audit
	Reports []ChosenReport `json:"reports,omitempty"` // reject only these reports of that time; default: all
}

// chooser says which reports are meant. A chosen report stands for one record, also if several are alike.
func (in *UseToReject) chooser(cat *catalog.Catalog) (func(engine.Record) bool, error) {
	var only *catalog.Item
	if in.Item != "" {
		var err error
		if only, err = usage.ItemNamed(cat, in.Item, "item"); err != nil {
			return nil, err
		}
	}
	left := map[ChosenReport]int{}
	for _, report := range in.Reports {
		report.Time, report.Slot = words.UnixTime(report.Time.Unix()), words.UnixTime(report.Slot.Unix())
		left[report]++
	}
	return func(rec engine.Record) bool {
		choice := usage.ChoiceOf(cat, &rec)
		left[choice]--
		return (only == nil || rec.Item == only.Ordinal) && (in.Reports == nil || left[choice] >= 0)
	}, nil
}

// RejectedUse is what was rejected. It draws no quota any more; the statistics keep it, and the report leaves it out.
type RejectedUse struct {
	Items []RejectedItem `json:"items"` // the rejected use, by item and project
	// Reports before this day (YYYY-MM-DD) have no record any more, and were not rejected; missing if none is lost
	// [SOLD-5].
	KnownFrom string `json:"knownFrom,omitempty"`
}

// RejectedItem is what was rejected of an item that a device used through a project.
type RejectedItem struct {
	Item    string `json:"item"`    // the item, as LicenseId/ItemId
	Project string `json:"project"` // the project's id, such as 200001-100001
	Uses    uint64 `json:"uses"`    // how many scans or pages were rejected
}

// rejectUse rejects what a device has reported in a time.
func (a *deviceAPI) rejectUse(r *http.Request, read rest.Reader[UseToReject]) (RejectedUse, error) {
	uuid, err := clientUUID(r)
	if err != nil {
		return RejectedUse{}, err
	}
	var in UseToReject
	if err := read(&in); err != nil {
		return RejectedUse{}, err
	}
	if in.To.IsZero() {
		in.To = time.Unix(a.now()+1, 0).UTC()
	}
	if in.From.IsZero() || !in.From.Before(in.To) {
		return RejectedUse{}, web.Invalid("from", "say from when on the reports are rejected, before the time until which they are")
	}
	if err := a.allKnow(r.Context(), license.Release3, "rejected use"); err != nil {
		return RejectedUse{}, err
	}
	answer := RejectedUse{Items: []RejectedItem{}}
	err = a.Do(r.Context(), func(c *engine.Core) error {
		chosen, err := in.chooser(c.Edit.Current())
		if err != nil {
			return err
		}
		answer.KnownFrom = usage.ReportsKnownFrom(c, in.From)
		list, err := c.Withdraw(uuid, in.From.Unix(), in.To.Unix(), chosen)
		if errors.Is(err, catalog.ErrConflict) && answer.KnownFrom != "" {
			return catalog.Refuse(catalog.ErrConflict, "", "%v; %s", err, RecordsNote(answer.KnownFrom))
		}
		if err != nil {
			return err
		}
		for _, w := range list {
			rejected := RejectedItem{Uses: w.Uses}
			if item := numbered(c.Edit.Current().Items, w.Item); item != nil {
				rejected.Item = item.Name()
			}
			if p := numbered(c.Edit.Current().Projects, w.Project); p != nil {
				rejected.Project = p.ID
			}
			answer.Items = append(answer.Items, rejected)
		}
		in.Reports = nil // the audit keeps no long lists
		return a.record(c, r, "device.reject-use", uuid.String(), in, answer)
	})
	if err != nil {
		return RejectedUse{}, err
	}
	return answer, nil
}
