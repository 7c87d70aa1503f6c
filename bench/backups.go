package bench

import (
	"context"
	"errors"
	"net/http"

	"muster/internal/remote"
	"muster/internal/web"
)

// SwitchBackupsOff is for a throwaway license server or activation server: its backups would be worthless, and would
// disturb a measurement [ACT-7]. It accepts a release that has no schedule.
func SwitchBackupsOff(ctx context.Context, api *remote.Client) error {
	err := api.Call(ctx, http.MethodPut, remote.Path("backup-schedule"), map[string]string{"every": "off"}, nil)
	if p, refused := errors.AsType[*web.Problem](err); refused && p.Status == http.StatusNotFound {
		return nil
	}
	return err
}
