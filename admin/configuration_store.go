package admin

import (
	"net/http"

	"muster/admin/audit"
	"muster/engine"
	"muster/internal/chain"
	"muster/internal/web"
)

// planBytesMax bounds the projects and audit entries that one edit stores. With the alert settings and the requests of
// the same batch, they fit into one entry of the journal.
const planBytesMax = 9 << 20

// auditPlan prepares the audit entries of some changes. It refuses a plan that is too large for one edit.
func (a *shared) auditPlan(
	c *engine.Core, r *http.Request, pl *projectPlan, changes []ConfigurationChange,
) (*audit.Batch, error) {
	batch, err := a.audit.Begin(c)
	if err != nil {
		return nil, err
	}
	bytes := 0
	for _, revision := range pl.revisions {
		bytes += len(revision.Object.Data)
	}
	for i := range changes {
		change := &changes[i]
		entry := chain.Entry{Who: callerName(r), What: change.What, Target: change.Target}
		if _, err := batch.Add(entry, change.Before, change.After); err != nil {
			return nil, err
		}
		if bytes+batch.Bytes() > planBytesMax {
			return nil, web.Refuse(http.StatusRequestEntityTooLarge, "too-large", "the changes take more than %d MiB, "+
				"which is the limit of one edit; apply a part of the projects first", planBytesMax>>20)
		}
	}
	return batch, nil
}

// storePlan stores the planned projects, and the audit entries of the changes, as part of an edit.
func (a *shared) storePlan(c *engine.Core, r *http.Request, pl *projectPlan, changes []ConfigurationChange) error {
	batch, err := a.auditPlan(c, r, pl, changes)
	if err != nil {
		return err
	}
	for _, revision := range pl.revisions {
		c.StoreProject(revision)
	}
	batch.Write()
	return nil
}
