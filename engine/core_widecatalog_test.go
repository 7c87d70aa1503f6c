package engine

import (
	"fmt"
	"strings"
	"testing"

	"muster/engine/catalog"
	"muster/license"
)

func TestModuleNamesDoNotWrap(t *testing.T) { // [SOLD-5]
	b := newBed(t)
	settings := []byte(`{"modules":["QR"`)
	for n := range catalog.ModulesMax - 2 {
		settings = fmt.Appendf(settings, `,"m%d"`, n)
	}
	b.batch(func() { b.core.PutObject(catalog.ObjectKey{Kind: catalog.ObjectSettings}, append(settings, "]}"...)) })
	b.imported("1", []string{"Modules", "QR, last"})
	b.imported("2", []string{"Modules", "last"})
	b.batch(func() {
		_, err := importText(b.core, b.sign(b.licenseOf("3", []string{"Modules", "more"})), catalog.ImportTarget{})
		if err == nil || !strings.Contains(err.Error(), "room for 0 more") {
			t.Errorf("one name too many: %v", err)
		}
	})
}

// A change of the nodes verifies no signature in the decider. [SOLD-5]
func TestNodesChangeWithoutParsing(t *testing.T) {
	b := newBed(t)
	f := b.licenseOf("1", []string{"Quota", "5"})
	f.Standby = license.StandbyNone
	b.edit(func(c *Core) error {
		_, err := importText(c, b.sign(f), catalog.ImportTarget{})
		return err
	})
	before := b.item(1).License.File
	members := catalog.ObjectKey{Kind: catalog.ObjectMembers, ID: 1}
	b.batch(func() { b.core.PutObject(members, []byte(`{"nodes":[{},{}]}`)) })
	if l := b.item(1).License; l.File != before || l.Suspended == "" {
		t.Errorf("parsed again: %v; suspended: %q", l.File != before, l.Suspended)
	}
}
