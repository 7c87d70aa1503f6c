package rehearse

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"muster/license"
)

// step is a word that the developer can type.
type step struct {
	name, help string
	take       func(*rehearsal, context.Context) error
}

const (
	help = "help"
	quit = "quit"
)

// steps begin their answer with their name. Each step that changes the license undoes the one before.
var steps = []step{
	{"grace", "the license has expired, and serves its days of grace", (*rehearsal).grace},
	{"expire", "the license and its grace are over", (*rehearsal).expire},
	{"full", "the quota is used up, or no seat is left", (*rehearsal).full},
	{"revoke", "the vendor revokes the license", (*rehearsal).revoke},
	{"away", "the server goes away", (*rehearsal).away},
	{"back", "the server comes back", (*rehearsal).back},
	{"renew", "all is well again", (*rehearsal).renew},
	{"status", "show uses and seats", (*rehearsal).status},
	{help, "list the steps", nil},
	{quit, "end the rehearsal, and remove its data", nil},
}

func stepNames() (names []string) {
	for _, s := range steps {
		names = append(names, s.name)
	}
	return names
}

func stepList() string {
	var list strings.Builder
	for _, s := range steps {
		fmt.Fprintf(&list, "  %-8s%s\n", s.name, s.help)
	}
	return list.String()
}

func (r *rehearsal) take(ctx context.Context, word string) error {
	switch i := slices.Index(stepNames(), word); {
	case word == "":
	case word == help:
		fmt.Fprint(r.out, stepList())
	case i < 0:
		r.say("%.40q is no step; type %s", word, strings.Join(stepNames(), ", "))
	default:
		return steps[i].take(r, ctx)
	}
	return nil
}

func (r *rehearsal) grace(ctx context.Context) error {
	if err := r.revise(ctx, terms{"Expiry": inDays(-1)}); err != nil {
		return err
	}
	r.expect("grace: the license expired yesterday.", "warn of that, and keep working")
	return nil
}

func (r *rehearsal) expire(ctx context.Context) error {
	if err := r.revise(ctx, terms{"Expiry": inDays(-1 - graceDays)}); err != nil {
		return err
	}
	r.expect("expire: the license and its grace are over.", "stop, and say that the license has expired")
	return nil
}

// full lowers the quota to what was used. A device keeps its seat whatever the quota is, so seats are freed too.
func (r *rehearsal) full(ctx context.Context) error {
	if !r.terms.way.Metered() {
		if err := r.revise(ctx, terms{"Quota": "0"}); err != nil {
			return err
		}
		if !r.terms.way.BySlot() { // a floating seat is not renewed above the quota
			if err := r.freeSeats(ctx); err != nil {
				return err
			}
		}
		r.expect("full: no seat is left for this device.", "stop or wait, and say why")
		return nil
	}
	item, err := r.item(ctx)
	if err != nil {
		return err
	}
	if err := r.revise(ctx, terms{"Quota": strconv.FormatUint(item.Usage.Used(), 10)}); err != nil {
		return err
	}
	r.expect("full: the quota is used up.", "stop, and say so")
	return nil
}

func (r *rehearsal) revoke(ctx context.Context) error {
	if err := r.revise(ctx, terms{"Revoked": "true"}); err != nil {
		return err
	}
	r.expect("revoke: the vendor has revoked the license.", "stop, and say that the license is not valid")
	return nil
}

func (r *rehearsal) away(context.Context) error {
	if err := r.close(); err != nil {
		return err
	}
	r.expect("away: the server is off. The application works while its grant lasts.",
		"stop, and say that no server answers")
	return nil
}

// expect says what a step has done, and what the application should do once its stored grant is over.
func (r *rehearsal) expect(done, should string) {
	r.say("%s Within %s, the application should %s.", done, license.FormatDuration(r.terms.grantSeconds), should)
	r.settled = time.After(time.Duration(r.terms.grantSeconds+1) * time.Second) // a device's clock is a little behind
}

// resumes is true of all SDKs: after a refusal or an outage, they pause for up to a slot.
const resumes = "A running application that has lost its grant asks again within 3 minutes."

func (r *rehearsal) back(context.Context) error {
	if err := r.open(); err != nil {
		return err
	}
	r.settled = nil
	r.say("back: the server is on, with the license as it was. The next start sends the waiting usage. %s", resumes)
	return nil
}

func (r *rehearsal) renew(ctx context.Context) error {
	if err := r.revise(ctx, nil); err != nil {
		return err
	}
	r.settled = nil
	r.say("renew: the license is valid again. The next start should work, and a warning of the grace ends within %s. %s",
		license.FormatDuration(r.terms.grantSeconds), resumes)
	return nil
}

func (r *rehearsal) status(ctx context.Context) error {
	if r.server == nil {
		r.say("status: the server is away; type back")
		return nil
	}
	item, err := r.item(ctx)
	if err != nil {
		return err
	}
	if u := item.Usage; r.terms.way.Metered() {
		r.say("status: %s, %d of %d uses", item.State, u.Used(), item.Quota)
	} else {
		r.say("status: %s, %d of %d seats held, %d waiting, %d uses", item.State, u.Held, item.Quota, u.Waiting, u.Uses)
	}
	return nil
}
