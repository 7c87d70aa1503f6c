package portal

import (
	"time"

	"muster/internal/itemwords"
	"muster/internal/web/pages"
	"muster/internal/words"
)

// Times before an expiry at which it is worth saying, as for alerts [ALRT-5].
const (
	expirySoon   = 30 * 24 * time.Hour
	expiryUrgent = 7 * 24 * time.Hour
)

// itemNews is what the home page says of an item's time, quota and disputes.
func itemNews(r *itemRow, now time.Time) (list []attention) {
	for _, a := range []attention{validity(r, now), fullness(r), disputes(r)} {
		if a.Text != "" {
			a.Text, a.Link = r.Title+": "+a.Text, itemPath(r.Name)+a.Link
			list = append(list, a)
		}
	}
	return list
}

// validity, fullness and disputes return the zero value if all is well. Their links start at the item's page.
func validity(r *itemRow, now time.Time) attention {
	left, used := r.Expiry.Sub(now), len(r.Projects) > 0
	switch {
	case r.Removed:
	case r.State == itemwords.Revoked && used && left > 0:
		return attention{Tone: itemwords.Bad, Text: "revoked by the vendor, so devices get error 113",
			Detail: "Ask your vendor why. This notice goes when you archive the license, or remove the item from its projects."}
	case r.State == itemwords.Suspended:
		return attention{Tone: itemwords.Bad, Text: "suspended", Detail: r.Suspended}
	case r.State == itemwords.InGrace:
		return attention{Tone: itemwords.Bad, Text: "in its grace", Detail: r.Status.Time}
	case r.State == itemwords.Expired && now.Sub(r.End) < expirySoon && used:
		return attention{Tone: itemwords.Near, Text: "expired, so devices get error 111", Detail: r.Status.Time}
	case r.State == itemwords.Active && left < expirySoon:
		a := attention{Tone: itemwords.Near, Text: "ends in " + pages.Rough(int64(left/time.Second)), Detail: r.Status.Time}
		if left < expiryUrgent {
			a.Tone = itemwords.Bad
		}
		return a
	}
	return attention{}
}

func fullness(r *itemRow) attention {
	g, f := r.Gauge, r.Forecast
	a := attention{Tone: itemwords.Near, Text: g.Text(), Detail: r.Status.Effect}
	switch {
	case !r.InForce():
		return attention{}
	case g.Full && !r.Way().Metered() || r.Usage.Surplus > 0:
		a.Tone, a.Link = itemwords.Bad, "/seats"
	case g.Full || g.Spent() && r.HasBudget():
		a.Tone = itemwords.Bad
	case r.Status.Tone == itemwords.Near || g.Tone() != itemwords.Good:
	case f != nil && f.BeforeExpiry && f.Early != "":
		a.Text, a.Detail = "will be used up before it expires", pages.Sentence(f.Text)
	default:
		return attention{}
	}
	return a
}

func disputes(r *itemRow) attention {
	if r.Usage.Disputed == 0 {
		return attention{}
	}
	return attention{
		Tone: itemwords.Near, Link: "#disputed",
		Text:   words.Plural(r.Usage.Disputed, "disputed use waits", "disputed uses wait") + " for your decision",
		Detail: "Devices reported more than one machine can do. These uses don’t count until you accept them.",
	}
}
