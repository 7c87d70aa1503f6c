package demo

import (
	"context"
	"math/rand/v2"
	"time"

	"muster/client"
	"muster/license"
	"muster/protocol"
)

// habit is what a device did during the history.
type habit interface {
	// due says whether the device does something at an hour.
	due(hour time.Time) bool
	// act does it. last says that the history ends now; then it is called whether due or not.
	act(ctx context.Context, d *device, now time.Time, last bool) error
}

// worker works every day, and reports now and then.
type worker struct {
	from     time.Time
	every    time.Duration // between two contacts
	checksIn bool          // at each contact; else only until it has a grant
	daily    int           // uses on a working day

	next     time.Time     // contact
	reported time.Time     // all uses before this time are reported
	shift    time.Duration // time of day at which it counts a day's uses
}

func (w *worker) due(hour time.Time) bool { return !hour.Before(w.from) && !hour.Before(w.next) }

func (w *worker) act(ctx context.Context, d *device, now time.Time, _ bool) error {
	pause := w.every
	if w.next.IsZero() {
		w.reported, w.shift = now, (rand.N(12*time.Hour) + rand.N(12*time.Hour)).Truncate(30*time.Minute)
		pause = rand.N(w.every) // so that the devices of the first day don't always come together
	}
	w.next = now.Add(pause)
	if w.checksIn || d.client.Grant() == nil {
		if err := d.checkIn(ctx); err != nil {
			return unlessFull(err)
		}
	}
	return d.report(ctx, w.uses(d, now)...)
}

// weekdays is how busy each day is, in percent, from Sunday on.
var weekdays = [7]int{25, 110, 100, 100, 105, 95, 50}

// uses are those since the last report: one count for each day.
func (w *worker) uses(d *device, now time.Time) (counts []client.Count) {
	if w.daily == 0 {
		return nil
	}
	for date := midnight(w.reported); date.Before(now); date = date.AddDate(0, 0, 1) {
		at := date.Add(w.shift)
		if at.Before(w.reported) || !at.Before(now) {
			continue
		}
		mood := 90 + date.YearDay()*37%21 // all devices have the same good and bad days
		count := w.daily * weekdays[date.Weekday()] / 100 * mood / 100 * (70 + rand.IntN(61)) / 100
		counts = append(counts, client.Count{Module: d.modules[rand.IntN(len(d.modules))], Count: uint32(count), At: at})
	}
	w.reported = now
	return counts
}

// midnight begins the day of this machine, whose zone the portal's visitor probably has.
func midnight(t time.Time) time.Time {
	t = t.Local()
	return time.Date(t.Year(), t.Month(), t.Day(), 0, 0, 0, 0, time.Local)
}

// planner takes a floating seat on most mornings and afternoons of working days.
type planner struct {
	from, until time.Time // its sessions lie between them
	borrows     bool      // at the end of the history

	since time.Time // the start of the session under way; zero: none
}

const (
	sessionTime = 3 * time.Hour
	loanDays    = 5
)

func beginsSession(hour time.Time) bool {
	local := hour.Local()
	weekend := local.Weekday() == time.Saturday || local.Weekday() == time.Sunday
	return !weekend && (local.Hour() == 9 || local.Hour() == 14)
}

func (p *planner) due(hour time.Time) bool {
	if !p.since.IsZero() {
		return hour.Sub(p.since) >= sessionTime
	}
	return !hour.Before(p.from) && p.until.Sub(hour) > sessionTime && beginsSession(hour)
}

func (p *planner) act(ctx context.Context, d *device, now time.Time, last bool) error {
	if !p.since.IsZero() {
		if err := p.endSession(ctx, d); err != nil {
			return err
		}
	} else if !last && rand.IntN(100) < 70 {
		return unlessFull(p.beginSession(ctx, d, now))
	}
	if last && p.borrows {
		return d.note(d.client.Borrow(ctx, d.use, now.AddDate(0, 0, loanDays)))
	}
	return nil
}

// beginSession takes a seat. A loan holds it for the session, in place of 60 renewals.
func (p *planner) beginSession(ctx context.Context, d *device, now time.Time) error {
	if err := d.checkIn(ctx); err != nil { // this also gives the client the server's time
		return err
	}
	p.since = now
	return d.note(d.client.Borrow(ctx, d.use, now.Add(sessionTime)))
}

// endSession reports the slots in which the seat was in use.
func (p *planner) endSession(ctx context.Context, d *device) error {
	const slot = protocol.SlotSeconds * time.Second
	var counts []client.Count
	for i := range int(sessionTime/slot) - rand.IntN(25) {
		counts = append(counts, client.Count{Module: d.modules[0], Count: 1, At: p.since.Add(time.Duration(i) * slot)})
	}
	p.since = time.Time{}
	return d.report(ctx, counts...)
}

// unlessFull drops a refusal for lack of room, which belongs to the story.
func unlessFull(err error) error {
	if client.CodeOf(err) == protocol.LimitExceeded {
		return nil
	}
	return err
}

func (d *device) checkIn(ctx context.Context) error { return d.note(d.client.CheckIn(ctx, d.use)) }

// note counts a check-in that was granted.
func (d *device) note(_ *license.Grant, err error) error {
	if err == nil {
		d.told.Granted++
	}
	return err
}

func (d *device) report(ctx context.Context, counts ...client.Count) error {
	if len(counts) == 0 {
		return nil
	}
	if err := d.client.Report(ctx, counts...); err != nil {
		return err
	}
	for _, c := range counts {
		d.told.Uses += uint64(c.Count)
	}
	return nil
}
