package engine

import (
	"strconv"
	"strings"
	"testing"
	"time"

	"muster/engine/catalog"
	"muster/license"
)

// A vendor can forbid a cluster, or that a node goes on without the others. [HA-5]
func TestStandby(t *testing.T) {
	b := newBed(t)
	members := func(text string) {
		b.batch(func() { b.core.PutObject(catalog.ObjectKey{Kind: catalog.ObjectMembers, ID: 1}, []byte(text)) })
	}
	importAs := func(s license.Standby, revision uint32) {
		f := b.licenseOf("L-"+s.String(), nil)
		f.Standby, f.Revision = s, revision
		b.edit(func(c *Core) error {
			_, err := importText(c, b.sign(f), catalog.ImportTarget{})
			return err
		})
	}
	suspended := func(when string, want map[string]string) {
		t.Helper()
		for range 2 { // as the edits leave it, and after a start
			for _, id := range []string{"L-manual", "L-none", "L-quorum"} {
				l, _ := b.core.Catalog().License(id)
				if w := want[id]; l.Suspended != "" && w == "" || !strings.Contains(l.Suspended, w) {
					t.Errorf("%s, %s: suspended %q, want %q", when, id, l.Suspended, w)
				}
			}
			b.recover()
		}
	}
	for s := range license.Standby(3) {
		importAs(s, 1)
	}
	suspended("one server", nil)
	members(`{"nodes": [{"id": 1}]}`)
	suspended("a cluster of one node", nil)
	members(`{"nodes": [{"id": 1}, {"id": 2}]}`)
	suspended("two nodes", map[string]string{"L-none": "on one server alone"})
	b.now = b.now.Add(time.Hour)
	alone := strconv.FormatInt(b.now.Unix(), 10)
	members(`{"nodes": [{"id": 3}], "alone": ` + alone + `}`)
	suspended("a node went on alone", map[string]string{"L-quorum": "went on without the others"})
	b.now = b.now.Add(time.Hour)
	importAs(license.StandbyQuorum, 2)
	suspended("a new revision", nil)
}
