package catalog

import (
	"fmt"
	"reflect"
	"testing"

	"muster/internal/testing/stored"

	"muster/license"
)

func TestObjectsInOrder(t *testing.T) {
	var all Objects
	put := func(id uint32, data string) { all.Set(Object{ObjectKey{ObjectProject, id}, 1, []byte(data)}) }
	expect := func(want string) {
		t.Helper()
		var dirty []uint32
		for _, o := range all.TakeDirty() {
			dirty = append(dirty, o.Key.ID)
		}
		if got := fmt.Sprint(dirty, all.IDs(ObjectProject), all.NextID(ObjectProject)); got != want {
			t.Errorf("changed, live and next ids are %s, want %s", got, want)
		}
	}
	put(9, "{}")
	put(2, "{}")
	put(5, "{}")
	expect("[2 5 9] [2 5 9] 10")
	put(9, "")
	expect("[9] [2 5] 10")
	all.MarkAll()
	expect("[2 5 9] [2 5] 10")
	expect("[] [2 5] 10")
}

func TestReplayKeepsTheNewerObjectOfACheckpoint(t *testing.T) {
	key := ObjectKey{ObjectProject, 1}
	for index, want := range map[uint64]string{4: "checkpoint", 5: "checkpoint", 6: "journal"} {
		var all Objects
		all.Load(Object{key, 5, []byte("checkpoint")})
		stored := all.Set(Object{key, index, []byte("journal")})
		if got, _ := all.Get(key); string(got.Data) != want || stored != (want == "journal") {
			t.Errorf("entry %d: got the object of the %s, stored %t; want the %s", index, got.Data, stored, want)
		}
	}
}

func TestStandbyTermSuspendsALicense(t *testing.T) { // [HA-5]
	const single, pair = `{"nodes":[{}]}`, `{"nodes":[{},{}]}`
	aloneAt := func(second int64) string { return fmt.Sprintf(`{"nodes":[{},{}],"alone":%d}`, second) }
	for name, c := range map[string]struct {
		standby       license.Standby
		members, want string
	}{
		"none allows a single server":           {license.StandbyNone, single, "active"},
		"none forbids a cluster":                {license.StandbyNone, pair, "suspended"},
		"quorum allows a cluster":               {license.StandbyQuorum, pair, "active"},
		"quorum forbids a promotion":            {license.StandbyQuorum, aloneAt(today + 1), "suspended"},
		"quorum ignores a promotion before it":  {license.StandbyQuorum, aloneAt(today - 1), "active"},
		"manual allows a promotion at any time": {license.StandbyManual, aloneAt(today + 1), "active"},
	} {
		s := newServer(t)
		file := s.file("L", "")
		file.Standby = c.standby
		s.importFile(file)
		s.store(ObjectKey{ObjectMembers, 1}, []byte(c.members))
		s.wantState(name, "L/a", c.want)
		s.restart()
		s.wantState(name+", after a restart", "L/a", c.want)
		s.store(ObjectKey{ObjectMembers, 1}, []byte(single))
		s.wantState(name+", as a single server again", "L/a", "active")
	}
}

func TestChangeOfMembersKeepsAnUnverifiedLicenseSuspended(t *testing.T) { // [HA-5], [FILE-5]
	s := newServer(t)
	s.vendor = s.newKey("Other")
	s.trustKey(s.vendor)
	file := s.file("L", "")
	file.Standby = license.StandbyQuorum
	s.importFile(file)
	s.must(s.RemoveVendorKey(s.vendor.ID, true))
	s.store(ObjectKey{ObjectMembers, 1}, []byte(`{"nodes":[{}]}`))
	s.wantState("without its key", "L/a", "suspended")
}

func TestStoredFieldsAreSettled(t *testing.T) {
	stored.CheckFields(t, reflect.TypeFor[licenseObject](), reflect.TypeFor[itemObject](),
		reflect.TypeFor[projectObject](), reflect.TypeFor[settingsObject](), reflect.TypeFor[vendorKeyObject]())
}
