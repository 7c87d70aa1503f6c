package admin

import (
	"context"
	"net/http"
	"time"

	"muster/admin/access"
	"muster/admin/objects"
	"muster/admin/usage"
	"muster/engine"
	"muster/internal/web"
	"muster/internal/web/rest"
)

// zoneAPI is the time zone of the server: in the portal times are shown in it, unless an account has its own, and
// the CLI shows days in it. What is billed goes by days of UTC, whatever is set.
type zoneAPI struct {
	*shared
	display *objects.Kind[Zone]
}

func (a *zoneAPI) routes() []route {
	return []route{
		{Method: "GET", Path: "/api/v1/server/zone", Needs: access.ScopeRead, Handler: rest.Gives(a.showZone),
			Summary: "Show the server's time zone, which commands and accounts without a zone use"},
		{Method: "PUT", Path: "/api/v1/server/zone", Needs: access.ScopeWrite, Handler: rest.JSON(a.setZone),
			Summary: "Set the server's time zone, which commands and accounts without a zone use"},
	}
}

// Zone is a time zone.
type Zone struct {
	Zone string `json:"zone"` // an IANA time zone, such as Europe/Berlin; the server's default is UTC
}

// zoneID is the number of the one object of its kind.
const zoneID = 1

func (a *zoneAPI) zone(ctx context.Context) (Zone, error) {
	zone, _, err := a.chosenZone(ctx)
	return zone, err
}

// chosenZone also says whether somebody has set the zone.
func (a *zoneAPI) chosenZone(ctx context.Context) (zone Zone, chosen bool, err error) {
	list, err := a.display.All(ctx)
	if err != nil || len(list) == 0 {
		return Zone{"UTC"}, false, err
	}
	return list[0].V, true, nil
}

func (a *zoneAPI) showZone(r *http.Request) (Zone, error) {
	return a.zone(r.Context())
}

func (a *zoneAPI) setZone(r *http.Request, in Zone) (Zone, error) {
	location, err := zoneIn(in)
	if err != nil {
		return Zone{}, err
	}
	in.Zone = location.String()
	before, err := a.zone(r.Context())
	if err != nil {
		return Zone{}, err
	}
	err = a.display.Edit(r.Context(), func(c *engine.Core, _ []objects.Object[Zone]) error {
		if err := a.display.Put(c, zoneID, &in); err != nil {
			return err
		}
		return a.record(c, r, "server.zone", "server", before, in)
	})
	if err != nil {
		return Zone{}, err
	}
	return in, nil
}

// zoneIn is the time zone that a request names.
func zoneIn(in Zone) (*time.Location, error) {
	location, err := usage.LocationOf(in.Zone)
	if err != nil {
		err = web.Invalid("zone", "%s", err.Error())
	}
	return location, err
}
