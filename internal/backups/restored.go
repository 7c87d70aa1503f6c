package backups

import (
	"context"
	"net/http"

	"muster/internal/problems"
	"muster/internal/web"
)

// Restored data has the addresses and secrets of the real server. So it is a copy that contacts nobody, until the
// operator says that it is the real server: during the restore, or later with [Keeper.GoLive] [OPS-8].
//
// Each server gives [Keeper.Hold] to package outbound, through which all its connections and queues pass.

// Hold returns an error while the server must contact nobody. That includes a state that can't be read.
func (k *Keeper) Hold(ctx context.Context) error {
	s, err := k.Read(ctx)
	if err != nil || !s.Restored {
		return err
	}
	return k.refusal()
}

// WhyHeld is the text of [Keeper.Hold] as of the last reading, "" for the real server. It never waits.
func (k *Keeper) WhyHeld() string {
	if s := k.known.Load(); s == nil || !s.Restored {
		return ""
	}
	return k.restoredProblem().String()
}

func (k *Keeper) refusal() error {
	return web.Refuse(http.StatusConflict, "restored", "%s", k.restoredProblem())
}

func (k *Keeper) restoredProblem() problems.Lasting {
	return problems.Lasting{
		Kind: problems.Restored, Urgent: true, Page: Page, Text: "this server is a restored copy, and contacts nobody",
		Advice: `if it is the real server now, run "` + k.Folder.program() + ` go-live", ` +
			`or choose "Go live" on the page Backup`,
	}
}

// GoLiveQuestion is asked before [Keeper.GoLive].
const GoLiveQuestion = "Is this the real server? It then contacts others, and sends all that has waited."

// GoLive answers POST go-live. It changes nothing on a server that is no copy.
func (k *Keeper) GoLive(r *http.Request) error {
	return k.edit(r.Context(), func(s *State) *AuditEntry {
		if !s.Restored {
			return nil
		}
		s.Restored = false
		return &AuditEntry{callerOf(r), "server.go-live", nil, nil}
	})
}

// avoidsFolder is true for a copy whose folder a setting names. The real server may use that folder, and nothing would
// distinguish their backups.
func (k *Keeper) avoidsFolder(s *State) bool { return s.Restored && !k.Folder.Default }
