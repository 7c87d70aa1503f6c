package sim

import (
	"fmt"

	"muster/engine"
	"muster/engine/catalog"
	"muster/engine/decider"
	"muster/license"
	"muster/protocol"
	"muster/storage/cluster"
)

// clusterImport imports the license, and notes who belongs to the cluster.
type clusterImport struct{ founders *cluster.Members }

func (i *clusterImport) Decide(y *decider.Cycle) {
	y.Core().PutObject(membersAt, i.founders.Encode())
	if _, err := Import(y.Core(), clusterLicense(), catalog.ImportTarget{}); err != nil {
		panic(err)
	}
}

func (*clusterImport) Answer() {}
func (*clusterImport) Refuse() {}

func clusterLicense() []byte {
	header := []license.Field{{Name: "LicenseId", Value: "1"}, {Name: "OrganizationID", Value: "2001"}, {Name: "Bindings", Value: "key"}}
	item := func(id, way, quota, product string) []license.Field {
		return []license.Field{{Name: "ItemId", Value: id}, {Name: "Product", Value: product}, {Name: "ChargeWay", Value: way}, {Name: "Quota", Value: quota}, {Name: "Start", Value: "2027-01-01"}, {Name: "Expiry", Value: "2029-12-31"}}
	}
	file := must(license.Draft(header, [][]license.Field{item("scans", "scan", "100000", "S"), item("seats", "device-yearly", fmt.Sprint(clusterSeats), "D")}, modelStart))
	return must(must(license.Activate(file, []license.UUID{simIdentity().UUID()}, modelStart)).Sign(simVendor()))
}

// clusterBatch is requests that are decided together.
type clusterBatch struct {
	node      *clusterNode
	term      uint64
	replaced  bool // the next leader had answered when this was decided
	asks      []clusterAsk
	decisions []engine.Decision
}

func (b *clusterBatch) Decide(y *decider.Cycle) {
	b.replaced = b.term < b.node.world.term
	project := y.Core().Edit.Current().Projects[1]
	for _, a := range b.asks {
		var decoder protocol.Decoder
		d := engine.Decision{Project: project.Ordinal, Generation: project.Generation}
		if _, err := decoder.Request(a.wire, &d.Request); err != nil {
			panic(err)
		}
		b.decisions = append(b.decisions, d)
	}
	y.DecideRequests(b.decisions)
}

func (b *clusterBatch) Refuse() { decider.Refuse(b.decisions) }

func (b *clusterBatch) Answer() {
	w := b.node.world
	for i := range b.decisions {
		a := b.decisions[i].Answer()
		if a.Kind == protocol.KindRefused && a.Code == protocol.NotServing {
			continue
		}
		if b.replaced {
			w.t.Fatalf("node %d answers in term %d what it decided after another node had answered in term %d", b.node.id, b.term, w.term)
		}
		w.index, w.term = max(w.index, b.node.store.Core.Index()), max(w.term, b.term)
		w.answers++
		if b.node.left {
			w.t.Fatalf("node %d answers a device, and the cluster goes on without it", b.node.id)
		}
		if w.calm || w.r.IntN(6) > 0 { // else it is lost
			if a.Kind == protocol.KindGranted {
				b.asks[i].from.epoch = b.node.members.Epoch
			}
			b.asks[i].from.take(a)
		}
	}
}
