package portal

import (
	"cmp"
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
	case r.Removed || r.Renewed() && r.State != itemwords.Suspended:
	case r.State == itemwords.Revoked && r.Successor != nil && left > 0:
		return attention{Tone: itemwords.Near, Text: "revoked by the vendor", Detail: r.Status.Time}
	case r.State == itemwords.Revoked && used && left > 0:
		return attention{Tone: itemwords.Bad, Text: "revoked by the vendor, so devices get error 113",
			Detail: "Ask your vendor why. This notice goes when you archive the license, or remove the item from its projects."}
	case r.State == itemwords.Suspended:
		return attention{Tone: itemwords.Bad, Text: "suspended", Detail: r.Suspended}
	case r.State == itemwords.InGrace:
		return attention{Tone: itemwords.Bad, Text: "in its grace", Detail: r.Status.Time}
	case r.State == itemwords.Expired && now.Sub(r.End) < expirySoon && r.Successor != nil:
		return attention{Tone: itemwords.Near, Text: "expired", Detail: r.Status.Time}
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
	s := &r.Status
	a := attention{Tone: s.UseTone, Text: cmp.Or(s.Together, s.Gauge.Text()), Detail: s.Effect}
	switch {
	case !r.InForce() || !r.Leads() && r.Usage.Surplus == 0:
		return attention{}
	case s.Gauge.Full && !r.Way().Metered() || r.Usage.Surplus > 0:
		a.Link = "/seats"
	case s.UseTone == itemwords.Bad || s.UseTone == itemwords.Near:
	case s.Forecast != "":
		a.Tone, a.Text, a.Detail = itemwords.Near, "will be used up before it expires", pages.Sentence(r.Outlook().Text)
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
