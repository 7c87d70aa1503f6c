package portal

import (
	"net/http"
	"strings"
	"time"

	"muster/admin"
)

// setZone sets the time zone in which this account sees times.
func setZone(x *pageRequest) error {
	return x.submit("zone", showSecurity, func() error {
		var set admin.Zone
		if err := x.api.Change(http.MethodPut, "session/zone", admin.Zone{Zone: x.R.PostForm.Get("zone")}, &set); err != nil {
			return err
		}
		return x.Done("security", "You see times of "+strings.ReplaceAll(set.Zone, "_", " ")+" now. Quotas and what is billed go by UTC, as before.")
	})
}

// zoneOf is whose days a statistic has.
func zoneOf(s *admin.Statistics) *time.Location {
	zone, err := time.LoadLocation(s.Zone)
	if err != nil {
		return time.UTC
	}
	return zone
}

// dayIn is the day of a moment in a zone.
func dayIn(zone *time.Location, unix int64) string {
	return time.Unix(unix, 0).In(zone).Format(time.DateOnly)
}
