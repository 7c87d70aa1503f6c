package outbox

import (
	"encoding/json"
	"strings"

	"muster/activation/store"
	"muster/internal/chain"
)

// Erase removes a buyer from the events of some licenses, and deletes their mails, sent or not [SALE-7]. Webhooks
// still get the waiting events.
func Erase(tx *store.Tx, licenses []string, personal chain.Personal) error {
	rows, err := events.All(tx, "doc ->> '$.license' IN (SELECT value FROM json_each(?))", store.List(licenses))
	if err != nil {
		return err
	}
	for _, row := range rows {
		row.V.erase(personal)
		if err := events.Put(tx, &row); err != nil {
			return err
		}
		if err := eraseDeliveries(tx, row.ID); err != nil {
			return err
		}
	}
	return nil
}

func (e *Event) erase(personal chain.Personal) {
	var then struct{ Customer string }
	if json.Unmarshal(e.Data, &then) == nil && then.Customer != "" {
		e.Text = strings.Replace(e.Text, " of "+then.Customer, " of "+chain.Erased, 1)
	}
	e.Data = personal.Erase(e.Data)
}

// eraseDeliveries also erases the errors of webhooks, which may quote the event.
func eraseDeliveries(tx *store.Tx, event int64) error {
	if err := deliveries.Remove(tx, "event = ? AND doc ->> '$.mail' IS NOT NULL", event); err != nil {
		return err
	}
	return tx.Run("UPDATE deliveries SET doc = json_replace(doc, '$.error', ?) WHERE event = ?", chain.Erased, event)
}
