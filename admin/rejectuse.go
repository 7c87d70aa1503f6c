package admin

import (
	"net/http"
	"time"

	"muster/engine"
	"muster/internal/web"
	"muster/internal/web/rest"
	"muster/license"
)

// UseToReject says what of a device's reports is rejected after it was counted.
type UseToReject struct {
	From   time.Time `json:"from"`           // when the reports came
	To     time.Time `json:"to,omitzero"`    // left out: now
	Item   string    `json:"item,omitempty"` // LicenseId/ItemId; left out: all items
	Reason string    `json:"reason,omitempty"`
}

// RejectedUse is what was rejected. It draws no quota any more; the statistics keep it.
type RejectedUse struct {
	Items []RejectedItem `json:"items"`
}

// RejectedItem is what was rejected of an item that a device used through a project.
type RejectedItem struct {
	Item    string `json:"item"`    // LicenseId/ItemId
	Project string `json:"project"` // id
	Uses    uint64 `json:"uses"`    // scans or pages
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
		return RejectedUse{}, web.RefuseField(http.StatusUnprocessableEntity, "invalid", "from", "say from when on the reports are rejected, before the time until which they are")
	}
	if err := a.allKnow(r.Context(), license.Release3, "rejected use"); err != nil {
		return RejectedUse{}, err
	}
	answer := RejectedUse{Items: []RejectedItem{}}
	err = a.Do(r.Context(), func(c *engine.Core) error {
		ordinal := uint32(0)
		if in.Item != "" {
			item, err := itemNamed(c.Current(), in.Item, "item")
			if err != nil {
				return err
			}
			ordinal = item.Ordinal
		}
		list, err := c.Withdraw(uuid, ordinal, in.From.Unix(), in.To.Unix())
		if err != nil {
			return err
		}
		for _, w := range list {
			rejected := RejectedItem{Uses: w.Uses}
			if item := numbered(c.Current().Items, w.Item); item != nil {
				rejected.Item = item.Name()
			}
			if p := numbered(c.Current().Projects, w.Project); p != nil {
				rejected.Project = p.ID
			}
			answer.Items = append(answer.Items, rejected)
		}
		return a.record(c, r, "device.reject-use", uuid.String(), in, answer)
	})
	if err != nil {
		return RejectedUse{}, err
	}
	return answer, nil
}
