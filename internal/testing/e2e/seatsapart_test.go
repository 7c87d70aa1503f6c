package e2e

import (
	"context"
	"strings"
	"testing"
	"time"

	"muster/admin"
	"muster/bench"
	"muster/client"
	"muster/internal/testing/proof"
	"muster/license"
)

// seatsQuota is how many seats the license of these tests has.
const seatsQuota = 20

var seats = bench.SeatAndScanUses("desktop")[0]

// deviceAt is a device whose license key has some nodes of a cluster.
func deviceAt(t *testing.T, c *bench.Cluster, state client.State, nodes ...int) *client.Client {
	t.Helper()
	key, err := license.ParseLicenseKey(c.Servers[0].Key)
	if err != nil {
		t.Fatal(err)
	}
	all := key.Addresses
	key.Addresses = nil
	for _, i := range nodes {
		key.Addresses = append(key.Addresses, all[i])
	}
	device, err := client.New(client.Options{LicenseKey: key.String(), Vendor: c.Servers[0].Ring(), Timeout: 2 * time.Second, State: state})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { device.Close() })
	return device
}

// takeSeat has a new device ask for a seat.
func takeSeat(ctx context.Context, t *testing.T, c *bench.Cluster, nodes ...int) (*client.Client, error) {
	t.Helper()
	device := deviceAt(t, c, client.State{}, nodes...)
	_, err := device.CheckIn(ctx, seats)
	return device, err
}

// mustTakeSeat has a new device ask until it has a seat: an election may pass first.
func (s *clusterStory) mustTakeSeat(c *bench.Cluster, nodes ...int) *client.Client {
	s.Helper()
	device, err := takeSeat(s.ctx, s.T, c, nodes...)
	for err != nil && s.ctx.Err() == nil {
		_, err = device.CheckIn(s.ctx, seats)
	}
	s.do(err)
	return device
}

// A node is recovered and gives out all seats. The others get power again, and have a majority and free seats.
// After the first contact they give out none: with the recovered node, or with a device that was served there.
// What they gave out before is measured. [HA-10]
func TestNoSeatsBeyondRecovery(t *testing.T) {
	proof.Long(t)
	for _, contact := range []string{"node", "device"} {
		t.Run(contact, func(t *testing.T) {
			ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute)
			defer cancel()
			s := &clusterStory{T: t, ctx: ctx, options: crashServer(t, t.TempDir())}
			s.options.Items, s.options.Stderr = bench.SeatsAndScans(seatsQuota), nil
			c, err := bench.StartCluster(ctx, s.options, 3)
			s.do(err)
			t.Cleanup(c.Kill)
			for range seatsQuota / 2 {
				s.mustTakeSeat(c, 0, 1, 2)
			}
			s.until("all nodes have the seats", c.Servers[0], func(v *admin.ClusterStatus) bool {
				return len(v.Nodes) == 3 && v.Nodes[0].Behind+v.Nodes[1].Behind+v.Nodes[2].Behind == 0
			})
			c.Servers[1].Kill()
			c.Servers[2].Kill()
			recoverNode(t, c, 0)
			untilServed(ctx, t, c.Servers[:1])
			var told *client.Client
			for range seatsQuota / 2 {
				told = s.mustTakeSeat(c, 0)
			}
			if contact == "device" {
				c.Servers[0].Kill()
			}
			s.do(c.Restart(1))
			s.do(c.Restart(2))
			if contact == "device" {
				untilServed(ctx, t, c.Servers[1:])
				if _, err := deviceAt(t, c, told.State(), 1, 2).CheckIn(ctx, seats); err == nil {
					t.Error("an old node serves a device that tells of the later epoch")
				}
			}
			before := 0
			isOver := func(v *admin.ClusterStatus) bool {
				return says(strings.Join(v.Problems, "\n"), []string{"without this one, in epoch 2"})
			}
			for _, node := range c.Servers[1:] {
				s.until("the old nodes know", node, func(v *admin.ClusterStatus) bool {
					if isOver(v) {
						return true
					}
					if _, err := takeSeat(ctx, t, c, 1, 2); err == nil {
						before++
					}
					return false
				})
			}
			t.Logf("measured: contact by a %s: %d seats beyond the limit before it", contact, before)
			for range 5 {
				if _, err := takeSeat(ctx, t, c, 1, 2); err == nil {
					t.Error("an old node gives out a seat after the first contact")
				}
			}
		})
	}
}
