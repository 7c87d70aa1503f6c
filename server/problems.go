package server

import (
	"fmt"
	"slices"

	"muster/admin"
	"muster/engine/catalog"
	"muster/internal/problems"
	"muster/internal/words"
	"muster/storage"
)

// Health problems of the data directory, of its licenses, and of the machine [ACT-3] [SRV-2].

// watchProblems logs the problems of a source at each start, and keeps them in the server's list.
func (s *Server) watchProblems(source func() []problems.Lasting) {
	for _, p := range source() {
		s.Log.Warn(p.String())
	}
	s.Problems.Watch(source)
}

func (s *Server) licenseProblems() (list []problems.Lasting) {
	var serving, moved, suspended []*catalog.License
	for _, l := range currentLicenses(s.Store.Core.Catalog(), s.Now().Unix()) {
		switch {
		case l.Suspended == "":
			serving = append(serving, l)
		case s.Identity.ChangedSince(l.File.ServerUUIDs) != nil:
			moved = append(moved, l)
		default:
			suspended = append(suspended, l)
		}
	}
	return slices.Concat(s.movedProblem(moved), suspendedProblem(suspended), hardwareProblem(s.Identity, serving))
}

// currentLicenses are those with an item that should serve now or later.
func currentLicenses(cat *catalog.Catalog, now int64) (list []*catalog.License) {
	isCurrent := func(ordinal uint32) bool {
		i := cat.Items[ordinal]
		return i.Product == "" || !i.Removed && !i.Revoked && now < i.End() // without a product, its file can't be read
	}
	for l := range catalog.All(cat.Licenses) {
		if !l.Archived && slices.ContainsFunc(cat.LicenseItems(l), isCurrent) {
			list = append(list, l)
		}
	}
	return list
}

const archiveAdvice = `. If you no longer need the license, run "muster license archive %s"`

func (s *Server) movedProblem(moved []*catalog.License) []problems.Lasting {
	if len(moved) == 0 {
		return nil
	}
	id, first, undo := s.Identity, moved[0].File, "Put the former hardware back"
	if s.config.Rebind != nil && *s.config.Rebind == id.Public.UUID() { // that UUID fits the former hardware too
		undo = "Set rebind to the former UUID"
	}
	return []problems.Lasting{{
		Kind: problems.ItemsSuspended, Subject: admin.SubjectMoved, Urgent: true, Page: "help/operate/new-machine",
		Text: "this server is on another machine and has a new UUID, so " + areSuspended(moved),
		Advice: fmt.Sprintf("its %s changed. %s and restart the server, "+
			"or ask your vendor for a revision for the UUID %s"+archiveAdvice,
			words.Joined(id.ChangedSince(first.ServerUUIDs), "and"), undo, id.Public.UUID(), first.LicenseID),
	}}
}

func suspendedProblem(suspended []*catalog.License) []problems.Lasting {
	if len(suspended) == 0 {
		return nil
	}
	first := suspended[0]
	return []problems.Lasting{{
		Kind: problems.ItemsSuspended, Urgent: true, Page: "items?show=all", Text: areSuspended(suspended),
		Advice: first.Suspended + fmt.Sprintf(archiveAdvice, first.File.LicenseID),
	}}
}

func areSuspended(licenses []*catalog.License) string {
	if len(licenses) == 1 {
		return nameLicenses(licenses) + " is suspended (error 113)"
	}
	return nameLicenses(licenses) + " are suspended (error 113)"
}

func nameLicenses(licenses []*catalog.License) string {
	first := "license " + licenses[0].File.LicenseID
	if len(licenses) == 1 {
		return first
	}
	return first + " and " + words.Plural(len(licenses)-1, "other", "others")
}

// hardwareProblem warns of a changed fact while there is a license to lose.
func hardwareProblem(id *storage.Identity, serving []*catalog.License) []problems.Lasting {
	if len(id.Changed) == 0 || len(serving) == 0 {
		return nil
	}
	return []problems.Lasting{{
		Kind: problems.HardwareChanged, Page: "help/operate/new-machine#a-part-of-the-machine-changed",
		Text: fmt.Sprintf("this machine's %s changed or can't be read, and one more change will suspend %s",
			words.Joined(id.Changed, "and"), nameLicenses(serving)),
		Advice: fmt.Sprintf("put the former value back and restart the server. Or move to the present hardware: "+
			"ask your vendor for a revision for the UUID %s, then give that UUID in the setting rebind, restart, "+
			"and import the revision", id.PresentUUID),
	}}
}

// discardedProblem finds a server that was started on the data that a restore into a folder of its volume had replaced.
func (s *Server) discardedProblem() []problems.Lasting {
	restored := storage.RestoredInside(s.Data)
	if restored == "" {
		return nil
	}
	return []problems.Lasting{{
		Kind: problems.DataDirectory, Subject: "discarded", Urgent: true,
		Text: fmt.Sprintf("a backup was restored into %s, but this server uses the discarded data in %s", restored, s.Data),
		Advice: fmt.Sprintf("to serve the restored data, set data (in a container, MUSTER_DATA) to %s, and restart. "+
			"To keep the data in use, move that folder away, or take a backup and restore it with --replace", restored),
	}}
}

func (s *Server) memoryProblem() []problems.Lasting {
	use := s.config.Memory()
	if !use.NearLimit() {
		return nil
	}
	return []problems.Lasting{{
		Kind: problems.Memory, Page: "help/install/machine-size#memory",
		Text: fmt.Sprintf("the server needs %d MiB of the %d MiB that its container or service may use, and is killed beyond that",
			use.Needed()>>20, use.Limit>>20),
		Advice: "raise that memory limit. To keep the tables from growing, lower devices-max, counters-max and records-max",
	}}
}

// rebind follows the setting of that name. A failure leaves the server its UUID.
func (s *Server) rebind() {
	if s.config.Rebind == nil {
		return
	}
	err := s.Dir.Rebind(*s.config.Rebind, s.config.Facts)
	s.Problems.Note(problems.NotInForce("rebind", "correct or remove the setting, and restart"), err)
	if err != nil {
		s.Log.Warn("the setting rebind is not in force", "uuid", s.config.Rebind, "error", err)
	}
}
