package main

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"muster/engine"
	"muster/engine/catalog"
	"muster/internal/sdkspec/sentences"
	"muster/license"
	"muster/protocol"
	"muster/sdk/testserver"
)

// sixth is a case for drivers of version 6, which name users.
func sixth(run func(*world)) func(*world) {
	return func(w *world) {
		if w.sdk.version < 6 {
			panic(cannot{errors.New("the driver is not of version 6")})
		}
		run(w)
	}
}

// as adds a user, and further options, to those of a device.
func as(user string, options []any, more ...any) []any {
	return append(append([]any{"user", user}, options...), more...)
}

// seatsOfUsers imports an item with so many seats, and returns the options of a device for it.
func (w *world) seatsOfUsers(seats string, more ...license.Field) []any {
	more = append(more, field("Tolerance", "0"))
	return w.licensed("1002", testserver.Item("cad", "Cad", "device-yearly", seats, more...))
}

// labelOfUser is what the server calls a user. It fails unless the server knows that user's client UUID.
func (w *world) labelOfUser(name string) (label string) {
	err := w.server.Edit(func(c *engine.Core) error {
		d, err := c.Device(license.UUID(protocol.UserUUID(w.server.Key().OrganizationID, name)))
		if err == nil {
			label = d.OwnLabel
		}
		return err
	})
	if err != nil {
		fail("the server does not know the user %q: %v", name, err)
	}
	return label
}

// oneSeatForUser: the seat follows the name, however its A to Z are written. [USER-1]
func oneSeatForUser(w *world) {
	options := w.seatsOfUsers("1")
	w.checkedIn("desk", as("Anna", options)...).rest()
	w.checkedIn("laptop", as(" aNNA ", options)...).rest()
	w.labelOfUser("anna")
	for _, user := range []string{"bob", ""} {
		d := w.device("desk", as(user, options)...)
		d.do("open")
		d.reason("NO_GRANT")
		d.refused("LIMIT_EXCEEDED", "checkIn")
		d.rest()
	}
	d := w.device("desk")
	for _, name := range []string{" ", "anna\nlee", strings.Repeat("ä", 33)} {
		d.refused("BAD_OPTION", "open", "user", name)
	}
}

// secondMachine is a device on another machine. An app can't read what tells one phone from another, so each of its
// storages is a machine.
func (w *world) secondMachine(directory string, options ...any) *device {
	if w.sdk.phone {
		return w.device(directory, options...)
	}
	return w.elsewhere(directory, options...)
}

// machinesOfUser: a machine stays the same over restarts, and its release makes room for another. [USER-1]
func machinesOfUser(w *world) {
	anna := as("anna", w.seatsOfUsers("5", field("MachinesPerUser", "1"), field("FreeCap", "10")))
	laptop := w.secondMachine("laptop", anna...)
	w.checkedIn("desk", anna...).rest()
	laptop.do("open")
	laptop.refused("TOO_MANY_MACHINES", "checkIn")
	desk := w.checkedIn("desk", anna...)
	desk.do("release")
	laptop.do("checkIn")
	desk.refused("TOO_MANY_MACHINES", "checkIn")
}

// usersTakeTurns: each has a grant for offline use, and whoever reaches the server sends the usage of all. The first
// has no user, as before an update of the application. [USER-1]
func usersTakeTurns(w *world) {
	users := []string{""}
	for n := range 30 {
		users = append(users, fmt.Sprint("user ", n))
	}
	for _, user := range users {
		d := w.device("shared", "user", user)
		d.do("open")
		d.reason("NO_GRANT")
		d.do("checkIn")
		d.rest()
	}
	var added uint64
	for _, sender := range []string{"user 7", ""} {
		w.network.set(0, true)
		for _, user := range []string{"", "user 0", "user 29"} {
			d := w.device("shared", "user", user)
			d.do("open")
			d.reason("")
			d.do("add", "module", "QR", "count", 2)
			d.rest()
			added += 2
		}
		w.network.set(0, false)
		d := w.device("shared", "user", sender)
		d.do("open")
		d.do("send")
		w.counted(added)
		d.rest()
	}
}

// usersTogether: two users run at the same time in one directory, and the release of one leaves the other's seat.
func usersTogether(w *world) {
	if w.sdk.processes == 1 {
		panic(cannot{errors.New("a directory has one process")})
	}
	options := w.seatsOfUsers("2", field("FreeCap", "10"))
	anna, bob := w.checkedIn("shared", as("anna", options)...), w.checkedIn("shared", as("bob", options)...)
	carl := w.device("shared", as("carl", options)...)
	carl.do("open")
	carl.refused("LIMIT_EXCEEDED", "checkIn")
	anna.do("release")
	carl.do("checkIn")
	anna.reason("NO_GRANT")
	bob.reason("")
	bob.do("checkIn")
}

// allowList: the first check-in has no label yet, and the application does not notice. [USER-2]
func allowList(w *world) {
	yes := true
	w.edit(catalog.ProjectEdit{DeviceLabels: &yes, Allow: []string{"anna@*", "gate-3"}})
	w.checkedIn("gate", "label", "gate-3").rest()
	desk := w.checkedIn("desk", "user", "Anna", "label", "desk")
	w.checkedIn("laptop", "user", "anna", "label", "laptop").rest()
	desk.do("checkIn")
	if label := w.labelOfUser("anna"); label != "anna@desk" {
		fail("the server calls the user %q, want anna@desk, which has checked in last", label)
	}
	desk.rest()
	for _, options := range [][]any{{"user", "bob", "label", "desk"}, {"label", "gate-4"}, {}} {
		d := w.device("other", options...)
		d.do("open")
		d.refused("NOT_ALLOWED", "checkIn")
		d.rest()
	}
}

// idleSeat: an idle holder keeps its grant, and the refusal of its renewal names the cause. The
// waiter's first check-in passes an allow list. [USER-2] [USER-3]
func idleSeat(w *world) {
	project, err := w.server.Import("1002", testserver.Item("cad", "Cad", "concurrent-device", "1",
		field("OveruseBudget", "0"), field("Tolerance", "0")))
	must(err)
	yes, idle := true, int64(catalog.IdleSecondsMin)
	must(w.server.Edit(func(c *engine.Core) error {
		edit := catalog.ProjectEdit{DeviceLabels: &yes, Allow: []string{"*"}, IdleSeconds: &idle}
		_, err := c.EditProject(project, edit)
		return err
	}))
	key := w.key(func(k *license.LicenseKey) { k.ProjectID = project })
	options := []any{"licenseKey", key, "product", "Cad", "modules", ""}
	holder := w.checkedIn("holder", as("anna", options)...)
	for range 6 {
		must(w.server.Step(2 * time.Minute))
		holder.do("checkIn")
	}
	w.queued("waiter", 1, as("bob", options)...)
	holder.refusedSaying("LIMIT_EXCEEDED", "not used for 10 minutes", "checkIn")
	holder.reason("")
}

// userWithoutServer: a user's client shows the code of the device, whose license serves all users.
func userWithoutServer(w *world) {
	options := []any{"product", "Desk", "modules", ""}
	d := w.checkedIn("d", as("anna", options)...)
	code, err := license.ParseDeviceCode(fmt.Sprint(d.do("ownCode")["code"]))
	must(err)
	d.rest()
	d = w.checkedIn("d", as("bob", options, "licenseKey", w.issue(code, 1, 0))...)
	d.answers("ownCode", "code", code)
}

// userWithCode: the organization comes with the license key that the portal gives.
func userWithCode(s *shop) {
	s.sell("named-user", "1")
	for _, d := range []*device{s.device("desk", s.sold.Code), s.w.secondMachine("laptop", s.options(s.sold.Code)...)} {
		d.do("launch", "user", "maria")
		d.reason("")
		d.end()
	}
	answer, code := s.device("desk", "").try("launch", "user", "bob") // with the code that Maria has entered
	if code != "LIMIT_EXCEEDED" || !strings.Contains(fmt.Sprint(answer["text"]), sentences.SeatsTaken) {
		fail("a second user of the only seat gets %q: %v", code, answer["text"])
	}
}
