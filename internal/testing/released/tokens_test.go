package released

import (
	"fmt"
	"strings"

	"muster/license"
	"muster/protocol"
)

// usesHolds gives a device strict instances, and imports a token pool. While a node runs the last release, the pool is
// refused, and the instances write nothing that this node can't read. [HA-13] [INST-4] [MOD-3]
func (u *upgrade) usesHolds(node int, allUpgraded bool) {
	u.t.Helper()
	id, way := fmt.Sprint(900+u.steps), license.ConcurrentInstance
	strict := append(itemOf(way, "20"), license.Field{Name: "OveruseBudget", Value: "0"})
	u.uses(u.imports(node, id+"1", [][]license.Field{strict}), way)

	pool := [][]license.Field{append(itemOf(way, "20"), license.Field{Name: "Tokens", Value: "CFD=8"})}
	text, err := u.Servers[0].License(id+"2", 1, pool)
	if err != nil {
		u.t.Fatal(err)
	}
	if !allUpgraded {
		_, err := u.call(node, "POST", "/api/v1/license-files?project=new&name="+id, string(text))
		if err == nil || !strings.Contains(err.Error(), "Tokens") {
			u.t.Errorf("step %d: the import of a pool ends with %v, want a refusal that names Tokens", u.steps, err)
		}
		return
	}
	in := checkInFor(way)
	in.Modules = [][]byte{[]byte("CFD")}
	if a := u.checkIn(u.imports(node, id+"2", pool).key, u.newDevice(), in); a.Kind != protocol.KindGranted {
		u.t.Errorf("a device of the pool is answered %+v, want a grant", a)
	}
}
